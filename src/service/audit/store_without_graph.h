// The key-value store of a cluster that keeps no Accountability Graph in this epoch. It also
// answers the wrapped requests of clients that still believe in a graph (request_form.h), and
// remembers where the last graph has ended, so that the next one uses other numbers. One thread.
#pragma once

#include <cstdint>

#include "service/audit/outcome.h"
#include "service/store/kv_store.h"

namespace steward::audit {

class StoreWithoutGraph final : public kv::KvStore {
 public:
  using KvStore::KvStore;

  Bytes apply_from(const Author& author, BytesView payload) override;
  Bytes apply_read_only(const Author& author, BytesView payload) override;
  Bytes query_from(BytesView client, BytesView payload) const override;
  bool took_long() const override { return has_served_ && KvStore::took_long(); }

  Bytes error_in(BytesView payload, BytesView result) const override {
    return first_error_in(payload, result);
  }
  Bytes claim_of(BytesView nonce, BytesView payload, BytesView result) const override {
    return make_claim(nonce, time(), payload, result);
  }

  PageChanges collect() override;
  bool load(const std::map<PageKey, Bytes>& pages) override;
  bool load_changes(const PageChanges& pages) override;
  Bytes lasting_state() const override;
  void continue_after_restore(BytesView lasting, RulesOf kept) override;

  std::optional<Converted> convert(const ReadPages& read) const override;
  bool changes_accountability() const override { return true; }

 private:
  template <class Serve>
  Bytes answer(BytesView payload, Serve serve) const;
  bool load_end(std::optional<BytesView> page);

  std::uint64_t end_of_last_graph_ = 0;
  bool has_end_changed_ = false;
  mutable bool has_served_ = true;  // The last request has reached the store.
};

}  // namespace steward::audit
