// What the recorder records. A case sends the same updates at each cluster version, whether or not
// that version understands them. Most cases end with a batch that reads what is stored.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "common/features.h"
#include "recordings/recorder/log.h"
#include "recordings/recording.h"

namespace steward::recordings {

struct Case {
  std::string name;
  std::function<void(Log&)> write;
  Rules first = Rules::oldest();  // Earlier versions would only refuse its commands.
  Settings settings = {};
};

std::vector<Case> execution_cases();
std::vector<Case> command_cases();
std::vector<Case> access_cases();
std::vector<Case> graph_cases();

// The first registration of the follower 1.
kv::Request subscribing(kv::Topic::Kind kind, const Lines& names);

}  // namespace steward::recordings
