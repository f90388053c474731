#include "cli/cluster/value_reader.h"

#include <algorithm>
#include <string>

#include "cli/client/presentable.h"
#include "cli/cluster/type_commands.h"
#include "service/request/reply.h"
#include "service/request/shown_key.h"
#include "wire/limits.h"

namespace steward::cli {
namespace {

// The data directory of a stopped server may hold a state of a version without deadlines.
constexpr BytesView kNoDeadlines = "ERR unknown command 'PEXPIRETIME'";
constexpr std::int64_t kDeadlineOfMissingKey = -2;
constexpr std::size_t kSmallPageBytes = 1 << 20;
constexpr std::ptrdiff_t kOverlapOfPages = 8;
static_assert((kOverlapOfPages + 2) * limits::kMaxValueBytes < limits::kMaxServiceResultBytes);

Status take_bulk(const kv::Value& reply, ValuePage& page) {
  if (!reply.has_bulk()) return senseless_answer();
  page.words.push_back(reply.bulk());
  return {};
}

Status take_bulks(const kv::Value& reply, ValuePage& page) {
  if (!reply.has_array()) return senseless_answer();
  for (const kv::Value& one : reply.array().values()) {
    if (Status taken = take_bulk(one, page); !taken) return taken;
  }
  return {};
}

}  // namespace

void ValueReader::ask(kv::Request& request) const {
  if (type_ == kv::KeyType::kString) {
    add_command(request, {"GET", key_});
  } else if (stream_) {
    const std::vector<Bytes> words = stream_->next_command(count_);
    request.add_commands()->mutable_args()->Add(words.begin(), words.end());
  } else if (type_ == kv::KeyType::kList) {
    add_command(request, {"LRANGE", key_, std::to_string(rank_ - overlap_.size()),
                          std::to_string(rank_ + count_ - 1)});
  } else {
    add_command(request,
                {command_that_scans(type_), key_, cursor_, "COUNT", std::to_string(count_)});
  }
  add_command(request, {"PEXPIRETIME", key_});
}

Result<ValuePage> ValueReader::take(const kv::Response& response, int first) {
  using Kind = ValuePage::Kind;
  const kv::Value& reply = response.values(first);
  if (reply.error() == kv::kWrongType || importing::StreamReader::has_gone(reply)) {
    return ValuePage{Kind::kChanged};
  }
  const bool lacks_deadline = first + 1 == response.values_size();
  const bool is_too_large =
      lacks_deadline || reply.error() == kv::kReplyTooLarge || reply.error() == kv::kTooManyMembers;
  if (is_too_large && stream_ && stream_->lists_names()) {
    return bad_input("the stream " + kv::shown_key(key_) +
                     " has too many groups or consumers to list: remove unused ones, or use "
                     "--snapshot");
  }
  if (is_too_large && count_ > 1) {
    count_ = (count_ + 3) / 4;
    return ValuePage{Kind::kMore};
  }
  if (reply.has_error()) return error_in_answer(reply);
  if (lacks_deadline) return senseless_answer();
  const kv::Value& deadline = response.values(first + 1);
  if (deadline.has_error() && !deadline.error().starts_with(kNoDeadlines)) {
    return error_in_answer(deadline);
  }
  if (reply.has_null() || deadline.integer() == kDeadlineOfMissingKey)
    return ValuePage{Kind::kGone};
  ValuePage page{.kind = Kind::kLast, .deadline = deadline.integer()};
  if (const Status taken = take_value(reply, page); !taken) return taken.error();
  if (reply.ByteSizeLong() < kSmallPageBytes) count_ = std::min(2 * count_, most_);
  return page;
}

Status ValueReader::take_value(const kv::Value& reply, ValuePage& page) {
  if (type_ == kv::KeyType::kString) return take_bulk(reply, page);
  if (stream_) return take_parts(reply, page);
  return type_ == kv::KeyType::kList ? take_range(reply, page) : take_scan(reply, page);
}

Status ValueReader::take_parts(const kv::Value& reply, ValuePage& page) {
  auto parts = stream_->take(reply, count_);
  if (!parts) return senseless_answer();
  page.words = *std::move(parts);
  if (!stream_->is_done()) page.kind = ValuePage::Kind::kMore;
  return {};
}

Status ValueReader::take_scan(const kv::Value& reply, ValuePage& page) {
  const kv::Values& parts = reply.array();
  if (parts.values_size() != 2 || !take_bulks(parts.values(1), page) ||
      page.words.size() % words_per_member(type_) != 0) {
    return senseless_answer();
  }
  cursor_ = parts.values(0).bulk();
  if (cursor_ != "0") page.kind = ValuePage::Kind::kMore;
  return {};
}

Status ValueReader::take_range(const kv::Value& reply, ValuePage& page) {
  if (Status taken = take_bulks(reply, page); !taken) return taken;
  std::vector<Bytes>& words = page.words;
  const auto [unmatched, fresh] = std::ranges::mismatch(overlap_, words);
  if (unmatched != overlap_.end()) {
    page = {ValuePage::Kind::kChanged};
    return {};
  }
  overlap_.assign(words.end() - std::min(std::ssize(words), kOverlapOfPages), words.end());
  words.erase(words.begin(), fresh);
  rank_ += words.size();
  if (words.size() == count_) page.kind = ValuePage::Kind::kMore;
  return {};
}

void add_command(kv::Request& request, std::initializer_list<BytesView> words) {
  kv::Command& command = *request.add_commands();
  for (const BytesView word : words) command.add_args(word.data(), word.size());
}

Error senseless_answer() { return bad_input("the servers' answer makes no sense"); }

Error error_in_answer(const kv::Value& reply) {
  return bad_input("the servers answer: " + presentable(reply.error()));
}

}  // namespace steward::cli
