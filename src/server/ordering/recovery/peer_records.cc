#include "server/ordering/recovery/peer_records.h"

#include <algorithm>

namespace steward::ordering {
namespace {

bool same_run(const wire::Life& a, const wire::Life& b) {
  return a.incarnation() == b.incarnation() && a.nonce() == b.nonce();
}

// Whether `life` says more than `known` about where a memory begins.
bool bears(const wire::Life& life, const wire::Life& known) {
  if (life.since() != known.since()) return life.since() > known.since();
  return life.view_bound() > known.view_bound();
}

bool remembers(const wire::Hello& hello, const wire::Life& known) {
  const wire::Life& now = hello.life();
  const wire::Life& before = hello.before();
  if (same_run(now, known)) return true;
  if (now.incarnation() <= known.incarnation()) return false;
  // A memory that begins after all that is known here has nothing to show for before.
  if (now.since() > known.incarnation()) return true;
  if (now.since() < known.since()) return false;
  if (line_of(known) == line_of(now)) return known.count() <= now.count();
  const bool remembered =
      line_of(known) == line_of(before) || known.incarnation() < before.incarnation();
  return remembered && known.count() <= before.count();
}

}  // namespace

wire::Life PeerRecords::of(ServerIndex peer) const {
  const auto record = peers_.find(peer);
  return record == peers_.end() ? wire::Life() : record->second;
}

bool PeerRecords::fits(ServerIndex peer, const wire::Hello& hello) const {
  return !peers_.contains(peer) || remembers(hello, peers_.at(peer));
}

void PeerRecords::judge_voter(ServerIndex from, const wire::Hello& hello) {
  const auto replaced = replaced_.extract(from);
  if (replaced && !remembers(hello, replaced.mapped()) &&
      replaced.mapped().count() > hello.before().count()) {
    outdated_voters_.insert(from);
  }
}

agreement::Birth PeerRecords::birth_of(ServerIndex peer, const wire::Life& life) const {
  const auto said = said_.find(peer);
  return {life.since(), life.view_bound(), said == said_.end() ? Bytes() : said->second};
}

PeerRecords::Births PeerRecords::births() const {
  Births births;
  for (const auto& [peer, life] : peers_) {
    if (life.since() > 0) births[peer] = birth_of(peer, life);
  }
  return births;
}

void PeerRecords::on_hello(ServerIndex from, const wire::Life& life, const Bytes& header,
                           bool has_lost_state, Changes& changes) {
  if (bears(life, of(from)) && !header.empty()) said_[from] = header;
  put_on_record(from, life, has_lost_state, changes);
}

void PeerRecords::put_on_record(ServerIndex from, const wire::Life& life, bool has_lost_state,
                                Changes& changes) {
  const auto [record, first] = peers_.try_emplace(from);
  wire::Life& known = record->second;
  if (first && has_lost_state) set_reach(kUnknownReach, known);
  const bool farther = !reach_in(known).covers(reach_in(life));
  const Reach reach = farthest(reach_in(known), reach_in(life));
  const bool born = bears(life, known);
  if (born) changes.reborn[from] = birth_of(from, life);
  if (born) outdated_voters_.erase(from);
  if (same_run(known, life)) {
    if (known.count() >= life.count() && !born && !farther) return;
    known.set_count(std::max(known.count(), life.count()));
    if (born) {
      known.set_since(life.since());
      known.set_view_bound(life.view_bound());
    }
  } else {
    known = life;
  }
  set_reach(reach, known);
  dirty_.insert(from);
  changes.durable = true;
}

bool PeerRecords::on_vote(ServerIndex from, const wire::Life& life, bool has_lost_state,
                          Changes& changes) {
  const bool current = note(from, life, has_lost_state, changes);
  // A correct peer that votes has lost nothing or has recovered, so it names its true reach. A
  // faulty peer can misstate only its own reach.
  const auto record = peers_.find(from);
  const bool tells = current && life.sequence_reach() > 0 && record != peers_.end() &&
                     same_run(record->second, life) &&
                     reach_in(record->second).covers(kUnknownReach);
  if (tells) {
    set_reach(reach_in(life), record->second);
    dirty_.insert(from);
  }
  return current;
}

bool PeerRecords::note(ServerIndex from, const wire::Life& life, bool has_lost_state,
                       Changes& changes) {
  const auto record = peers_.find(from);
  const wire::Life known = record == peers_.end() ? wire::Life() : record->second;
  const bool same = record != peers_.end() && same_run(known, life);
  if (!same && life.incarnation() <= known.incarnation()) return false;
  if (!same && life.since() == known.since() && known.count() > 0) {
    if (life.count() < known.count()) outdated_voters_.insert(from);
    changes.needs_hello = replaced_.try_emplace(from, known).second;
  }
  // A new memory counts only once the peer names it in a Hello, which others can be shown.
  if (byzantine_ && life.since() > known.since()) return true;
  if (same && !bears(life, known)) {
    if (life.count() > known.count()) {
      record->second.set_count(life.count());
      dirty_.insert(from);
    }
    return true;
  }
  const bool durable = changes.durable;
  put_on_record(from, life, has_lost_state, changes);
  changes.durable = durable;  // Nothing was promised, so the next durable step will do.
  return true;
}

void PeerRecords::forget_reaches() {
  for (auto& [peer, known] : peers_) {
    set_reach(kUnknownReach, known);
    dirty_.insert(peer);
  }
}

std::map<ServerIndex, wire::Life> PeerRecords::take_dirty() {
  std::map<ServerIndex, wire::Life> records;
  for (const ServerIndex peer : std::exchange(dirty_, {})) records[peer] = peers_.at(peer);
  return records;
}

}  // namespace steward::ordering
