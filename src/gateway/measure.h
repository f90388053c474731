// The metrics of a gateway's side towards its Redis clients.
#pragma once

#include "common/samples.h"
#include "gateway/client.h"

namespace steward::gateway {

void measure_clients(const Common& common, metrics::Samples& samples);

}  // namespace steward::gateway
