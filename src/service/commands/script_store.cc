#include "service/commands/script_store.h"

#include <string>
#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "common/split_mix.h"
#include "crypto/sha1.h"
#include "crypto/sha256.h"
#include "service/data/bounded_records.h"

namespace steward::kv {
namespace {

bool is_lower_hex(BytesView text, std::size_t digits) {
  return text.size() == digits && text.find_first_not_of("0123456789abcdef") == BytesView::npos;
}

Bytes pin_of(BytesView source) { return crypto::sha256(source).hex(); }

// Returns the pin of each digest, which is empty if the order gives none.
Result<std::map<Bytes, Bytes>> scripts_named_in(const ScriptPolicy& order, Rules version) {
  constexpr std::size_t kDigitsOfPin = 64;
  std::map<Bytes, Bytes> named;
  for (const Bytes& entry : order.digests()) {
    const ListedScript script =
        version.has(Feature::kPinnedScripts) ? ListedScript::decode(entry) : ListedScript{entry};
    if (!ScriptStore::is_digest(script.digest)) {
      return bad_input("a digest has 40 hexadecimal digits in lower case");
    }
    Bytes& pin = named[script.digest];
    if (!script.pin) continue;
    if (!is_lower_hex(*script.pin, kDigitsOfPin)) {
      return bad_input("the SHA-256 hash of a script has 64 hexadecimal digits in lower case");
    }
    if (!pin.empty() && pin != *script.pin) {
      return bad_input("two different scripts have the SHA-1 digest " + script.digest +
                       ", so somebody has made them collide: allow neither");
    }
    pin = *script.pin;
  }
  return named;
}

}  // namespace

ListedScript ListedScript::of_source(BytesView source) {
  return {crypto::sha1_hex(source), pin_of(source)};
}

ListedScript ListedScript::decode(BytesView entry) {
  const std::size_t colon = entry.find(':');
  if (colon == BytesView::npos) return {Bytes(entry)};
  return {Bytes(entry.substr(0, colon)), Bytes(entry.substr(colon + 1))};
}

bool ScriptStore::is_digest(BytesView text) { return is_lower_hex(text, 40); }

Status ScriptStore::follow(const ScriptOrder& order, Rules version) {
  const auto named = scripts_named_in(order.allow(), version);
  if (!named) return named.error();
  Pins allowed = order.deny().all() ? Pins() : allowed_;
  for (const Bytes& digest : order.deny().digests()) allowed.erase(digest);
  // A digest that is denied and allowed in one order keeps its pin.
  for (const auto& [digest, pin] : *named) {
    allowed[digest] = allowed_.contains(digest) ? allowed_.at(digest) : std::nullopt;
  }
  if (allowed.size() > kMaxAllowed) {
    return bad_input("at most " + std::to_string(kMaxAllowed) + " scripts can be listed");
  }
  const bool allows_all = order.allow().all() || (allows_all_ && !order.deny().all());
  if (allows_all && !order.deny().digests().empty()) {
    return bad_input("all scripts are allowed: deny all, and then allow the ones that may run");
  }
  allowed_ = std::move(allowed);
  allows_all_ = allows_all;
  if (version.has(Feature::kPinnedScripts)) pin_to_cached_sources();
  for (const auto& [digest, pin] : *named) {
    if (!pin.empty()) set_pin(digest, pin);
  }
  mark_all_changed();
  return {};
}

ScriptPolicy ScriptStore::policy() const {
  ScriptPolicy policy;
  policy.set_all(allows_all_);
  for (const auto& [digest, pin] : allowed_) policy.add_digests(ListedScript{digest, pin}.encode());
  return policy;
}

void ScriptStore::begin_pinning(Rules version) {
  if (version.has(Feature::kPinnedScripts) && !has_pins()) pin_to_cached_sources();
}

void ScriptStore::pin_to_cached_sources() {
  for (auto& [digest, pin] : allowed_) {
    if (pin) continue;
    const auto source = find(digest);
    pin = source ? pin_of(*source) : Bytes();
    mark_all_changed();
  }
}

void ScriptStore::set_pin(const Bytes& digest, const Bytes& pin) {
  allowed_.at(digest) = pin;
  const auto cached = find(digest);
  if (cached && pin_of(*cached) != pin) cache_->erase(RecordKey::of(digest));
  mark_all_changed();
}

bool ScriptStore::has_other_source(BytesView digest, BytesView source) const {
  const auto listed = allowed_.find(digest);
  const Bytes pin = listed == allowed_.end() ? Bytes() : listed->second.value_or("");
  if (!pin.empty()) return pin != pin_of(source);
  const auto cached = find(digest);
  return cached && *cached != source;
}

void ScriptStore::keep(BytesView digest, BytesView source) {
  const RecordKey key = RecordKey::of(digest);
  if (cache_->length(key)) return;
  put_bounded(*cache_, key, source, kMaxCached, mix(key.position));
  const auto listed = allowed_.find(digest);
  if (listed == allowed_.end() || listed->second != Bytes()) return;
  probe<"script pinned to its first source">();
  listed->second = pin_of(source);
  mark_all_changed();
}

std::optional<Bytes> ScriptStore::find(BytesView digest) const {
  return cache_->get(RecordKey::of(digest));
}

bool ScriptStore::has(BytesView digest) const {
  return is_digest(digest) && cache_->length(RecordKey::of(digest)).has_value();
}

std::optional<Bytes> ScriptStore::page() const {
  if (!allows_all_ && allowed_.empty()) return std::nullopt;
  return policy().SerializeAsString();
}

bool ScriptStore::load_page(std::optional<BytesView> page) {
  ScriptPolicy policy;
  if (page && (page->empty() || !policy.ParseFromString(Bytes(*page)))) return false;
  allows_all_ = policy.all();
  allowed_.clear();
  for (const Bytes& entry : policy.digests()) {
    const ListedScript script = ListedScript::decode(entry);
    allowed_[script.digest] = script.pin;
  }
  return true;
}

void ScriptStore::continue_after_restore(BytesView lasting, RulesOf /*kept*/) {
  if (lasting.empty()) return;
  ScriptStore before;
  const bool is_loaded = before.load_page(lasting);
  STEWARD_CHECK(is_loaded);
  pin_to_cached_sources();
  for (const auto& [digest, pin] : before.allowed_) {
    if (pin && !pin->empty() && allowed_.contains(digest)) set_pin(digest, *pin);
  }
}

}  // namespace steward::kv
