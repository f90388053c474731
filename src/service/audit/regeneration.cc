#include "service/audit/regeneration.h"

#include <limits>

#include "common/check.h"

namespace steward::audit {
namespace {

constexpr std::size_t kHeaderBytes = 16;
constexpr std::size_t kMostDifferentNamed = 100;

}  // namespace

Bytes Executed::apply_to(State& state, const Account& account,
                         std::vector<Amendment>* amendments) const {
  const Touched touched = touched_by(*state.service, payload, account.rules());
  if (amendments != nullptr && account.rules().has(Feature::kExposure)) {
    auto more = account.amendment(update, state.writers_of(touched.reads, account),
                                  touched.makes_or_deletes);
    if (more) amendments->push_back(std::move(*more));
  }
  Bytes now = state.service->apply(payload);
  state.note(touched, update, account);
  return now;
}

Bytes Executed::encode() const {
  Bytes record;
  record.reserve(kHeaderBytes + payload.size());
  append_u64(record, update);
  append_u64(record, result);
  record.append(payload);
  return record;
}

std::optional<Executed> Executed::decode(BytesView record) {
  if (record.size() < kHeaderBytes) return std::nullopt;
  return Executed{read_u64(record, 0), read_u64(record, 8), record.substr(kHeaderBytes)};
}

bool Regeneration::step(const Account& account, const PagedLog& payloads) {
  PagedLog::Place next = place_;
  auto record = earlier_ == nullptr ? std::nullopt : earlier_->next(earlier_place_);
  if (!record) record = payloads.next(next);
  if (!record) return false;
  const Executed one = *Executed::decode(*record);
  if (one.update >= upto_) return false;
  place_ = next;
  if (is_excluded(view_, account.labels().label(one.update))) {
    ++excluded_;
    return true;
  }
  ++executed_;
  if (short_digest(one.apply_to(state_, account, &amendments_)) != one.result) {
    ++different_;
    if (first_different_.size() < kMostDifferentNamed) first_different_.push_back(one.update);
  }
  return true;
}

void Regeneration::advance(const Account& account, const PagedLog& payloads, std::uint64_t steps) {
  for (; steps > 0 && !complete(); --steps) {
    if (!step(account, payloads)) seal();
  }
}

void Regeneration::seal() {
  state_.service->mark_all_changed();
  Bytes pages;
  for (const auto& [key, content] : state_.service->collect()) {
    if (!content) continue;
    append_u32(pages, key);
    pages.append(crypto::sha256(*content).view());
  }
  if (state_.writers.uses_records()) {
    for (const Records* records : state_.service->records_of_state()) pages += records->digest();
  }
  digest_ = crypto::sha256_parts({"steward/regenerated", pages});
}

Regeneration::Adopted Regeneration::adopt(const Account& account, const PagedLog& payloads) {
  STEWARD_CHECK(complete());
  upto_ = std::numeric_limits<Node>::max();
  while (step(account, payloads)) {
  }
  state_.writers.settle(account);
  state_.mark_all_changed();
  return {std::move(state_), std::move(amendments_)};
}

Regenerated Regeneration::report() const {
  Regenerated out;
  out.set_view(view_);
  out.set_upto(upto_);
  if (!complete()) return out;
  out.set_digest(digest_->str());
  out.set_from_reserve(earlier_ != nullptr);
  out.set_executed(executed_);
  out.set_excluded(excluded_);
  out.set_different(different_);
  for (const Node update : first_different_) out.add_different_updates(update);
  return out;
}

}  // namespace steward::audit
