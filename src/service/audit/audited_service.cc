#include "service/audit/audited_service.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "common/check.h"
#include "common/probe.h"
#include "crypto/sha256.h"
#include "service/audit/execution_trace.h"
#include "service/audit/questions.h"
#include "service/audit/request_form.h"
#include "service/audit/state_layout.h"
#include "wire/limits.h"

namespace steward::audit {
namespace {

static_assert(kEntries + PagedLog::kMaxPages <= kPayloads);
static_assert(kPayloads + PagedLog::kMaxPages <= kInheritance);

// Reserves lie behind parts that need few keys.
struct ReserveKeys {
  PageKey payloads;
  PageKey writers;
  PageKey service;
};
constexpr PageKey kHalf = kPart / 2;
constexpr PageKey kQuarter = kPart / 4;
constexpr ReserveKeys kReserves[] = {
    {kInheritance + kHalf, kExceptions + kQuarter, kExceptions + kHalf},
    {kWriters + kHalf, kBaseWriters + kQuarter, kBaseWriters + kHalf}};
static_assert(Reserve::kMaxPages <= kHalf && LastWriters::kPages <= kQuarter);

// Held in memory twice: by the log, and as pages.
constexpr std::uint64_t kCopiesOfPayloads = 2;

// Updates executed again for each new one, and for each question: some milliseconds, so that
// whoever waits beside notices little.
constexpr std::uint64_t kStepsAnUpdate = 16;
constexpr std::uint64_t kStepsAQuestion = 2'000;

// The pages of one part, with its own keys.
template <class Pages>
Pages part(const Pages& pages, PageKey begin, PageKey end) {
  Pages out;
  for (auto it = pages.lower_bound(begin); it != pages.end() && it->first < end; ++it) {
    out.emplace_hint(out.end(), it->first - begin, it->second);
  }
  return out;
}

void set_error(Response& response, BytesView code, const std::string& message) {
  response.set_error(Bytes(code) + " " + message);
}

bool parse(BytesView payload, Request& request, Response& response) {
  if (payload.size() <= limits::kMaxUpdateBytes &&
      request.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) {
    return true;
  }
  set_error(response, "ERR", "malformed request");
  return false;
}

// A plain request can only be for the live service, so its response holds that service's result.
Bytes encode(const Response& response, Plain plain = Plain::kNo) {
  Bytes out = plain == Plain::kNo ? response.SerializeAsString() : response.service();
  STEWARD_CHECK(out.size() <= limits::kMaxResultBytes);
  return out;
}

// Tells a reader on which updates it now depends. `read` is in ascending order. If there are too
// many, it names the newest and summarises the rest.
void name_reads(const std::vector<Node>& read, const Account& account, Response& response) {
  if (!read.empty() && read.back() == LastWriters::kAnyUpdate) {
    name_reads({read.begin(), read.end() - 1}, account, response);
    return response.set_read_before(account.graph().end());
  }
  const std::size_t named = std::min(read.size(), std::size_t{limits::kMaxDependencies - 1});
  for (std::size_t i = read.size() - named; i < read.size(); ++i) {
    *response.add_read() = account.dependency(read[i]);
  }
  if (account.rules().has(Feature::kExposure) && named < read.size()) {
    response.set_read_before(read[read.size() - named - 1] + 1);
  }
}

// A graph begins with a whole segment, whatever the size of its segments is.
std::uint64_t first_number_after(std::uint64_t end) {
  constexpr std::uint64_t kLargest = std::uint64_t{1} << accountability::Graph::kMaxSegmentBits;
  return (end + kLargest - 1) / kLargest * kLargest;
}

Bytes head_of_new_graph(std::uint64_t start, std::uint32_t epoch) {
  Head head;
  head.set_end(start);
  head.set_horizon(start);
  head.set_base(start);
  head.set_chain(crypto::Digest().str());
  head.set_start_epoch(epoch);
  head.set_start(start);
  return head.SerializeAsString();
}

}  // namespace

AuditedService::AuditedService(std::unique_ptr<kv::KvStore> fresh, AuditOptions options)
    : options_(std::move(options)),
      account_(std::make_unique<Account>(options_.memory_bytes / 2, rules_)),
      history_(std::make_unique<History>(
          std::make_unique<kv::KvStore>(*fresh),
          History::Limits{options_.history, options_.memory_bytes / 2 / kCopiesOfPayloads})) {
  live_.service = std::move(fresh);
}

void AuditedService::set_rules(std::uint32_t rules) {
  const Rules before = std::exchange(rules_, Rules(rules));
  const auto begins = [&](Feature feature) { return !before.has(feature) && rules_.has(feature); };
  if (begins(Feature::kExposure)) history_->begin_exposure();
  // Servers differ in how far they have made a view, and so in which of its writers have names,
  // and in which refused commands of an old history have counted as writes.
  if (begins(Feature::kWholeKeyNames) || begins(Feature::kCollections)) history_->give_up_views();
  store().set_rules(rules);
  account_->set_rules(rules_);
}

// --- updates

Bytes AuditedService::run(const Author& author, BytesView payload, kv::Access access) {
  const Plain plain = plain_form_of(payload, rules_);
  took_long_ = plain != Plain::kCanTrack;
  if (plain == Plain::kCanTrack) return needs_tracking();
  Request request =
      plain == Plain::kNo ? Request() : as_untracked(payload, account_->graph().end());
  Response response;
  if (plain == Plain::kNo && !parse(payload, request, response)) return encode(response);
  if (request.has_order()) {
    follow(author, request.order(), response);
  } else if (request.has_question()) {
    ask(author.client, request.question(), response);
  } else if (request.view() != VIEW_LIVE) {
    set_error(response, "TRYAGAIN", "the regenerated state is not ready everywhere");
  } else if (access == kv::Access::kReadOnly) {
    execute_read_only(author, request, response);
  } else {
    execute(author, request, response);
  }
  account_->settle();
  history_->advance(*account_, kStepsAnUpdate);
  took_long_ = took_long_ || history_->has_views();  // how far they are differs between servers
  return encode(response, plain);
}

void AuditedService::predict_reads(BytesView payload, const Visit& visit) {
  Request request;
  Response ignored;
  if (parse(payload, request, ignored)) store().predict_reads(request.service(), visit);
}

void AuditedService::execute(const Author& author, const Request& request, Response& response) {
  const kv::ParsedRequest parsed(request.service());
  ExecutionTrace trace(live_, store().permitted_footprint(store(), author, parsed), *account_,
                       LastWriters::kMostOfMembers);
  const Touched& touched = trace.touched();
  const std::vector<Node> told_of = trace.writers_told_of();
  response.set_service(store().execute(author, parsed, kv::Access::kReadWrite));
  took_long_ = store().took_long();
  const Messages messages = store().last_messages();  // Their receivers depend on this update.
  // What was refused is nobody's last writer, and is not made up for when the history is executed.
  std::optional<AcceptedPart> accepted;
  if (rules_.has(Feature::kRefusedWritesIgnored) && (trace.may_write() || !messages.empty())) {
    accepted = store().accepted(parsed, response.service());
  }
  if (accepted) trace.keep_writes_of(accepted->payload);
  trace.finish();
  if (!trace.writes() && messages.empty()) return name_writers(touched, live_, response);
  std::vector<Node> read = trace.read();
  const Bytes& payload = accepted ? accepted->payload : request.service();
  const Bytes& result = accepted ? accepted->result : response.service();
  const bool read_any_update = !read.empty() && read.back() == LastWriters::kAnyUpdate;
  add_unnamed_reads(request, touched, read);
  if (rules_.has(Feature::kExposure)) {
    name_reads(told_of, *account_, response);
    response.set_adoptions(account_->adoptions());
  }
  const Node node = account_->add(author, request, read, touched.makes_or_deletes);
  history_->add({node, short_digest(result), payload, context(), read_any_update});
  live_.note(touched, node, *account_);
  if (!messages.empty()) set_source(messages, {node});
  *response.mutable_written() = account_->dependency(node);
  if (!touched.reads.empty() || touched.reads_all) *response.add_read() = response.written();
  history_->follow(*account_);
  forget();
}

std::optional<Executed::Context> AuditedService::context() const {
  if (!rules_.has(Feature::kReplayContext)) return std::nullopt;
  return Executed::Context{rules_, store().time()};
}

// The receivers of these messages depend on `updates`.
void AuditedService::set_source(Messages messages, const std::vector<Node>& updates) {
  Response source;
  name_reads(updates, *account_, source);
  source.set_adoptions(account_->adoptions());
  store().set_source(messages, source.SerializeAsString());
}

void AuditedService::remove_expired() {
  const std::size_t earned = store().earned_removals();
  for (const Expired& one : live_.remove_expired(kRemovedEachBatch + earned, *account_)) {
    if (one.messages.empty()) continue;
    set_source(one.messages, live_.writers_of({one.record}, *account_));
  }
}

// It does not enter the history, so no regeneration can turn it into a write.
void AuditedService::execute_read_only(const Author& author, const Request& request,
                                       Response& response) {
  const kv::ParsedRequest parsed(request.service());
  name_writers(store().permitted_footprint(store(), author, parsed), live_, response);
  response.set_service(store().execute(author, parsed, kv::Access::kReadOnly));
  took_long_ = store().took_long();
}

// What it reads of all records at once, and what its client has read and cannot name one by one.
void AuditedService::add_unnamed_reads(const Request& request, const Touched& touched,
                                       std::vector<Node>& read) {
  const auto add = [&read](std::optional<Node> node) {
    if (node) read.push_back(*node);
  };
  const bool read_too_many = std::erase(read, LastWriters::kAnyUpdate) > 0;
  const Node read_before = read_too_many ? account_->graph().end() : request.read_before();
  if (touched.reads_all) add(account_->records());
  if (!rules_.has(Feature::kExposure)) return;
  if (read_before > 0) {
    const auto is_left_out = [this](Node update) { return history_->is_left_out(update); };
    add(account_->all_before(read_before, is_left_out));
    add(account_->past());
  }
  const bool read_older_state =
      request.adoptions() > 0 && request.adoptions() <= account_->adoptions();
  if (read_older_state) add(account_->left_out(history_->left_out()));
  // Gates that were begun late, or again after an adoption, are not over what was forgotten.
  const bool looked_at_records = touched.reads_all || request.adoptions() > 0;
  const bool gates_may_lack = read_before > 0 || (looked_at_records && account_->adoptions() > 0);
  if (read_older_state || (gates_may_lack && history_->keeps_forgotten_taint())) {
    add(account_->labels().worst_forgotten());
  }
}

// What the base has passed may go, when it has to.
void AuditedService::forget() {
  while (account_->is_full() && account_->next_horizon() <= history_->oldest()) {
    history_->forget_before(account_->next_horizon(), *account_);
    const auto blurred = account_->labels().blurred_until();
    account_->forget();
    // Labels have changed under servers that are making a view.
    if (rules_.has(Feature::kExposure) && blurred != account_->labels().blurred_until()) {
      history_->give_up_views();
    }
  }
}

// --- orders

// The graph tells of all keys, and an adoption can change any.
bool AuditedService::forbids(BytesView client, bool adopts, Response& response) const {
  const kv::Permit permit = store().permit_of_key(client);
  if (permit.may_read_everything(rules_) && (!adopts || permit.may_write_everything(rules_))) {
    return false;
  }
  set_error(response, "NOPERM",
            std::string("the rule of this operator's key does not let it ") +
                (adopts ? "read and write" : "read") + " all keys: see `steward acl list`");
  return true;
}

std::optional<Bytes> AuditedService::take_order() {
  return order_ ? std::exchange(order_, std::nullopt) : store().take_order();
}

void AuditedService::follow(const Author& author, const Order& order, Response& response) {
  if (!author.is_operator) {
    return set_error(response, "NOPERM", "only operators give orders about the graph");
  }
  if (!store().is_approved(author) && forbids(author.client, order.has_adopt(), response)) return;
  order_ = in_words(order, rules_);
  if (Status status = follow(order); !status) {
    *order_ += " (refused)";
    return set_error(response, "ERR", status.error().message);
  }
  account_->note(order);
  *response.mutable_answer()->mutable_overview() = overview(*account_, history_->base());
  if (!rules_.has(Feature::kCheckedUserMarks) || !order.has_mark()) return;
  const auto first = history_->beginning(VIEW_CLEAN, *account_);
  Overview& now = *response.mutable_answer()->mutable_overview();
  now.set_told_apart(order.mark().client().size() > kClientKeyBytes);
  now.set_no_clean_state(first ? "" : first.error().message);
}

// What was regenerated under other marks is not what it was asked to be any more.
Status AuditedService::follow(const Order& order) {
  Status status;
  switch (order.order_case()) {
    case Order::kMark:
      status = account_->mark(order.mark());
      break;
    case Order::kWithdraw:
      status = account_->withdraw(order.withdraw());
      if (status && account_->labels().marks().empty()) history_->forget_marks(*account_);
      break;
    case Order::kForgive:
      account_->forgive();
      history_->forgive();
      return {};
    case Order::kRegenerate:
      if (live_.writers.uses_records() && unmoved_bytes() > 0) {
        return bad_input(
            "the state is still moving to disk: finish that with `steward rules --raise`");
      }
      return history_->regenerate(order.regenerate(), *account_);
    case Order::kAdopt:
      return adopt(order.adopt());
    case Order::ORDER_NOT_SET:
      return bad_input("this is no order");
  }
  if (status) history_->give_up_views();
  return status;
}

Status AuditedService::adopt(const Adoption& adoption) {
  auto adopted = history_->adopt(adoption, *account_);
  if (!adopted) return adopted.error();
  adopted->state.service->set_rules(rules_.number());
  adopted->state.service->continue_from(store());
  live_ = std::move(adopted->state);
  account_->note_adoption(
      adopted->amendments, [this](Node update) { return history_->is_left_out(update); },
      history_->keeps_forgotten_taint());
  return {};
}

// --- reads

std::optional<AccountFigures> AuditedService::account() const {
  AccountFigures figures = account_->figures();
  history_->add_figures(figures);
  return figures;
}

Bytes AuditedService::query_from(BytesView client, BytesView payload) const {
  const Plain plain = plain_form_of(payload, rules_);
  took_long_ = plain != Plain::kCanTrack;
  if (plain == Plain::kCanTrack) return needs_tracking();
  Request request =
      plain == Plain::kNo ? Request() : as_untracked(payload, account_->graph().end());
  Response response;
  if (plain == Plain::kNo && !parse(payload, request, response)) return encode(response);
  if (request.has_order()) {
    set_error(response, "ERR", "an order has to be ordered");
  } else if (request.has_question()) {
    if (store().may_inspect(client)) history_->advance(*account_, kStepsAQuestion);
    ask(client, request.question(), response);
    if (request.question().overview() && response.has_answer()) {
      for (Regenerated& made : history_->reports()) {
        *response.mutable_answer()->mutable_overview()->add_regenerated() = std::move(made);
      }
    }
  } else if (request.view() != VIEW_LIVE) {
    read_regenerated(client, request, response);
  } else {
    read(client, request, live_, response);
  }
  return encode(response, plain);
}

// Answers can take as long as a thousand reads.
void AuditedService::ask(BytesView client, const Question& question, Response& response) const {
  if (!store().may_inspect(client)) {
    return set_error(response, "NOPERM", "only operators ask about the graph");
  }
  // An overview shows no data, and operators without any right need it to propose an adoption.
  const bool is_harmless = question.overview() && store().is_joint_operator(client);
  if (!is_harmless && forbids(client, false, response)) return;
  if (question.overview()) {
    *response.mutable_answer()->mutable_overview() = overview(*account_, history_->base());
  } else {
    answer(question, *account_, history_->payloads(), response);
  }
}

void AuditedService::read(BytesView client, const Request& request, const State& state,
                          Response& response) const {
  const kv::ParsedRequest parsed(request.service());
  name_writers(store().permitted_footprint(*state.service, {client, {}}, parsed), state, response);
  response.set_service(store().query_keys_of(*state.service, client, parsed));
  took_long_ = store().took_long();
}

void AuditedService::name_writers(const Touched& touched, const State& state,
                                  Response& response) const {
  const std::vector<Node> any = state.writers_of(touched.reads_any, *account_);
  if (account_->rules().has(Feature::kAlternativeReads) && any.size() > 1 &&
      any.size() <= accountability::kMaxCells) {
    probe<"read names alternative writers">();
    for (const Node writer : any) *response.add_read_any() = account_->dependency(writer);
    name_reads(state.writers_of(touched.reads_beside, *account_), *account_, response);
  } else {
    name_reads(state.writers_of(touched.reads, *account_, touched.members), *account_, response);
  }
  if (touched.reads_all) response.add_read()->set_records(true);
  // A regenerated state may hold what an adoption has left out, like one from before it.
  if (&state == &live_) response.set_adoptions(account_->adoptions());
}

void AuditedService::read_regenerated(BytesView client, const Request& request,
                                      Response& response) const {
  const Regeneration* made = history_->find(request.view());
  if (made == nullptr) {
    return set_error(response, "ERR", "there is no such state: an operator has to regenerate it");
  }
  if (!made->complete()) {
    return set_error(response, "TRYAGAIN", "the state is being regenerated");
  }
  if (context()) made->state().service->set_rules(rules_.number());  // for the later commands
  read(client, request, made->state(), response);
}

// --- restores

// A restore replaces the graph too, so it would erase the evidence of writes.
std::optional<std::string> AuditedService::why_not_empty() const {
  const AccountFigures figures = account_->figures();
  if (figures.next_number > 0 && figures.updates == 0) {
    return "its Accountability Graph goes on from the numbers of an earlier one, which gateways "
           "may still remember";
  }
  if (figures.next_number > 0) {
    return "its Accountability Graph records writes, and a restore would erase that evidence. To "
           "undo writes, see `steward graph --help`";
  }
  if (figures.marks > 0) return "its Accountability Graph has marks, which you can withdraw";
  return store().why_not_empty();
}

// --- as records

std::array<State*, 4> AuditedService::states() {
  auto& [of_key, of_user] = history_->reserves();
  return {&of_key.state(), &of_user.state(), &history_->base_state(), &live_};
}

// No view stands until all has moved: its digest would depend on when a server began to make it.
void AuditedService::use_records(const Records& empty) {
  history_->give_up_views();
  for (State* state : states()) state->use_records(empty);
  for (Reserve& reserve : history_->reserves()) reserve.fresh_state().use_records(empty);
  for (PagedLog* log : history_->logs()) log->use_records(empty);
}

void AuditedService::adopt_hash_key(BytesView key) {
  history_->give_up_views();
  for (State* state : states()) state->service->adopt_hash_key(key);
  for (Reserve& reserve : history_->reserves()) {
    reserve.fresh_state().service->adopt_hash_key(key);
  }
}

// The store had one tree at first. Its later ones must not change the numbers of stored trees.
std::vector<Records*> AuditedService::records_of_state() {
  std::vector<Records*> all;
  for (State* state : states()) {
    all.push_back(state->service->records_of_state().front());
    std::ranges::copy(state->writers.records_of_state(), std::back_inserter(all));
  }
  for (PagedLog* log : history_->logs()) all.push_back(&log->records());
  for (State* state : states()) {
    const std::vector<Records*> own = state->service->records_of_state();
    all.append_range(own | std::views::take(kv::kRecordsOfHistory) | std::views::drop(1));
  }
  for (State* state : states()) {
    if (state == &live_ || !rules_.has(Feature::kCollections)) continue;
    all.push_back(state->records_of_members());
  }
  all.append_range(store().records_of_state() | std::views::drop(kv::kRecordsOfHistory));
  return all;
}

std::uint64_t AuditedService::unmoved_bytes() const {
  std::uint64_t bytes = live_.unmoved_bytes() + history_->base_state().unmoved_bytes();
  for (Reserve& reserve : history_->reserves()) bytes += reserve.state().unmoved_bytes();
  return bytes;
}

// The live state last: the others must not refuse, for a full bucket, what it has taken.
void AuditedService::move_to_records(std::uint64_t bytes) {
  for (State* state : states()) {
    if (state->service->unmoved_bytes() > 0) return state->service->move_to_records(bytes);
    if (state->writers.unmoved_bytes() > 0) return state->writers.move_to_records(bytes);
  }
}

// --- as pages

// It starts the graph (docs/protocols/graph.md#starting-and-stopping). No record is read or
// written, so the time does not depend on the number of keys.
std::optional<BuiltInService::Converted> AuditedService::convert(const ReadPages& read) const {
  if (!read(kHead, kHead + 1).empty()) return std::nullopt;
  probe<"graph started in a running cluster">();
  Converted out{read(0, kWriters), {}};
  for (auto& [key, content] : read(0, kWriters)) {
    if (kv::KvStore::is_page_of_data(key)) out.pages.emplace(kBase + key, std::move(content));
  }
  for (std::size_t own = 0; own < records_of_store(out.pages); ++own) {
    out.records.emplace(records_of_live(own), own);
    if (kv::KvStore::are_records_of_data(own)) out.records.emplace(records_of_base(own), own);
  }
  const auto last = read(kEndOfLastGraph, kEndOfLastGraph + 1);
  if (!last.empty()) probe<"graph started after an earlier one">();
  const std::uint64_t start = last.empty() ? 0 : first_number_after(read_u64(last.at(0), 0));
  out.pages.emplace(kHead, head_of_new_graph(start, options_.epoch));
  return out;
}

// Visits all that has pages, with the range of their keys, until a visit returns false.
template <class VisitPart>
bool AuditedService::all_parts(VisitPart visit) {
  State& base = history_->base_state();
  for (Reserve& reserve : history_->reserves()) {
    const ReserveKeys& at = kReserves[reserve.of()];
    if (!visit(reserve.payloads(), at.payloads, at.payloads + kHalf) ||
        !visit(reserve.state().writers, at.writers, at.service) ||
        !visit(*reserve.state().service, at.service, at.service + kHalf)) {
      return false;
    }
  }
  return visit(store(), 0, kWriters) && visit(live_.writers, kWriters, kWriters + kHalf) &&
         visit(*base.service, kBase, kBaseWriters) &&
         visit(base.writers, kBaseWriters, kBaseWriters + kQuarter) &&
         visit(account_->entries(), kEntries, kPayloads) &&
         visit(history_->payloads(), kPayloads, kInheritance) &&
         visit(account_->inheritance(), kInheritance, kInheritance + kHalf) &&
         visit(history_->exceptions(), kExceptions, kExceptions + kQuarter);
}

PageChanges AuditedService::collect() {
  Head head;
  account_->save(head);
  history_->save(head);
  PageChanges changes;
  all_parts([&changes](auto& one, PageKey begin, PageKey /*end*/) {
    for (auto& [key, content] : one.collect()) changes.emplace(begin + key, std::move(content));
    return true;
  });
  account_->entries().release_full();
  Bytes encoded = head.SerializeAsString();
  if (encoded != head_) changes[kHead] = head_ = std::move(encoded);
  return changes;
}

bool AuditedService::load(const std::map<PageKey, Bytes>& pages) {
  account_ = std::make_unique<Account>(options_.memory_bytes / 2, rules_);
  const bool loaded = all_parts([&pages](auto& one, PageKey begin, PageKey end) {
    return one.load(part(pages, begin, end));
  });
  return loaded && !pages.empty() && pages.rbegin()->first == kHead &&
         load_head(pages.rbegin()->second);
}

// What differs comes group by group, ascending; the head has changed if anything has.
bool AuditedService::load_changes(const PageChanges& pages) {
  const bool loaded = all_parts([&pages](auto& one, PageKey begin, PageKey end) {
    return one.load_changes(part(pages, begin, end));
  });
  if (!loaded || pages.empty() || pages.rbegin()->first < kHead) return loaded;
  const auto& [key, head] = *pages.rbegin();
  return key == kHead && head && load_head(*head);
}

bool AuditedService::load_head(const Bytes& encoded) {
  Head head;
  if (!head.ParseFromString(encoded)) return false;
  head_ = encoded;
  const auto is_left_out = [this](Node update) { return history_->is_left_out(update); };
  return history_->load(head) && account_->load(head, is_left_out) &&
         history_->load_shares(head, *account_) && live_.writers.all_before(head.end()) &&
         history_->base_state().writers.all_before(head.end());
}

}  // namespace steward::audit
