#include "server/runtime/passages.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "common/bytes.h"
#include "common/log.h"

namespace steward::runtime {
namespace {

constexpr int kMostInAnswer = 20'000;
constexpr std::streamsize kPassageBytes = 24;

}  // namespace

Passages::Passages(std::string path, std::uint64_t now, std::uint64_t end, std::size_t most)
    : path_(std::move(path)), most_(most), started_(now) {
  std::ifstream in(path_, std::ios::binary);
  Passage before;
  for (Bytes one(kPassageBytes, '\0');
       passages_.size() <= most_ && in.read(one.data(), kPassageBytes);) {
    const Passage next{read_u64(one, 0), read_u64(one, 8), read_u64(one, 16)};
    if (next.last < next.first || next.end <= before.end) break;
    passages_.push_back(before = next);
  }
  was_whole_ = in.eof() && in.gcount() == 0;
  add({std::min(before.last, now), now, end});
}

// A server that starts executes again what it had seen.
void Passages::add(Passage passage) {
  if (passage.end <= (passages_.empty() ? 0 : passages_.back().end)) return;
  passages_.push_back(passage);
  if (passages_.size() > most_) {
    const std::size_t pairs = most_ / 4;
    for (std::size_t i = 0; i < pairs; ++i) {
      const Passage one = passages_[2 * i];
      const Passage next = passages_[2 * i + 1];
      passages_[i] = {std::min(one.first, next.first), std::max(one.last, next.last), next.end};
    }
    const auto joined = passages_.begin() + static_cast<std::ptrdiff_t>(pairs);
    passages_.erase(joined, joined + static_cast<std::ptrdiff_t>(pairs));
    is_written_ = false;
  }
  write(is_written_ ? passages_.size() - 1 : 0);
}

// Nothing that the server promises depends on it.
void Passages::write(std::size_t from) {
  Bytes bytes;
  for (std::size_t i = from; i < passages_.size(); ++i) {
    for (const std::uint64_t number : {passages_[i].first, passages_[i].last, passages_[i].end}) {
      append_u64(bytes, number);
    }
  }
  const std::string path = from == 0 ? path_ + ".new" : path_;
  std::ofstream out(path, std::ios::binary | (from == 0 ? std::ios::trunc : std::ios::app));
  is_written_ = out << bytes << std::flush && std::rename(path.c_str(), path_.c_str()) == 0;
  was_whole_ = is_written_;
  if (!is_written_ && !std::exchange(has_warned_, true)) {
    log::warning("cannot write {}: after a restart `steward graph wrote` will know less", path);
  }
}

bool Passages::restore_file() {
  std::error_code missing;
  const bool is_whole =
      std::filesystem::file_size(path_, missing) == passages_.size() * kPassageBytes;
  if (passages_.empty() || is_whole) return false;
  const bool is_lost = std::exchange(was_whole_, false);
  if (is_lost) log::error("something has deleted or replaced {}; writing it again", path_);
  write(0);
  return is_lost;
}

wire::PassagesReply Passages::answer(const wire::PassagesRequest& request) const {
  wire::PassagesReply reply;
  reply.set_id(request.id());
  reply.set_started_second(started_);
  auto next = std::ranges::upper_bound(passages_, request.from_update(), {}, &Passage::end);
  for (; next != passages_.end(); ++next) {
    if (next->last < request.from_second() || next->first > request.to_second()) continue;
    if (reply.passages_size() == kMostInAnswer) {
      reply.set_more(true);
      break;
    }
    wire::Passage& out = *reply.add_passages();
    out.set_first_second(next->first);
    out.set_last_second(next->last);
    out.set_begin(next == passages_.begin() ? 0 : std::prev(next)->end);
    out.set_end(next->end);
  }
  return reply;
}

}  // namespace steward::runtime
