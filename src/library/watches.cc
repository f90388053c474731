#include "library/watches.h"

#include <boost/asio/post.hpp>
#include <string>
#include <utility>

namespace steward {
namespace {

Error error_of_end(const std::string& text) {
  if (text.starts_with("LOST")) return {ErrorCode::kNotFound, text};
  if (text.starts_with("NOPERM")) return {ErrorCode::kPermission, text};
  if (text.starts_with("CLUSTERDOWN")) return {ErrorCode::kUnavailable, text};
  return bad_input(text);
}

KeyChange::Kind kind_of(const kv::Message& message) {
  if (message.kind() == kv::Message::FLUSHED) return KeyChange::Kind::kFlushed;
  return message.kind() == kv::Message::DELETED ? KeyChange::Kind::kDeleted : KeyChange::Kind::kPut;
}

}  // namespace

// --- the handle

Watch::Watch(std::shared_ptr<WatchState> state) : state_(std::move(state)) {}
Watch::Watch(Watch&&) noexcept = default;
Watch::~Watch() { cancel(); }

Watch& Watch::operator=(Watch&& other) noexcept {
  Watch replaced(std::move(other));
  state_.swap(replaced.state_);
  return *this;
}

// The callback may own this handle, so the state needs another owner while it releases that.
void Watch::cancel() {
  if (state_) std::shared_ptr(state_)->cancel();
}

std::uint64_t Watch::position() const { return state_ ? state_->position() : 0; }

WatchState::WatchState(Watch::Callback callback, std::function<void()> on_cancel)
    : callback_(std::make_shared<Watch::Callback>(std::move(callback))),
      on_cancel_(std::move(on_cancel)) {}

void WatchState::deliver(Result<KeyChange> change) {
  const std::scoped_lock lock(mutex_);
  const auto callback = callback_;
  if (!callback) return;
  const std::uint64_t next = change ? change->position : position();
  (*callback)(std::move(change));
  position_ = next;
}

void WatchState::advance_to(std::uint64_t position) {
  const std::scoped_lock lock(mutex_);
  if (callback_) position_ = position;
}

void WatchState::cancel() {
  std::shared_ptr<const Watch::Callback> released;  // Its captures are destroyed without the lock.
  const std::scoped_lock lock(mutex_);
  released.swap(callback_);
  if (released) on_cancel_();
}

// --- the client's thread

void Watches::add(Bytes prefix, Watch::Callback callback, std::optional<std::uint64_t> from,
                  Registered registered) {
  const std::uint64_t id = ++last_id_;
  Entry& entry = entries_[id];
  entry.registered = std::move(registered);
  // The follower does not unsubscribe, so that the servers keep logging for a watch that resumes.
  entry.state = std::make_shared<WatchState>(std::move(callback), [this, id] {
    boost::asio::post(context_, [this, id] { entries_.erase(id); });
  });
  entry.follower = std::make_shared<gateway::LogFollower>(
      context_, backend_, seen_,
      [this, &entry](const std::vector<Notice>& notices) { take(entry, notices); }, from);
  kv::Topic topic;
  topic.set_kind(kv::Topic::PREFIX);
  topic.set_name(std::move(prefix));
  topic.mutable_login()->set_key_only(true);
  entry.follower->subscribe(topic);
}

void Watches::cancel_all() {
  for (const auto& [id, entry] : entries_) entry.state->cancel();
}

void Watches::take(Entry& entry, const std::vector<Notice>& notices) {
  for (const Notice& notice : notices) {
    if (notice.kind == Notice::Kind::kSubscribed) {
      entry.state->advance_to(notice.position);
      std::exchange(entry.registered, nullptr)(entry.state);
    } else if (notice.kind == Notice::Kind::kMessage) {
      take_change(*entry.state, notice);
    } else if (notice.kind == Notice::Kind::kEnded) {
      const Error error = error_of_end(notice.error);
      if (!entry.registered) entry.state->deliver(error);
      entry.state->cancel();
      if (entry.registered) std::exchange(entry.registered, nullptr)(error);
    }
  }
  entry.state->advance_to(entry.follower->position());
}

void Watches::take_change(WatchState& state, const Notice& notice) {
  const kv::Message& message = notice.message;
  audit::Response source;
  if (source.ParseFromString(message.source())) provenance_.note(source);
  KeyChange change{
      .kind = kind_of(message), .key = message.name(), .position = notice.position + 1};
  if (message.has_value()) change.value = message.value();
  state.deliver(std::move(change));
}

}  // namespace steward
