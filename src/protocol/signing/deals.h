// What the servers have contributed to the current attempt at a renewal: their offers, the deals
// that count, and their reports that they are done. The class also judges complaints, about these
// deals and those of the kept epochs. It knows nothing of the phases. It is part of the replicated
// state (docs/protocols/site-keys.md#renewal). Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "common/features.h"
#include "common/quorum.h"
#include "crypto/share_renewal.h"
#include "protocol/signing/share_epochs.h"
#include "wire/site.pb.h"

namespace steward::site {

class Deals {
 public:
  // `epochs` outlives this object.
  Deals(Quorums site, const ShareEpochs& epochs) : site_(site), epochs_(epochs) {}

  // The methods that add or judge a message take only one that is not refused.
  Refusal refuse_offer(ServerIndex from, const wire::RefreshOffer& in) const;
  void add_offer(ServerIndex from, const Bytes& encoded);
  bool has_offered(ServerIndex server) const { return offers_.contains(server); }
  std::size_t offer_count() const { return offers_.size(); }

  void begin_dealing();
  // Returns a deal of this attempt with everything but its content.
  crypto::Deal blank_deal(ServerIndex dealer) const { return deal_of(dealer, {}); }
  // The first well-formed deal of each dealer counts.
  Refusal refuse_deal(ServerIndex from, const wire::RefreshDeal& in) const;
  void add_deal(ServerIndex from, const wire::RefreshDeal& in) {
    deals_.emplace(from, deal_of(from, in.deal()));
  }
  bool has_dealt(ServerIndex server) const { return deals_.contains(server); }
  std::size_t deal_count() const { return deals_.size(); }
  // Counts the servers that have dealt, including those whose deals a complaint has excluded.
  std::size_t dealer_count() const;

  Refusal refuse_complaint(ServerIndex from, const wire::RefreshComplaint& in, Rules rules) const;
  // Returns whether the complaint proves the deal wrong. A wrong deal of this attempt is excluded.
  bool judge(ServerIndex from, const wire::RefreshComplaint& in);
  bool judged(crypto::ShareEpoch epoch, ServerIndex dealer, ServerIndex holder) const {
    return complaints_.contains({epoch, dealer, holder});
  }
  // Returns the dealers of wrong deals, each with the epoch of its deal.
  std::vector<std::pair<crypto::ShareEpoch, ServerIndex>> faulty_dealers() const;
  void forget_complaints_before(crypto::ShareEpoch epoch);
  void forget_complaints() { complaints_.clear(); }

  // Computes the key to which the deals lead. `next_key` is null from `end_attempt` until then.
  void compute_next_key();
  const crypto::SitePublicKeyPtr& next_key() const { return next_key_; }
  const Bytes& next_digest() const { return next_digest_; }
  void add_done(ServerIndex from, const wire::RefreshDone& in) { done_[from] = in.key_digest(); }
  // Returns the servers that have a share under the next key.
  std::set<ServerIndex> done() const;
  // Returns the steps of ShareEpochs::steps_since, followed by the deals of this attempt.
  std::optional<std::vector<ShareEpochs::Step>> steps_since(crypto::ShareEpoch from) const;
  // Returns the change of epoch with which this attempt would end now.
  ShareEpochs::Change outcome() const;
  void end_attempt();
  bool is_empty() const { return offers_.empty() && deals_.empty() && done_.empty(); }

  void collect(wire::RefreshPage& page) const;
  // The epochs must be loaded first.
  bool load(const wire::RefreshPage& page);
  bool load_offers(const wire::RefreshPage& page);

 private:
  // A complaint is named by the epoch, the dealer and the holder.
  using Complaint = std::tuple<crypto::ShareEpoch, ServerIndex, ServerIndex>;

  crypto::Deal deal_of(ServerIndex dealer, const Bytes& content) const;
  const crypto::Deal* find(crypto::ShareEpoch epoch, ServerIndex dealer) const;
  // Returns the dealers whose deals for the next epoch were shown to be wrong.
  std::set<ServerIndex> excluded() const;

  const Quorums site_;
  const ShareEpochs& epochs_;
  std::map<ServerIndex, crypto::Offer> offers_;
  std::map<ServerIndex, crypto::Deal> deals_;
  std::map<Complaint, bool> complaints_;  // The value tells whether the complaint was upheld.
  crypto::SitePublicKeyPtr next_key_;
  Bytes next_digest_;
  std::map<ServerIndex, Bytes> done_;  // Each server has a share under the key with this digest.
};

}  // namespace steward::site
