#include "gateway/popped_elements.h"

#include <utility>

#include "service/access/rule_table.h"
#include "service/audit/provenance.h"

namespace steward::gateway {
namespace {

// A piece ends with the element that reaches either limit.
constexpr std::size_t kWordsPerReturn = 512;
constexpr std::size_t kBytesPerReturn = 64 << 10;
constexpr std::uint32_t kReturnResultBytes = 512;

struct PopResult {
  kv::Value reply;
  std::optional<audit::Dependency> written;
};

// The result of a request with one command.
Result<PopResult> unwrap_result(const Bytes& result, bool is_tracked) {
  const auto outer = is_tracked ? audit::parse_response(result) : audit::Response();
  if (!outer) return outer.error();
  kv::Response response;
  if (!response.ParseFromString(is_tracked ? outer->service() : result) ||
      response.values().empty()) {
    return Error{ErrorCode::kUnavailable, "the servers have postponed the request"};
  }
  if (response.values(0).has_error()) return bad_input(response.values(0).error());
  return PopResult{std::move(*response.mutable_values(0)),
                   outer->has_written() ? std::optional(outer->written()) : std::nullopt};
}

}  // namespace

std::optional<PoppedElements> PoppedElements::in(const Bytes& result, const OrderedPop& pop) {
  const auto unwrapped = unwrap_result(result, pop.author.has_value());
  if (!unwrapped || unwrapped->reply.array().values().empty()) return std::nullopt;
  const auto& parts = unwrapped->reply.array().values();
  PoppedElements popped;
  popped.pop_ = pop;
  popped.source_ = unwrapped->written;
  popped.key_ = parts[0].bulk();
  popped.held_bytes_ = sizeof(PoppedElements) + popped.key_.size();
  for (int i = 1; i < parts.size(); ++i) popped.add_words(parts[i]);
  if (popped.size() == 0) return std::nullopt;
  return popped;
}

// BLMPOP nests its elements in one array, and BZMPOP in two.
void PoppedElements::add_words(const kv::Value& value) {
  const auto add = [this](const kv::Value& part) {
    if (part.has_array()) return;
    words_.push_back(part.has_real() ? part.real() : part.bulk());
    held_bytes_ += sizeof(Bytes) + words_.back().size();
  };
  add(value);
  for (const kv::Value& element : value.array().values()) {
    add(element);
    for (const kv::Value& part : element.array().values()) add(part);
  }
}

std::size_t PoppedElements::start_of_piece() const {
  std::size_t start = words_.size();
  for (std::size_t bytes = 0; start >= words_per_element() && bytes < kBytesPerReturn &&
                              words_.size() - start < kWordsPerReturn;) {
    start -= words_per_element();
    bytes += words_[start].size();
  }
  return start;
}

Bytes PoppedElements::next_request() const {
  kv::Request request;
  kv::Command& command = *request.add_commands();
  const bool is_list = pop_.type == kv::KeyType::kList;
  const char* const push = pop_.at_upper_end ? "rpush" : "lpush";
  command.add_args(is_list ? push : "zadd");
  command.add_args(key_);
  if (!is_list) command.add_args("nx");  // A member that was added again keeps its newer score.
  const std::size_t start = start_of_piece();
  for (std::size_t i = words_.size(); i > start; --i) command.add_args(words_[i - 1]);
  // The user may have the right to pop only, or may have been revoked since.
  request.set_login(kv::key_only_login());
  request.set_returns_elements(true);
  request.set_reserved_bytes(kReturnResultBytes);
  // Servers accept both forms, whether or not a graph has started or stopped since the pop.
  if (!pop_.author) return request.SerializeAsString();
  audit::Request wrapped;
  wrapped.set_service(request.SerializeAsString());
  wrapped.set_user(*pop_.author);
  if (source_) *wrapped.add_any_of()->add_all_of() = *source_;
  return wrapped.SerializeAsString();
}

Status PoppedElements::check_result(const Bytes& result) const {
  const auto unwrapped = unwrap_result(result, pop_.author.has_value());
  if (!unwrapped) return unwrapped.error();
  return {};
}

std::size_t PoppedElements::drop_piece() {
  const std::size_t before = size();
  words_.resize(start_of_piece());
  return before - size();
}

}  // namespace steward::gateway
