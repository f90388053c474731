#include "gateway/connection.h"

#include <algorithm>

#include "gateway/config_commands.h"
#include "gateway/describe.h"
#include "gateway/local_commands.h"
#include "gateway/logins.h"
#include "gateway/replies.h"
#include "gateway/round_limits.h"
#include "gateway/selection.h"
#include "service/kv/command_table.h"
#include "service/kv/reply.h"
#include "service/kv/request_limits.h"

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
constexpr std::size_t kCommandOverhead = 96;  // in memory, beside its arguments

// What Redis takes for HTTP, too.
bool is_http(BytesView word) {
  return kv::has_word("post host:", kv::lower_case(word.substr(0, 64)));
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
      backlog_.size() + session_.queued.size() + to_run_.size() + slots_.size();
  return 2 * (backlog_.cost() + queued_cost_ + to_run_cost_ + round_cost_ +
              session_.watched.bytes()) +
         commands * kCommandOverhead + round_arguments_ * sizeof(Bytes) +
         backlog_.unparsed_bytes() + subscriber_.pending_bytes() + session_.name.size() +
         session_.library_name.size() + session_.library_version.size() + pop_.held_bytes();
}

std::optional<Connection::Request> Connection::advance(Turn turn) {
  if (waiting_) return std::nullopt;
  is_held_ = false;
  if (subscriber_.has_ended()) stop_input();
  if (timing_.has_given_up()) return fill_all("TRYAGAIN " + timing_.why("gateway")), std::nullopt;
  if (pieces_) return ask_next_piece();
  if (pop_.is_asleep()) resume_pop();
  if (pop_.is_asleep()) return std::nullopt;
  const bool whole = gather(turn.work);
  const bool asks = request_.commands_size() > 0;
  if (whole && asks) return make_request(turn.values);
  if (asks || !to_run_.empty()) return std::nullopt;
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
  for (std::size_t done = 0;;) {
    const ParsedCommand* next =
        to_run_.empty() ? backlog_.peek(session_.authenticated) : &to_run_.back();
    if (next == nullptr || (to_run_.empty() && !fits_round(*next))) return true;
    if (done + (slots_.ready_bytes() - ready_before) / kReplyBytesPerWork >= work) return false;
    done += 1 + next->cost / 256;
    to_run_.empty() ? take(backlog_.take()) : run_queued();
  }
}

Connection::Request Connection::make_request(std::size_t values) {
  waiting_ = true;
  Request out;
  out.update = is_ordered();
  is_tracked_ = tracks();
  request_.set_can_track(!is_tracked_);
  // A later part has to name all that the earlier ones have read.
  const bool whole =
      request_.atomic() ||
      (out.update && is_tracked_ && reader_.size() + round_arguments_ >= limits::kMaxDependencies);
  for (asked_ = 0; asked_ < request_.commands_size(); ++asked_) {
    Load more = out.load;
    more.add({slots_.spec_of(asked_), request_.commands(asked_)});
    if (out.load.values >= values && more.values > out.load.values && !whole) break;
    out.load = more;
  }
  out.pause = timing_.stamp(request_, asked_, shared_.clock, shared_.host.wall_clock());
  pop_.adjust(request_);
  out.is_transaction = request_.atomic();
  out.pop = pop_.ordered_pop();
  asked_values_ = out.load.values;
  // The result of a read is not kept, and cannot be lost.
  if (out.update) {
    out.load.reserved = reservation_.bytes_for(out.load, static_cast<std::size_t>(asked_));
  }
  request_.set_reserved_bytes(
      static_cast<std::uint32_t>(out.update ? out.load.reserved : limits::kMaxResultBytes));
  if (asked_ == request_.commands_size()) {
    out.payload = request_.SerializeAsString();
  } else {
    google::protobuf::RepeatedPtrField<kv::Command> others(request_.commands().begin(),
                                                           request_.commands().begin() + asked_);
    request_.mutable_commands()->Swap(&others);
    out.payload = request_.SerializeAsString();
    request_.mutable_commands()->Swap(&others);
  }
  wrap(out);
  return out;
}

