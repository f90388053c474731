#include "gateway/connection/resends.h"

#include "common/check.h"

namespace steward::gateway {

bool only_overwrites(const kv::CheckedCommand& command) {
  bool holds = command.spec().is_on(kv::Target::kKeys);
  command.for_each_key([&holds](const Bytes& /*key*/, const kv::Use& use) {
    holds = holds && use.effect == kv::Effect::kOverwrites && use.declines == kv::Declines::kNever;
  });
  return holds;
}

void Resends::add(Id sender, const crypto::Digest& digest) {
  STEWARD_CHECK(!under_way_.contains(sender));
  under_way_[sender] = writes_.emplace(digest, Write{sender});
}

std::optional<Resends::Claim> Resends::claim(Id sender, const crypto::Digest& digest) {
  const auto [first, last] = writes_.equal_range(digest);
  for (auto place = first; place != last; ++place) {
    Write& write = place->second;
    if (write.ended_at) {
      writes_.erase(place);
      return Claim{};
    }
    if (has_left_(write.waiter.value_or(write.sender))) {
      return Claim{.must_wait = true, .displaced = std::exchange(write.waiter, sender)};
    }
  }
  return std::nullopt;
}

std::optional<Resends::Id> Resends::end(Id sender, bool may_be_executed, Duration now) {
  const auto known = under_way_.extract(sender);
  if (known.empty()) return std::nullopt;
  Write& write = known.mapped()->second;
  const std::optional<Id> waiter = write.waiter;
  if (may_be_executed && has_left_(waiter.value_or(sender))) {
    write.ended_at = now;
  } else {
    writes_.erase(known.mapped());
  }
  return waiter;
}

void Resends::expire(Duration now) {
  std::erase_if(writes_, [now](const auto& entry) {
    return entry.second.ended_at && now - *entry.second.ended_at >= kRememberedFor;
  });
}

}  // namespace steward::gateway
