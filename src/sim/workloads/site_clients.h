// The clients of one site, behind one client key as behind a gateway: users who each wait for the
// answer before they ask again. They write keys of their own, count shared counters, and read their
// own writes back. What they are told goes to the checker.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/client.h"
#include "client/epoch_watch.h"
#include "service/exchange/provenance.h"
#include "service/request/kv.pb.h"
#include "sim/checks/counter_floors.h"
#include "sim/cluster/machine.h"

namespace steward::sim {

struct Workload {
  std::uint32_t users = 4;  // of each site
  Duration think{0};        // between an answer and the next request
  Duration spread{0};       // users begin one after the other, all within this time
  std::uint32_t payload_bytes = 200;
  std::uint32_t read_percent = 20;
  Duration deadline{3'600'000'000};  // of a request
  // That share the key and the users, each with an origin, and all after the same sessions. A
  // single one has the key to itself.
  std::uint32_t processes = 1;
  std::function<Bytes(std::uint64_t number)> update = {};  // for WorldOptions::service
  bool as_gateway = false;  // writes travel in packs, and reads go to a few servers first
  // Writes are transactions that return their value, and some reserve too little room for that.
  bool reserves = false;
  bool reads_counters = false;  // too, on which servers often disagree
  // In place of `users`: so many in all, dealt out to the sites in turn.
  std::optional<std::uint32_t> total_users = {};
  // Each process stands beside the server of its number and sends it its updates. The processes
  // behave as if each had a key of its own.
  bool is_spread = false;
  std::uint32_t other_requests = 0;  // A site may have so many outstanding besides its users'.
  bool reads_linearizably = false;   // This needs `reads_counters`.
  // Writes have windows, and agreed time ticks. Servers of an old version would not understand
  // them.
  bool has_windows = false;
  bool has_large_results = false;  // Each write reads its value back until its result is large.
  // If it is set, other clients share the key, and the processes are numbered from here.
  std::optional<std::uint32_t> first_process = {};
};

class SiteClients {
 public:
  // Carries a message to the server with this key, and a question about epochs.
  using Carry = std::function<void(std::size_t process, const Bytes& to, const Frame& frame)>;
  using Ask = std::function<void(const Bytes& member, const wire::EpochRequest& request)>;

  // `connect` tells them which of the servers that they now talk to are running.
  SiteClients(SiteId site, const Environment& environment, const Workload& workload, Carry carry,
              std::function<void()> connect);

  void watch_epochs(Ask ask);  // From now on they watch for changes of the configuration.
  void hear(wire::EpochReply reply);
  // They use the servers of the site that this watch names from then on.
  void move_to(client::EpochWatch watch);
  const client::EpochWatch& watch() const { return *watch_; }
  const ClusterConfig& config() const { return watch_->chain().current().config; }
  std::uint32_t epoch() const { return watch_->chain().current().number; }

  // Connections to the servers of the site, or with cross-site answers to all.
  bool talks_to(const Bytes& server) const { return std::ranges::count(servers_, server) > 0; }
  ServerId beside(std::size_t process) const {
    return {site_, workload_.is_spread ? static_cast<ServerIndex>(process) : 0};
  }  // a server in the same place
  bool is_for(std::size_t process, const wire::Reply& reply) const;
  void connected(const Bytes& server);
  void disconnected(const Bytes& server);
  void receive(std::size_t process, const Bytes& from, const wire::ClientMessage& message);

  void start();
  void stop() { stopped_ = true; }  // what is under way goes on
  // From now on what they are told is not held against anybody: their whole site lies.
  void are_deceived() { deceived_ = true; }
  bool is_deceived() const { return deceived_; }
  // From now on they may not find what they wrote: an operator has it taken out of the state.
  void may_lose_writes() { may_lose_writes_ = true; }
  bool idle() const;
  // Whether the users have started, have not been stopped, and can believe their answers.
  bool are_asking() const { return has_started_ && !stopped_ && !deceived_; }

  // An operator of this site asks or gives an order, whose outcome the checker looks at like all.
  using Done = std::function<void(const Result<Bytes>& result)>;
  void submit(Bytes payload, Done done, bool packed = false);
  // Writers are dealt out to the processes in turn.
  void submit_as(std::size_t writer, Bytes payload, Duration deadline, Done done);
  void query(Bytes payload, Done done);
  void restore(Bytes step, Done done);
  using Completed = std::function<void(const client::Completion& completion)>;
  // These three are as in client::Client. The checker does not hear of their results.
  void reconfigure(Bytes step, Completed completed);
  void act(Bytes step, Completed completed);
  void prove(Bytes payload, Bytes nonce, Completed completed);
  // An admin command that one operator may not give goes there, and gets its result from there.
  using Propose = std::function<void(Bytes payload, Completed completed)>;
  void propose_with(Propose propose) { propose_ = std::move(propose); }
  bool may_need_approval() const { return propose_ && env_.config.sites.size() >= 3; }
  // The first two are submit() and query() for those who need sequence numbers.
  void order(Bytes payload, Completed completed, bool packed = false);
  void read(Bytes payload, Sequence min_sequence, Completed completed);
  // A gateway chooses all of this for each of its requests.
  struct Request {
    Bytes payload;
    bool is_packed = false;
    Duration deadline{0};
    std::optional<Sequence> reads_from = {};  // An update has none.
    bool is_linearizable = false;
    bool is_ordered_read = false;
    client::Window window = client::Window::kRenewed;
  };
  void request(Request request, Completed completed);
  // These two are as in client::Client, for the first process.
  void order_barrier(Duration deadline, Completed completed);
  void watch_progress();
  bool tries_quorum_reads() const;
  void await_signal(wire::SignalWait wait, Completed completed);
  std::optional<Duration> waiting_since() const;  // the longest; nullopt when nobody waits
  struct WaitingRequest {
    Duration since{0};
    std::string description;
  };
  // It includes the requests of operators and other workloads, but no wait for a signal.
  std::optional<WaitingRequest> oldest_request() const;
  // The longest wait of each user since watch_waits.
  void watch_waits();
  std::vector<Duration> longest_waits() const;

