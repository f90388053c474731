// What a server says, before anything is made of it: one that lies says who it is otherwise than
// the connection does, names what does not exist, says it a million times, and has a terminal do
// things.
#pragma once

#include <string>

#include "common/ids.h"
#include "steward/cluster_config.h"
#include "wire/client.pb.h"

namespace steward::cli {

std::string presentable(const std::string& text);

// `id`: who said it.
void make_presentable(const ClusterConfig& config, ServerId id, wire::StatusReply& status);

}  // namespace steward::cli
