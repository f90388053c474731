// Has the host check passwords against their slow hashes. Equal attempts share one check, and
// the latest successful ones are remembered by a keyed digest. Call it on the thread of the
// host, which outlives it. Make it with make_shared.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "crypto/secret.h"
#include "crypto/sha256.h"
#include "gateway/host.h"

namespace steward::gateway {

struct PasswordCheck {
  enum class State { kRunning, kDone, kOverloaded };

  crypto::Digest id;
  State state = State::kRunning;
  Bytes host;
  Bytes credential;  // It is empty unless the password is right.
  std::vector<std::function<void()>> waiters;
};

class PasswordChecker : public std::enable_shared_from_this<PasswordChecker> {
 public:
  static constexpr std::size_t kMostRunning = 128;  // They take some seconds.
  static constexpr std::size_t kMostRunningForHost = kMostRunning / 4;
  static constexpr std::size_t kMostRemembered = 4096;

  struct Attempt {
    Bytes user;
    Bytes password;
    std::vector<Bytes> hashes;  // Each has a kv::credential_of().
    Bytes host;                 // from which it comes
  };

  explicit PasswordChecker(Host& host) : host_(host) {}

  crypto::Digest id_of(const Attempt& attempt) const;
  // If the check is still running, `on_done` is called when it has ended.
  std::shared_ptr<const PasswordCheck> check(Attempt attempt, std::function<void()> on_done);

 private:
  void finish(const crypto::Digest& id, const Bytes& right_hash);

  Host& host_;
  const crypto::SecretBytes key_ = crypto::SecretBytes::random(32);
  std::map<crypto::Digest, std::shared_ptr<PasswordCheck>> checks_;  // running or remembered
  std::deque<crypto::Digest> remembered_;                            // The oldest is first.
  std::multiset<Bytes> running_;  // the host of each running check
};

}  // namespace steward::gateway
