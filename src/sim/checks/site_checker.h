// What sites say to each other and take from each other, looked at from outside (the rules are in
// docs/protocols/sites.md). Hears of correct servers only.
//   one site      the servers of a site execute the same batches, and take the same messages of
//                 other sites from them
//   one voice     what they tell other sites is the same, byte for byte; but for the signature,
//                 which some schemes make of whichever shares came first
//   links         a site takes each message of another one once, in order, as it was said, and
//                 leaves none out but those that a signed skip stands for
//   acknowledged  what a site acknowledges it has taken, and a quorum of it holds that durably;
//                 what another one holds to be acknowledged it has taken
//   forgotten     a site that lost its memory casts new votes only beyond all that it voted for;
//                 until the first of them, what it takes and acknowledges is not checked
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "server/replica/server.h"
#include "wire/client.pb.h"
#include "wire/site.pb.h"

namespace steward::sim {

class SiteChecker {
 public:
  // Both outlive it. `durable`: does a quorum of this site hold this batch of its, were the power
  // to fail now?
  using Violation = std::function<void(std::string)>;
  using Durable = std::function<bool(SiteId site, Sequence batch)>;
  explicit SiteChecker(Violation violation) : violation_(std::move(violation)) {}
  void look_at_disks(Durable durable) { durable_ = std::move(durable); }

  // All of its servers lie: it may say one thing here and another there.
  void distrust(SiteId site) { liars_.insert(site); }
  bool distrusts(SiteId site) const { return liars_.contains(site); }

  void site_lost_memory(SiteId site);

  void server_started(ServerId server) { executed_.erase(server); }
  void server_executed(ServerId server, const step::Ordered& ordered);
  void server_sent(ServerId server, const step::Outgoing& outgoing);
  void server_status(ServerId server, const wire::StatusReply& status);

  // Messages that correct servers of a site sent to another, acknowledgements apart, and how often
  // altogether.
  struct Traffic {
    std::uint64_t messages = 0;
    std::uint64_t copies = 0;
  };
  using Way = std::pair<SiteId, SiteId>;
  const std::map<Way, Traffic>& traffic() const { return traffic_; }

 private:
  using Taken = std::map<SiteId, std::uint64_t>;  // the last message, by who said it
  struct Batch {
    crypto::Digest digest;
    std::vector<std::pair<SiteId, std::uint64_t>> messages;
    Taken taken;                // with this batch and all before it
    std::optional<Bytes> root;  // that its outputs were signed under, with their number
  };
  struct Site {
    std::map<Sequence, Batch> batches;
    Taken taken;
    std::map<Sequence, std::set<Bytes>> votes;  // in all its lives
    std::optional<Sequence> forgotten;  // the last that it had voted for when it lost its memory
    // Its links are checked from this batch on. This is empty while it recovers its memory. A link
    // that is missing from `taken` then continues with any number.
    std::optional<Sequence> checked_from = 0;
  };
  // Of one site: to whom, the number on that link or (kEverySite) of the batch, and whether it is
  // a skip, which has the number of the last message that it stands for.
  using Place = std::tuple<std::uint32_t, std::uint64_t, bool>;

  void take(ServerId server, const step::Ordered& ordered);
  void take_links(ServerId server, const step::Ordered& ordered);
  void hear_root(ServerId server, Sequence batch, std::uint32_t leaf_count, const Bytes& root);
  bool hear_leaf(SiteId site, const wire::SiteData& data, const wire::Leaf& leaf);
  void hear_vote(SiteId site, const wire::Leaf& leaf);
  void hear_acknowledgement(SiteId site, Sequence batch, const wire::Leaf& leaf);

  const Violation violation_;
  Durable durable_;
  std::set<SiteId> liars_;
  std::map<SiteId, Site> sites_;
  std::map<ServerId, Sequence> executed_;  // since its last start
  std::map<SiteId, std::map<Place, crypto::Digest>> said_;
  std::map<Way, Traffic> traffic_;
};

}  // namespace steward::sim
