#include "sim/workloads/user_requests.h"

#include <string>

namespace steward::sim {
namespace {

constexpr std::uint32_t kRoomForWrites = 160;  // of a request, and not for the value that it reads

void add_user_command(kv::Request& request, std::initializer_list<BytesView> args) {
  kv::Command& command = *request.add_commands();
  for (const BytesView arg : args) command.add_args(arg.data(), arg.size());
}

}  // namespace

Bytes write_request(const Workload& workload, const Bytes& key, std::uint64_t operation,
                    Bytes& value) {
  value = std::to_string(operation) + ":";
  kv::Request request;
  add_user_command(request, {"SET", key, value});
  add_user_command(request, {"INCR", "c" + std::to_string(operation % CounterFloors::kCounters)});
  const std::size_t bytes = request.ByteSizeLong();
  if (bytes < workload.payload_bytes) {
    value.append(workload.payload_bytes - bytes, 'x');
    request.mutable_commands(0)->set_args(2, value);
  }
  if (workload.has_large_results) {
    for (std::size_t read = 0; read <= limits::kSmallResultBytes; read += value.size()) {
      add_user_command(request, {"GET", key});
    }
  }
  if (workload.reserves) {
    add_user_command(request, {"GET", key});
    request.set_atomic(true);
    const bool is_enough = operation % 3 != 0;
    request.set_reserved_bytes(kRoomForWrites + (is_enough ? workload.payload_bytes : 0));
  }
  return request.SerializeAsString();
}

Bytes read_request(const Workload& workload, const Bytes& key, const Bytes& unique) {
  kv::Request request;
  add_user_command(request, {"GET", key});
  add_user_command(request, {"EXISTS", unique});
  for (std::uint64_t i = 0; workload.reads_counters && i < CounterFloors::kCounters; ++i) {
    add_user_command(request, {"GET", "c" + std::to_string(i)});
  }
  return request.SerializeAsString();
}

Bytes read_of_any_counter() {
  kv::Request request;
  add_user_command(request, {"GETANY", "c0", "c1", "c2"});
  return request.SerializeAsString();
}

}  // namespace steward::sim
