#include "server/state/prefetcher.h"

#include <algorithm>

#include "common/probe.h"
#include "storage/records/tree.h"
#include "wire/client.pb.h"
#include "wire/pack.h"

namespace steward::state {

void Prefetcher::expect(BytesView signed_update) {
  if (signed_update.empty() || !has_credit(signed_update.size())) return;
  credit_.bytes -= signed_update.size();
  if (expected_.size() == kMostRecords) expected_.clear();
  const auto [entry, is_new] = expected_.emplace(crypto::sha256(signed_update), credit_.records);
  if (!is_new) return;
  add_update(signed_update, credit_);
  entry->second -= credit_.records;
}

// The server may not have seen the proposal, for example if it replays its log or catches up.
void Prefetcher::before_batch(const wire::Batch& batch) {
  if (!is_active()) return;
  Allowance left;
  for (const Bytes& item : batch.items) add_update_of_batch(item, left);
  credit_ = {
      std::min(kMostRecords, credit_.records + kCreditFactor * (kMostRecords - left.records)),
      std::min(kMostBytes, credit_.bytes + kCreditFactor * (kMostBytes - left.bytes))};
}

std::shared_ptr<const void> Prefetcher::before_query(BytesView payload, bool is_batch) const {
  Allowance left;
  if (!is_active() || !left.covers(payload.size())) return nullptr;
  std::shared_ptr<const void> query = std::make_shared<char>();
  add_requests(payload, is_batch, left, records::Asker(query));
  return query;
}

void Prefetcher::add_update_of_batch(BytesView signed_update, Allowance& left) {
  if (!left.covers(signed_update.size())) return;
  left.bytes -= signed_update.size();
  const auto known = expected_.extract(crypto::sha256(signed_update));
  if (!known) return add_update(signed_update, left);
  left.records -= std::min(left.records, known.mapped());
}

void Prefetcher::add_update(BytesView signed_update, Allowance& left) const {
  wire::SignedUpdate outer;
  wire::Update update;
  if (outer.ParseFromArray(signed_update.data(), static_cast<int>(signed_update.size())) &&
      update.ParseFromString(outer.update())) {
    add_requests(update.payload(), update.packed(), left);
  }
}

void Prefetcher::add_requests(BytesView payload, bool is_batch, Allowance& left,
                              const records::Asker& asker) const {
  const BuiltInService::Visit visit = [&](Records& records, std::uint64_t position) {
    if (left.records == 0 || records.size() == 0) return;
    probe<"record of a request prefetched">();
    --left.records;
    records.tree().read_ahead(position, asker);
  };
  if (!is_batch) return service_->predict_reads(payload, visit);
  for (const BytesView request : wire::parts_of(payload)) service_->predict_reads(request, visit);
}

}  // namespace steward::state
