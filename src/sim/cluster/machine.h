// One server of the simulated cluster: the real replica::Server between a modelled core, disk and
// network. It does with the server's outputs what server.h asks of the real runtime.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "crypto/caching_signer.h"
#include "server/replica/heavy_keys.h"
#include "server/replica/server.h"
#include "server/verify/verifier.h"
#include "sim/attacks/adversary.h"
#include "sim/checks/checker.h"
#include "sim/checks/vote_check.h"
#include "sim/cluster/costs.h"
#include "sim/cluster/cpu.h"
#include "sim/cluster/disk.h"
#include "sim/cluster/keys.h"
#include "sim/cluster/network.h"
#include "sim/cluster/reception.h"
#include "sim/cluster/stores.h"
#include "sim/cluster/unverified_frames.h"
#include "sim/cluster/wall_clocks.h"
#include "sim/faults/ambush.h"
#include "sim/trace.h"

namespace steward::sim {

class ConvictCheck;
class Machine;

// What all machines live in; outlives them.
struct Environment {
  const ClusterConfig& config;
  const ClusterKeys& keys;
  const wire::Domain& domain;
  const Costs& costs;
  EventQueue& events;
  Trace& trace;
  Checker& checker;
  Ambushes& ambushes;
  std::function<std::unique_ptr<StateMachine>(const ClusterConfig&, const crypto::KeyDirectory&,
                                              std::uint32_t epoch)>
      new_state_machine;
  // What happens, for people; empty where nobody reads it.
  std::function<void(const std::string& who, const std::string& what)> tell;
  // This server has met damaged records or stored a new epoch, and has to be stopped. Unless it
  // retires, it is started again.
  std::function<void(Machine&, step::Then)> end;
  // The checker of the chain's last epoch, which a server is about to enter.
  std::function<Checker&(const epochs::Chain&)> checker_of;
  std::function<void(Machine&, const step::Question&)> ask;
  state::ClientTable::Limits table = {};
  bool skips_spare_votes = false;  // as a real server does that is not busy
  std::optional<replica::Admission::Limits> admission = {};  // in place of a real server's limits
  bool throttles = false;                                    // heavy keys, as a real server does
  std::size_t bad_client_bytes = 0;  // added to each value that a bad client writes
  SharedCores* cores = nullptr;
  WallClocks clocks = {};
  bool is_founded = true;  // as in WorldOptions
  // Until the upgrade, servers serve the cluster's first version, to write a log of that version.
  std::shared_ptr<bool> is_upgraded = std::make_shared<bool>(false);
};

// A server's key, and what it knows of its cluster apart from its disk.
struct Identity {
  std::shared_ptr<const crypto::Signer> signer;
  epochs::Chain chain;
  std::optional<epochs::Proposal> invitation = {};
};

// What a server has done since the start of the run.
struct Usage {
  Duration busy{0};
  std::uint64_t signatures = 0;
  std::uint64_t verifications = 0;
  std::uint64_t shares = 0;
  std::uint64_t combinations = 0;
};

// Time between a server's marks (step::Mark).
struct Span {
  std::uint64_t count = 0;
  Duration total{0};
};

class Machine {
 public:
  using ToClient = std::function<void(const step::ToClient&)>;

  Machine(ServerId self, Identity identity, const Environment& environment, const DiskModel& disk,
          Network& network, ToClient to_client);

  ServerId id() const { return self_; }
  const Bytes& key() const { return key_; }
  std::uint32_t epoch() const { return chain_.current().number; }  // of its last run
  const std::optional<epochs::Proposal>& invitation() const { return identity_.invitation; }
  const epochs::Chain& chain() const { return chain_; }  // of its last run
  // Each run saves its chain in a file. Without that file, it knows the chain of its key folder.
  void take_chain_file(const epochs::Chain& chain) { chain_file_ = chain; }
  void lose_chain_file() { chain_file_.reset(); }
  void back_up_key_folder() { identity_.chain = chain_; }
  std::uint64_t runs() const { return runs_; }
  // Whether it would accept a connection with this key: as a peer's link, or for requests.
  bool is_linked_with(const Bytes& key) const {
    return running() && seat_.is_current && seat_.epoch->has_member(key);
  }
  bool admits(const Bytes& key) const;

