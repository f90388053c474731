// Turns the counters of a server's status back into samples of their declarations.
#pragma once

#include "common/samples.h"
#include "wire/client.pb.h"

namespace steward::monitor {

// Adds every declared counter, as 0 if the status lacks it, so that its first increase shows in a
// rate. Adds the gauges that the status has. Keys that are not declared are left out.
void add_status_counters(const wire::StatusReply& status, metrics::Samples& samples);

}  // namespace steward::monitor
