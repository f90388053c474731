// Which scripts operators allow, and the scripts that clients can name by their digests. Replicated
// state. Copies share one interpreter. Not thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>

#include "common/result.h"
#include "service/data/store_part.h"
#include "service/request/kv.pb.h"
#include "service/script/interpreter.h"
#include "steward/records.h"

namespace steward::kv {

class ScriptStore : public OnePagePart<ScriptStore, kScriptsPage> {
 public:
  static constexpr std::size_t kMaxAllowed = 1024;
  static constexpr std::uint64_t kMaxCached = 1024;

  static bool is_digest(BytesView text);  // in lower case

  // Denials come first. An order that is refused changes nothing.
  Status follow(const ScriptOrder& order);
  bool allows(const Bytes& digest) const { return allows_all_ || allowed_.contains(digest); }
  ScriptPolicy policy() const;

  // A full cache drops another script, whose clients then get NOSCRIPT and send it again.
  void keep(BytesView digest, BytesView source);
  std::optional<Bytes> find(BytesView digest) const;
  bool has(BytesView digest) const;
  void forget_all() { cache_->clear(); }

  script::Interpreter& interpreter() { return *interpreter_; }

  // The policy is one page, which is absent while no script is allowed.
  void use_records(const Records& empty) { cache_ = empty; }
  Records& records() { return *cache_; }
  std::optional<Bytes> page() const;
  bool load_page(std::optional<BytesView> page);
  // A restore brings the snapshot's scripts and policy.
  static Bytes lasting_state() { return {}; }
  static void continue_after_restore(BytesView /*lasting*/, RulesOf /*kept*/) {}

 private:
  bool allows_all_ = false;
  std::set<Bytes> allowed_;
  std::optional<Records> cache_;
  std::shared_ptr<script::Interpreter> interpreter_ = std::make_shared<script::Interpreter>();
};

}  // namespace steward::kv
