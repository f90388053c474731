// The keys with which a server of the Steward protocol signs while the ordered epoch of its site's
// shares would not do (docs/protocols/site-keys.md#under-the-steward-protocol). Notes and
// complaints repair that epoch, but ordering them takes the site's signature. Nothing here is
// stored or replicated. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "protocol/signing/jobs.h"
#include "protocol/signing/key_renewal.h"

namespace steward::site {

// Returns the keys of the note in `share`, or null unless that is of a later epoch than the site's.
SigningKeysPtr keys_of_note(const KeyRenewal& renewal, ServerIndex self,
                            const crypto::SiteKeyShare& share);

// Subtracts the deals of convicted dealers before the site has ordered their retraction.
class EarlyRetraction {
 public:
  enum class Verdict { kNeedless, kFalse, kUpheld };

  // Only kNeedless is found without arithmetic on curves. An upheld complaint is kept as `event`.
  Verdict judge(const KeyRenewal& renewal, ServerIndex holder,
                const wire::RefreshComplaint& complaint, const Bytes& event);
  // The owner calls this whenever the renewal, the share or the complaints may have changed.
  void follow(const KeyRenewal& renewal, const crypto::SiteKeySharePtr& share,
              std::vector<SigningJob>& jobs);
  void on_result(const SigningResult& result);

  // They are null while there is nothing to subtract.
  const SigningKeysPtr& keys() const { return keys_; }
  // Returns the complaints that all peers need in order to arrive at the same keys.
  std::vector<Bytes> events() const;

 private:
  using Steps = std::vector<ShareEpochs::Step>;
  struct Proof {
    crypto::ShareEpoch epoch = 0;
    Bytes event;
  };

  std::set<ServerIndex> convicted(const KeyRenewal& renewal, const Steps& standing);

  std::map<ServerIndex, Proof> proofs_;  // by dealer
  SigningKeysPtr keys_;
  std::optional<crypto::ShareEpoch> tried_;  // A job for `keys_` began with a share of this epoch.
};

}  // namespace steward::site
