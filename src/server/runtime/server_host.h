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
#include <string>

#include "common/result.h"
#include "crypto/caching_signer.h"
#include "net/links.h"
#include "server/replica/heavy_keys.h"
#include "server/replica/server.h"
#include "server/runtime/change_readiness.h"
#include "server/runtime/client_connections.h"
#include "server/runtime/inbox.h"
#include "server/runtime/operator_requests.h"
#include "server/runtime/protocol_loop.h"
#include "server/runtime/server_host_options.h"
#include "server/runtime/step_writer.h"
#include "server/runtime/stuck_watch.h"
#include "server/runtime/telemetry.h"
#include "server/runtime/thread_team.h"
#include "server/runtime/vote_watch.h"
#include "server/verify/verifier.h"
#include "wire/limits.h"

namespace steward::runtime {

// A random number, which is not 0.
std::uint64_t draw_nonce();

class ServerHost {
 public:
  // Recovers from the store, listens and takes part.
  static Result<std::unique_ptr<ServerHost>> start(ServerHostOptions options);

  // Stops everything; what was promised is on disk already.
  ~ServerHost();
  ServerHost(const ServerHost&) = delete;
  ServerHost& operator=(const ServerHost&) = delete;

  // The server asks its peers to take its roles, and goes on working. None of these three waits.
  void begin_handover() {
    loop_.post([this] { step(replica::Leaving{}); });
  }
  bool has_handed_over() const { return has_handed_over_; }
  // It returns false if the server does not work, or if no quorum could take its roles.
  bool can_hand_over() const;

  // It ends the server's work, or returns false if some of that is stuck. The destructor would then
  // wait for it. The steps before a stuck step are on disk by then, unless the disk hangs.
  bool stop_unless_stuck();
  // Whether all finished steps are on disk.
  bool has_saved_steps() const { return writer_.is_saved(); }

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
  bool wait_for_writes() const;  // It returns false if the disk hangs.

  void on_refused(ServerId by);                    // protocol thread
  void hear_vote(ServerId from, BytesView frame);  // likewise
  void hear_query(net::ClientConnectionId connection, const Bytes& key,
                  BytesView frame);  // likewise
  // Likewise. The log writer calls `then` after it has sent the promises.
  void write(bool sync, std::vector<step::Outgoing> promises, std::function<void()> then = {});
  void store(step::Output& output, std::vector<step::Outgoing> promises);  // likewise

  void step(replica::Input input);                   // protocol thread
  void perform(step::Output output);                 // protocol thread
  void follow_start();                               // protocol thread
  void throttle();                                   // protocol thread
  void tell_changes();                               // protocol thread
  void publish();                                    // protocol thread
  void transmit(std::vector<step::Outgoing> sends);  // any thread
  void run_job(site::SigningJob job);
  void answer(step::ToClient answer, bool executed = false);
  void add_host_status(wire::StatusReply& status);
  void fail(const Error& error);

  ServerHostOptions options_;
  bool share_kept_ = true;  // the file holds the last `new_share`
  bool has_started_ = false;
  std::atomic<bool> has_ended_ = false;  // The server must not be called again.
  const wire::Domain domain_;
  const verify::Verifier verifier_;
  const crypto::CachingSigner signer_{options_.signer};
  std::unique_ptr<replica::Server> server_;
  Telemetry telemetry_;
  OperatorRequests operators_;
  replica::HeavyKeys heavy_keys_;
  ChangeReadiness readiness_;
  ClientConnections connections_;
  VoteWatch votes_;
  Inbox from_servers_;
  Inbox from_clients_;
  std::array<std::atomic<bool>, limits::kMaxServersPerSite> sent_bad_vote_{};  // for the pool, then
  std::atomic<bool> failed_ = false;
  std::atomic<bool> has_handed_over_ = false;

  std::unique_ptr<net::Links> links_;
  ThreadTeam team_;
  ProtocolLoop loop_;
  ThreadTeam::Queue verifying_;
  ThreadTeam::Queue verifying_clients_;
  ThreadTeam::Queue signing_;
  ThreadTeam::Queue writing_;
  StepWriter writer_;
  StuckWatch watch_;
};

}  // namespace steward::runtime