Connection::Request Connection::ask_next_piece() {
  waiting_ = true;
  is_tracked_ = tracks();
  kv::Request scan;
  scan.set_can_track(!is_tracked_);
  scan.set_login(request_.login());
  *scan.add_commands() = pieces_->next_command();
  scan.set_reserved_bytes(limits::kMaxResultBytes);
  timing_.stamp(scan, 1, shared_.clock, shared_.host.wall_clock());
  Request out{false, scan.SerializeAsString(), {}};
  out.load.add(kv::check(scan.commands(0)));
  wrap(out);
  return out;
}

void Connection::wrap(Request& out) {
  if (is_tracked_) {
    out.payload =
        reader_.request(std::move(out.payload), out.update, session_.view, author_.name());
    if (out.pop) out.pop->author = author_.name();
  }
  out.load.bytes = out.payload.size();
}

bool Connection::fits_round(const ParsedCommand& next) const {
  if (round_closed_ || is_held_) return false;
  if (slots_.empty()) return true;
  const CommandRow row = next.row;
  if (session_.in_transaction && row.is(Control::kExec)) return false;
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
  is_held_ = problem && subscriber_.owes_replies();
  if (problem ? is_held_ : must_wait(parsed)) return backlog_.put_back(std::move(parsed));
  ++shared_.commands_processed;
  if (problem) return reject(parsed, *problem);
  session_.last_command = row.spec->name;
  if (row.local != nullptr || session_.in_transaction || session_.only_listens()) {
    problem = guard_.check(parsed);
  }
  if (const auto* verb = row.as<SubscriptionVerb>(); verb != nullptr && !session_.in_transaction) {
    return subscriber_.take(*verb, parsed.command, std::move(problem));
  }
  problem ? reject(parsed, *problem) : dispatch(std::move(parsed));
}

