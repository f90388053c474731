#include "server/state/actions/action_log.h"

#include <iterator>
#include <utility>

#include "common/check.h"
#include "server/state/page_keys.h"
#include "wire/limits.h"

namespace steward::state {
namespace {

// These two are part of Feature::kApprovals.
constexpr std::size_t kEnoughLogPageBytes = 32 << 10;
constexpr std::size_t kMostLoggedWordBytes = 400;

// The pages would take 30 GB of memory by then.
constexpr PageKey kEndOfLogPages = group_of(kClockPage) << kGroupBits;

}  // namespace

wire::LogEntry entry_about(wire::EntryKind kind, BytesView content, BytesView words) {
  wire::LogEntry entry;
  entry.set_kind(kind);
  entry.set_words(Bytes(words));
  if (!content.empty()) entry.set_digest(crypto::sha256(content).str());
  if (kind != wire::ENTRY_CHANGE && content.size() <= limits::kMaxLoggedBytes) {
    entry.set_content(Bytes(content));
  }
  return entry;
}

void ActionLog::append(wire::LogEntry entry) {
  entry.set_number(entries() + 1);
  entry.set_words(entry.words().substr(0, kMostLoggedWordBytes));
  entry.set_failure(entry.failure().substr(0, kMostLoggedWordBytes));
  if (last_.number() == 0 || last_.ByteSizeLong() >= kEnoughLogPageBytes) {
    last_.clear_entries();
    last_.set_number(last_.number() + 1);
  }
  STEWARD_CHECK(last_.number() < kEndOfLogPages - kLogPages);
  *last_.add_entries() = std::move(entry);
  pages_.apply({{static_cast<PageKey>(last_.number()), last_.SerializeAsString()}}, kLogPages);
}

wire::LogPage ActionLog::page(std::uint64_t number) {
  if (number == 0 || number >= last_.number()) return last_;
  const StoredPage* stored = find_page(pages_.pages(), kLogPages + static_cast<PageKey>(number));
  wire::LogPage page;
  const bool is_read = stored != nullptr && page.ParseFromString(*stored->content);
  STEWARD_CHECK(is_read);
  return page;
}

bool ActionLog::load() {
  last_.Clear();
  const Pages& all = pages_.pages();
  const auto end = all.lower_bound(group_of(kEndOfLogPages));
  if (end == all.begin() || std::prev(end)->first < group_of(kLogPages)) return true;
  const auto& [key, page] = *std::prev(end)->second->pages.rbegin();
  return last_.ParseFromString(*page.content) && last_.number() == key - kLogPages;
}

}  // namespace steward::state
