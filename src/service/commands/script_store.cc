#include "service/commands/script_store.h"

#include <algorithm>
#include <string>

#include "common/split_mix.h"
#include "service/data/bounded_records.h"

namespace steward::kv {

bool ScriptStore::is_digest(BytesView text) {
  return text.size() == 40 && text.find_first_not_of("0123456789abcdef") == BytesView::npos;
}

Status ScriptStore::follow(const ScriptOrder& order) {
  if (!std::ranges::all_of(order.allow().digests(), is_digest)) {
    return bad_input("a digest has 40 hexadecimal digits in lower case");
  }
  std::set<Bytes> allowed = order.deny().all() ? std::set<Bytes>() : allowed_;
  for (const Bytes& digest : order.deny().digests()) allowed.erase(digest);
  allowed.insert(order.allow().digests().begin(), order.allow().digests().end());
  if (allowed.size() > kMaxAllowed) {
    return bad_input("at most " + std::to_string(kMaxAllowed) + " scripts can be listed");
  }
  const bool allows_all = order.allow().all() || (allows_all_ && !order.deny().all());
  if (allows_all && !order.deny().digests().empty()) {
    return bad_input("all scripts are allowed: deny all, and then allow the ones that may run");
  }
  allowed_ = std::move(allowed);
  allows_all_ = allows_all;
  mark_all_changed();
  return {};
}

ScriptPolicy ScriptStore::policy() const {
  ScriptPolicy policy;
  policy.set_all(allows_all_);
  for (const Bytes& digest : allowed_) policy.add_digests(digest);
  return policy;
}

void ScriptStore::keep(BytesView digest, BytesView source) {
  const RecordKey key = RecordKey::of(digest);
  if (!cache_->length(key)) put_bounded(*cache_, key, source, kMaxCached, mix(key.position));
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
  allowed_ = {policy.digests().begin(), policy.digests().end()};
  return true;
}

}  // namespace steward::kv
