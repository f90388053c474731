#include "server/trusted/backlog_pages.h"

#include <utility>

#include "common/byte_reader.h"

namespace steward::trusted {
namespace {

constexpr std::size_t kFullBacklogPageBytes = 64 << 10;
constexpr std::uint64_t kIndexBytesOfEntry = 128;

}  // namespace

std::optional<Bytes> BacklogPages::get(BytesView name) const {
  const auto found = places_.find(name);
  if (found == places_.end()) return std::nullopt;
  const auto [page, offset, size] = found->second;
  return (page == last_key_ ? last_page_ : *full_pages_.find(page)).substr(offset, size);
}

void BacklogPages::put(BytesView name, BytesView value) {
  append_framed(last_page_, name);
  append_framed(last_page_, value);
  places_[Bytes(name)] = {last_key_, last_page_.size() - value.size(), value.size()};
  bytes_ += kIndexBytesOfEntry + name.size() + value.size();
  if (last_page_.size() < kFullBacklogPageBytes) return;
  last_page_.shrink_to_fit();
  full_pages_.put(last_key_++, std::exchange(last_page_, {}));
}

void BacklogPages::add_to(delivery::PageImage& snapshot) const {
  snapshot.add(full_pages_);
  if (!last_page_.empty()) snapshot.put(last_key_, last_page_);
}

// The same entries in the same order give the same pages.
bool BacklogPages::load(const delivery::PageImage& snapshot) {
  clear();
  for (PageKey key = kFirstBacklogPage; snapshot.find(key) != nullptr; ++key) {
    for (ByteReader in(*snapshot.find(key)); !in.at_end();) {
      const BytesView name = in.framed();
      const BytesView value = in.framed();
      if (!in.ok()) return false;
      put(name, value);
    }
  }
  return true;
}

}  // namespace steward::trusted
