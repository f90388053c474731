#include "service/kv/kv_store.h"

#include <algorithm>
#include <limits>

#include "service/kv/command_table.h"
#include "service/kv/reply.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

constexpr std::string_view kTooMuchWork =
    "ERR too much work in one pipeline or transaction: send this command by itself";
constexpr std::uint64_t kAnyWork = std::numeric_limits<std::uint64_t>::max();
// A pipeline that is out of work goes on in another request if it has come one part in so many of
// its way. Otherwise sending the rest again and again would cost more than the searches.
constexpr int kMostPipelineParts = 32;
// Kept free for each command of a transaction still to come, so that it can be told that error.
constexpr std::size_t kReservePerCommand = 64;
// No write replies with more than one value or a short line.
constexpr std::size_t kMaxWriteReply = limits::kMaxValueBytes + 1024;
constexpr std::size_t kFramingBytes = 8;  // tag and length of a value within a response

Bytes only_error(std::string_view message) {
  Response response;
  set_error(*response.add_values(), message);
  return response.SerializeAsString();
}

// False: the reply might not fit and nothing was changed. `map` is a const map for queries.
template <class Map>
bool try_command(Map& map, const Call& call, Value& reply) {
  if (const auto problem = check_call(call.command)) {
    set_error(reply, *problem);
    return reply.ByteSizeLong() <= call.reply_budget;
  }
  const CommandSpec& spec = *find_command(call.command.args(0));
  if (spec.read != nullptr) {
    spec.read(map, call, reply);
    return reply.error() != kReplyTooLarge && reply.ByteSizeLong() <= call.reply_budget;
  }
  if constexpr (std::is_const_v<Map>) {
    set_error(reply, "ERR this query contains a command that writes");
    return reply.ByteSizeLong() <= call.reply_budget;
  } else {
    if (call.reply_budget < kMaxWriteReply) return false;
    spec.write(map, call, reply);
    return true;
  }
}

// Runs the commands as long as their replies fit into one result. Only searches are refused for
// their work, and never the first: a transaction loses no write to that.
template <class Map>
void run_commands(Map& map, const Request& request, std::uint64_t most_work, std::uint64_t& work,
                  Response& response) {
  bool may_pause = !request.atomic();
  std::size_t room = limits::kMaxServiceResultBytes;
  std::size_t left = static_cast<std::size_t>(request.commands_size());
  for (const Command& command : request.commands()) {
    --left;
    if (!request.atomic() && room < kReservePerCommand) return;
    const std::size_t reserved = request.atomic() ? left * kReservePerCommand : 0;
    const std::size_t budget = room - reserved - kFramingBytes;
    const bool refused = work >= most_work && searches(command);
    if (refused && std::exchange(may_pause, false) &&
        response.values_size() * kMostPipelineParts >= request.commands_size()) {
      return;
    }
    Value& reply = *response.add_values();
    if (refused) set_error(reply, kTooMuchWork);
    const bool fits =
        refused ? reply.ByteSizeLong() <= budget : try_command(map, {command, budget, work}, reply);
    if (!fits) {
      if (!request.atomic() && response.values_size() > 1) {
        response.mutable_values()->RemoveLast();
        return;
      }
      set_error(reply, kReplyTooLarge);
    }
    room -= reply.ByteSizeLong() + kFramingBytes;
  }
}

void run_update(Keyspace& map, const Request& request, std::uint64_t& work, Response& response) {
  if (request.atomic()) map.begin_transaction();
  run_commands(map, request, kMaxRequestWork, work, response);
  if (!request.atomic() || map.end_transaction()) return;
  response.set_discarded(true);
  for (Value& reply : *response.mutable_values()) set_error(reply, kOutOfMemory);
}

void tell_memory(const MemoryFigures& memory, Response& response) {
  response.mutable_memory()->set_used(memory.used);
  response.mutable_memory()->set_limit(memory.limit);
}

template <class Run>
Bytes run_request(BytesView payload, Run run) {
  // Most requests then allocate nothing but their long strings.
  alignas(8) char room[8 << 10];
  google::protobuf::Arena arena(room, sizeof room);
  auto& request = *google::protobuf::Arena::CreateMessage<Request>(&arena);
  if (payload.size() > limits::kMaxUpdateBytes ||
      !request.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) {
    return only_error("ERR malformed request");
  }
  if (request.commands_size() > kMaxRequestCommands) {
    return only_error("ERR too many commands in one request");
  }
  auto& response = *google::protobuf::Arena::CreateMessage<Response>(&arena);
  run(request, response);
  return response.SerializeAsString();
}

}  // namespace

Bytes KvStore::apply_from(const Author& author, BytesView payload) {
  order_.reset();
  work_ = 0;
  return run_request(payload, [&](const Request& request, Response& response) {
    if (!rules_.has(Feature::kWorkBudget))
      return run_commands(map_, request, kAnyWork, work_, response);
    if (request.has_new_maxmemory() && request.commands_size() == 0) {
      order_maxmemory(author, request.new_maxmemory(), *response.add_values());
    } else {
      run_update(map_, request, work_, response);
    }
    if (request.wants_memory()) tell_memory(memory(), response);
  });
}

void KvStore::order_maxmemory(const Author& author, std::uint64_t bytes, Value& reply) {
  if (!author.is_operator) return set_error(reply, "NOPERM only operators set maxmemory");
  map_.buckets().set_limit(bytes);
  order_ = "set maxmemory to " + (bytes == 0 ? "none" : std::to_string(bytes) + " bytes");
  set_ok(reply);
}

Bytes KvStore::query(BytesView payload) const {
  work_ = 0;
  return run_request(payload, [this](const Request& request, Response& response) {
    run_commands(map_, request, kMaxRequestWork, work_, response);
    if (request.wants_memory()) tell_memory(memory(), response);
  });
}

}  // namespace steward::kv
