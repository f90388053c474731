// The real world around one replica::Server: sockets, disk, clock and threads.
//
// One team of threads (thread_team.h) polls the links and serves five queues. The protocol loop
// runs the server itself. One queue checks what servers say, and another the clients' updates,
// whoever brings them. One does threshold cryptography, and one commits to disk in groups and then
// signs and sends the promises. The loop itself checks reads, and votes while few wait, because it
// knows which votes are redundant.
#pragma once

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "common/result.h"
#include "crypto/key_directory.h"
#include "crypto/signature.h"
#include "net/links.h"
#include "server/replica/epoch/start_conditions.h"
#include "server/replica/heavy_keys.h"
#include "server/replica/server.h"
#include "server/runtime/change_readiness.h"
#include "server/runtime/client_connections.h"
#include "server/runtime/inbox.h"
#include "server/runtime/old_clients.h"
#include "server/runtime/operator_requests.h"
#include "server/runtime/protocol_loop.h"
#include "server/runtime/stuck_watch.h"
#include "server/runtime/telemetry.h"
#include "server/runtime/thread_team.h"
#include "server/runtime/vote_watch.h"
#include "server/verify/verifier.h"
#include "steward/cluster_config.h"
#include "steward/state_machine.h"
#include "storage/log_writer.h"
#include "storage/store.h"
#include "wire/limits.h"

namespace steward::runtime {

struct ServerHostOptions {
  ClusterConfig config;
  ServerId self;
  std::optional<ServerConfig> listen;  // in place of its address in `config`
  std::shared_ptr<const crypto::KeyDirectory> directory;
  Bytes seed;                                    // of this server's Ed25519 key
  std::shared_ptr<const crypto::Signer> signer;  // the same key
  crypto::SiteKeySharePtr site_key_share;
  // Takes the place of the file with the key share, durably, when shares have been renewed.
  std::function<Status(const crypto::SecretBytes&)> replace_share;
  // The host links neither kind of server, so that a trusted node can do without the service.
  std::function<Result<std::unique_ptr<replica::Server>>(replica::Server::Options,
                                                         const storage::Store&)>
      open_server;
  std::unique_ptr<StateMachine> state_machine;  // null for a trusted node
  std::unique_ptr<storage::Store> store;
  std::string folder;  // of the store
  state::RecordOptions records;
  std::shared_ptr<replica::ProcessMemory> memory;    // as in replica::Server::Options
  std::shared_ptr<Telemetry::Lasting> measurements;  // of the process's earlier hosts; optional
  // Not null. It outlives the host, and nobody else uses it meanwhile.
  replica::StartConditions* start_conditions = nullptr;
  std::size_t verify_threads = 1;
  std::size_t signing_threads = 1;
  // Called once, from any thread, when the server cannot go on (its disk failed). If the code is
  // kCorrupt, a new host on the same store repairs the damage or says why it cannot.
  std::function<void(const Error&)> on_fatal;
  // Optional. The protocol thread calls it once a second, for as long as the server works, with the
  // full status and the histograms of latency. It must not wait.
  std::function<void(wire::StatusReply, metrics::Samples)> publish;
  // As in replica::Server::Options. Without a chain the configuration cannot change.
  std::optional<epochs::Chain> chain;
  wire::SignedChange invitation;
  // Called once, from any thread, when the server has stored a new epoch or has retired.
  std::function<void(step::Then)> on_end;
  // Why this process could not take part in that epoch. The protocol thread calls it.
  std::function<Status(const epochs::Epoch& next)> check_next;
  StuckWatch::Listener on_stuck;  // This is optional.
  // The server gets no message of any server, not even its own. It therefore executes only what its
  // log has recorded as committed, which earlier steps have executed to the end.
  bool is_frozen = false;
};

class ServerHost {
 public:
  // Recovers from the store, listens and takes part.
  static Result<std::unique_ptr<ServerHost>> start(ServerHostOptions options);

