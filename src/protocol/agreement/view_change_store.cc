#include "protocol/agreement/view_change_store.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "common/check.h"
#include "protocol/agreement/counters.h"

namespace steward::agreement {
namespace {

void attach_if_named(HeldNewView& new_view, const HeldViewChangePtr& held) {
  const auto named = new_view.named.find(held->peer);
  if (named == new_view.named.end() || named->second != held->digest) return;
  if (held->body.view() == new_view.view) new_view.held[held->peer] = held;
}

// This returns false unless the message names exactly a quorum of distinct peers.
bool read_names(const wire::NewView& in, const Quorums& quorums, HeldNewView& new_view) {
  for (const wire::ViewChangeRef& ref : in.view_changes()) {
    const auto digest = crypto::Digest::from(ref.digest());
    if (!digest || ref.peer() >= quorums.peers) return false;
    new_view.named[ref.peer()] = *digest;
  }
  return new_view.named.size() == quorums.quorum() &&
         in.view_changes_size() == static_cast<int>(new_view.named.size());
}

}  // namespace

std::size_t ViewChangeStore::count_for(View view) const {
  const auto counts = [view](const auto& entry) { return entry.second->body.view() == view; };
  return static_cast<std::size_t>(
      std::count_if(view_changes_.begin(), view_changes_.end(), counts));
}

std::size_t ViewChangeStore::count_from(View view) const {
  const auto counts = [view](const auto& entry) { return entry.second->body.view() >= view; };
  return static_cast<std::size_t>(
      std::count_if(view_changes_.begin(), view_changes_.end(), counts));
}

const HeldNewView* ViewChangeStore::highest_complete() const {
  const HeldNewView* best = nullptr;
  for (const auto& [leader, new_view] : announced_) {
    const bool higher = best == nullptr || new_view.view > best->view;
    if (new_view.complete() && higher) best = &new_view;
  }
  return best;
}

void ViewChangeStore::add_view_change(const HeldViewChangePtr& held) {
  for (auto& [leader, new_view] : announced_) attach_if_named(new_view, held);
  if (held->peer == options_.self) {
    // This peer cannot rely on a view change that it does not remember having sent.
    const auto& own = log_.view_change_record();
    const bool known = own && own->own().view() == held->body.view() &&
                       hold(held->peer, own->own(), {})->digest == held->digest;
    if (!known) return rejections_.increment(counters::kForeignViewChange);
  }
  HeldViewChangePtr& kept = view_changes_[held->peer];
  if (!kept || kept->body.view() < held->body.view()) {
    kept = held;
  } else if (kept->body.view() == held->body.view() && kept->digest != held->digest) {
    rejections_.increment(counters::kContradiction);
  }
}

const HeldNewView* ViewChangeStore::add_new_view(const Message& message) {
  const wire::NewView& in = message.body.new_view();
  HeldNewView new_view{in.view(), message.from, message.header, {}, {}};
  const auto known = announced_.find(message.from);
  if (message.from != view_.leader_of(in.view())) {
    rejections_.increment(counters::kNotLeader);
  } else if (!read_names(in, options_.quorums, new_view)) {
    rejections_.increment(counters::kMalformed);
  } else if (known != announced_.end() && known->second.view >= in.view()) {
    rejections_.increment(counters::kStale);
  } else {
    for (const auto& [peer, held] : view_changes_) attach_if_named(new_view, held);
    return &announced_.insert_or_assign(message.from, std::move(new_view)).first->second;
  }
  return nullptr;
}

void ViewChangeStore::drop_past() {
  const auto is_past = [this](View view) { return !view_.is_upcoming(view); };
  std::erase_if(view_changes_, [&](const auto& held) { return is_past(held.second->body.view()); });
  std::erase_if(announced_, [&](const auto& held) { return is_past(held.second.view); });
}

void ViewChangeStore::drop_forgotten() {
  const auto is_forgotten = [this](const auto& entry) {
    return incarnations_.is_forgotten(entry.first, entry.second->body);
  };
  std::erase_if(view_changes_, is_forgotten);
  for (auto& [leader, new_view] : announced_) std::erase_if(new_view.held, is_forgotten);
}

void ViewChangeStore::check_invariants() const {
  STEWARD_CHECK(view_changes_.size() <= options_.quorums.peers);
  STEWARD_CHECK(announced_.size() <= options_.quorums.peers);
}

void ViewChangeStore::encode(Bytes& out) const {
  encode_view_changes(view_changes_, out);
  append_u32(out, static_cast<std::uint32_t>(announced_.size()));
  for (const auto& [peer, new_view] : announced_) encode_new_view(new_view, out);
}

void ViewChangeStore::decode(Reader& in) {
  view_changes_ = decode_view_changes(in);
  announced_.clear();
  for (std::uint32_t left = in.u32(); left > 0 && in.ok(); --left) {
    const HeldNewView new_view = decode_new_view(in);
    announced_[new_view.from] = new_view;
  }
}

}  // namespace steward::agreement
