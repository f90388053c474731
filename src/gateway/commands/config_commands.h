// CONFIG GET and CONFIG SET. Most settings are the gateway's, and two are the cluster's.
#pragma once

#include <optional>
#include <string_view>

#include "gateway/session.h"

namespace steward::gateway {

inline constexpr std::string_view kMemoryParameter = "maxmemory";
inline constexpr std::string_view kEventsParameter = "notify-keyspace-events";

// It leaves the values of the cluster's settings empty.
void run_config_get(Shared& shared, Session& session, const kv::Command& command, kv::Value& reply);
// Where a reply of CONFIG GET has the value of this setting, or nullptr.
kv::Value* setting_in(kv::Value& settings, std::string_view name);

// The service's command that stands for this CONFIG SET. If there is none, the gateway runs it.
std::optional<kv::Command> as_service_command(const kv::Command& config_set);
void run_config_set(Shared& shared, Session& session, const kv::Command& command, kv::Value& reply);

}  // namespace steward::gateway
