#include "gateway/login/password_checker.h"

#include <utility>

#include "service/access/access_rule.h"

namespace steward::gateway {

crypto::Digest PasswordChecker::id_of(const Attempt& attempt) const {
  Bytes hashes;
  for (const Bytes& hash : attempt.hashes) hashes += hash;
  return crypto::sha256_parts({key_.view(), attempt.user, hashes, attempt.password});
}

std::shared_ptr<const PasswordCheck> PasswordChecker::check(Attempt attempt,
                                                            std::function<void()> on_done) {
  const crypto::Digest id = id_of(attempt);
  if (!checks_.contains(id)) {
    auto fresh = std::make_shared<PasswordCheck>();
    fresh->id = id;
    fresh->host = attempt.host;
    if (running_.size() >= kMostRunning || running_.count(attempt.host) >= kMostRunningForHost) {
      fresh->state = PasswordCheck::State::kOverloaded;
      return fresh;
    }
    checks_[id] = std::move(fresh);
    running_.insert(attempt.host);
    host_.find_hash(std::move(attempt.password), std::move(attempt.hashes),
                    while_alive(this, [this, id](const Bytes& hash) { finish(id, hash); }));
  }
  const auto& known = checks_.at(id);
  if (known->state == PasswordCheck::State::kRunning) known->waiters.push_back(std::move(on_done));
  return known;
}

void PasswordChecker::finish(const crypto::Digest& id, const Bytes& right_hash) {
  const std::shared_ptr<PasswordCheck> done = checks_.at(id);
  done->state = PasswordCheck::State::kDone;
  done->credential = kv::credential_of(right_hash);
  running_.erase(running_.find(done->host));
  if (done->credential.empty()) {
    checks_.erase(id);
  } else {
    remembered_.push_back(id);
  }
  if (remembered_.size() > kMostRemembered) {
    checks_.erase(remembered_.front());
    remembered_.pop_front();
  }
  for (const auto& on_done : std::exchange(done->waiters, {})) on_done();
}

}  // namespace steward::gateway
