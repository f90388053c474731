// The metrics of a gateway's side towards its Redis clients.
#pragma once

#include "common/samples.h"
#include "gateway/connection/common.h"
#include "gateway/socket/tls.h"

namespace steward::gateway {

void measure_clients(const Common& common, const TlsServer* tls, metrics::Samples& samples);

}  // namespace steward::gateway
