#include "state/execution.h"

#include "common/check.h"
#include "common/features.h"
#include "common/probe.h"
#include "records/tree.h"
#include "service/batch_budget.h"
#include "state/update_kind.h"
#include "steward/read_only.h"
#include "wire/limits.h"
#include "wire/pack.h"
#include "wire/sessions.h"
#include "wire/state.pb.h"

namespace steward::state {
namespace {

constexpr std::uint64_t kMovedEachBatch = 128 << 10;  // part of Feature::kRecords
constexpr std::size_t kMostMarkedStates = 3;

wire::Reply reply_to(const site::UpdateKey& key) {
  wire::Reply reply;
  reply.set_client(key.client);
  reply.set_session(key.session);
  reply.set_timestamp(key.timestamp);
  return reply;
}

// The first part always, and further ones while the pack has cost less than one request may.
template <class Run>
Bytes run_pack(BytesView pack, const StateMachine& service, Run run) {
  Bytes results;
  for (const BytesView part : wire::parts_of(pack)) {
    append_framed(results, run(part));
    if (service.took_long() || results.size() >= wire::kEnoughResultBytes) break;
  }
  return results;
}

}  // namespace

Execution::Execution(std::unique_ptr<StateMachine> service, PageSet& pages,
                     std::shared_ptr<const crypto::KeyDirectory> keys,
                     const ClientTable::Limits& table, std::optional<crypto::Digest> initial,
                     ClockQuorums clocks)
    : keys_(std::move(keys)),
      service_(std::move(service)),
      timed_(dynamic_cast<Timed*>(service_.get())),
      pages_(pages),
      table_(table),
      restore_(*service_, pages),
      change_(keys_.get()),
      clock_(std::move(clocks)),
      initial_digest_(initial) {
  set_rules(keys_ == nullptr ? Rules::newest() : Rules(keys_->rules));
}

// Servers mark their stores before an operator's order is given, so that no program executes one
// that it does not know.
void Execution::set_rules(Rules rules) {
  STEWARD_CHECK(rules.is_known());
  service_->set_rules(rules.number());
  if (rules.has(Feature::kBoundedTablePages)) table_.bound_pages();
  if (!std::exchange(rules_, rules).has(Feature::kRecords) && rules.has(Feature::kRecords)) {
    service_->use_records(Records(records::Tree(pages_.forest())));
  }
}

std::uint64_t Execution::unmoved_bytes() const {
  return rules_.has(Feature::kRecords) ? service_->unmoved_bytes() : 0;
}

void Execution::execute(Sequence sequence, const wire::BatchPtr& batch) {
  STEWARD_CHECK(has_state() && sequence == executed_ + 1);
  executed_ = sequence;
  if (has_ended()) return probe<"batch ordered after the end of its epoch">();
  const Sequence now = position();
  begin_batch_of(*service_);
  for (const Bytes& update : batch->items) execute_update(now, update);
  if (deadlines() != nullptr) timed_->remove_expired();
  if (unmoved_bytes() > 0) service_->move_to_records(kMovedEachBatch);
  pages_.forest()->compact();
  done_.push_back({now, batch});
  if (wanted_.contains(now)) wanted_states_[now] = shared_pages();
  if (!std::exchange(is_marked_, false) || !is_changing() || has_ended()) return;
  marked_states_[now] = shared_pages();
  if (marked_states_.size() > kMostMarkedStates) marked_states_.erase(marked_states_.begin());
}

// After the end of an epoch, clients send their updates to the next one.
bool Execution::settled(const site::UpdateKey& key) const {
  if (has_ended()) return true;
  const ClientTable::Verdict verdict = table_.judge(key);
  return verdict == ClientTable::Verdict::kDuplicate || verdict == ClientTable::Verdict::kExpired;
}

void Execution::execute_update(Sequence sequence, BytesView signed_update) {
  wire::SignedUpdate outer;
  wire::Update update;
  const auto size = static_cast<int>(signed_update.size());
  if (!outer.ParseFromArray(signed_update.data(), size)) return;
  if (!update.ParseFromString(outer.update())) return;
  const site::UpdateKey key{update.client(), update.session(), update.timestamp()};
  const BytesView owner =
      rules_.has(Feature::kSessionOwners) ? wire::owner_of(update.origin()) : BytesView();
  // Not answered here: that would go to the owner too, which may be an older program.
  if (table_.taken(key, owner)) return;
  const ClientTable::Verdict verdict = table_.judge(key);
  if (verdict == ClientTable::Verdict::kExpired && makes_replies_) {
    replies_.push_back(reply(key, update.origin()).value());
  }
  // A repeat gets no reply, which could be far larger than it. A client that has missed the first
  // one asks again.
  if (verdict != ClientTable::Verdict::kExecute) return;
  Bytes result = apply(update, outer.update());
  if (makes_replies_) {  // also if the table has no room for the result
    wire::Reply& answer = replies_.emplace_back(reply_to(key));
    answer.set_sequence(sequence);
    answer.set_result(result);
    answer.set_origin(Bytes(owner));
  }
  table_.record(key, sequence, std::move(result), owner);
}

Bytes Execution::apply(const wire::Update& update, BytesView signed_part) {
  if (keys_ != nullptr && is_clock_report(update, *keys_, rules_)) {
    ++updates_;
    clock_.report(update.client(), update.clock_ms());
    if (timed_ != nullptr) timed_->advance_time(clock_.now());
    return {};
  }
  const bool is_operator = keys_ != nullptr && keys_->is_operator(update.client());
  const UpdateKind kind = kind_of(update, is_operator, rules_);
  if (kind == UpdateKind::kRestoreStep) {
    Bytes result = restore_.execute(update.payload(), updates_of_clients());
    ++updates_;
    if (const auto words = restore_.take_order()) {
      orders_.add(position(), update.client(), *words, rules_);
    }
    return result;
  }
  restore_.abandon();
  if (kind == UpdateKind::kChangeStep) return reconfigure(update);
  if (kind == UpdateKind::kRaise) return raise(update);
  if (!update.packed() || !rules_.has(Feature::kPacks)) {
    return serve({update.client(), signed_part, is_operator}, update.payload());
  }
  probe<"pack executed">();
  const crypto::Digest whole = crypto::sha256(signed_part);
  std::uint32_t number = 0;
  return run_pack(update.payload(), *service_, [&](BytesView part) {
    Bytes name = whole.str();
    append_u32(name, number++);
    return serve({update.client(), name, is_operator}, part);
  });
}

Bytes Execution::reconfigure(const wire::Update& update) {
  ChangeState::Outcome outcome = change_.execute(update.payload(), executed_);
  if (!outcome.words.empty()) orders_.add(position(), update.client(), outcome.words, rules_);
  outcome.result.set_rules(rules_.number());
  is_marked_ = true;
  ++updates_;
  return outcome.result.SerializeAsString();
}

// The result is the cluster version, or empty if the order is refused.
Bytes Execution::raise(const wire::Update& update) {
  ++updates_;
  if (!change_.allows_raise(update.payload(), rules_)) return {};
  const Rules raised(update.raise_rules());
  if (!rules_.includes(raised)) set_rules(raised);
  probe<"cluster version raised">();
  orders_.add(position(), update.client(), "rules " + std::to_string(rules_.number()), rules_);
  return std::to_string(rules_.number());
}

bool Execution::serves_readers() const {
  return dynamic_cast<const ReadOnlyClients*>(service_.get()) != nullptr;
}

Bytes Execution::serve_reader(const Author& author, BytesView payload) {
  probe<"update of a read-only client executed">();
  STEWARD_CHECK(serves_readers());
  return dynamic_cast<ReadOnlyClients&>(*service_).apply_read_only(author, payload);
}

Bytes Execution::serve(const Author& author, BytesView payload) {
  const bool is_reader = keys_ != nullptr && keys_->is_reader(author.client);
  Bytes result = is_reader ? serve_reader(author, payload) : service_->apply_from(author, payload);
  STEWARD_CHECK(result.size() <= limits::kMaxResultBytes);
  ++updates_;
  if (pages_.forest()->has_written()) pages_.forest()->compact();  // one batch may write gigabytes
  const auto words = service_->take_order();
  if (words && author.is_operator) orders_.add(position(), Bytes(author.client), *words, rules_);
  return result;
}

Bytes Execution::query(BytesView client, BytesView payload, bool packed) const {
  const auto read = [&](BytesView one) { return service_->query_from(client, one); };
  return packed ? run_pack(payload, *service_, read) : read(payload);
}

std::optional<wire::Reply> Execution::reply(const site::UpdateKey& key, BytesView origin) const {
  wire::Reply reply = reply_to(key);
  const ClientTable::Verdict verdict = table_.judge(key);
  if (verdict == ClientTable::Verdict::kExpired) {
    reply.set_outcome(wire::OUTCOME_SESSION_EXPIRED);
    reply.set_executed_by(table_.executed_by(key));
    reply.set_next_session(table_.next_session(key.client));
    return reply;
  }
  const ClientTable::Session* session = table_.find(key.client, key.session);
  if (session == nullptr) return std::nullopt;
  reply.set_origin(session->owner);
  // Older programs would take an outcome that they do not know for an empty result.
  const auto known = [&origin](wire::Outcome outcome) {
    return origin.empty() ? wire::OUTCOME_SESSION_EXPIRED : outcome;
  };
  if (table_.taken(key, wire::owner_of(origin))) {
    reply.set_outcome(known(wire::OUTCOME_SESSION_TAKEN));
    reply.set_next_session(table_.next_session(key.client));
    return reply;
  }
  // Only the last answer of a session is kept; its client has seen the ones before.
  if (session->timestamp != key.timestamp) return std::nullopt;
  reply.set_sequence(session->sequence);
  reply.set_result(session->result);
  if (session->result_gone) reply.set_outcome(known(wire::OUTCOME_RESULT_GONE));
  return reply;
}

void Execution::add_status(wire::StatusReply& reply) {
  reply.set_sequence(position());
  reply.set_change_is_pending(is_changing());
  // Only a digest that is at hand, because computing one takes time and may read records.
  if (digest_ && digest_->first == executed_) reply.set_state_digest(digest_->second.str());
  reply.set_updates_executed(updates_);
  reply.set_sessions(table_.sessions());
  reply.set_keys(records());
  reply.set_rules(rules_.number());
  reply.set_restoring(is_restoring());
  const MemoryFigures memory = service_->memory();
  reply.set_stored_bytes(memory.used);
  reply.set_max_stored_bytes(memory.limit);
  const auto account = service_->account();
  if (!account) return;
  wire::GraphStatus& out = *reply.mutable_graph();
  out.set_updates(account->updates);
  out.set_suspect(account->suspect);
  out.set_corrupt(account->corrupt);
  out.set_exposed(account->exposed);
  out.set_marks(account->marks);
  out.set_digest(account->digest);
  out.set_clients_out_of_names(account->clients_out_of_names);
  out.set_clients_out_of_history(account->clients_out_of_history);
  out.set_updates_before_history(account->updates_before_history);
}

crypto::Digest Execution::checkpoint() {
  const crypto::Digest now = digest();
  if (rules_.has(Feature::kComparedCheckpoints)) digests_.emplace_back(executed_, now);
  checkpoint_.emplace(executed_, shared_pages());
  return now;
}

Pages Execution::shared_pages() {
  (void)digest();  // brings the pages up to date
  const Pages& pages = pages_.pages();
  return {pages.lower_bound(group_of(kExecutionPage)), pages.end()};
}

Pages Execution::final_pages() {
  PageSet state(pages_.forest());
  state.replace(shared_pages());
  state.apply({{kExecutionPage, execution_page(change().ended_at())}}, 0);
  return state.pages();
}

// The pages of the site's own machine stay.
void Execution::install(Sequence sequence) {
  STEWARD_CHECK(holds(sequence));
  flush();
  const Pages before = pages_.pages();
  Pages after(before.begin(), before.lower_bound(group_of(kExecutionPage)));
  after.merge(sequence == 0 ? Pages(initial_.value()) : std::exchange(held_, std::nullopt)->second);
  pages_.replace(std::move(after));
  // Certified by the other sites: that it does not load is our own mistake.
  STEWARD_CHECK(load(&before));
  if (sequence == 0) {  // It is the final state of the epoch before.
    base_ += std::exchange(executed_, 0);
    change_.begin_epoch();
  }
  STEWARD_CHECK(executed_ == sequence);
}

// Anyone may ask for the digest at any time, so it is computed once a sequence.
crypto::Digest Execution::digest() {
  if (!digest_ || digest_->first != executed_) {
    flush();
    digest_.emplace(executed_, pages_.root(kExecutionPage));
  }
  return digest_->second;
}

Bytes Execution::execution_page(Sequence sequence) const {
  wire::ExecutionPage page;
  page.set_sequence(sequence);
  page.set_updates(updates_);
  page.set_rules(rules_.number());
  page.set_base(base_);
  return page.SerializeAsString();
}

void Execution::flush() {
  pages_.apply({{kExecutionPage, execution_page(executed_)}}, 0);
  pages_.apply(clock_.collect(), kClockPage);
  pages_.apply(change_.collect(), kChangePage);
  pages_.apply(table_.collect(), kTablePages);
  pages_.apply(service_->collect(), kServicePages);
  pages_.apply(orders_.collect(), kOrdersPage);
  pages_.apply(restore_.collect(), kRestorePage);
  flush_records();
}

std::vector<Records*> Execution::all_records() {
  if (!rules_.has(Feature::kRecords)) return {};
  std::vector<Records*> all = service_->records_of_state();
  for (Records* staged : restore_.staged()) all.push_back(staged);
  STEWARD_CHECK(all.size() <= 1U << kGroupBits);
  return all;
}

void Execution::flush_records() {
  PageKey key = kRecordsPages;
  for (Records* one : all_records()) {
    const records::Pin held =
        one->size() == 0 ? nullptr : pages_.forest()->pin(one->tree().write());
    pages_.apply({{key++, held ? std::optional(held->root.summary()) : std::nullopt}}, 0);
  }
}

bool Execution::load_records() {
  PageKey key = kRecordsPages;
  for (Records* one : all_records()) {
    const StoredPage* page = find_page(pages_.pages(), key++);
    if (page != nullptr && !page->records) return false;
    one->tree().become(page == nullptr ? records::Root() : page->records->root);
  }
  return true;
}

bool Execution::load(const Pages* before) {
  const auto own = pages_.range(kExecutionPage, kTablePages);
  wire::ExecutionPage page;
  if (own.size() != 1 || !page.ParseFromString(own.begin()->second)) return false;
  digest_.reset();
  executed_ = page.sequence();
  updates_ = page.updates();
  base_ = page.base();
  if (!clock_.load(pages_.range(kClockPage, kChangePage))) return false;
  if (!change_.load(pages_.range(kChangePage, kRestorePage))) return false;
  const Rules stored(page.rules());
  if (!stored.is_known()) return false;
  if (!stored.is(rules_)) {
    set_rules(stored);
    before = nullptr;  // that is not what the service holds any more
  }
  if (!table_.load(pages_.range(kTablePages, kRecordsPages), position())) return false;
  const Restore::Loaded restore = restore_.load();
  if (restore == Restore::Loaded::kMalformed || !load_records()) return false;
  if (restore == Restore::Loaded::kOtherKey) before = nullptr;
  if (!orders_.load(pages_.range(kOrdersPage, kServicePages))) return false;
  // The service is still in its first state, whose pages it may not be able to load.
  if (restore_.has_spared_service(updates_of_clients())) return true;
  const auto take = [this](const PageChanges& changes) { return service_->load_changes(changes); };
  if (before != nullptr && visit_differences(*before, pages_.pages(), kServicePages, take)) {
    return true;
  }
  return service_->load(pages_.range(kServicePages, 0));
}

}  // namespace steward::state