  // Its empty store and its first run begin as a founding leaves them.
  void skip_founding();
  void start();                // from what its disk holds
  void crash(Random& random);  // loses what was not durable
  void lose_peer(ServerId peer, bool is_lost);
  void leave();                                              // The running server gets SIGTERM.
  bool has_handed_over() const { return has_handed_over_; }  // since then
  void prepare_stop();                                       // It is about to exit.
  // The process of a server that does not run may be about to open its store again. This ends it.
  void end_process() { memory_.reset(); }
  // A backup of the disk as it is now; and, while it does not run, an empty disk, the backup, or
  // another one.
  void back_up() { backup_ = disk_.image(); }
  void wipe() { replace_disk({}); }
  void replace_disk(Disk::Image image) {
    disk_.replace(std::move(image));
    end_process();
  }
  void restore() { replace_disk(backup_); }
  const Disk::Image& backup() const { return backup_; }
  // These two leave the disk and its backup as release 0.5 would have (stores.h).
  void witness(std::uint32_t epoch, BytesView change) {
    note_witnessed_change(disk_, epoch, change);
  }
  void remove_tokens() {
    remove_token(backup_);
    if (disk_.damaged()) return;
    Disk::Image image = disk_.image();
    remove_token(image);
    replace_disk(std::move(image));
  }
  // The next start has the option --restored.
  void declare_restored(bool on = true) { is_declared_restored_ = on; }
  void hear_convicted(bool on) { hears_convicted_ = on; }  // It is a flag of each new process.
  void damage(Random& random) { disk_.damage(random); }
  void lose_share() { share_file() = env_.keys.stray_share(site_key(), self_.server); }
  bool rot(Random& random);  // false: it has no records yet
  void rot(const records::Link& node, Random& random);
  bool is_rotten() const;  // its stored snapshot is damaged now
  std::uint64_t reloads() const { return reloads_; }
  const Disk& disk() const { return disk_; }
  // No write succeeds any more, until it is mended; `failed` has to crash the machine then.
  void fail_disk(std::function<void()> failed) { disk_.fail(std::move(failed)); }
  void mend_disk() { disk_.mend(); }
  void mend();  // its disk, its processor and its clock
  bool is_executor() const { return config().sites[self_.site].is_executor(self_.server); }
  bool is_trusted_node() const { return config().sites[self_.site].is_trusted_node(self_.server); }
  bool is_corrupt() const { return adversary_ != nullptr; }
  epochs::Member member() const { return seat_.epoch->member(self_); }
  bool is_member() const { return seat_.is_current; }  // of its epoch
  Checker& checker() const { return *checker_; }       // of its epoch
  bool running() const { return server_ != nullptr; }
  // From now on all that the server says and hears passes `adversary`, restarts included.
  void corrupt(std::shared_ptr<Adversary> adversary) { adversary_ = std::move(adversary); }
  replica::Server& server() { return *server_; }  // while running

  // A machine that stands still and keeps its memory; what reaches it waits, up to a bound.
  void pause(bool paused) {
    cpu_.pause(paused);
    network_.transport().pause(self_, paused);
  }
  void slow_cpu(std::uint32_t times) { cpu_.set_slowness(times); }
  void slow_disk(std::uint32_t times) { disk_.set_slowness(times); }
  // What its clock counts of the time that passes, for timers set from now on.
  void set_clock(std::uint32_t percent) { clock_percent_ = percent; }
  // Timers run out so much earlier, or later.
  void jump_clock(Duration by);
  void rest(std::set<Bytes> clients);  // throttles these keys until others are named

  void receive(ServerId from, const Frame& sent);
  // A frame that was damaged on its way: it is verified and counted like any other, and goes no
  // further, since TLS would not have let it through.
  void receive_damaged(ServerId from, const Frame& frame);
  void receive_from_client(step::ConnectionId connection, const Bytes& client, const Frame& sent);
  void hear(const Bytes& member, wire::EpochReply reply);  // the answer to its question

