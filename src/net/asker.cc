#include "net/asker.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <map>
#include <tuple>
#include <utility>

#include "net/client_channel.h"
#include "net/dialer.h"
#include "wire/limits.h"

namespace steward::net {
namespace {

// To one server. A trusted node relays the questions of many members.
constexpr std::size_t kMostOpenQuestions = 64;
// A server that withholds its answers must not save up the right to send many large ones.
constexpr std::size_t kMostOpenBytes = 4 * limits::kMaxFrameBytes;
constexpr Duration kIdleCheck = 5s;

}  // namespace

class Asker::Impl : public std::enable_shared_from_this<Impl> {
 public:
  Impl(boost::asio::io_context& context, Options options)
      : context_(context), options_(std::move(options)), timer_(context) {}

  void ask(const Bytes& server, const ServerConfig& address, Bytes frame);
  Status keep(const Bytes& server, const ServerConfig& address);

 private:
  using Target = std::tuple<Bytes, std::string, std::uint16_t>;
  struct Line {
    std::unique_ptr<ClientChannel> channel;
    std::deque<Bytes> waiting;  // for the connection
    std::size_t unanswered = 0;
    std::size_t room = 0;  // for their answers
    bool was_used = true;  // since the last check
    bool is_kept = false;
  };

  Status open(const Target& target, Line& line);
  static void flush(Line& line);
  void on_down(const Target& target, const std::string& reason);
  void check_idle_later();

  boost::asio::io_context& context_;
  const Options options_;
  boost::asio::steady_timer timer_;
  std::map<Target, Line> lines_;
};

void Asker::Impl::ask(const Bytes& server, const ServerConfig& address, Bytes frame) {
  if (lines_.empty()) check_idle_later();
  const Target target{server, address.host, address.port};
  Line& line = lines_[target];
  if (const Status opened = open(target, line); !opened) {
    return on_down(target, opened.error().message);
  }
  if (line.is_kept && !line.channel->connected()) return;
  line.was_used = true;
  line.waiting.push_back(std::move(frame));
  if (line.waiting.size() > kMostOpenQuestions) line.waiting.pop_front();
  if (line.channel->connected()) flush(line);
}

Status Asker::Impl::keep(const Bytes& server, const ServerConfig& address) {
  if (lines_.empty()) check_idle_later();
  const Target target{server, address.host, address.port};
  Line& line = lines_[target];
  line.is_kept = true;
  return open(target, line);
}

Status Asker::Impl::open(const Target& target, Line& line) {
  if (line.channel) return {};
  ClientChannelOptions channel;
  std::tie(channel.server_key, channel.host, channel.port) = target;
  channel.seed = options_.seed;
  channel.is_guest = options_.is_guest;
  channel.replies = kNoReply;
  channel.max_queue_bytes = options_.max_queue_bytes;
  ClientChannelCallbacks callbacks;
  callbacks.on_up = [this, &line, server = channel.server_key] {
    flush(line);
    if (line.is_kept && options_.on_up) options_.on_up(server);
  };
  callbacks.on_frame = [this, &line, server = channel.server_key](Bytes frame) {
    if (options_.is_guest) {
      if (line.unanswered == 0 || frame.size() > line.room) return;
      --line.unanswered;
      line.room -= frame.size();
    }
    options_.on_frame(server, std::move(frame));
  };
  callbacks.on_down = [this, &line, target](const std::string& reason) {
    if (line.is_kept && options_.on_failure) options_.on_failure(std::get<0>(target), reason);
    if (!line.is_kept && reason != kSlowLookup) on_down(target, reason);
  };
  auto opened = ClientChannel::open(context_, std::move(channel), std::move(callbacks));
  if (!opened) return opened.error();
  line.channel = std::move(*opened);
  return {};
}

void Asker::Impl::flush(Line& line) {
  for (Bytes& frame : std::exchange(line.waiting, {})) {
    if (!line.channel->send(std::make_shared<const Bytes>(std::move(frame)))) continue;
    line.unanswered = std::min(line.unanswered + 1, kMostOpenQuestions);
    line.room = std::min(line.room + limits::kMaxFrameBytes, kMostOpenBytes);
  }
}

// The next question then connects at once, without the channel's growing pause.
void Asker::Impl::on_down(const Target& target, const std::string& reason) {
  boost::asio::post(context_, [weak = weak_from_this(), target, reason] {
    const auto self = weak.lock();
    if (!self || self->lines_.erase(target) == 0 || !self->options_.on_failure) return;
    self->options_.on_failure(std::get<0>(target), reason);
  });
}

void Asker::Impl::check_idle_later() {
  timer_.expires_after(kIdleCheck);
  timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& error) {
    const auto self = weak.lock();
    if (error || !self) return;
    std::erase_if(self->lines_, [](const auto& entry) {
      const Line& line = entry.second;
      return !line.is_kept && !line.was_used && line.channel && line.channel->connected();
    });
    for (auto& [target, line] : self->lines_) line.was_used = false;
    if (!self->lines_.empty()) self->check_idle_later();
  });
}

Asker::Asker(boost::asio::io_context& context, Options options)
    : impl_(std::make_shared<Impl>(context, std::move(options))) {}
Asker::~Asker() = default;

void Asker::ask(const Bytes& server, const ServerConfig& address, Bytes frame) {
  impl_->ask(server, address, std::move(frame));
}

Status Asker::keep(const Bytes& server, const ServerConfig& address) {
  return impl_->keep(server, address);
}

}  // namespace steward::net
