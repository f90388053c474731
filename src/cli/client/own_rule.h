// The rule of the key with which a command runs, for commands that need all of the data.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "common/bytes.h"
#include "common/result.h"
#include "service/access/access.pb.h"

namespace steward::cli {

class SiteClient;

class OwnRule {
 public:
  using Query = std::function<Result<Bytes>(const Bytes& payload)>;

  // In a stored state whose version has no permissions, no key has a rule.
  static Result<OwnRule> ask(const Query& query, bool accountability);
  // The cluster may run another service, so this takes any failure to mean that there is no rule.
  static OwnRule ask_any_service(SiteClient& client, bool accountability);

  std::uint64_t version() const { return version_; }  // It counts the changes of all rules.
  Status check_reads_everything() const;
  Status check_writes_everything() const;

 private:
  std::uint64_t version_ = 0;
  std::optional<kv::AccessRule> rule_;
};

}  // namespace steward::cli
