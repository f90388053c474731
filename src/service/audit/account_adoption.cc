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

// What read a writer that is left out now reads the one before him. Which that is of the forgotten
// ones, servers would tell differently, so these stand for it: one that a mark on forgotten updates
// taints, and the worst.
std::vector<Node> Account::forgotten_writers(Node update, const IsLeftOut& is_left_out,
                                             bool with_taint) const {
  const accountability::NodeView view = graph_.at(update);
  const bool may_read_others = std::ranges::any_of(view.words, [&](std::uint32_t word) {
    const Node one = view.dependency(word);
    if (one < graph_.horizon() || one == accountability::kUnresolvable) return false;
    return is_affected(labels_->label(one)) && (!holds_update(one) || is_left_out(one));
  });
  if (!may_read_others || view.is_gate() || is_left_out(update)) return {};
  std::vector<Node> out;
  if (!view.rests_on([this](Node one) { return one < graph_.horizon(); })) {
    const Node right = graph_.at(*past_).cells().at(0).at(0);
    out.push_back(std::min(right, graph_.horizon() - 1));
  }
  const std::optional<Node> worst = with_taint ? labels_->worst_forgotten() : std::nullopt;
  if (worst && !view.rests_on([&worst](Node one) { return one == *worst; })) out.push_back(*worst);
  std::erase_if(out, [update](Node one) { return update - one > accountability::kMaxDistance; });
  return out;
}

void Account::enter(const Amendment& amendment) {
  Entry entry;
  entry.set_amends(graph_.end() - amendment.update);
  entry.set_makes_or_deletes(amendment.makes_or_deletes);
  for (const Node writer : amendment.read) entry.add_read(amendment.update - writer);
  const Bytes record = entry.SerializeAsString();
  STEWARD_CHECK(take_amendment(entry) && entries_.append(record));
  read_ = entries_.end();
  chain_ = crypto::sha256_parts({chain_.view(), record});
}

void Account::note_adoption(const std::vector<Amendment>& amendments, const IsLeftOut& is_left_out,
                            bool keeps_forgotten_taint) {
  std::map<Node, Amendment> all;
  for (const Amendment& found : amendments) {
    // Servers found it at different times, and some had forgotten more.
    if (auto one = amendment(found.update, found.read, found.makes_or_deletes))
      all[one->update] = *one;
  }
  for (Node node = graph_.horizon(); past_ && rules_.has(Feature::kExposure) && node < graph_.end();
       ++node) {
    for (const Node writer : forgotten_writers(node, is_left_out, keeps_forgotten_taint)) {
      all[node].update = node;
      all[node].read.push_back(writer);
    }
  }
  for (const auto& [update, one] : all) enter(one);
  const Node first = to_amend_.empty() ? graph_.end() : to_amend_.begin()->first;
  amend_graph();
  labels_->relabel(first);
  if (rules_.has(Feature::kExposure)) ++adoptions_;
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
