#include "net/peer.h"

#include <fmt/format.h>

#include "common/log.h"
#include "wire/bulk.h"
#include "wire/server_label.h"
#include "wire/windows.h"

namespace steward::net {
namespace {

// What TLS adds to a frame that travels alone: record header, content type and tag.
constexpr std::size_t kTlsRecordBytes = 22;
// So far pieces are ahead of the link, which must not run dry.
constexpr std::size_t kAheadBytes = 2 * kPieceBytes;
constexpr Duration kAheadTime = 10ms;

Duration now() {
  return std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch());
}

FramePtr make_hello(const Settings& settings, bool takes_compressed) {
  wire::LinkWord word;
  add_settings(settings, word);
  word.set_takes_compressed(takes_compressed);
  return make_frame(word);
}

Duration emulated_round_trip(const LinksOptions& options, SiteId other) {
  const auto& topology = options.config.topology;
  const SiteId own = options.self.site;
  if (!topology.shape || own == other) return Duration(0);
  return topology.between(own, other).latency + topology.between(other, own).latency;
}

}  // namespace

Peer::Peer(asio::io_context& context, ServerId id, Dialer::Target target,
           std::shared_ptr<const TlsContext> tls, const LinksOptions& options,
           std::shared_ptr<Shaper> shaper, FrameCodec& codec, const OnFrame& on_frame,
           const OnTwin& on_twin, const OnRefused& on_refused, const OnLoss& on_loss)
    : id_(id),
      name_("server " + wire::server_label(options.config, *options.directory, id)),
      max_queue_bytes_(
          options.max_peer_queue_bytes.value_or(wire::link_buffer_bytes(options.config))),
      settings_(options.settings),
      exchanges_bodies_(options.config.sites.size() > 1 &&
                        !options.config.sites[options.self.site].is_executor(options.self.server) &&
                        !options.config.sites[id.site].is_executor(id.server)),
      may_compress_(options.compresses && id.site != options.self.site),
      emulated_round_trip_(emulated_round_trip(options, id.site)),
      hello_(make_hello(options.settings, may_compress_)),
      on_frame_(on_frame),
      on_twin_(on_twin),
      on_refused_(on_refused),
      on_loss_(on_loss),
      shaper_(std::move(shaper)),
      codec_(codec),
      dialer_(std::make_shared<Dialer>(context, std::move(target), std::move(tls),
                                       options.handshake_limit, traffic_,
                                       static_cast<Dialer::Owner&>(*this))),
      incoming_(traffic_, hello_, options.patience, static_cast<Incoming::Owner&>(*this)),
      timer_(context),
      piece_timer_(context) {}

Peer::~Peer() { dialer_->stop(); }

// A server that returns needs answers at once, and they travel on the other connection.
void Peer::accept(ConnectionPtr connection) {
  incoming_.accept(std::move(connection));
  if (is_lost_) dialer_->hurry();
}

bool Peer::reserve(std::size_t bytes) {
  if (connected_ && bytes <= limits::kMaxFrameBytes) {
    if (queued_bytes_.fetch_add(bytes) + bytes <= max_queue_bytes_) return true;
    queued_bytes_ -= bytes;
  }
  ++dropped_;
  return false;
}

void Peer::send(FramePtr frame, bool stays_behind) {
  if (outgoing_ == nullptr) {
    queued_bytes_ -= frame->size();
    ++dropped_;
    return;
  }
  // The size before compression decides, so that large frames keep their order.
  const bool is_bulk = !cut_ && frame->size() >= wire::kBulkBytes;
  if (takes_compressed_ && !cut_) frame = compress(frame);
  if (is_bulk || (stays_behind && !pieces_.empty())) {
    pieces_.add(std::move(frame));
    return pass_pieces();
  }
  // Small frames that fill the link get half of it.
  overtaken_by_ = pieces_.empty() ? 0 : overtaken_by_ + frame->size();
  pass(std::move(frame));
  while (overtaken_by_ >= kPieceBytes && !pieces_.empty()) overtaken_by_ -= pass_piece();
}

