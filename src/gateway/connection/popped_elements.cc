#include "gateway/connection/popped_elements.h"

#include <utility>

#include "service/access/rule_table.h"
#include "service/exchange/exchange.h"

namespace steward::gateway {
namespace {

// A piece ends with the element that reaches either limit.
constexpr std::size_t kWordsPerReturn = 512;
constexpr std::size_t kBytesPerReturn = 64 << 10;
constexpr std::uint32_t kReturnResultBytes = 512;

Result<kv::Value> only_reply_in(const Bytes& result, const OrderedPop& pop) {
  const Error postponed{ErrorCode::kUnavailable, "the servers have postponed the request"};
  auto response = kv::response_in(result, pop.author.has_value(), postponed);
  if (!response) return response.error();
  if (response->values().empty()) return postponed;
  if (response->values(0).has_error()) return bad_input(response->values(0).error());
  return std::move(*response->mutable_values(0));
}

}  // namespace

std::optional<PoppedElements> PoppedElements::in(const Bytes& result, const OrderedPop& pop) {
  const auto reply = only_reply_in(result, pop);
  if (!reply || reply->array().values().empty()) return std::nullopt;
  const auto& parts = reply->array().values();
  PoppedElements popped;
  popped.pop_ = pop;
  const auto outer = pop.author ? audit::parse_response(result) : audit::Response();
  if (outer && outer->has_written()) popped.source_ = outer->written();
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
  audit::Provenance reads;
  if (source_) reads.note_read(source_->update(), source_->digest(), 0);
  // Servers accept both forms, whether or not a graph has started or stopped since the pop.
  return kv::payload_of(request, {true, pop_.author.has_value(), pop_.author.value_or("")}, &reads);
}

Status PoppedElements::check_result(const Bytes& result) const {
  const auto reply = only_reply_in(result, pop_);
  if (!reply) return reply.error();
  return {};
}

std::size_t PoppedElements::drop_piece() {
  const std::size_t before = size();
  words_.resize(start_of_piece());
  return before - size();
}

}  // namespace steward::gateway
