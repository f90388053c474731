// Which scripts operators allow, and the scripts that clients can name by their digests. Replicated
// state. Copies share one interpreter. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "common/features.h"
#include "common/result.h"
#include "service/data/store_part.h"
#include "service/request/kv.pb.h"
#include "service/script/interpreter.h"
#include "steward/records.h"

namespace steward::kv {

// An entry of ScriptPolicy.digests. Since Feature::kPinnedScripts, a colon and the *pin* may follow
// the digest. The pin is the SHA-256 hash of the only source that the digest admits.
struct ListedScript {
  static ListedScript of_source(BytesView source);
  static ListedScript decode(BytesView entry);  // It checks nothing.
  Bytes encode() const { return pin ? digest + ":" + *pin : digest; }

  Bytes digest;
  std::optional<Bytes> pin = {};  // It is hexadecimal, or empty until a source is known.
};

class ScriptStore : public OnePagePart<ScriptStore, kScriptsPage> {
 public:
  static constexpr std::size_t kMaxAllowed = 1024;
  static constexpr std::uint64_t kMaxCached = 1024;

  static bool is_digest(BytesView text);  // in lower case

  // Denials come first. An order that is refused changes nothing.
  Status follow(const ScriptOrder& order, Rules version);
  bool allows(const Bytes& digest) const { return allows_all_ || allowed_.contains(digest); }
  ScriptPolicy policy() const;

  // Pins the digests that an older version has listed to their cached sources. It has to precede
  // every use of the cache. From then on, the cache never holds a source that its pin refuses.
  void begin_pinning(Rules version);
  bool has_pins() const { return !allowed_.empty() && allowed_.begin()->second.has_value(); }
  // Whether the digest is pinned to another source, or else names another one in the cache.
  bool has_other_source(BytesView digest, BytesView source) const;

  // A full cache drops another script, whose clients then get NOSCRIPT and send it again. The first
  // source of a listed digest becomes its pin.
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
  // A restore brings the snapshot's scripts and policy, but a digest that both list keeps the
  // cluster's pin.
  Bytes lasting_state() const { return has_pins() ? policy().SerializeAsString() : Bytes(); }
  void continue_after_restore(BytesView lasting, RulesOf kept);

 private:
  using Pins = std::map<Bytes, std::optional<Bytes>, std::less<>>;  // by digest

  void pin_to_cached_sources();
  void set_pin(const Bytes& digest, const Bytes& pin);

  bool allows_all_ = false;
  Pins allowed_;  // Either all of them have a pin, which may be empty, or none has.
  std::optional<Records> cache_;
  std::shared_ptr<script::Interpreter> interpreter_ = std::make_shared<script::Interpreter>();
};

}  // namespace steward::kv
