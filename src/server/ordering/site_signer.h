// This server's part in the threshold signatures of its site. It runs site::ThresholdSign, sends
// the shares, and keeps evidence against the servers whose shares are wrong. Not thread-safe.
#pragma once

#include <vector>

#include "protocol/signing/threshold_sign.h"
#include "server/ordering/epoch_config.h"
#include "server/ordering/evidence_keeper.h"
#include "server/step/timer.h"

namespace steward::ordering {

// In the composable architecture a share follows from the committed log. Under the Steward protocol
// each server decides by itself what to sign, so statements differ by their roots, and a share is a
// promise.
site::ThresholdSign make_threshold_sign(const EpochConfig& epoch);

class SiteSigner {
 public:
  // All references outlive this object, and `evidence` is that of `signing`.
  SiteSigner(const EpochConfig& epoch, site::ThresholdSign& signing, EvidenceKeeper& evidence,
             step::Outbox& box);

  void set_keys(site::SigningKeysPtr keys);
  // Makes this server's share of the root of a Merkle tree, and sends it to the site.
  void sign(const site::StatementId& id, const crypto::Digest& root, std::uint32_t leaf_count);
  // This server needs the combined signatures.
  void want(const std::vector<site::StatementId>& ids);

  void on_share(ServerId from, const verify::ShareReceived& in);
  void on_request(ServerId from, const wire::ShareRequest& in);
  // Returns the statements whose signatures are now complete. No other call completes one.
  std::vector<site::StatementId> on_result(const site::SigningResult& result);
  void on_timer();  // TimerClass::kSigning
  void finish_step();
  void check_invariants() const;

 private:
  void perform(site::SigningActions& actions);

  const EpochConfig& epoch_;
  site::ThresholdSign& signing_;
  EvidenceKeeper& evidence_;
  step::Outbox& box_;
  step::Timer retry_timer_;
};

}  // namespace steward::ordering
