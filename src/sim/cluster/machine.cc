#include "sim/cluster/machine.h"

#include <algorithm>

#include "common/check.h"
#include "crypto/key_directory.h"
#include "server/replica/epoch/store_admission.h"
#include "server/replica/process_memory.h"
#include "server/trusted/node.h"
#include "sim/checks/convict_check.h"
#include "sim/checks/durability.h"
#include "sim/checks/upgrade_check.h"
#include "sim/faults/bit_rot.h"
#include "sim/story.h"
#include "wire/schema.h"

namespace steward::sim {
namespace {

constexpr Sequence kDigestInterval = 16;          // sequences between compared state digests
constexpr std::uint64_t kInvariantInterval = 64;  // steps between checks, which walk all slots
constexpr std::size_t kMaxMarks = 4096;           // begun and not ended
constexpr std::size_t kMaxPausedJobs = 4096;      // what sockets hold for a machine that is paused
constexpr std::uint64_t kSlackBytes = 256 << 10;
constexpr Duration kScrubInterval = 4s;
constexpr std::uint64_t kFirstToken = 1ULL << 32;  // The nonces of the openings stay below it.

std::shared_ptr<std::optional<replica::Input>> ready(replica::Input input) {
  return std::make_shared<std::optional<replica::Input>>(std::move(input));
}

Duration hashing(const Costs& costs, std::size_t bytes) {
  return costs.hash_per_kib * static_cast<std::int64_t>(bytes / 1024);
}

}  // namespace

Machine::Machine(ServerId self, Identity identity, const Environment& environment,
                 const DiskModel& disk, Network& network, ToClient to_client)
    : self_(self),
      identity_(std::move(identity)),
      key_(identity_.signer->public_key()),
      env_(environment),
      network_(network),
      to_client_(std::move(to_client)),
      chain_(identity_.chain),
      checker_(&env_.checker),
      cpu_(env_.events, env_.cores),
      disk_(env_.events, disk) {
  take_seat();
}

void Machine::skip_founding() {
  admit(disk_, kFirstToken);
  memory_ = std::make_shared<replica::ProcessMemory>();
  memory_->run = {.token = kFirstToken, .nonce = kFirstToken, .confirmed_in = 0};
  vote_check_.note_founded(memory_->run);
}

void Machine::take_seat() {
  const epochs::EpochPtr before =
      std::exchange(seat_, chain_.seat_of(key_, identity_.invitation).value()).epoch;
  STEWARD_CHECK(seat_.id == self_);
  if (before && before->number == seat_.epoch->number && before->id() == seat_.epoch->id()) return;
  const auto& keys = seat_.epoch->keys;
  domain_ = wire::domain_of(*keys, config().epoch);
  verifier_.emplace(config(), keys, self_);
  site_costs_.clear();
  for (SiteId site = 0; site < config().sites.size(); ++site) {
    site_costs_.push_back(site_key_costs(env_.costs, site_scheme(config(), site),
                                         config().crypto.rsa_bits,
                                         keys->sites[site].site->threshold()));
  }
}

crypto::SecretBytes& Machine::share_file() {
  const auto dealt = env_.keys.dealt_share(site_key(), self_.server);
  return shares_.try_emplace(site_key().identity(), dealt->encoded()).first->second;
}

bool Machine::admits(const Bytes& key) const {
  const crypto::KeyDirectory& keys = *seat_.epoch->keys;
  const auto peer = keys.find_server(key);
  return running() &&
         (peer ? are_linked(config(), *peer, self_) : keys.is_client(key) || guests_.contains(key));
}

bool Machine::can_be_ambushed() const {
  const std::vector<SiteConfig>& first = env_.config.sites;
  return seat_.is_current && self_.site < first.size() &&
         self_.server < first[self_.site].members();
}

void Machine::mend() {
  pause(false);
  slow_cpu(1);
  slow_disk(1);
  mend_disk();
  set_clock(100);
}

Result<std::unique_ptr<replica::Server>> Machine::open() {
  if (!memory_) memory_ = std::make_shared<replica::ProcessMemory>();
  if (std::exchange(is_declared_restored_, false)) memory_->is_restored = true;
  auto chain = replica::prepare_store(disk_, chain_file_.value_or(identity_.chain), key_,
                                      kFirstToken + 1 + runs_, *memory_);
  if (!chain) return chain.error();
  chain_file_ = chain_ = std::move(*chain);
  take_seat();
  checker_ = &env_.checker_of(chain_);
  replica::Server::Options options;
  options.config = config();
  options.self = self_;
  options.keys = seat_.epoch->keys;
  options.chain = chain_;
  options.signer = identity_.signer;
  if (identity_.invitation) options.invitation = identity_.invitation->signed_change;
  if (!is_executor()) options.share = env_.keys.load_share(site_key(), self_.server, share_file());
  options.nonce = ++runs_;
  options.table = env_.table;
  options.serves_old_version = !*env_.is_upgraded;
  options.hears_convicted = hears_convicted_;
  convict_check_ = std::make_shared<ConvictCheck>(options, *checker_);
  options.memory = memory_;
  vote_check_.open(options, disk_.image(), *checker_);
  if (is_trusted_node()) return trusted::open_node(std::move(options), disk_);
  options.state_machine = env_.new_state_machine(config(), *options.keys, seat_.epoch->number);
  // Records are read from the disk at every other server, and are looked after at a small scale.
  if (self_.server % 2 == 1) options.records.cache_bytes = 0;
  options.records.slack_bytes = kSlackBytes;
  options.records.scrub_interval = kScrubInterval;
  return replica::Server::open(std::move(options), disk_);
}

void Machine::start() {
  STEWARD_CHECK(!running());
  auto opened = open();
  if (disk_.damaged()) {
    if (opened || opened.error().code != ErrorCode::kCorrupt) {
      return checker_->violation("storage: server " + to_string(self_) +
                                 " took damaged data for good");
    }
    disk_.replace({});  // as `steward server --repair` does
    opened = open();
  }
  if (seat_.is_current) checker_->server_started(self_);
  digested_ = 0;
  if (!opened) {
    if (adversary_) return;
    return checker_->violation("server " + to_string(self_) +
                               " does not start: " + opened.error().message);
  }
  server_ = std::move(*opened);
  (void)disk_.require_rules(seat_.epoch->keys->rules);
  network_.transport().start(self_, config());
  signer_.emplace(identity_.signer);
  reception_.emplace(
      env_.admission.value_or(replica::Admission::client_limits(config(), self_.site)), env_.events,
      cpu_, [this](const std::string& what) {
        checker_->violation("admission: server " + to_string(self_) + " " + what);
      });
  if (env_.throttles) heavy_keys_.emplace(config());
  step::Output output = server_->start();
  if (abandons(output)) return;
  observe(output);
  perform(std::move(output));
}

bool Machine::rot(Random& random) {
  const auto node = draw_node(disk_, random);
  if (node) rot(*node, random);
  return node.has_value();
}

void Machine::rot(const records::Link& node, Random& random) {
  const std::uint64_t address = node.address + random.below(node.size);
  disk_.flip_bit(address, static_cast<unsigned>(random.below(8)));
  has_rotted_ = true;
}

bool Machine::is_rotten() const { return has_rotted_ && has_damaged_records(disk_); }

// As the real host does, it makes all writes durable before the store is opened again.
bool Machine::abandons(step::Output& output) {
  if (!output.failure) return false;
  if (!has_rotted_ || output.failure->code != ErrorCode::kCorrupt) {
    checker_->violation("storage: server " + to_string(self_) +
                        " fails, but nobody has damaged it: " + output.failure->message);
  }
  if (env_.tell) env_.tell("server " + to_string(self_), "abandons a step: damaged records");
  (void)disk_.write(std::exchange(output, {}).write, true);
  abandoned_ = true;
  ++reloads_;
  env_.end(*this, step::Then::kReopen);
  return true;
}

void Machine::crash(Random& random) {
  if (running()) network_.transport().stop(self_);
  server_.reset();
  if (!abandoned_) memory_.reset();  // Otherwise the process only opens its store again.
  abandoned_ = false;
  cpu_.reset();
  unverified_.clear();
  reception_.reset();
  heavy_keys_.reset();
  if (pause_ends_) env_.events.cancel(*std::exchange(pause_ends_, std::nullopt));
  disk_.crash(random);
  for (const auto& [timer, event] : timers_) env_.events.cancel(event);
  timers_.clear();
  started_.clear();
}

void Machine::receive(ServerId from, const Frame& sent) {
  if (!running() || (cpu_.paused() && cpu_.queued() > kMaxPausedJobs)) return;
  const Frame frame = adversary_ ? adversary().receive(self_, env_.events.now(), from, sent) : sent;
  if (!frame) return;
  const auto slot = std::make_shared<std::optional<replica::Input>>();
  if (env_.skips_spare_votes && from.site == self_.site &&
      unverified_.may_be_overtaken_by(from, *frame)) {
    const auto is_spare = [this](const auto& body) { return server_->is_spare(body); };
    return step(slot, [=, this] { return verify(from, *frame, slot, is_spare); });
  }
  unverified_.add(from, *frame);
  const auto pass_on = [=, this] {
    unverified_.remove(from, *frame);
    step(slot);
  };
  cpu_.run(
      Cpu::Lane::kVerify, [=, this] { return verify(from, *frame, slot, {}); }, pass_on);
}

Duration Machine::verify(ServerId from, const Bytes& frame, const Slot& input,
                         const verify::Verifier::IsSpare& is_spare) {
  verify::Work work;
  auto message = verifier_->from_server(from, frame, work, is_spare);
  if (message) {
    input->emplace(replica::FromServer{from, std::move(*message)});
  } else {
    ++refused_[message.error().message];
    if (!adversary_) checker_->server_refused(self_, from, message.error().message);
  }
  return cost_of(work);
}

void Machine::receive_damaged(ServerId from, const Frame& frame) {
  if (!running()) return;
  verify::Work work;
  if (!verifier_->from_server(from, *frame, work)) ++damaged_refused_;
}

void Machine::receive_from_client(step::ConnectionId connection, const Bytes& client,
                                  const Frame& sent) {
  if (!running()) return;
  if (wire::first_field(*sent) != wire::ClientMessage::kEpochRequestFieldNumber) {
    checker_->effects().client_sent(sent->size());
  }
  const Frame frame =
      adversary_ ? adversary().receive_from_client(self_, env_.events.now(), client, sent) : sent;
  if (!frame) return;
  if (!reception_->admit(client, frame->size())) {
    if (auto notice = replica::Admission::notice_for(*frame)) answer({connection, client, *notice});
    return;
  }
  const auto slot = std::make_shared<std::optional<replica::Input>>();
  const auto check = [this, connection, client, frame, slot] {
    verify::Work work;
    auto message = verifier_->from_client(client, *frame, work);
    if (!message) {
      ++refused_[message.error().message];
      return cost_of(work);
    }
    if (const auto* update = std::get_if<verify::CheckedUpdate>(&**message)) {
      reception_->opened({client, update->session, update->timestamp}, frame->size());
    }
    slot->emplace(replica::FromClient{connection, std::move(*message)});
    return cost_of(work);
  };
  const auto lane = replica::Admission::lane_of(client, *frame);
  reception_->post(Reception::Stage::kVerify, lane, check, [this, lane, slot, frame] {
    if (!*slot) return reception_->release(lane.source, frame->size());
    const auto output = std::make_shared<step::Output>();
    reception_->post(
        Reception::Stage::kStep, lane,
        [this, slot, output] { return run_step(std::move(**slot), *output); },
        [this, lane, frame, output] {
          reception_->release(lane.source, frame->size());
          perform(std::move(*output));
        });
  });
}

void Machine::hear(const Bytes& member, wire::EpochReply reply) {
  step(ready(replica::Answered{member, std::move(reply)}));
}

void Machine::step(Slot input, std::function<Duration()> prepare) {
  if (!*input && !prepare) return;
  const auto output = std::make_shared<step::Output>();
  auto work = [this, input = std::move(input), output, prepare = std::move(prepare)] {
    const Duration prepared = prepare && !abandoned_ ? prepare() : Duration(0);
    return *input ? prepared + run_step(std::move(**input), *output) : prepared;
  };
  cpu_.run(Cpu::Lane::kProtocol, std::move(work), [this, output] { perform(std::move(*output)); });
}

Duration Machine::run_step(replica::Input input, step::Output& output) {
  if (abandoned_) return Duration(0);
  if (heavy_keys_) heavy_keys_->before_step(input, env_.events.now());
  convict_check_->before_step(input, *env_.is_upgraded && !is_marked(disk_));
  vote_check_.before_step(input);
  output = server_->step(std::move(input), env_.events.now());
  if (abandons(output)) return Duration(0);
  if (!adversary_) convict_check_->after_step(output, *server_);
  if (!adversary_) vote_check_.after_step(output, *server_);
  abandoned_ = output.then != step::Then::kGoOn;
  if (heavy_keys_) heavy_keys_->after_step(output, env_.events.now());
  if (++steps_ % kInvariantInterval == 0) server_->check_invariants();
  observe(output);
  return cost_of(output);
}

void Machine::throttle() {
  if (pause_ends_) env_.events.cancel(*std::exchange(pause_ends_, std::nullopt));
  if (heavy_keys_->pause_ends() > env_.events.now()) {
    pause_ends_ = env_.events.at(heavy_keys_->pause_ends(), [this] {
      pause_ends_.reset();
      throttle();
    });
  }
  if (auto change = heavy_keys_->take_change(env_.events.now())) {
    step(ready(std::move(*change)));
  }
}

// The order of things: see replica::Server.
void Machine::perform(step::Output output) {
  if (output.marks_store) (void)disk_.require_rules(kNewestRules);
  if (output.new_share) share_file() = std::move(*output.new_share);
  std::vector<step::Outgoing> promises;
  for (step::Outgoing& outgoing : output.sends) {
    if (outgoing.promise) {
      promises.push_back(std::move(outgoing));
    } else {
      transmit(std::move(outgoing));
    }
  }
  store(output, std::move(promises));
  if (output.has_handed_over) has_handed_over_ = true;
  if (output.guests) guests_ = std::move(*output.guests);
  for (const step::Question& question : output.questions) env_.ask(*this, question);
  for (const step::ToClient& message : output.to_clients) {
    answer(message);
    if (!message.message.has_reply()) continue;
    const wire::Reply& reply = message.message.reply();
    reception_->answered({reply.client(), reply.session(), reply.timestamp()},
                         !output.executed.empty());
  }
  for (const site::UpdateKey& key : output.settled)
    reception_->answered(key, !output.executed.empty());
  for (const step::TimerChange& change : output.timers) change_timer(change);
  for (const site::SigningJob& job : output.jobs) run_job(job);
  if (heavy_keys_) throttle();
}

void Machine::store(step::Output& output, std::vector<step::Outgoing> promises) {
  if (output.write.empty() && promises.empty() && output.when_durable.empty() &&
      output.then == step::Then::kGoOn) {
    return;
  }
  auto done = [this, promises = std::move(promises), timers = std::move(output.when_durable),
               then = output.then, hops = env_.events.hops()]() mutable {
    const Hops outer = env_.events.hops();
    env_.events.set_hops(hops);
    for (step::Outgoing& outgoing : promises) transmit(std::move(outgoing));
    env_.events.set_hops(outer);
    for (const step::TimerId timer : timers) set_timer(timer, env_.events.now());
    if (then != step::Then::kGoOn) env_.end(*this, then);
  };
  disk_.submit(std::move(output.write), output.sync, std::move(done));
}

void Machine::answer(const step::ToClient& message) {
  if (!adversary_) return to_client_(message);
  auto told = adversary().answer(self_, env_.events.now(), message.message);
  if (told) to_client_({message.connection, message.client, std::move(*told)});
}

void Machine::transmit(step::Outgoing outgoing) {
  if (adversary_) return transmit_lies(outgoing);
  checker_->server_sent(self_, outgoing);
  if (can_be_ambushed()) env_.ambushes.sent(self_, outgoing);
  if (const auto missing = not_durable(outgoing, disk_)) {
    checker_->violation("persist before promise: server " + to_string(self_) +
                        " speaks before it is durable: " + *missing);
  }
  const std::uint64_t computed = signer_->computed();
  const auto frame =
      std::make_shared<const Bytes>(step::make_frame(outgoing, domain_, self_, *signer_));
  usage_.signatures += signer_->computed() - computed;
  const Duration cost = (signer_->computed() > computed ? env_.costs.sign : Duration(0)) +
                        hashing(env_.costs, frame->size()) +
                        env_.costs.send * std::ssize(outgoing.to);
  cpu_.run(
      Cpu::Lane::kSend, [cost] { return cost; },
      [this, frame, outgoing = std::move(outgoing)] { send_copies(outgoing, frame); });
}

void Machine::send_copies(const step::Outgoing& outgoing, const Frame& frame) {
  const bool is_relay = outgoing.kind == wire::KIND_FORWARD ||
                        outgoing.kind == wire::KIND_SITE_DATA ||
                        outgoing.kind == wire::KIND_SITE_WORD;
  const Hops before = env_.events.hops();
  const auto count_hop = [&](ServerId peer) {
    Hops hops = before;
    ++(network_.is_wide(self_, peer) ? hops.wide : is_relay ? hops.relays : hops.local);
    env_.events.set_hops(hops);
  };
  for (const ServerId& peer : outgoing.to) {
    count_hop(peer);
    network_.send(self_, peer, frame);
  }
  if (outgoing.to_self) {
    // A slow server's own vote can complete a round, which is a round all the same.
    outgoing.to.empty() ? env_.events.set_hops(before) : count_hop(self_);
    hear_self(*frame);
  }
}

void Machine::hear_self(const Bytes& frame) {
  auto message = verifier_->from_self(frame);
  // What an adversary says in its server's name may be malformed; a correct server's word is not.
  STEWARD_CHECK(message.ok() || adversary_);
  if (!message.ok()) return;
  step(ready(replica::FromServer{self_, std::move(*message)}));
}

// Lies cost their server no time.
void Machine::transmit_lies(const step::Outgoing& outgoing) {
  const auto sign = [this](wire::Kind kind, BytesView body) {
    return identity_.signer->sign(wire::server_statement(domain_, kind, self_, body));
  };
  const auto is_ally = [this](ServerId other) { return checker_->distrusts(other); };
  for (Parcel& parcel : adversary().send(self_, env_.events.now(), outgoing, sign, is_ally)) {
    checker_->learn_round(parcel.message);
    const auto frame = std::make_shared<const Bytes>(
        step::make_frame(parcel.message, domain_, self_, *identity_.signer));
    if (parcel.to == self_) {
      hear_self(*frame);
    } else if (parcel.delay == Duration(0)) {
      network_.send(self_, parcel.to, frame);
    } else {
      env_.events.after(parcel.delay,
                        [this, to = parcel.to, frame] { network_.send(self_, to, frame); });
    }
  }
}

void Machine::run_job(const site::SigningJob& job) {
  const auto slot = std::make_shared<std::optional<replica::Input>>();
  const auto work = [this, job, slot] {
    Bytes place;
    append_u32(place, self_.site);
    append_u32(place, self_.server);
    append_u64(place, ++jobs_);
    const crypto::Digest entropy = crypto::sha256_parts(
        {"steward/simulated entropy", env_.keys.directory->cluster_id().view(), place});
    slot->emplace(replica::SigningDone{site::run_signing_job(job, entropy.view())});
    env_.trace.add(Trace::Event::kSigned);
    usage_.shares += std::holds_alternative<site::ShareJob>(job) ? 1U : 0U;
    usage_.combinations += std::holds_alternative<site::CombineJob>(job) ? 1U : 0U;
    return cost_of_job(site_costs_[self_.site], job);
  };
  cpu_.run(Cpu::Lane::kSigning, work, [this, slot] { step(slot); });
}

void Machine::change_timer(const step::TimerChange& change) {
  if (!change.reader.empty()) {
    const auto output = std::make_shared<step::Output>();
    return reception_->post(
        Reception::Stage::kStep, {change.reader, true},
        [this, output, timer = change.timer] {
          return run_step(replica::TimerFired{timer}, *output);
        },
        [this, output] { perform(std::move(*output)); });
  }
  const auto armed = timers_.find(change.timer);
  if (armed != timers_.end()) {
    env_.events.cancel(armed->second);
    timers_.erase(armed);
  }
  if (!change.after) return;
  set_timer(change.timer, env_.events.now() + *change.after * 100 / clock_percent_);
}

void Machine::set_timer(step::TimerId timer, Duration when) {
  timers_[timer] = env_.events.at(when, [this, timer] {
    timers_.erase(timer);
    env_.trace.add(Trace::Event::kTimer);
    env_.trace.add(timer);
    const UnixMs clock = env_.clocks.of_server(self_, is_corrupt(), env_.events.now());
    step(ready(replica::TimerFired{timer, clock}));
  });
}

void Machine::jump_clock(Duration by) {
  const auto armed = timers_;
  for (const auto& [timer, event] : armed) {
    env_.events.cancel(event);
    set_timer(timer, std::max(env_.events.now(), event.when - by));
  }
}

void Machine::leave() {
  has_handed_over_ = false;
  step(ready(replica::Leaving{}));
}

void Machine::prepare_stop() { step(ready(replica::Stopping{})); }

void Machine::lose_peer(ServerId peer, bool is_lost) {
  step(ready(replica::PeerLoss{peer, is_lost}));
}

void Machine::rest(std::set<Bytes> clients) { step(ready(replica::Resting{std::move(clients)})); }

void Machine::tell(const step::Output& output) const {
  const std::string who = "server " + to_string(self_);
  for (const step::Outgoing& outgoing : output.sends) {
    if (const auto what = told(outgoing)) env_.tell(who, *what);
  }
  for (const step::Executed& executed : output.executed) env_.tell(who, told(executed));
}

void Machine::observe(const step::Output& output) {
  if (env_.tell) tell(output);
  if (*env_.is_upgraded) check_upgrade(self_, *server_, disk_, output, env_.checker);
  checker_->effects().note_rules(env_.checker.rules(), env_.checker.agreed());
  if (!checker_->distrusts(self_)) checker_->effects().server_stepped(self_, output);
  for (const step::Executed& executed : output.executed) {
    env_.trace.add(Trace::Event::kExecuted);
    env_.trace.add(executed.sequence);
    env_.trace.add(executed.batch->digest.view());
    checker_->server_executed(self_, executed);
    if (!adversary_ && !is_executor() && can_be_ambushed())
      env_.ambushes.executed(self_, executed.sequence);
  }
  for (const step::Ordered& one : output.ordered) checker_->server_ordered(self_, one);
  for (const step::Mark& one : output.marks) mark(one);
  const Sequence executed = server_->executed();
  if (executed != digested_ && executed % kDigestInterval == 0 && !is_trusted_node()) {
    digested_ = executed;
    // Servers may have counted different numbers of batches after the end of an epoch.
    if (server_->status().change_is_pending()) return;
    checker_->server_at(self_, executed, server_->state_digest());
  }
}

void Machine::mark(const step::Mark& mark) {
  using Kind = step::Mark::Kind;
  if (mark.kind == Kind::kOrderingStarted || mark.kind == Kind::kSigningStarted) {
    if (started_.size() < kMaxMarks) started_[{mark.kind, mark.number}] = env_.events.now();
    return;
  }
  const bool ordering = mark.kind == Kind::kOrdered;
  const auto begun =
      started_.find({ordering ? Kind::kOrderingStarted : Kind::kSigningStarted, mark.number});
  if (begun == started_.end()) return;
  Span& span = ordering ? ordering_ : signing_;
  ++span.count;
  span.total += env_.events.now() - begun->second;
  started_.erase(begun);
}

Usage Machine::usage() const {
  Usage usage = usage_;
  usage.busy = cpu_.busy();
  return usage;
}

Duration Machine::cost_of(const verify::Work& work) {
  usage_.verifications += work.server_signatures + work.site_signatures.size();
  Duration cost = env_.costs.message + hashing(env_.costs, work.bytes) +
                  env_.costs.verify * static_cast<std::int64_t>(work.server_signatures);
  for (const SiteId site : work.site_signatures) cost += site_costs_[site].verify;
  return cost;
}

Duration Machine::cost_of(const step::Output& output) const {
  std::size_t updates = 0;
  for (const step::Executed& executed : output.executed) updates += executed.batch->items.size();
  if (is_trusted_node()) updates = 0;
  Duration cost = env_.costs.message + env_.costs.execute * static_cast<std::int64_t>(updates);
  for (const step::ToClient& answer : output.to_clients) {
    if (answer.message.has_query_reply()) cost += env_.costs.read;
  }
  return cost;
}

}  // namespace steward::sim
