// Turns the counters of a server's status back into samples of their declarations.
#pragma once

#include <string_view>

#include "common/samples.h"
#include "wire/client.pb.h"

namespace steward::monitor {

// Adds every declared counter, as 0 if the status lacks it, so that its first increase shows in a
// rate. Adds the gauges that the status has. Keys that are not declared are left out.
void add_status_counters(const wire::StatusReply& status, metrics::Samples& samples);

// Whether this key of a status belongs to a declared counter, and not to a gauge or a histogram.
bool is_status_counter(std::string_view key);

}  // namespace steward::monitor