  // Stops everything; what was promised is on disk already.
  ~ServerHost();
  ServerHost(const ServerHost&) = delete;
  ServerHost& operator=(const ServerHost&) = delete;

  // It ends the server's work, or returns false if some of that is stuck. The destructor would then
  // wait for it. The steps before a stuck step are on disk by then, unless the disk hangs.
  bool stop_unless_stuck();
  // Whether the steps before the stuck one are on disk.
  bool has_saved_steps() const { return has_saved_steps_; }

  // Those on which it listens, for the log.
  std::string addresses() const { return links_->addresses(); }

 private:
  explicit ServerHost(ServerHostOptions options);

  Status open();
  Status open_links();
  void on_server_frame(ServerId from, Bytes frame);
  void on_client_frame(net::ClientConnectionId connection, const Bytes& key, Bytes frame);
  void on_answer(const Bytes& member, Bytes frame);
  void verify_client_frame(net::ClientConnectionId connection, const Bytes& key, Bytes frame,
                           Inbox::Ticket ticket);
  void serve_operator(net::ClientConnectionId connection, const Bytes& key,
                      const wire::ClientMessage& ours, Inbox::Ticket ticket);

  bool answer_if_stuck(net::ClientConnectionId connection, const wire::StatusRequest& request);
  void on_stuck(const StuckWatch::Stuck& stuck);
  void try_disk_and_network();
  void save_finished_steps();

  void on_refused(ServerId by);                    // protocol thread
  void hear_vote(ServerId from, BytesView frame);  // likewise
  void hear_query(net::ClientConnectionId connection, const Bytes& key,
                  BytesView frame);  // likewise
  // Likewise. The log writer calls `then` after it has sent the promises.
  void write(bool sync, std::vector<step::Outgoing> promises, std::function<void()> then = {});
  void store(step::Output& output, std::vector<step::Outgoing> promises);  // likewise

  void step(replica::Input input);                    // protocol thread
  void perform(step::Output output);                  // protocol thread
  void follow_start();                                // protocol thread
  void throttle();                                    // protocol thread
  void tell_changes();                                // protocol thread
  void publish();                                     // protocol thread
  void keep_older_programs_out(std::uint32_t rules);  // any thread
  void transmit(std::vector<step::Outgoing> sends);   // any thread
  void run_job(site::SigningJob job);
  void answer(step::ToClient answer, bool executed = false);
  void add_host_status(wire::StatusReply& status);
  void fail(const Error& error);

  ServerHostOptions options_;
  bool share_kept_ = true;               // the file holds the last `new_share`
  std::atomic<bool> has_ended_ = false;  // The server must not be called again.
  const wire::Domain domain_;
  const verify::Verifier verifier_;
  std::unique_ptr<replica::Server> server_;
  Telemetry telemetry_;
  OperatorRequests operators_;
  replica::HeavyKeys heavy_keys_;
  OldClients old_clients_;
  ChangeReadiness readiness_;
  ClientConnections connections_;
  VoteWatch votes_;
  std::mutex unwritten_mutex_;     // It guards `unwritten_` until that is in the writer's queue.
  storage::WriteBatch unwritten_;  // that nothing waits for
  std::atomic<bool> has_saved_steps_ = false;  // Those before the stuck one are durable.
  Inbox from_servers_;
  Inbox from_clients_;
  std::array<std::atomic<bool>, limits::kMaxServersPerSite> sent_bad_vote_{};  // for the pool, then
  std::atomic<bool> failed_ = false;

  std::unique_ptr<net::Links> links_;
  ThreadTeam team_;
  ProtocolLoop loop_;
  ThreadTeam::Queue verifying_;
  ThreadTeam::Queue verifying_clients_;
  ThreadTeam::Queue signing_;
  ThreadTeam::Queue writing_;
  storage::LogWriter writer_;
  StuckWatch watch_;
};

}  // namespace steward::runtime
