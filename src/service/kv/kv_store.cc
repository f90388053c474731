#include "service/kv/kv_store.h"

#include <algorithm>

#include "service/kv/reply.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

Bytes only_error(std::string_view message) {
  Response response;
  set_error(*response.add_values(), message);
  return response.SerializeAsString();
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
  return run(author, payload, Access::kReadWrite);
}

Bytes KvStore::apply_read_only(const Author& author, BytesView payload) {
  return run(author, payload, Access::kReadOnly);
}

Bytes KvStore::run(const Author& author, BytesView payload, Access access) {
  order_.reset();
  work_ = 0;
  return run_request(payload, [&](const Request& request, Response& response) {
    const bool knows_memory = rules_.has(Feature::kWorkBudget);
    if (knows_memory && request.has_new_maxmemory() && request.commands_size() == 0) {
      order_maxmemory(author, request.new_maxmemory(), *response.add_values());
    } else {
      work_ = run_update(map_, request, rules_, spent_by(author.client), response, access);
      if (work_ > 0 && spent_) (*spent_)[Bytes(author.client)] += work_;
    }
    if (knows_memory && request.wants_memory()) tell_memory(memory(), response);
  });
}

std::uint64_t KvStore::spent_by(BytesView client) const {
  if (!spent_) return 0;
  const auto found = spent_->find(client);
  return found == spent_->end() ? 0 : found->second;
}

void KvStore::order_maxmemory(const Author& author, std::uint64_t bytes, Value& reply) {
  if (!author.is_operator) return set_error(reply, "NOPERM only operators set maxmemory");
  map_.set_limit(bytes);
  order_ = "set maxmemory to " + (bytes == 0 ? "none" : std::to_string(bytes) + " bytes");
  set_ok(reply);
}

Bytes KvStore::query(BytesView payload) const {
  work_ = 0;
  return run_request(payload, [this](const Request& request, Response& response) {
    work_ = run_query(map_, request, rules_, response);
    if (request.wants_memory()) tell_memory(memory(), response);
  });
}

}  // namespace steward::kv
