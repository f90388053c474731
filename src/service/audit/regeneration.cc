#include "service/audit/regeneration.h"

#include <limits>

#include "common/check.h"
#include "service/audit/execution_trace.h"
#include "service/built_in.h"

namespace steward::audit {
namespace {

constexpr std::size_t kHeaderBytes = 16;
constexpr std::size_t kContextBytes = 12;
constexpr std::uint64_t kHasContext = std::uint64_t{1} << 63;  // in the number of the update
constexpr std::uint64_t kReadAnyUpdate = kHasContext >> 1;     // likewise
// Expired keys leave a replayed state at least as fast as updates without scripts can add them.
// From Feature::kPromptRemoval on, earned_removals() covers scripts too.
constexpr std::size_t kRemovedForEachUpdate = 16;
constexpr std::size_t kBytesOfShortestDeadline = 16;
constexpr std::size_t kMostDifferentNamed = 100;
// No amendment can name all earlier updates at once, so it names as many as fit into its page.
constexpr std::size_t kMostAmendedOfMembers = 1 << 18;

}  // namespace

std::vector<Expired> State::remove_expired(std::size_t most, const Account& account) {
  std::vector<Expired> removed = service->take_expired(most);
  for (const Expired& one : removed) {
    writers.forget_members(one.record, account);
    // Its last writer has an entry already, or is unknown.
    if (!LastWriters::names_writer(one.tag, account)) continue;
    Touched removal;
    removal.deletes.push_back(one.record);
    note(removal, LastWriters::writer_with(one.tag), account);
  }
  return removed;
}

Bytes Executed::apply_to(State& state, const Account& account,
                         std::vector<Amendment>* amendments) const {
  if (context) {
    state.service->advance_time({context->time});
    state.remove_expired(kRemovedForEachUpdate + payload.size() / kBytesOfShortestDeadline,
                         account);
  }
  const bool amends = amendments != nullptr && account.rules().has(Feature::kExposure);
  const std::size_t most = read_any_update ? LastWriters::kMostOfMembers : kMostAmendedOfMembers;
  const kv::ParsedRequest parsed(payload);
  ExecutionTrace trace(state, state.service->footprint(parsed, account.rules()), account,
                       amends ? most : 0);
  Bytes now = state.service->replay(parsed, context ? context->rules : Rules::oldest());
  trace.finish();
  if (amends) {
    auto more = account.amendment(update, trace.read(), trace.touched().makes_or_deletes);
    if (more) amendments->push_back(std::move(*more));
  }
  state.note(trace.touched(), update, account);
  const std::size_t earned = state.service->earned_removals();
  if (earned > 0) state.remove_expired(earned, account);
  return now;
}

Bytes Executed::encode() const {
  Bytes record;
  record.reserve(kHeaderBytes + kContextBytes + payload.size());
  append_u64(record, update | (context ? kHasContext : 0) | (read_any_update ? kReadAnyUpdate : 0));
  append_u64(record, result);
  if (context) {
    append_u32(record, context->rules.number());
    append_u64(record, context->time);
  }
  record.append(payload);
  return record;
}

std::optional<Executed> Executed::decode(BytesView record) {
  if (record.size() < kHeaderBytes) return std::nullopt;
  const std::uint64_t first = read_u64(record, 0);
  Executed one{first & ~(kHasContext | kReadAnyUpdate), read_u64(record, 8),
               record.substr(kHeaderBytes)};
  one.read_any_update = (first & kReadAnyUpdate) != 0;
  if ((first & kHasContext) == 0) return one;
  if (one.payload.size() < kContextBytes) return std::nullopt;
  one.context = {Rules(read_u32(one.payload, 0)), read_u64(one.payload, 4)};
  one.payload.remove_prefix(kContextBytes);
  return one.context->rules.is_known() ? std::optional(one) : std::nullopt;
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
    std::vector<Records*> all = state_.service->records_of_state();
    all.push_back(state_.records_of_members());
    // The store had one tree at first. Later ones must not change the digests of older versions.
    for (const Records* records : all) {
      if (records == all.front() || records->size() > 0) pages += records->digest();
    }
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
