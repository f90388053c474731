// What waits to be written to one subscriber. A message is stored once for all of its receivers,
// and is copied in small pieces as their sockets take it. One thread.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "gateway/resp.h"
#include "service/audit/audit.pb.h"

namespace steward::gateway {

// An encoded message, or the replies to commands on subscriptions. It counts its memory in `total`,
// which outlives it.
class Push {
 public:
  Push(Bytes text, std::size_t& total, BytesView source = {});
  ~Push() { total_ -= weight(); }
  Push(const Push&) = delete;
  Push& operator=(const Push&) = delete;

  const Bytes& text() const { return text_; }
  const std::optional<audit::Response>& source() const { return source_; }  // as in kv::Message
  std::size_t weight() const { return sizeof(Push) + text_.size(); }

 private:
  const Bytes text_;
  std::size_t& total_;
  std::optional<audit::Response> source_;
};

class Outbox {
 public:
  using OnSource = std::function<void(const audit::Response&)>;

  // It fits into the room that each connection has for itself (buffers.h).
  static constexpr std::size_t kPieceBytes = 15 << 10;

  // The entries count in `total`, which outlives it.
  explicit Outbox(std::size_t& total) : total_(total) {}
  ~Outbox() { clear(); }
  Outbox(const Outbox&) = delete;
  Outbox& operator=(const Outbox&) = delete;

  // The text is a RESP2 array. In RESP3, only its first byte differs.
  void add_message(std::shared_ptr<const Push> message);
  void add_replies(Bytes text);
  std::shared_ptr<const Push> take_first();

  // Appends a piece to `out`. It returns false instead if it is empty, or if commands have their
  // turn: messages and commands alternate, so that neither starve.
  bool write(Protocol protocol, bool has_commands, const OnSource& on_source, Bytes& out);
  // Whether something has to be written before the reply to any further command.
  bool has_due() const { return due_ > 0; }
  bool empty() const { return queue_.empty(); }
  std::size_t weight() const { return weight_; }

  void drop_unbegun() { truncate(written_ > 0 ? 1 : 0); }
  void clear() { truncate(0); }

 private:
  void truncate(std::size_t size);

  std::size_t& total_;
  std::deque<std::shared_ptr<const Push>> queue_;
  std::size_t weight_ = 0;
  std::size_t written_ = 0;  // bytes of the first entry
  std::size_t due_ = 0;      // entries
  bool had_turn_ = false;
};

}  // namespace steward::gateway
