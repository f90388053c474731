// Private to net/: the connections with one other server, and the link model between. Includes
// Asio.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>

#include "net/dialer.h"
#include "net/frame_codec.h"
#include "net/incoming.h"
#include "net/link_word.h"
#include "net/links.h"
#include "net/occasional_log.h"
#include "net/pieces.h"
#include "net/shaper.h"

namespace steward::net {

// On the net thread, except what says otherwise.
class Peer final : private Dialer::Owner, private Incoming::Owner {
 public:
  using OnFrame = std::function<void(ServerId from, Bytes frame)>;
  // It says that another server with our key is connected to it, from this address.
  using OnTwin = std::function<void(ServerId by, const std::string& address)>;
  using OnRefused = std::function<void(ServerId by)>;          // It may be empty.
  using OnLoss = std::function<void(ServerId, bool is_lost)>;  // So may this.

  // `shaper` is shared by the peers of one site; null for a link that is not shaped. `options`,
  // `codec` and the functions outlive this.
  Peer(asio::io_context& context, ServerId id, Dialer::Target target,
       std::shared_ptr<const TlsContext> tls, const LinksOptions& options,
       std::shared_ptr<Shaper> shaper, FrameCodec& codec, const OnFrame& on_frame,
       const OnTwin& on_twin, const OnRefused& on_refused, const OnLoss& on_loss);
  ~Peer();

  void start() { dialer_->start(); }

  // Any thread: may this frame enter the queue? If so it is counted as queued, and send() or
  // release() must follow; if not, as dropped.
  bool reserve(std::size_t bytes);
  // A frame that `stays_behind` overtakes no bulk.
  void send(FramePtr frame, bool stays_behind = false);
  void release(std::size_t bytes) { queued_bytes_ -= bytes; }
  std::size_t queued_frames() const;
  void count_dropped() { ++dropped_; }

  ServerId id() const { return id_; }
  // Whether the two servers exchange bodies, which executors and clusters of one site do not.
  bool exchanges_bodies() const { return exchanges_bodies_; }
  // Its requests for bodies need a connection in the other direction.
  bool can_ask() const { return incoming_.connected() && !cut_; }

  void accept(ConnectionPtr connection);

  // Every LinksOptions::call_interval.
  void tick() { incoming_.tick(); }
  // For a peer in another site, this is called just as often.
  void measure(const bodies::PeerFlow& flow);

  void set_cut(bool cut);

  PeerStats stats() const;                                // any thread
  const Incoming& incoming() const { return incoming_; }  // for what any thread may ask

 private:
  FramePtr compress(const FramePtr& frame);
  void deliver(Bytes frame);
  void pass(FramePtr frame);
  std::size_t pass_piece();
  void pass_pieces();
  void release_due();
  void discard_delayed(std::atomic<std::uint64_t>& counter);

  void on_up(Connection& connection) override;
  void on_frame(Bytes frame) override;  // words only, on the connection that we dialled
  void on_written(std::size_t bytes) override;
  void on_down(bool was_up, const Backlog& unsent, const std::string& reason) override;

  void on_incoming_frame(Bytes frame) override;
  void on_word(const wire::LinkWord& word) override;
  void on_twins(const std::string& heard, const std::string& other) override;

  struct Delayed {
    Duration departure;  // since the steady clock's start
    FramePtr frame;
  };

  const ServerId id_;
  const std::string name_;  // for log lines
  const std::size_t max_queue_bytes_;
  const Settings& settings_;
  const bool exchanges_bodies_;
  const bool may_compress_;
  const Duration emulated_round_trip_;
  const FramePtr hello_;
  const OnFrame& on_frame_;
  const OnTwin& on_twin_;
  const OnRefused& on_refused_;
  const OnLoss& on_loss_;
  std::shared_ptr<Shaper> shaper_;
  FrameCodec& codec_;
  std::shared_ptr<Traffic> traffic_ = std::make_shared<Traffic>();
  std::shared_ptr<Dialer> dialer_;
  Connection* outgoing_ = nullptr;  // while up
  Incoming incoming_;
  std::deque<Delayed> delayed_;
  asio::steady_timer timer_;
  Pieces pieces_;
  std::size_t overtaken_by_ = 0;  // bytes
  asio::steady_timer piece_timer_;
  Assembly assembly_;
  LinkMeter meter_;
  bool failure_logged_ = false;
  bool has_been_up_ = false;
  bool is_lost_ = false;
  OccasionalLog log_;

  std::atomic<bool> connected_ = false;
  std::atomic<bool> takes_compressed_ = false;  // Both cluster files turn compression on.
  std::atomic<bool> cut_ = false;
  std::atomic<std::uint64_t> queued_bytes_ = 0;
  std::atomic<std::uint64_t> dropped_ = 0;
  std::atomic<std::uint64_t> cut_frames_ = 0;
  std::atomic<std::uint64_t> examined_bytes_ = 0;  // CompressionStats describes these three.
  std::atomic<std::uint64_t> saved_bytes_ = 0;
  std::atomic<std::uint64_t> rejected_frames_ = 0;
  mutable std::mutex mutex_;          // guards what follows
  std::vector<std::string> differs_;  // names of settings
  std::optional<LinkLoad> load_;
  bodies::PeerFlow flow_;
};

}  // namespace steward::net
