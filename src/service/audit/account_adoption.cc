// An adoption executes updates again, on another state: they may read what others wrote than the
// first time, and make records that they had only changed. The graph keeps both executions.

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "service/audit/account.h"

namespace steward::audit {

namespace {

// What it rests on whichever alternative holds; in order.
std::vector<Node> in_all_cells(const accountability::NodeView& view) {
  accountability::Cells cells = view.cells();
  if (cells.empty()) return {};
  for (accountability::Cell& cell : cells) {
    std::ranges::sort(cell);
    if (&cell == &cells[0]) continue;
    std::erase_if(cells[0], [&cell](Node one) { return !std::ranges::binary_search(cell, one); });
  }
  return cells[0];
}

}  // namespace

std::optional<Amendment> Account::amendment(Node update, std::vector<Node> read,
                                            bool makes_or_deletes) const {
  std::erase_if(read, [&](Node writer) { return writer >= update || !holds_update(writer); });
  // What it read of many is behind gates, which stand right before it.
  std::vector<Node> direct;
  for (Node node = update; !read.empty(); --node) {
    const std::vector<Node> known = in_all_cells(graph_.at(node));
    std::erase_if(read, [&](Node writer) { return std::ranges::binary_search(known, writer); });
    if (node == update) direct = known;
    if (node == graph_.horizon() || holds_update(node - 1)) break;
    if (!std::ranges::binary_search(direct, node - 1)) break;
  }
  makes_or_deletes = makes_or_deletes && !makes_or_deletes_[update - graph_.horizon()];
  if (read.empty() && !makes_or_deletes) return std::nullopt;
  return Amendment{update, std::move(read), makes_or_deletes};
}

void Account::note_adoption(const std::vector<Amendment>& amendments,
                            const IsLeftOut& is_left_out) {
  for (const Amendment& found : amendments) {
    // Servers found it at different times, and some had forgotten more.
    const auto one = amendment(found.update, found.read, found.makes_or_deletes);
    if (!one) continue;
    Entry entry;
    entry.set_amends(graph_.end() - one->update);
    entry.set_makes_or_deletes(one->makes_or_deletes);
    for (const Node writer : one->read) entry.add_read(one->update - writer);
    const Bytes record = entry.SerializeAsString();
    STEWARD_CHECK(take_amendment(entry) && entries_.append(record));
    chain_ = crypto::sha256_parts({chain_.view(), record});
  }
  read_ = entries_.end();
  const Node first = to_amend_.empty() ? graph_.end() : to_amend_.begin()->first;
  amend_graph();
  labels_->relabel(first);
  if (rules_ >= kRulesOfExposure) ++adoptions_;
  records_ = all_ = left_out_ = std::nullopt;
  all_end_ = 0;
  find_records(is_left_out);
}

// Of an entry that was read from pages it is not known whether it makes sense.
bool Account::take_amendment(const Entry& entry) {
  if (entry.amends() > graph_.end()) return false;
  const Node update = graph_.end() - entry.amends();
  if (update < graph_.horizon()) return true;
  // A server that was there has taken each adoption by itself.
  if (to_amend_.contains(update)) amend_graph();
  for (const std::uint64_t distance : entry.read()) {
    if (distance == 0 || distance > std::min(update, accountability::kMaxDistance)) return false;
    to_amend_[update].push_back(update - distance);
    amended_[update].push_back(update - distance);
  }
  if (entry.makes_or_deletes()) makes_or_deletes_[update - graph_.horizon()] = true;
  return true;
}

void Account::amend_graph() { graph_.amend(std::exchange(to_amend_, {})); }

}  // namespace steward::audit