  const Bytes& public_key() const { return env_.keys.directory->clients[site_]; }
  const std::vector<Duration>& update_latencies() const { return update_latencies_; }
  const std::vector<Duration>& read_latencies() const { return read_latencies_; }
  // Of those updates that never waited for the work that another request had caused.
  const std::vector<Hops>& update_hops() const { return update_hops_; }
  std::size_t processes() const { return clients_.size(); }
  std::size_t users() const { return users_.size(); }
  std::uint64_t failed() const { return failed_; }
  const client::Client& client() const { return clients_.front(); }

 private:
  struct User {
    std::uint64_t name = 0;  // of its key; a new one after a write of unknown outcome
    std::uint64_t operations = 0;
    Bytes stored;  // under its key; empty: nothing yet
    Bytes writing;
    Bytes payload;  // under way
    audit::Provenance provenance;
    bool reading = false;
    bool packed = false;
    bool is_tracked = false;  // The payload is in the form for a cluster with accountability.
    bool waiting = false;
    Duration asked{0};
    UnixMs agreed_when_asked = 0;
    Duration longest{0};
    Sequence seen = 0;
    CounterFloors floors;       // when it began to read
    std::uint64_t request = 0;  // as in Hops
  };

  struct Held {
    std::size_t process = 0;
    Bytes from;
    wire::ClientMessage message;
  };

  ServerIndex index_of(const Bytes& server) const {
    return static_cast<ServerIndex>(std::ranges::find(servers_, server) - servers_.begin());
  }
  ServerId id_of(const Bytes& server) const;
  ClusterConfig believed_config() const;
  void list_servers();
  void change_servers();
  void ask_members(const std::vector<epochs::Member>& members);
  void tick_watch();
  void send_probe(const Bytes& server);
  void release_answers();
  void take(std::size_t process, const Bytes& from, const wire::ClientMessage& message);
  void send(std::size_t process, const client::Send& send);
  Duration waited(const User& user) const;  // for what it asked last, as far as it counts
  void ask(std::size_t user);
  Bytes write_payload(User& user);
  Bytes read_payload(const User& user);
  Bytes packed_read_payload(const User& user);
  Bytes with_provenance(std::size_t user, Bytes payload, bool update);
  void completed(const client::Completion& completion);
  void check_failure(const User& user, const Error& error) const;
  void write_completed(User& user, const Bytes& result, Sequence sequence);
  using Begin =
      std::function<void(client::Client& client, client::Token token, client::Output& out)>;
  void begin_step(Completed completed, const Begin& begin);
  void order_completed(const client::Completion& completion);
  void check_read(const User& user, const Bytes& result, Sequence sequence);
  void check_linearizable(const User& user, const kv::Response& response);
  client::Client& process_at(std::size_t number);  // It tells that process the time.
  void perform(client::Client& client, client::Output output);

  const SiteId site_;
  const Environment& env_;
  const Workload workload_;
  const Carry carry_;
  const std::function<void()> connect_;
  std::unique_ptr<client::EpochWatch> watch_;  // All processes share it.
  std::vector<Held> held_;                     // while the epoch is in doubt
  Ask ask_;
  Propose propose_;
  std::vector<Bytes> servers_;  // their keys, by their index in a client
  std::vector<client::Client> clients_;
  std::map<std::pair<const client::Client*, client::TimerId>, EventQueue::EventId> timers_;
  std::vector<User> users_;
  std::uint64_t next_name_ = 0;
  std::uint64_t next_nonce_ = 0;
  std::uint64_t requests_ = 0;
  bool has_started_ = false;
  bool stopped_ = false;
  bool deceived_ = false;
  bool may_lose_writes_ = false;
  struct Asked {
    Bytes payload;
    bool update = false;
    Completed completed;
    std::optional<Duration> since = {};  // A wait for a signal has none, because it need not end.
  };
  std::map<client::Token, Asked> asked_;  // by operators; tokens beyond those of users
  Duration watched_since_{0};
  std::vector<Duration> update_latencies_;
  std::vector<Duration> read_latencies_;
  std::vector<Hops> update_hops_;
  std::uint64_t failed_ = 0;
};

}  // namespace steward::sim