  std::uint64_t damaged_refused() const { return damaged_refused_; }  // by the verifier
  // Frames that the verifier refused, by reason.
  const std::map<std::string, std::uint64_t>& refused() const { return refused_; }
  std::size_t backlog() const { return cpu_.queued() + disk_.unsynced_writes(); }
  std::size_t disk_bytes() const { return disk_.bytes(); }
  Usage usage() const;
  const Span& ordering() const { return ordering_; }
  const Span& signing() const { return signing_; }

 private:
  using Slot = std::shared_ptr<std::optional<replica::Input>>;

  const ClusterConfig& config() const { return seat_.epoch->config; }
  const crypto::SitePublicKey& site_key() const {
    return *seat_.epoch->keys->sites[self_.site].site;
  }
  crypto::SecretBytes& share_file();
  Adversary& adversary() { return adversary_->in(config()); }
  bool can_be_ambushed() const;
  void take_seat();
  Result<std::unique_ptr<replica::Server>> open();
  void store(step::Output& output, std::vector<step::Outgoing> promises);
  Duration verify(ServerId from, const Bytes& frame, const Slot& input,
                  const verify::Verifier::IsSpare& is_spare);
  // `prepare` fills the slot on the protocol thread, and returns what that has cost.
  void step(Slot input, std::function<Duration()> prepare = {});
  Duration run_step(replica::Input input, step::Output& output);  // returns its cost
  void throttle();
  bool abandons(step::Output& output);
  void perform(step::Output output);
  void transmit(step::Outgoing outgoing);
  void send_copies(const step::Outgoing& outgoing, const Frame& frame);
  void transmit_lies(const step::Outgoing& outgoing);
  void hear_self(const Bytes& frame);
  void answer(const step::ToClient& message);
  void run_job(const site::SigningJob& job);
  void change_timer(const step::TimerChange& change);
  void set_timer(step::TimerId timer, Duration when);
  void observe(const step::Output& output);
  void tell(const step::Output& output) const;
  void mark(const step::Mark& mark);
  Duration cost_of(const verify::Work& work);
  Duration cost_of(const step::Output& output) const;

  const ServerId self_;
  Identity identity_;
  const Bytes key_;
  const Environment& env_;
  Network& network_;
  const ToClient to_client_;
  std::shared_ptr<Adversary> adversary_;  // null: correct
  std::optional<epochs::Chain> chain_file_;
  epochs::Chain chain_;  // These five are those of its last run.
  epochs::Seat seat_;
  wire::Domain domain_;
  std::optional<verify::Verifier> verifier_;
  Checker* checker_;
  std::set<Bytes> guests_;
  Cpu cpu_;
  Disk disk_;
  std::vector<SiteKeyCosts> site_costs_;         // by site
  std::map<Bytes, crypto::SecretBytes> shares_;  // its files, by the site key's identity
  Disk::Image backup_;
  std::uint64_t jobs_ = 0;
  std::uint64_t runs_ = 0;
  bool is_declared_restored_ = false;
  bool hears_convicted_ = false;
  std::shared_ptr<ConvictCheck> convict_check_;  // of this run, if the server is correct
  VoteCheck vote_check_;
  bool has_handed_over_ = false;
  bool has_rotted_ = false;
  std::shared_ptr<replica::ProcessMemory> memory_;
  bool abandoned_ = false;  // a step of this run, so that it takes no further one
  std::uint64_t reloads_ = 0;
  std::unique_ptr<replica::Server> server_;
  std::optional<crypto::CachingSigner> signer_;   // of its last run
  std::optional<Reception> reception_;            // while it runs
  std::optional<replica::HeavyKeys> heavy_keys_;  // likewise, if it throttles
  std::optional<EventQueue::EventId> pause_ends_;
  std::map<step::TimerId, EventQueue::EventId> timers_;
  std::uint32_t clock_percent_ = 100;
  std::uint64_t damaged_refused_ = 0;
  std::uint64_t steps_ = 0;
  UnverifiedFrames unverified_;
  Sequence digested_ = 0;  // sequence whose state digest was last compared
  std::map<std::string, std::uint64_t> refused_;
  std::map<std::pair<step::Mark::Kind, std::uint64_t>, Duration> started_;
  Usage usage_;
  Span ordering_;
  Span signing_;
};

}  // namespace steward::sim