// From here on, the queue, the pieces and the emulated link count the bytes that travel.
FramePtr Peer::compress(const FramePtr& frame) {
  FramePtr result = codec_.compress(frame);
  const std::size_t saved = frame->size() - result->size();
  release(saved);
  examined_bytes_ += frame->size();
  saved_bytes_ += saved;
  return result;
}

std::size_t Peer::queued_frames() const {
  return pieces_.frames() + delayed_.size() +
         (outgoing_ != nullptr ? outgoing_->backlog().frames : 0);
}

// Returns how many bytes of the frame it has passed.
std::size_t Peer::pass_piece() {
  const std::size_t before = pieces_.bytes();
  FramePtr piece = pieces_.next();
  const std::size_t passed = before - pieces_.bytes();
  queued_bytes_ += piece->size() - passed;  // its mark, if it has one
  pass(std::move(piece));
  return passed;
}

// As the link takes them, so that what else is sent gets between.
void Peer::pass_pieces() {
  while (!pieces_.empty() && outgoing_->backlog().bytes < kAheadBytes) {
    if (shaper_ && shaper_->free_at() > now() + kAheadTime) {
      piece_timer_.expires_at(
          std::chrono::steady_clock::time_point(shaper_->free_at() - kAheadTime));
      return piece_timer_.async_wait([this](const boost::system::error_code& error) {
        if (!error) pass_pieces();
      });
    }
    pass_piece();
  }
}

void Peer::on_written(std::size_t bytes) {
  queued_bytes_ -= bytes;
  pass_pieces();
}

void Peer::pass(FramePtr frame) {
  if (!shaper_) return outgoing_->send(std::move(frame));
  const auto departure = shaper_->pass(now(), frame->size() + kFrameHeaderBytes + kTlsRecordBytes);
  if (!departure) {
    queued_bytes_ -= frame->size();
    ++cut_frames_;
    return;
  }
  delayed_.push_back({*departure, std::move(frame)});
  if (delayed_.size() == 1) release_due();
}

// Hands over what is due, and asks to be woken for the next.
void Peer::release_due() {
  while (!delayed_.empty() && delayed_.front().departure <= now()) {
    outgoing_->send(std::move(delayed_.front().frame));
    delayed_.pop_front();
  }
  if (delayed_.empty()) return;
  timer_.expires_at(std::chrono::steady_clock::time_point(delayed_.front().departure));
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (!error) release_due();
  });
}

void Peer::discard_delayed(std::atomic<std::uint64_t>& counter) {
  for (const Delayed& delayed : delayed_) queued_bytes_ -= delayed.frame->size();
  counter += delayed_.size();
  delayed_.clear();
  timer_.cancel();
  queued_bytes_ -= pieces_.bytes();
  counter += pieces_.frames();
  pieces_ = {};
}

void Peer::set_cut(bool cut) {
  cut_ = cut;
  incoming_.set_cut(cut);
  if (cut) discard_delayed(cut_frames_);
}

void Peer::on_up(Connection& connection) {
  outgoing_ = &connection;
  connected_ = true;
  failure_logged_ = false;
  log::info("connected to {}", name_);
  connection.send(hello_);
  incoming_.prefer(connection.peer_process());
  has_been_up_ = true;
  is_lost_ = false;
  if (on_loss_) on_loss_(id_, false);
}

void Peer::on_down(bool was_up, const Backlog& unsent, const std::string& reason) {
  connected_ = false;
  outgoing_ = nullptr;
  takes_compressed_ = false;
  queued_bytes_ -= unsent.bytes;
  dropped_ += unsent.frames;
  discard_delayed(dropped_);
  if (was_up) {
    log::warning("lost the connection to {}: {}", name_, reason);
  } else if (!std::exchange(failure_logged_, true)) {
    log::warning("cannot connect to {}, trying on: {}", name_, reason);
  }
  if (on_refused_ && reason.starts_with(kRefused)) on_refused_(id_);
  // A connection that is merely reset says nothing about the server.
  if (!was_up && has_been_up_ && !std::exchange(is_lost_, true) && on_loss_) on_loss_(id_, true);
}

