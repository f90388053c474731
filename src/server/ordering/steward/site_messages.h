// Makes the site messages of the Steward protocol. Each server signs what its own core has decided,
// and a quorum of shares makes the message, which comes back to the core like that of any other
// site. Votes for several sequence numbers share one signature (protocol/signing/sign_together.h).
// Not thread-safe.
#pragma once

#include <deque>
#include <map>
#include <vector>

#include "crypto/merkle.h"
#include "protocol/signing/sign_together.h"
#include "server/ordering/site_signer.h"
#include "server/ordering/steward/promise_guard.h"

namespace steward::ordering {

class SiteMessages {
 public:
  static constexpr std::size_t kMaxDelayed = 1024;
  // So many statements about views are kept for peers that ask for shares.
  static constexpr std::size_t kMaxAboutViews = 64;

  // All references outlive this object, and `signer` runs `signing`.
  SiteMessages(const EpochConfig& epoch, site::ThresholdSign& signing, SiteSigner& signer,
               step::Outbox& box)
      : epoch_(epoch), signing_(signing), signer_(signer), box_(box) {}

  void sign(hierarchy::Sign decided, Promises promises);
  void sign_delayed();
  void drop_delayed() { delayed_.clear(); }
  // The server has lost state, and signs nothing that it decided before.
  void forget_all();

  // The representative has named statements to sign together.
  void on_named(ServerIndex from, const wire::hierarchy::SignTogether& named);
  void on_share_request(ServerId from, const wire::ShareRequest& in, Sequence aru);
  void on_signed(const site::StatementId& group);
  void on_own_site_message(const hierarchy::SiteWord& message);
  void on_new_views() { together_.change_views(); }
  // Signs the groups that are due, and forgets the statements that nobody needs any more.
  void finish_step(const hierarchy::Progress& now);
  void check_invariants() const;

 private:
  struct Statement {
    wire::Leaf leaf;
    wire::BatchPtr batch;
    bool checkpoint = false;
  };
  struct Group {
    site::SignTogether::Group statements;
    crypto::MerkleTree tree;
  };

  site::StatementId id_of(Sequence about, const wire::Leaf& leaf) const;
  void sign_group(const site::SignTogether::Group& statements, bool wanted);
  void name_group(const site::SignTogether::Group& statements);
  void forget_old(const hierarchy::Progress& now);

  const EpochConfig& epoch_;
  site::ThresholdSign& signing_;
  SiteSigner& signer_;
  step::Outbox& box_;
  std::vector<hierarchy::Sign> delayed_;
  std::map<site::StatementId, Statement> statements_;  // that this server has decided to sign
  std::map<site::StatementId, Group> groups_;          // by the roots under which it signs them
  site::SignTogether together_;
  std::deque<site::StatementId> about_views_;  // the oldest first
};

}  // namespace steward::ordering
