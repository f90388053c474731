#include "server/state/order_trace.h"

#include <algorithm>

#include "common/readable.h"

namespace steward::state {

void OrderTrace::add(Sequence sequence, BytesView client, BytesView words, Rules rules) {
  std::string line =
      "order of " + to_hex(client) + " at sequence " + std::to_string(sequence) + ": ";
  for (const char c : words.substr(0, kMostBytes)) {
    if (rules.has(Feature::kFaithfulTitles)) {
      line += c == '\n' ? "\\x0a" : std::string(1, c);  // It separates the stored lines.
    } else {
      line += c < ' ' || c > '~' ? '?' : c;
    }
  }
  if (!rules.has(Feature::kAdminLog) || count_ >= logged_before_)
    lines_.push_back(escape_unreadable(line));
  if (!rules.has(Feature::kAdminLog)) return;
  if (kept_.size() == kMostKept) kept_.pop_front();
  kept_.push_back(std::move(line));
  ++count_;
  changed_ = true;
}

PageChanges OrderTrace::collect() {
  if (!std::exchange(changed_, false)) return {};
  Bytes page;
  append_u64(page, count_);
  for (const std::string& line : kept_) page += line + '\n';
  return {{0, std::move(page)}};
}

bool OrderTrace::load(const std::map<PageKey, Bytes>& pages) {
  const std::uint64_t known = logged();
  count_ = 0;
  kept_.clear();
  changed_ = false;
  if (pages.empty()) return true;
  BytesView page = pages.begin()->second;
  if (page.size() <= sizeof count_ || page.back() != '\n') return false;
  count_ = read_u64(page, 0);
  page.remove_prefix(sizeof count_);
  while (!page.empty() && kept_.size() < kMostKept) {
    page.remove_prefix(kept_.emplace_back(page.substr(0, page.find('\n'))).size() + 1);
  }
  if (!page.empty() || kept_.size() > count_) return false;
  const std::uint64_t first = count_ - kept_.size();
  if (known < first) {
    lines_.push_back(std::to_string(first - known) +
                     " orders that this server missed are only in the logs of others");
  }
  for (std::uint64_t i = std::max(known, first); i < count_; ++i)
    lines_.push_back(escape_unreadable(kept_[i - first]));
  return true;
}

}  // namespace steward::state
