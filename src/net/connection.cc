#include "net/connection.h"

#include <netinet/tcp.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>

#include "common/features.h"
#include "net/no_room.h"

namespace steward::net {
namespace {

using SocketError = boost::system::error_code;

constexpr std::size_t kWriteBytes = 64 << 10;  // frames are gathered up to this
// Of a side that asks and does not read; others leave a few waiting.
constexpr std::size_t kMaxQueuedWords = 100;
constexpr std::size_t kMaxLaterWordBytes = 256;

std::string describe(const SocketError& error) {
  if (error == asio::error::eof || error == asio::ssl::error::stream_truncated) {
    return "the other side closed the connection";
  }
  return error.message();
}

// The side that accepts finds no common protocol, and tells the other one with an alert.
bool has_no_common_protocol(const SocketError& error) {
  if (error.category() != asio::error::get_ssl_category()) return false;
  const int reason = ERR_GET_REASON(static_cast<unsigned long>(error.value()));
  return reason == SSL_R_NO_APPLICATION_PROTOCOL ||
         reason == SSL_R_TLSV1_ALERT_NO_APPLICATION_PROTOCOL;
}

std::string describe(const tcp::socket& socket) {
  SocketError failed;
  const auto endpoint = socket.remote_endpoint(failed);
  if (failed) return "an address already gone";
  return endpoint.address().to_string() + ":" + std::to_string(endpoint.port());
}

// A peer that vanishes without a word must be noticed, with or without data on the way to it.
void configure(tcp::socket& socket) {
  const auto set = [&](int level, int name, int value) {
    ::setsockopt(socket.native_handle(), level, name, &value, sizeof value);
  };
  set(IPPROTO_TCP, TCP_NODELAY, 1);
  set(IPPROTO_TCP, TCP_NOTSENT_LOWAT, 128 << 10);  // what the kernel holds cannot be overtaken
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, 10);  // seconds
  set(IPPROTO_TCP, TCP_KEEPINTVL, 5);  // seconds
  set(IPPROTO_TCP, TCP_KEEPCNT, 3);
  set(IPPROTO_TCP, TCP_USER_TIMEOUT, 15'000);  // milliseconds
}

}  // namespace

ConnectionPtr make_connection(tcp::socket socket, std::shared_ptr<const TlsContext> context) {
  SSL* session = context->new_session();
  if (session == nullptr) return nullptr;
  return std::make_shared<Connection>(std::move(socket), std::move(context), session);
}

Connection::Connection(tcp::socket socket, std::shared_ptr<const TlsContext> context, SSL* session)
    : context_(std::move(context)),
      stream_(std::move(socket), session),
      deadline_(stream_.get_executor()),
      renewal_(context_->renewal()) {}

void Connection::start(Owner& owner, Duration limit) {
  owner_ = &owner;
  remote_ = describe(stream_.next_layer());
  configure(stream_.next_layer());
  deadline_.expires_after(limit);
  deadline_.async_wait([weak = weak_from_this()](const SocketError& error) {
    const auto self = weak.lock();
    if (self && !error && !self->ready_) self->fail("no handshake within the time limit");
  });
  const auto side = context_->role() == TlsRole::kServer ? asio::ssl::stream_base::server
                                                         : asio::ssl::stream_base::client;
  stream_.async_handshake(
      side, [self = shared_from_this()](const SocketError& error) { self->on_handshake(error); });
}

void Connection::on_handshake(const SocketError& error) {
  if (closed_) return;
  if (error && SSL_get_verify_result(stream_.native_handle()) != X509_V_OK) {
    return fail("the key of the other side is not one that belongs there");
  }
  if (has_no_common_protocol(error)) {
    return fail(std::string(kOtherVersion) + " than " + std::to_string(kNewestRules) +
                ": stop Steward on all machines, and install the same release on each");
  }
  if (error) return fail("no TLS handshake: " + describe(error));
  auto key = proven_key(stream_.native_handle());
  if (!key) return fail("the other side does not speak this protocol");
  peer_key_ = *std::move(key);
  peer_process_ = net::peer_process(stream_.native_handle());
  last_read_ = std::chrono::steady_clock::now();
  if (context_->role() == TlsRole::kServer) become_ready();
  if (!closed_) read();
}

void Connection::become_ready() {
  ready_ = true;
  deadline_.cancel();
  owner_->on_ready(*this);
}

void Connection::read() {
  stream_.async_read_some(asio::buffer(read_buffer_),
                          [self = shared_from_this()](const SocketError& error, std::size_t bytes) {
                            self->on_read(error, bytes);
                          });
}

void Connection::on_read(const SocketError& error, std::size_t bytes) {
  count_traffic();
  if (closed_) return;
  if (error && ready_) return fail(describe(error));
  if (error) return fail(std::string(kRefused) + ": " + describe(error));
  last_read_ = std::chrono::steady_clock::now();
  std::vector<Bytes> frames;
  const bool sound = parser_.feed({read_buffer_.data(), bytes}, frames);
  for (Bytes& frame : frames) {
    deliver(std::move(frame));
    if (closed_) return;
  }
  if (!sound) return fail("a frame larger than the limit was announced");
  if (parser_.unfinished_bytes() > 0) owner_->on_part_of_frame(bytes);
  if (!closed_) read();
}

void Connection::deliver(Bytes frame) {
  if (context_->role() == TlsRole::kClient) {
    if (const auto reason = read_no_room(frame)) return fail(*reason);
  }
  if (ready_) return owner_->on_frame(*this, std::move(frame));
  if (!frame.empty()) return fail("the other side does not greet");
  become_ready();
}

Backlog Connection::size_of(const Bytes& frame) {
  return is_link_word(frame) ? Backlog{} : Backlog{1, frame.size()};
}

void Connection::send(FramePtr frame, bool is_droppable) {
  if (closed_) return;
  if (is_link_word(*frame) && ++queued_words_ > kMaxQueuedWords) {
    --queued_words_;
    return;
  }
  const Backlog size = size_of(*frame);
  backlog_.frames += size.frames;
  backlog_.bytes += size.bytes;
  if (is_droppable) droppable_bytes_ += size.bytes;
  queue_.push_back({std::move(frame), is_droppable});
  if (std::exchange(writing_, true)) return;
  asio::post(stream_.get_executor(), [self = shared_from_this()] { self->flush(); });
}

void Connection::drop_frames() {
  backlog_.frames -= std::erase_if(queue_, [](const Queued& one) { return one.is_droppable; });
  backlog_.bytes -= std::exchange(droppable_bytes_, 0);
}

bool Connection::is_blocked_for(Duration time) const {
  return write_begun_ && std::chrono::steady_clock::now() - *write_begun_ >= time;
}

std::optional<wire::LinkWord> Connection::read_word(BytesView frame) {
  const bool first = !std::exchange(introduced_, true);
  if (!first && frame.size() > kMaxLaterWordBytes) return std::nullopt;
  auto word = read_link_word(frame);
  if (word && !first) word->clear_settings();
  return word;
}

void Connection::flush() {
  if (closed_) return;
  if (queue_.empty()) {
    writing_ = false;
    return;
  }
  write_buffer_.clear();
  if (write_buffer_.capacity() > 4 * kWriteBytes) write_buffer_.shrink_to_fit();
  in_write_buffer_ = {};
  do {
    append_frame(write_buffer_, *queue_.front().frame);
    const Backlog size = size_of(*queue_.front().frame);
    in_write_buffer_.frames += size.frames;
    in_write_buffer_.bytes += size.bytes;
    if (is_link_word(*queue_.front().frame)) --queued_words_;
    if (queue_.front().is_droppable) droppable_bytes_ -= size.bytes;
    queue_.pop_front();
  } while (!queue_.empty() && write_buffer_.size() + queue_.front().frame->size() <= kWriteBytes);
  write_begun_ = std::chrono::steady_clock::now();
  renewal_.before_write(stream_.native_handle());
  asio::async_write(stream_, asio::buffer(write_buffer_),
                    [self = shared_from_this()](const SocketError& error, std::size_t /*bytes*/) {
                      self->on_write(error);
                    });
}

void Connection::on_write(const SocketError& error) {
  count_traffic();
  if (closed_) return;
  if (error) return fail(describe(error));
  write_begun_.reset();
  backlog_.frames -= in_write_buffer_.frames;
  backlog_.bytes -= in_write_buffer_.bytes;
  owner_->on_written(*this, in_write_buffer_.bytes);
  flush();
}

void Connection::count_traffic() {
  BIO* bio = SSL_get_rbio(stream_.native_handle());
  const std::uint64_t in = BIO_number_read(bio);
  const std::uint64_t out = BIO_number_written(bio);
  traffic_->bytes_in += in - std::exchange(counted_in_, in);
  traffic_->bytes_out += out - std::exchange(counted_out_, out);
}

void Connection::fail(const std::string& reason) {
  if (closed_) return;
  const auto self = shared_from_this();  // the owner may let go of it
  Owner* const owner = owner_;
  close();
  owner->on_closed(*this, reason);
}

// Asio tries a write at once, before it waits for the socket.
void Connection::close_after(Bytes frame) {
  if (!std::exchange(writing_, true)) {
    send(std::make_shared<const Bytes>(std::move(frame)));
    flush();
  }
  close();
}

void Connection::free_idle_buffer() {
  if (!writing_) Bytes().swap(write_buffer_);
}

bool Connection::has_spoken() { return BIO_number_read(SSL_get_rbio(stream_.native_handle())) > 0; }

void Connection::close() {
  if (std::exchange(closed_, true)) return;
  deadline_.cancel();
  SocketError ignored;
  stream_.next_layer().close(ignored);
  queue_.clear();
  droppable_bytes_ = 0;
}

}  // namespace steward::net
