// The key renewals of all sites, as a function of the global order of the Steward protocol
// (docs/protocols/site-keys.md#under-the-steward-protocol). Every server runs one KeyRenewal for
// each site, because all sites have the same snapshots.
//
// A server's contributions arrive as *steps*, which are updates that it signs and numbers from 1.
// The rest of the state ignores them, so this class also answers the ordering's questions about
// them, and passes all others on. A site has no pages until its first step. Not thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "protocol/signing/key_renewal.h"
#include "server/ordering/epoch_config.h"
#include "server/step/outbox.h"
#include "server/step/replicated_state.h"

namespace steward::ordering {

class GlobalRenewals final : public step::OrderState {
 public:
  // After so many malformed messages, the rest of a server's messages in that round go unchecked.
  static constexpr std::uint32_t kMaxMalformed = 4;

  // All references outlive this object.
  GlobalRenewals(const EpochConfig& epoch, const site::Application& application,
                 const step::OrderState& order, step::Outbox& box);

  // Executes the steps in the batch that the application has just executed.
  void execute(const wire::Batch& batch);
  // Returns the pages that have changed since the last call or `load`.
  PageChanges collect();
  bool load(const step::OrderingPages& pages);

  Sequence executed() const override { return order_.executed(); }
  std::uint64_t updates() const override { return order_.updates() + steps_; }
  step::NewBytes new_bytes() const override { return order_.new_bytes(); }
  Rules rules() const override { return order_.rules(); }
  bool settled(const site::UpdateKey& key) const override;
  bool due(const site::UpdateKey& key) const override;
  bool has_reply(const site::UpdateKey& key, BytesView origin) const override {
    return order_.has_reply(key, origin);
  }

  // No renewal begins while a change of the configuration is pending.
  bool may_begin() const { return !application_.is_changing(); }

  // These are about this server's site. `load` replaces the KeyRenewal.
  const site::KeyRenewal& own() const { return *own_site().renewal; }
  // It grows whenever the site's timer is set, which measures a phase or else the interval.
  std::uint64_t generation() const { return own_site().page.generation(); }
  const wire::RenewalSender& own_steps() const;
  bool take_change() { return std::exchange(has_own_changed_, false); }
  const metrics::Counters& rejections() const { return rejections_; }

  void check_invariants() const;

 private:
  struct Site {
    std::unique_ptr<site::KeyRenewal> renewal;
    wire::RenewalStepsPage page;
    bool is_dirty = false;
  };

  const Site& own_site() const { return sites_[epoch_.self.site]; }
  Site initial_site(SiteId id) const;
  std::optional<ServerId> sender_of(const site::UpdateKey& key) const;
  std::uint64_t steps_of(ServerId server) const;
  void yield_to_change(SiteId id);
  void execute_step(ServerId from, const wire::RenewalStep& step);
  site::Refusal on_message(ServerId from, const Bytes& encoded);
  site::Refusal on_command(SiteId id, const Bytes& encoded);
  site::Refusal on_vote(ServerId from, std::uint64_t generation);
  void conclude(SiteId id, site::Refusal refusal);

  const EpochConfig& epoch_;
  const site::Application& application_;
  const step::OrderState& order_;
  step::Outbox& box_;
  std::vector<Site> sites_;
  bool has_renewable_site_ = false;
  std::uint64_t steps_ = 0;  // of all servers
  bool has_own_changed_ = false;
  metrics::Counters rejections_;
};

}  // namespace steward::ordering