void Peer::on_frame(Bytes frame) {
  if (outgoing_ == nullptr) return;
  const auto word = outgoing_->read_word(frame);
  if (word && word->takes_compressed()) takes_compressed_ = may_compress_;
  if (!word || cut_) return;
  if (word->call() != 0) {
    wire::LinkWord answer;
    answer.set_answer(word->call());
    return outgoing_->send(make_frame(answer));
  }
  if (!word->twin().empty()) return on_twin_(id_, printable(word->twin()));
  on_word(*word);
}

void Peer::on_incoming_frame(Bytes frame) {
  if (cut_) {
    ++cut_frames_;
    assembly_ = {};
    return;
  }
  if (!is_piece(frame)) return deliver(std::move(frame));
  if (auto whole = assembly_.add(frame)) deliver(std::move(*whole));
}

// A compressed frame that the greeting has not invited goes on as it is, and is no valid envelope.
void Peer::deliver(Bytes frame) {
  if (!may_compress_ || !is_compressed(frame)) return on_frame_(id_, std::move(frame));
  if (auto expanded = codec_.expand(frame)) return on_frame_(id_, std::move(*expanded));
  ++rejected_frames_;
}

// What its cluster file says. It may say nothing.
void Peer::on_word(const wire::LinkWord& word) {
  if (word.settings().empty() || settings_.empty()) return;
  std::vector<std::string> names;
  std::string told;
  for (const Difference& one : compare(settings_, word)) {
    names.push_back(one.name);
    told += fmt::format("{}{} is {} there and {} here", told.empty() ? "" : ", ", one.name,
                        one.there, one.here);
  }
  {
    const std::lock_guard lock(mutex_);
    if (names == differs_) return;
    differs_ = names;
  }
  if (names.empty()) return log_.info(name_ + " runs with the same cluster file now");
  log_.warning(fmt::format(
      "{} runs with another cluster file: {}; one of the two needs the file that all others have",
      name_, told));
}

void Peer::on_twins(const std::string& heard, const std::string& other) {
  log_.warning(fmt::format(
      "two processes run as {}, with one key: one is connected from {}, the other, which "
      "is not heard, "
      "from {}; stop the one that does not belong there",
      name_, heard, other));
}

void Peer::measure(const bodies::PeerFlow& flow) {
  LinkMeter::Reading reading;
  reading.time = now();
  reading.heartbeat = incoming_.round_trip();
  reading.emulated_round_trip = emulated_round_trip_;
  reading.bytes_out = traffic_->bytes_out;
  reading.bytes_in = traffic_->bytes_in;
  if (shaper_) reading.emulated_queue = std::max(Duration(0), shaper_->free_at() - reading.time);
  if (outgoing_ != nullptr) {
    reading.tcp = outgoing_->tcp_state();
    reading.queued_bytes = pieces_.bytes() + outgoing_->backlog().bytes;
  }
  meter_.add(reading);
  const std::lock_guard lock(mutex_);
  load_ = meter_.load();
  flow_ = flow;
}

PeerStats Peer::stats() const {
  PeerStats stats;
  stats.id = id_;
  stats.connected = connected_;
  stats.connected_back = incoming_.connected();
  stats.hears = incoming_.hears();
  stats.silence = incoming_.silence();
  stats.round_trip = incoming_.round_trip();
  stats.twin = incoming_.twins();
  stats.bytes_in = traffic_->bytes_in;
  stats.bytes_out = traffic_->bytes_out;
  stats.queued_bytes = queued_bytes_;
  stats.dropped_frames = dropped_;
  stats.cut_frames = cut_frames_;
  stats.cut = cut_;
  stats.is_compressing = takes_compressed_;
  stats.compression = {examined_bytes_.load(), saved_bytes_.load(), rejected_frames_.load()};
  const std::lock_guard lock(mutex_);
  stats.differs = differs_;
  stats.load = load_;
  stats.flow = flow_;
  return stats;
}

}  // namespace steward::net
