#include "gateway/connection/connection.h"

#include <utility>

#include "gateway/commands/config_commands.h"
#include "gateway/commands/describe.h"
#include "gateway/commands/local_commands.h"
#include "gateway/commands/proofs.h"
#include "gateway/commands/replies.h"
#include "gateway/commands/selection.h"
#include "gateway/connection/resends.h"
#include "gateway/login/logins.h"
#include "service/commands/command_table.h"
#include "service/request/blocking.h"
#include "service/request/reply.h"
#include "service/request/request_limits.h"

namespace steward::gateway {
namespace {

// A round ends when local replies alone make this much, so that a few bytes asking for much cannot
// fill our memory.
constexpr std::size_t kMaxReadyBytes = 1 << 20;
constexpr std::size_t kMaxStrangerReadyBytes = 4 << 10;
constexpr std::string_view kTransactionTooLarge = "ERR transaction exceeds 2031616 bytes";
constexpr std::string_view kDiscarded = "EXECABORT Transaction discarded because of: ";
constexpr std::string_view kRepliesTooLarge = "its replies exceed 8 MiB, send a shorter one";
constexpr std::size_t kReplyBytesPerWork = 32;
// Commands on subscriptions of this total cost do not count as work of a turn. Otherwise another
// connection's write could overtake the end of a short pipeline of them.
constexpr std::size_t kPromptSubscriptionCost = 8 << 10;
constexpr std::size_t kCommandOverhead = 96;  // in memory, beside its arguments

// What Redis takes for HTTP, too.
bool is_http(BytesView word) {
  return kv::has_word("post host:", kv::lower_case(word.substr(0, 64)));
}

// Whether the earlier commands of the round have to be answered before this one.
bool needs_answer_first(const ParsedCommand& next, const kv::Request& earlier, bool has_write) {
  if (earlier.commands().empty()) return false;
  const CommandRow row = next.row;
  // A blocking pop begins with a read under the gateway's own login, and its result is awaited for
  // longer than any other. A move can share an update that is needed anyway.
  if (kv::waits(*row.spec, next.command)) return !row.spec->moves() || !has_write;
  if (row.is(Inquiry::kProve)) return true;
  // ACL LOG has to show the refusals of the earlier commands, and an earlier CONFIG GET must not
  // show a later CONFIG SET.
  return row.is(Inquiry::kAclLog) || (row.is(Inquiry::kConfigSet) && earlier.wants_memory());
}

std::string error_of_discarded(const std::string& cause) {
  const bool is_refusal = cause.starts_with("NOPERM ") || cause.starts_with("NOAUTH ");
  return is_refusal ? cause : std::string(kDiscarded) + cause;
}

}  // namespace

Connection::Connection(Shared& shared, std::string address, std::string local_address)
    : shared_(shared) {
  session_.id = shared_.next_id++;
  log_out(shared_, session_);
  session_.address = std::move(address);
  session_.local_address = std::move(local_address);
  session_.connected = session_.active = shared_.host.now();
  shared_.sessions[session_.id] = &session_;
  ++shared_.connections_received;
}

Connection::~Connection() { shared_.sessions.erase(session_.id); }

bool Connection::wants_input() const {
  if (waiting_ || closing_ || is_broken() || is_held_) return false;
  // It reads on during a wait, because a full socket would hide that the client has gone.
  if (session_.is_blocked && (!pop_.is_asleep() || !session_.authenticated)) return false;
  return session_.authenticated ? backlog_.cost() < kMaxRequestCost : !has_backlog();
}

void Connection::receive(BytesView bytes) {
  if (closing_) return;
  session_.active = shared_.host.now();
  backlog_.receive(bytes, session_.authenticated);
}

void Connection::stop_input() {
  closing_ = true;
  backlog_.clear();
  if (pop_.is_asleep()) pop_.finish();  // Otherwise it ends with its round.
  if (!subscriber_.has_ended()) subscriber_.reset();
}

// Redis closes the connections of a deleted user too, upon which their pools log in again.
void Connection::on_new_rules() {
  const bool was_authenticated = session_.authenticated;
  const bool is_void = shared_.permissions.permit(session_.login).check_login().has_value();
  if (is_void && (session_.login.ByteSizeLong() > 0 || subscriber_.is_active())) {
    subscriber_.disconnect(shared_.revoked, "its user or its password has been revoked");
  } else if (is_void || !was_authenticated) {
    log_out(shared_, session_);
  }
  if (is_held_ || was_authenticated != session_.authenticated) session_.wake();
}

// Between two rounds, the output ends with a whole reply.
bool Connection::push() {
  if (subscriber_.outbox().empty() || !slots_.empty()) return false;
  const auto note = [this](const audit::Response& source) {
    reader_.note(source, std::string(author_of(shared_, session_)));
  };
  const bool has_commands = has_input() || pop_.is_asleep();
  return subscriber_.outbox().write(session_.protocol, has_commands, note, output_);
}

void Connection::note_foreign(const Foreign& foreign) {
  shared_.foreign.add("closed the connection of " + session_.address + ": it spoke " +
                      std::string(foreign.name));
}

// What came before is answered already.
void Connection::end_broken_input() {
  is_held_ = subscriber_.owes_replies();
  if (is_held_) return;
  const Foreign* foreign = backlog_.parser().foreign();
  if (foreign != nullptr) note_foreign(*foreign);
  const std::string_view answer = foreign == nullptr ? backlog_.parser().error() : foreign->answer;
  if (!answer.empty()) reply_error(answer);
  fill_all({});
  stop_input();
}

std::size_t Connection::held_input() const {
  const std::size_t commands =
      backlog_.size() + session_.transaction.commands().size() + slots_.size();
  return 2 * (backlog_.cost() + session_.transaction.cost() + round_cost_ +
              session_.watched.bytes()) +
         commands * kCommandOverhead + round_arguments_ * sizeof(Bytes) +
         backlog_.unparsed_bytes() + subscriber_.pending_bytes() + session_.name.size() +
         session_.library_name.size() + session_.library_version.size() + pop_.held_bytes();
}

std::optional<Connection::Request> Connection::advance(Turn turn) {
  if (waiting_) return std::nullopt;
  is_held_ = false;
  if (subscriber_.has_ended()) stop_input();
  if (exchange_.timing().has_given_up()) {
    fill_all("TRYAGAIN " + exchange_.timing().why("gateway"));
    return std::nullopt;
  }
  if (exchange_.is_within_command()) return make_request(turn.values);
  if (pop_.is_asleep()) resume_pop();
  if (pop_.is_asleep()) return std::nullopt;
  const bool whole = gather(turn.work);
  const bool asks = request_.commands_size() > 0;
  if (whole && asks) return make_request(turn.values);
  if (asks || session_.transaction.is_running()) return std::nullopt;
  fill_all({});
  if (backlog_.empty() && is_broken()) end_broken_input();
  return std::nullopt;
}

void Connection::resume_pop() {
  if (const auto value = pop_.give_up()) {
    round_closed_ = true;
    return reply(*value);
  }
  if (auto command = pop_.next_attempt()) run_own(*std::move(command));
}

// Puts the round together. False: the turn was over first.
bool Connection::gather(std::size_t work) {
  const std::size_t ready_before = slots_.ready_bytes();
  std::size_t subscription_cost = 0;
  for (std::size_t done = 0;;) {
    const bool is_queued = session_.transaction.is_running();
    const ParsedCommand* next =
        is_queued ? &session_.transaction.next() : backlog_.peek(session_.authenticated);
    if (next == nullptr || (!is_queued && !fits_round(*next))) return true;
    if (done + (slots_.ready_bytes() - ready_before) / kReplyBytesPerWork >= work) return false;
    const bool is_on_subscriptions = next->row.as<SubscriptionVerb>() != nullptr;
    if (is_on_subscriptions) subscription_cost += next->cost;
    if (!is_on_subscriptions || subscription_cost > kPromptSubscriptionCost) {
      done += 1 + next->cost / 256;
    }
    is_queued ? run_queued() : take(backlog_.take());
  }
}

Connection::Request Connection::make_request(std::size_t values) {
  waiting_ = true;
  const kv::Route route{slots_.is_ordered(), tracks(), author_.name(), session_.view};
  // A later part has to name all that the earlier ones have read.
  const bool whole = route.is_ordered && route.is_tracked &&
                     reader_.size() + round_arguments_ >= limits::kMaxDependencies;
  // The user may have the right to pop only. Besides, a key that has expired only by this gateway's
  // clock can be extended, and no message says so.
  if (pop_.is_reading()) exchange_.act_as_process();
  Request out{exchange_.next(route, shared_.host.wall_clock(), whole ? SIZE_MAX : values),
              pop_.ordered_pop(), request_.atomic()};
  out.is_linearizable = !out.update && slots_.is_linearizable();
  out.nonce = nonce_;
  out.writes = out.update && exchange_.writes();
  if (out.pop && route.is_tracked) out.pop->author = author_.name();
  return out;
}

bool Connection::fits_round(const ParsedCommand& next) const {
  if (round_closed_ || is_held_) return false;
  if (slots_.empty()) return true;
  const CommandRow row = next.row;
  if (session_.transaction.is_open() && row.is(Control::kExec)) return false;
  if (!session_.watched.empty() && row.has(Trait::kEndsWatching)) return false;
  if (tracks() && (row.has(Trait::kChangesView) || row.is_on(kv::Target::kAlternativeKeys)))
    return false;
  return request_.commands_size() < kv::kMaxRequestCommands &&
         round_cost_ + next.cost <= kMaxRequestCost &&
         slots_.ready_bytes() < (session_.authenticated ? kMaxReadyBytes : kMaxStrangerReadyBytes);
}

void Connection::take(ParsedCommand parsed) {
  const CommandRow row = parsed.row;
  if (row.spec == nullptr && is_http(parsed.command.args(0))) {
    note_foreign(kHttp);
    return stop_input();
  }
  auto problem = check_command(row, parsed.command);
  if (!problem && !parsed.refusal.empty()) problem = std::string(parsed.refusal);
  if (!problem && !session_.authenticated && !needs_no_login(*row.spec)) {
    problem = "NOAUTH Authentication required.";
  }
  if (!problem && shared_.refuses_pops && is_pop(*row.spec)) problem = error_text(stops(), false);
  if (!problem) problem = guard_.check_founding(parsed);
  is_held_ = problem && subscriber_.owes_replies();
  if (problem ? is_held_ : must_wait(parsed)) return backlog_.put_back(std::move(parsed));
  ++shared_.commands_processed;
  if (problem) return reject(parsed, *problem);
  session_.last_command = row.spec->name;
  if (row.local != nullptr || session_.transaction.is_open() || session_.only_listens()) {
    problem = guard_.check(parsed);
  }
  if (const auto* verb = row.as<SubscriptionVerb>();
      verb != nullptr && !session_.transaction.is_open()) {
    return subscriber_.take(*verb, parsed.command, std::move(problem));
  }
  problem ? reject(parsed, *problem) : dispatch(std::move(parsed));
}

// Commands on subscriptions are answered outside the rounds, so the two kinds wait for each other.
bool Connection::must_wait(const ParsedCommand& parsed) {
  round_closed_ = needs_answer_first(parsed, request_, author_.has_write()) ||
                  (parsed.row.is(Inquiry::kInfo) && !request_.commands().empty() &&
                   !guard_.user_may_count_keys());
  if (round_closed_) return true;
  const auto* verb = parsed.row.as<SubscriptionVerb>();
  if (verb == nullptr || session_.transaction.is_open()) {
    is_held_ =
        subscriber_.owes_replies() || (parsed.row.local != nullptr && guard_.must_wait(parsed));
    return is_held_;
  }
  round_closed_ = !slots_.empty();
  is_held_ = !subscriber_.can_take(*verb, parsed.command);
  return round_closed_ || is_held_;
}

void Connection::dispatch(ParsedCommand parsed) {
  const CommandRow row = parsed.row;
  // This holds without a graph too, because one may start before the round is executed.
  round_closed_ |= !request_.commands().empty() && row.has(Trait::kChangesUser);
  if (const auto* control = row.as<Control>()) return run_control(*control);
  if (!session_.transaction.is_open()) return run(std::move(parsed));
  if (row.watches()) return reply_error("ERR WATCH inside MULTI is not allowed");
  if (tracks() && row.has(Trait::kChangesView)) {
    return reject(parsed, "ERR SELECT inside MULTI is not allowed here");
  }
  const bool fits = session_.transaction.queue(std::move(parsed), session_.watched);
  fits ? reply_simple("QUEUED") : reply_error(kTransactionTooLarge);
}

// Before it runs. An EXEC takes its transaction with it.
void Connection::reject(const ParsedCommand& parsed, std::string_view problem) {
  if (parsed.row.has(Trait::kNamesDatabase)) note_refused_select(shared_, session_, parsed.command);
  session_.transaction.note_refusal();
  if (parsed.row.watches() && problem.find(" exceeds ") != BytesView::npos) session_.watched.fail();
  if (!parsed.row.is(Control::kExec)) return reply_error(problem);
  end_transaction();
  if (problem.starts_with("ERR ")) problem.remove_prefix(4);
  reply_error(std::string(kDiscarded) + std::string(problem));
}

void Connection::run_control(Control control) {
  switch (control) {
    case Control::kMulti:
      if (session_.transaction.is_open()) return reply_error("ERR MULTI calls can not be nested");
      session_.transaction.open();
      return reply_simple("OK");
    case Control::kExec:
      return exec();
    case Control::kDiscard:
      if (!session_.transaction.is_open()) return reply_error("ERR DISCARD without MULTI");
      end_transaction();
      return reply_simple("OK");
    case Control::kReset:
      end_transaction();
      log_out(shared_, session_);
      session_.protocol = Protocol::kResp2;
      session_.name.clear();
      session_.linearizable_reads = session_.accepts_local_reads = false;
      session_.select(audit::VIEW_LIVE);
      reader_.reset();
      subscriber_.reset();
      return reply_simple("RESET");
    case Control::kQuit:
      reply_simple("OK");
      return stop_input();
  }
}

void Connection::end_transaction() {
  session_.transaction = {};
  session_.watched = {};
}

void Connection::exec() {
  Transaction& transaction = session_.transaction;
  if (!transaction.is_open()) return reply_error("ERR EXEC without MULTI");
  const bool failed = transaction.has_failed();
  const auto refusal = failed ? std::nullopt : guard_.check_queued();
  const WatchedKeys watched = std::exchange(session_.watched, {});
  if (failed || refusal || watched.has_failed()) end_transaction();
  if (failed) {
    return reply_error("EXECABORT Transaction discarded because of previous errors.");
  }
  if (refusal) return reply_error(error_of_discarded(*refusal));
  if (watched.has_failed()) return slots_.add_ready(Bytes(aborted_transaction(session_.protocol)));
  round_closed_ = true;
  request_.set_atomic(true);
  watched.add_to(request_);
  if (!watched.empty()) ask_nothing({.kind = Slot::Kind::kCheck, .ordered = true});
  Bytes header;
  write_array_header(transaction.commands().size(), header);
  slots_.add_ready(std::move(header));
  transaction.run();
}

// The service bounds its replies to a transaction in the same way. Nothing has been sent to it yet.
void Connection::run_queued() {
  ParsedCommand parsed = session_.transaction.take_next();
  if (slots_.ready_bytes() > limits::kMaxResultBytes && parsed.row.local != nullptr) {
    end_transaction();
    return fill_all(std::string(kDiscarded) + std::string(kRepliesTooLarge));
  }
  run(std::move(parsed));
}

void Connection::run(ParsedCommand parsed) {
  const CommandRow row = parsed.row;
  if (row.local == nullptr) return run_on_store(*row.spec, std::move(parsed.command));
  if (const auto* inquiry = row.as<Inquiry>()) return run_inquiry(*inquiry, parsed.command);
  const auto* login = row.as<LoginCommand>();
  const LocalHandler handler = login ? login->handler : std::get<LocalHandler>(row.local->action);
  kv::Value value;
  handler({shared_, session_, parsed.command, value});
  reply(value);
}

// The gateway has made this command, or repeats it.
void Connection::run_own(kv::Command command) {
  const kv::CommandSpec& spec = kv::check(command).spec();
  run_on_store(spec, std::move(command));
}

void Connection::run_on_store(const kv::CommandSpec& spec, kv::Command command) {
  const bool live = session_.view == audit::VIEW_LIVE;
  const bool watches = spec.is_on(kv::Target::kVersionsOfKeys);
  auto error = check_selection(session_, spec);
  if (watches && !error && !session_.watched.expect(command)) error = kv::kTooManyWatched;
  if (watches && error) session_.watched.fail();
  if (error) return reply_error(*error);
  // Servers name the writers of its keys as alternatives only if it travels alone.
  round_closed_ |= tracks() && spec.is_on(kv::Target::kAlternativeKeys);
  if (!request_.atomic() && kv::waits(spec, command)) return run_pop(spec, std::move(command));
  Slot slot{.kind = watches ? Slot::Kind::kWatch : Slot::Kind::kService};
  slot.ordered = spec.writes();
  // The first call of an iteration has been linearizable, and the later ones see no older state.
  const bool continues =
      spec.cursor_at > 0 && command.args(spec.cursor_at).find_first_of("123456789") != Bytes::npos;
  slot.is_linearizable = live && (continues ? shared_.insists_on_linearizable(session_)
                                            : shared_.reads_linearizably(session_));
  ask_service(spec, std::move(command), std::move(slot));
}

void Connection::run_pop(const kv::CommandSpec& spec, kv::Command command) {
  round_closed_ = true;
  command = pop_.begin_step(spec, std::move(command), request_.commands().empty());
  for (const kv::Command& count : pop_.make_counts()) {
    ask_service(kv::check(count).spec(), count, {.kind = Slot::Kind::kWithheld});
  }
  const kv::CommandSpec& step = kv::check(command).spec();
  ask_service(step, std::move(command),
              {Slot::Kind::kService, step.writes(), pop_.needs_latest_state()});
}

void Connection::run_inquiry(Inquiry inquiry, const kv::Command& command) {
  kv::Value value;
  switch (inquiry) {
    case Inquiry::kInfo:
      return run_info(command);
    case Inquiry::kProve:
      return run_prove(command);
    case Inquiry::kAclLog:
      shared_.acl_log.run(command, value);
      return reply(value);
    case Inquiry::kConfigSet:
      if (auto passed_on = as_service_command(command)) return run_own(*std::move(passed_on));
      run_config_set(shared_, session_, command, value);
      return reply(value);
    case Inquiry::kConfigGet:
      run_config_get(shared_, session_, command, value);
      if (!setting_in(value, kMemoryParameter) && !setting_in(value, kEventsParameter))
        return reply(value);
      return ask_memory({.kind = Slot::Kind::kConfig, .text = value.SerializeAsString()});
  }
}

void Connection::run_prove(const kv::Command& command) {
  auto read = read_to_prove(command, session_, request_.atomic());
  if (!read) return reply_error(read.error().message);
  round_closed_ = true;
  nonce_ = command.args(1);
  exchange_.prepare_for_proof();
  const kv::CommandSpec& spec = kv::check(*read).spec();
  ask_service(spec, *std::move(read), {.kind = Slot::Kind::kService, .ordered = true});
}

void Connection::run_info(const kv::Command& command) {
  InfoText info = describe_gateway(shared_, session_, command);
  // The right to INFO includes the number of keys. If the user lacks DBSIZE, the gateway asks under
  // its own login, in a request that has no other command.
  const bool may_count = guard_.user_may_count_keys();
  const bool counts_for_user = info.wants_keyspace && !may_count && request_.commands().empty() &&
                               !request_.atomic() && guard_.gateway_may_count_keys();
  info.wants_keyspace = counts_for_user || (info.wants_keyspace && may_count);
  // The gateway's own sections are needed most when it cannot reach the cluster.
  const bool answers_alone = !info.text.empty() && !shared_.reaches_cluster();
  if (answers_alone || (!info.wants_keyspace && !info.wants_memory)) {
    kv::Value value;
    value.mutable_verbatim()->set_text(std::move(info.text));
    return reply(value);
  }
  ask_memory({.kind = Slot::Kind::kInfo,
              .text = std::move(info.text),
              .memory = info.wants_memory,
              .keyspace = info.wants_keyspace});
  if (!counts_for_user) return;
  exchange_.act_as_process();
  round_closed_ = true;
}

void Connection::ask_memory(Slot slot) {
  request_.set_wants_memory(true);
  ask_nothing(std::move(slot));
}

// A slot needs a command; DBSIZE would make the connection rest on all who ever made a key.
void Connection::ask_nothing(Slot slot) {
  kv::Command command;
  command.add_args(slot.keyspace ? "dbsize" : "exists");
  if (!slot.keyspace) command.add_args("");
  ask_service(kv::check(command).spec(), command, std::move(slot));
}

void Connection::ask_service(const kv::CommandSpec& spec, kv::Command command, Slot slot) {
  for (const Bytes& argument : command.args()) round_cost_ += argument.size() + 8;
  round_arguments_ += static_cast<std::size_t>(command.args_size());
  slot.protocol = session_.protocol;
  if (request_.commands().empty() && session_.login.ByteSizeLong() > 0)
    exchange_.act_as(session_.login);
  author_.note(author_of(shared_, session_), spec.writes());
  exchange_.add(spec, std::move(command));
  slots_.add(std::move(slot));
}

void Connection::reply(const kv::Value& value) {
  Bytes text;
  write_value(value, session_.protocol, text);
  slots_.add_ready(std::move(text));
}

void Connection::complete(const Result<Bytes>& result, const std::string& proof) {
  if (!waiting_) return;
  waiting_ = false;
  if (!result.ok() && result.error().code == ErrorCode::kOutsideWindow) {
    round_closed_ = true;  // It keeps its digest.
    return;
  }
  if (!result.ok()) return fill_all(error_text(result.error(), exchange_.writes()));
  slots_.note_recent_state();
  using Progress = kv::Exchange::Progress;
  google::protobuf::Arena arena;
  auto& response = *kv::Response::default_instance().New(&arena);
  const auto progress = exchange_.take(*result, shared_.host.wall_clock(), response);
  if (!progress) return fill_all(progress.error().message);
  shared_.acl_log.add_all(request_, response, session_);
  if (*progress == Progress::kSenseless) return fill_all("ERR the service's answer makes no sense");
  if (!nonce_.empty() && response.values_size() == 1) put_proof(proof, *response.mutable_values(0));
  // Later commands must not get the time of a round that waits.
  round_closed_ |= *progress == Progress::kAwaitsTime;
  output_.reserve(output_.size() + result->size() + result->size() / 16);
  fill(response);
}

// Takes the replies to the first commands of the round. The rest of it goes out next.
void Connection::fill(const kv::Response& response) {
  if (response.conflict()) {
    output_ += aborted_transaction(session_.protocol);
    return finish_round();
  }
  const auto& values = response.values();
  // A transaction that is sent again may still fail, so not even the header of its reply is due.
  if (values.empty() && (request_.atomic() || response.discarded())) return;
  if (response.discarded()) return fill_all(error_of_discarded(values[0].error()));
  pop_.note_counts(request_, response);
  note_pops(response);
  const int last = request_.commands_size() - 1;
  if (last < values.size() && pop_.falls_asleep(values[last])) slots_.withhold_last();
  slots_.note_settings(response);
  slots_.fill(values);
  slots_.empty() ? finish_round() : exchange_.drop_answered();
}

bool Connection::awaits_irrevocable_pop() const {
  if (pop_.ordered_pop()) return false;
  for (int i = 0; i < request_.commands_size(); ++i) {
    if (is_pop(exchange_.spec_of(i))) return true;
  }
  return false;
}

crypto::Digest Connection::digest_of_request() const {
  Bytes text;
  append_framed(text, request_.login());
  for (const kv::Command& command : request_.commands()) {
    append_framed(text, command.SerializeAsString());
  }
  return crypto::sha256(text);
}

bool Connection::is_safe_to_repeat() const {
  for (int i = 0; i < request_.commands_size(); ++i) {
    if (!only_overwrites({exchange_.spec_of(i), request_.commands(i)})) return false;
  }
  return request_.watches_size() == 0;
}

void Connection::note_pops(const kv::Response& response) {
  for (int i = 0; i < response.values_size(); ++i) {
    const kv::Value& value = response.values(i);
    if (value.has_null() || value.has_null_array() || value.has_error()) continue;
    if (is_pop(exchange_.spec_of(i))) shared_.last_pop = shared_.host.now();
  }
}

// Ends the round with the same error for all that asked the service; a transaction has one answer.
void Connection::fill_all(std::string_view error) {
  kv::Value value;
  kv::set_error(value, error);
  if (request_.atomic() && !error.empty()) {
    write_value(value, session_.protocol, output_);
  } else {
    slots_.fill_all(value);
  }
  finish_round();
}

void Connection::finish_round() {
  exchange_.reset();
  reader_.end_round();
  pop_.end_round();
  slots_.clear();
  round_cost_ = round_arguments_ = 0;
  round_closed_ = false;
  nonce_.clear();
  author_ = {};
}

}  // namespace steward::gateway