// Commands on subscriptions are answered outside the rounds, so the two kinds wait for each other.
bool Connection::must_wait(const ParsedCommand& parsed) {
  round_closed_ = needs_answer_first(parsed.row, request_, author_.has_write());
  if (round_closed_) return true;
  const auto* verb = parsed.row.as<SubscriptionVerb>();
  if (verb == nullptr || session_.in_transaction) {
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
  if (!session_.in_transaction) return run(std::move(parsed));
  if (row.watches()) return reply_error("ERR WATCH inside MULTI is not allowed");
  if (tracks() && row.has(Trait::kChangesView)) {
    return reject(parsed, "ERR SELECT inside MULTI is not allowed here");
  }
  queue(std::move(parsed));
}

// Before it runs. An EXEC takes its transaction with it.
void Connection::reject(const ParsedCommand& parsed, std::string_view problem) {
  if (parsed.row.has(Trait::kNamesDatabase)) note_refused_select(shared_, session_, parsed.command);
  session_.transaction_failed |= session_.in_transaction;
  if (parsed.row.watches() && problem.find(" exceeds ") != BytesView::npos) session_.watched.fail();
  if (!parsed.row.is(Control::kExec)) return reply_error(problem);
  end_transaction();
  if (problem.starts_with("ERR ")) problem.remove_prefix(4);
  reply_error(std::string(kDiscarded) + std::string(problem));
}

void Connection::run_control(Control control) {
  switch (control) {
    case Control::kMulti:
      if (session_.in_transaction) return reply_error("ERR MULTI calls can not be nested");
      session_.in_transaction = true;
      return reply_simple("OK");
    case Control::kExec:
      return exec();
    case Control::kDiscard:
      if (!session_.in_transaction) return reply_error("ERR DISCARD without MULTI");
      end_transaction();
      return reply_simple("OK");
    case Control::kReset:
      end_transaction();
      log_out(shared_, session_);
      session_.protocol = Protocol::kResp2;
      session_.name.clear();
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
  session_.in_transaction = false;
  session_.transaction_failed = false;
  session_.watched = {};
  session_.queued = std::vector<ParsedCommand>();  // {} would keep the memory
  queued_cost_ = 0;
}

void Connection::exec() {
  if (!session_.in_transaction) return reply_error("ERR EXEC without MULTI");
  const bool failed = session_.transaction_failed;
  const auto refusal = failed ? std::nullopt : guard_.check_queued();
  const std::size_t cost = queued_cost_;
  std::vector<ParsedCommand> queued = std::move(session_.queued);
  const WatchedKeys watched = std::move(session_.watched);
  end_transaction();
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
  write_array_header(queued.size(), header);
  slots_.add_ready(std::move(header));
  to_run_ = std::move(queued);
  to_run_cost_ = cost;
  std::reverse(to_run_.begin(), to_run_.end());
}

// The service bounds its replies to a transaction in the same way. Nothing has been sent to it yet.
void Connection::run_queued() {
  ParsedCommand parsed = std::move(to_run_.back());
  to_run_.pop_back();
  to_run_cost_ -= parsed.cost;
  if (to_run_.empty()) to_run_.shrink_to_fit();
  if (slots_.ready_bytes() > limits::kMaxResultBytes && parsed.row.local != nullptr) {
    to_run_ = std::vector<ParsedCommand>();
    to_run_cost_ = 0;
    return fill_all(std::string(kDiscarded) + std::string(kRepliesTooLarge));
  }
  run(std::move(parsed));
}

void Connection::queue(ParsedCommand parsed) {
  const std::size_t commands = session_.queued.size() + (session_.watched.empty() ? 0 : 1);
  if (session_.watched.bytes() + queued_cost_ + parsed.cost > kMaxRequestCost ||
      commands >= kv::kMaxRequestCommands) {
    session_.transaction_failed = true;
    return reply_error(kTransactionTooLarge);
  }
  queued_cost_ += parsed.cost;
  session_.queued.push_back(std::move(parsed));
  reply_simple("QUEUED");
}

void Connection::run(ParsedCommand parsed) {
  const CommandRow row = parsed.row;
  if (row.local == nullptr) return run_on_store(*row.spec, std::move(parsed.command));
  if (const auto* inquiry = row.as<Inquiry>()) return run_inquiry(*inquiry, parsed.command);
  const auto* login = row.as<LoginCommand>();
  const LocalHandler handler = login ? login->handler : std::get<LocalHandler>(row.local->action);
  kv::Value value;
  handler(shared_, session_, parsed.command, value);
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
  if (spec.blocks() && !request_.atomic()) return run_pop(spec, std::move(command));
  Slot slot{.kind = watches ? Slot::Kind::kWatch : Slot::Kind::kService};
  slot.ordered = spec.writes() || (live && shared_.linearizable_reads);
  ask_service(spec, std::move(command), std::move(slot));
}

void Connection::run_pop(const kv::CommandSpec& spec, kv::Command command) {
  round_closed_ = true;
  command = pop_.begin_step(spec, std::move(command), request_.commands().empty());
  const bool pops = !pop_.is_reading();
  const kv::CommandSpec& step = pops ? spec : kv::check(command).spec();
  ask_service(step, std::move(command), {Slot::Kind::kService, pops || pop_.needs_latest_state()});
}

void Connection::run_inquiry(Inquiry inquiry, const kv::Command& command) {
  kv::Value value;
  switch (inquiry) {
    case Inquiry::kInfo:
      return run_info(command);
    case Inquiry::kAclLog:
      return slots_.add_ready(shared_.acl_log.run(command, session_.protocol));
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

void Connection::run_info(const kv::Command& command) {
  InfoText info = describe_gateway(shared_, command);
  info.wants_keyspace = info.wants_keyspace && guard_.may_count_keys();
  if (!info.wants_keyspace && !info.wants_memory) {
    kv::Value value;
    value.mutable_verbatim()->set_text(std::move(info.text));
    return reply(value);
  }
  Slot slot;
  slot.kind = Slot::Kind::kInfo;
  slot.text = std::move(info.text);
  slot.memory = info.wants_memory;
  slot.keyspace = info.wants_keyspace;
  ask_memory(std::move(slot));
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
  if (request_.commands().empty() && session_.login.ByteSizeLong() > 0) {
    request_.set_login(session_.login.SerializeAsString());
  }
  author_.note(author_of(shared_, session_), spec.writes());
  *request_.add_commands() = std::move(command);
  slots_.add(std::move(slot), spec);
}

void Connection::reply(const kv::Value& value) {
  Bytes text;
  write_value(value, session_.protocol, text);
  slots_.add_ready(std::move(text));
}

void Connection::complete(const Result<Bytes>& result) {
  if (!waiting_) return;
  waiting_ = false;
  if (!result.ok()) return fill_all(error_text(result.error(), slots_.writes()));
  if (!is_tracked_) return fill(*result);
  const bool goes_on = author_.has_write() && values_in(*result) < request_.commands().size();
  const Result<Bytes> inner = reader_.result(*result, goes_on, author_.other_names());
  // Its errors are worded for Redis' clients.
  if (!inner) return fill_all(inner.error().message);
  fill(*inner);
}

void Connection::fill(const Bytes& result) {
  google::protobuf::Arena arena;
  auto& response = *kv::Response::default_instance().New(&arena);
  const bool parsed = response.ParseFromString(result);
  shared_.acl_log.add_all(request_, response, session_);
  if (parsed && response.conflict()) {
    output_ += aborted_transaction(session_.protocol);
    return finish_round();
  }
  const kv::Stop stop = response.stop();
  // A graph has started. Nothing was executed, and the request goes out again in the other form.
  if (parsed && stop == kv::STOP_NEEDS_TRACKING && !std::exchange(is_tracked_, true)) return;
  const int most = stop == kv::STOP_NONE ? asked_ : asked_ - 1;
  if (!parsed || (stop == kv::STOP_NONE && response.values().empty()) ||
      response.values_size() > most) {
    return fill_all("ERR the service's answer makes no sense");
  }
  timing_.note(response);
  if (!is_ordered())
    kv::update_time_replies(request_, shared_.clock.read(shared_.host.wall_clock()), response);
  round_closed_ |= stop == kv::STOP_AWAITS_TIME;  // Later commands must not get the round's time.
  if (pieces_) return take_piece(response);
  if (stop == kv::STOP_NEEDS_ROOM) {
    reservation_.was_too_small(response.needed_bytes(), !response.values().empty());
  } else if (stop == kv::STOP_NONE) {
    reservation_.was_enough(result.size(), asked_values_);
  }
  if (response.discarded()) {
    // With a stop the transaction is sent again.
    if (stop == kv::STOP_NONE) fill_all(error_of_discarded(response.values(0).error()));
    return;
  }
  slots_.note_settings(response);
  output_.reserve(output_.size() + result.size() + result.size() / 16);
  fill(response.values());
  if (stop == kv::STOP_NEEDS_SCAN) pieces_.emplace(*request_.commands(0).args().rbegin());
}

void Connection::take_piece(const kv::Response& response) {
  if (response.values().empty()) return;
  auto reply = pieces_->take(response.values(0));
  if (!reply) return;
  pieces_.reset();
  google::protobuf::RepeatedPtrField<kv::Value> values;
  values.Add(*std::move(reply));
  fill(values);
}

// Takes the replies to the first commands of the round.
void Connection::fill(const google::protobuf::RepeatedPtrField<kv::Value>& values) {
  const int last = request_.commands_size() - 1;
  if (last < values.size() && pop_.falls_asleep(values[last])) slots_.withhold_last();
  slots_.fill(values);
  if (slots_.empty()) return finish_round();
  // The rest of the round goes out next, because a limit has ended this request.
  request_.mutable_commands()->DeleteSubrange(0, values.size());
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
  request_ = kv::Request();  // Clear() would keep the memory
  pieces_.reset();
  timing_.finish();
  pop_.end_round();
  slots_.clear();
  round_cost_ = round_arguments_ = 0;
  round_closed_ = is_tracked_ = false;
  author_ = {};
}

}  // namespace steward::gateway
