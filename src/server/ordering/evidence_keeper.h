// What a server keeps against others of its site and against other sites, durably, and shows to the
// rest of its site: the first offence of each, or the first that can convince the others. It does
// what THRESHOLD-SIGN asks for, which is where most of them are found out. Not thread-safe.
#pragma once

#include <map>
#include <set>

#include "crypto/key_directory.h"
#include "protocol/signing/threshold_sign.h"
#include "server/step/outbox.h"
#include "server/verify/inbound.h"
#include "wire/signing.h"

namespace steward::ordering {

class EvidenceKeeper {
 public:
  // `signing` and `box` outlive it.
  EvidenceKeeper(site::ThresholdSign& signing, std::shared_ptr<const crypto::KeyDirectory> keys,
                 wire::Domain domain, step::Outbox& box)
      : signing_(signing), keys_(std::move(keys)), domain_(std::move(domain)), box_(box) {}

  void load(std::vector<wire::Evidence> evidence);  // from the store
  void show_stored();                               // Later calls do nothing.

  // Jobs, shares, questions and offences; what has been signed is the caller's.
  void perform(site::SigningActions& actions);

  void keep(ServerIndex server, wire::Offence offence, const Bytes& header);
  void keep(const verify::SignedProposal& one,
            const verify::SignedProposal& other);  // which contradict each other
  // Is there evidence against its leader that others believe, too?
  bool convinces(const verify::SignedProposal& proposal) const;
  void on(ServerId from, const verify::Accusation& in);
  void on_judged(const site::Judged& judged);
  void on_timer();  // TimerClass::kEvidence

  // A server or site is convicted by evidence that any server can check.
  bool has_convicted_server() const { return !convicted_servers_.empty(); }
  const std::set<SiteId>& convicted_sites() const { return convicted_sites_; }
  // From now on the outbox lists the convicted peers as ignored, unless more than `most` servers
  // are convicted. The site then needs the votes of some of them.
  void ignore_at_most(std::uint32_t most);
  void add_status(wire::StatusReply& reply) const;

 private:
  using Accused = std::pair<bool, std::uint32_t>;  // is it a site, and its or the server's number
  static Accused accused_in(const wire::Evidence& evidence);
  void keep(wire::Evidence evidence);
  void hold(wire::Evidence evidence);
  void update_ignored();
  bool convinces(const Accused& accused) const;
  bool is_signed_share(ServerIndex server, const Bytes& encoded) const;
  void show(const wire::Evidence& evidence);

  site::ThresholdSign& signing_;
  const std::shared_ptr<const crypto::KeyDirectory> keys_;
  const wire::Domain domain_;
  step::Outbox& box_;
  std::map<Accused, wire::Evidence> evidence_;
  std::set<ServerIndex> convicted_servers_;
  std::set<SiteId> convicted_sites_;
  std::uint32_t most_ignored_ = 0;
  std::set<ServerIndex> judging_;  // accusers whose accusation is being judged
  bool has_started_ = false;
  Duration show_after_{0};  // evidence again
};

}  // namespace steward::ordering
