// Amnesia of a whole site: may it vote among the sites? One whose servers all run on empty disks,
// or on old copies, has forgotten what it promised. docs/protocols/state-loss.md#confirming-a-site
// has the argument.
//
// Asking. When its servers have started anew the site *closes* its links: it says nothing new on
// them and takes nothing, so their numbers stay as the disks have them. Its acknowledgements carry
// a nonce, which each other site returns with its own numbers of the link. Where these are higher,
// that site *knows better*.
//
// Learning. A site that has forgotten asks *witnesses* where they stand. Once it is four checkpoint
// intervals beyond that, its new memory begins (`since`); once they have that on record, and it has
// installed their views, it votes. Only the logs of releases before 0.6 hold that, because the
// servers of a site that learns go into quarantine.
//
// Part of a logical machine's replicated state; site_incarnation.cc does what is decided
// here. What other sites say may be lies. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "protocol/agreement/core.h"
#include "wire/site.pb.h"

namespace steward::site {

class SiteMemory {
 public:
  SiteMemory(SiteId self, Quorums sites, Sequence checkpoint_interval)
      : self_(self), sites_(sites), interval_(checkpoint_interval) {}

  // Until the first start, which servers order from rules 2 on, none of this has any effect.
  std::uint64_t starts() const { return page_.starts(); }
  bool asks() const { return page_.asks(); }
  bool learns() const { return page_.learns(); }
  // It has forgotten, and is not yet where the others stood when it asked them.
  bool outdated(Sequence committed) const;

  // --- asking
  void start(std::uint64_t nonce);
  bool closed(SiteId site) const { return starts() > 0 && peer(site).closed(); }
  bool confirms(SiteId site) const { return starts() > 0 && peer(site).confirms(); }
  void describe(SiteId site, wire::LinkMemory& out) const;
  // True when an acknowledgement has to go out: as the answer, or since ours, of which `said` is
  // the last, have a number that is too low to be heard there.
  bool hear_question(SiteId from, const wire::LinkMemory& in, std::uint64_t said);
  // True when this is the answer for which the link was closed.
  bool open(SiteId from, const wire::LinkMemory& in);
  // True when so many know better that this site has forgotten.
  bool knows_better(SiteId site);
  // A quorum has nothing against it; so many have that one of them would know if anything was
  // forgotten.
  bool answered() const;
  bool recognised() const;
  void stop_asking() { page_.set_asks(false); }

  // --- learning
  void forget();
  // True once after forget(): the link may hold what a forgotten life said.
  bool take_tainted(SiteId site);
  // The birth that it tells of, where that is on record now.
  std::optional<agreement::Birth> hear(SiteId from, const wire::SiteLife& in,
                                       const agreement::Progress& here);
  // After each batch of events. The site's own birth, when it may vote from now on.
  std::optional<agreement::Birth> advance(const agreement::Progress& here);
  // Does a site wait for a sequence that is not committed yet?
  bool awaits(Sequence committed) const { return page_.awaited() > committed; }

  // --- what is said to a site at the end of this batch of events: once, however much it asked
  void remind(SiteId site) { to_tell_.insert(site); }
  void link_lost(SiteId site);  // what was said to it, or by it
  std::optional<wire::SiteLife> take_word(SiteId to, const agreement::Progress& here);

  void collect(wire::MachinePage& page) const;
  bool load(const wire::MachinePage& page);

 private:
  const wire::PeerMemory& peer(SiteId site) const { return page_.peers(static_cast<int>(site)); }
  wire::PeerMemory& peer(SiteId site) { return *page_.mutable_peers(static_cast<int>(site)); }
  template <class Predicate>
  std::uint32_t others(const Predicate& predicate) const;
  void remind_all();
  void hear_answer(SiteId from, const wire::SiteStanding& answer);
  std::optional<Sequence> bound() const;

  const SiteId self_;
  const Quorums sites_;
  const Sequence interval_;
  wire::MemoryPage page_;

  // Empty between batches.
  std::set<SiteId> to_tell_;
  std::map<SiteId, std::uint64_t> questions_;  // their nonces
};

// What a site has signed of its new memory, as a ViewChange shows it; nullopt for other bytes. The
// signature is not looked at.
struct ShownBirth {
  wire::SiteData data;
  agreement::Birth birth;
};
std::optional<ShownBirth> read_birth(const Bytes& said);

}  // namespace steward::site
