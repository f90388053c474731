#include "cli/import/fence.h"

#include <fmt/format.h>

#include <functional>
#include <utility>

#include "cli/import/source.h"
#include "crypto/secret.h"

namespace steward::cli::importing {
namespace {

Status until_answered(const std::function<Status()>& attempt) {
  Status status = attempt();
  for (int i = 1; i < kMostAttempts && !status && is_unanswered(status.error()); ++i) {
    status = attempt();
  }
  return status;
}

// The reply to WATCH is the key's version, as an entry of Request.watches begins with it.
Bytes watch_in(const kv::Response& response) {
  return response.values().rbegin()->bulk() + Bytes(kFenceKey);
}

}  // namespace

Fence::Fence(Target& target)
    : target_(target), run_(to_hex(crypto::SecretBytes::random(6).view())) {}

Bytes Fence::fresh_name() { return fmt::format("{}{}:{}", kBuildingPrefix, run_, ++names_); }

Status Fence::renew() {
  return until_answered([this] { return try_renew(); });
}

Status Fence::remove() {
  return until_answered([this]() -> Status {
    if (Status renewed = try_renew(); !renewed) return renewed;
    const auto removed = target_.run({command_of({"DEL", kFenceKey})}, std::exchange(watch_, {}));
    return removed ? Status() : removed.error();
  });
}

// The write to the key watches it too, because that write can be late like any other.
Status Fence::try_renew() {
  const kv::Command watch = command_of({"WATCH", kFenceKey});
  const auto before = target_.run({command_of({"GET", kFenceKey}), watch});
  if (!before) return before.error();
  const kv::Value& owner = before->values(0);
  // The key may be missing after an unconfirmed removal, but it may not be another import's.
  if (owner.has_bulk() ? has_owned_ && owner.bulk() != run_ : !watch_.empty()) {
    return Error{ErrorCode::kCorrupt,
                 "another import has begun, or the cluster was emptied: run one import at a time, "
                 "and repeat this one"};
  }
  needs_sweep_ |= owner.has_bulk() && owner.bulk() != run_;
  const auto after = target_.run({command_of({"SET", kFenceKey, run_}), watch}, watch_in(*before));
  if (!after) return after.error();
  watch_ = watch_in(*after);
  has_owned_ = true;
  return needs_sweep_ ? sweep() : Status();
}

Status Fence::sweep() {
  constexpr int kKeysPerDeletion = 512;
  const Bytes pattern = Bytes(kBuildingPrefix) + "*";
  kv::Command deletion = command_of({"DEL"});
  Bytes cursor = "0";
  do {
    const auto found =
        target_.run({command_of({"SCAN", cursor, "MATCH", pattern, "COUNT", "4096"})});
    if (!found) return found.error();
    const kv::Values& parts = found->values(0).array();
    if (parts.values_size() != 2) return bad_input("the servers' answer makes no sense");
    cursor = parts.values(0).bulk();
    for (const kv::Value& key : parts.values(1).array().values()) deletion.add_args(key.bulk());
    if (deletion.args_size() <= (cursor == "0" ? 1 : kKeysPerDeletion)) continue;
    const auto deleted = target_.run({std::exchange(deletion, command_of({"DEL"}))}, watch_);
    if (!deleted) return deleted.error();
  } while (cursor != "0");
  needs_sweep_ = false;
  return {};
}

}  // namespace steward::cli::importing
