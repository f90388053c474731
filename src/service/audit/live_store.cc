#include "service/audit/live_store.h"

#include <utility>

#include "service/audit/named_reads.h"
#include "service/kv/kv_store.h"

namespace steward::audit {

LiveStore::LiveStore(TraceableService& live) : store_(dynamic_cast<kv::KvStore*>(&live)) {}

std::uint64_t LiveStore::signal(wire::Signal which) const {
  return store_ == nullptr ? 0 : store_->signal(which);
}

void LiveStore::name_clients(ClientNames names) {
  if (store_ != nullptr) store_->name_clients(std::move(names));
}

std::uint64_t LiveStore::refusals() const { return store_ == nullptr ? 0 : store_->refusals(); }

std::optional<Bytes> LiveStore::without_forbidden(BytesView client, BytesView payload) const {
  return store_ == nullptr ? std::nullopt : store_->without_forbidden(client, payload);
}

Messages LiveStore::last_messages() const {
  return store_ == nullptr ? Messages() : store_->last_messages();
}

std::optional<std::string> LiveStore::why_forbidden(BytesView client, bool adopts) const {
  const kv::Permit permit = store_ == nullptr ? kv::Permit() : store_->permit_of_key(client);
  if (permit.may_read_everything() && (!adopts || permit.may_write_everything())) {
    return std::nullopt;
  }
  return std::string("the rule of this operator's key does not let it ") +
         (adopts ? "read and write" : "read") + " all keys: see `steward acl list`";
}

Bytes LiveStore::query(const TraceableService& data, BytesView client, BytesView payload,
                       bool& took_long) const {
  const TraceableService& answering = store_ == nullptr ? data : *store_;
  Bytes result = store_ == nullptr ? data.query(payload)
                                   : store_->query_keys_of(dynamic_cast<const kv::KvStore&>(data),
                                                           client, payload);
  took_long = answering.took_long();
  return result;
}

void LiveStore::set_source(Messages messages, const std::vector<Node>& updates,
                           const Account& account) {
  Response source;
  name_reads(updates, account, source);
  source.set_adoptions(account.adoptions());
  store_->set_source(messages, source.SerializeAsString());
}

}  // namespace steward::audit
