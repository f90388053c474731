#include "library/watches.h"

#include <algorithm>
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

std::chrono::steady_clock::time_point Watch::confirmed_at() const {
  return state_ ? state_->confirmed_at() : WatchState::TimePoint();
}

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

void WatchState::advance_to(std::uint64_t position, TimePoint confirmed_at) {
  const std::scoped_lock lock(mutex_);
  if (!callback_) return;
  position_ = std::max(position_.load(), position);
  confirmed_at_ = std::max(confirmed_at_.load(), confirmed_at);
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
  const Id id = ++last_id_;
  Entry& entry = entries_[id];
  entry.registered = std::move(registered);
  entry.state = std::make_shared<WatchState>(
      std::move(callback), [this, id] { host_.post([this, id] { remove(id); }); });
  entry.topic.set_kind(kv::Topic::PREFIX);
  entry.topic.set_name(std::move(prefix));
  entry.topic.mutable_login()->set_key_only(true);
  if (!from) return join_shared(entry);
  // A watch that resumes could make all others wait, so it catches up on a follower of its own.
  const auto listener = [this, id](const std::vector<Notice>& notices) {
    on_own_notices(id, notices);
  };
  entry.own = std::make_shared<gateway::LogFollower>(host_, backend_, seen_, listener, from);
  entry.own->subscribe(entry.topic);
}

void Watches::cancel_all() {
  for (const auto& [id, entry] : entries_) entry.state->cancel();
}

// A follower that is no longer needed does not unsubscribe, so that the servers keep logging for a
// watch that resumes.
void Watches::remove(Id id) {
  const Handle handle = entries_.at(id).shared_handle;
  if (members_.erase(handle) > 0) shared_->suspend(handle);
  if (members_.empty()) shared_.reset();
  entries_.erase(id);
}

void Watches::join_shared(Entry& entry) {
  if (!shared_) {
    shared_ = std::make_shared<gateway::LogFollower>(
        host_, backend_, seen_,
        [this](const std::vector<Notice>& notices) { on_shared_notices(notices); });
  }
  entry.shared_handle = shared_->subscribe(entry.topic);
  members_[entry.shared_handle] = &entry;
}

// The watch must have had every change that the shared follower will not deliver any more.
void Watches::move_if_caught_up(Entry& entry) {
  if (!entry.own || !entry.shared_from) return;
  if (entry.own->position() >= std::max(*entry.shared_from, shared_->position())) entry.own.reset();
}

void Watches::on_own_notices(Id id, const std::vector<Notice>& notices) {
  Entry& entry = entries_.at(id);
  for (const Notice& notice : notices) take(entry, notice, *entry.own);
  entry.state->advance_to(entry.own->position(), entry.own->confirmed_at());
  if (entry.shared_handle != 0) {
    move_if_caught_up(entry);
  } else if (entry.last_attempt < entry.own->confirmed_at()) {  // at most once for each renewal
    entry.last_attempt = entry.own->confirmed_at();
    join_shared(entry);
  }
}

void Watches::on_shared_notices(const std::vector<Notice>& notices) {
  for (const Notice& notice : notices) {
    for (const Handle handle : notice.handles) {
      if (members_.contains(handle)) take_shared(*members_.at(handle), notice);
    }
  }
  for (const auto& [handle, entry] : members_) {
    move_if_caught_up(*entry);
    if (entry->own || !entry->shared_from) continue;
    entry->state->advance_to(shared_->position(), shared_->confirmed_at());
  }
}

void Watches::take_shared(Entry& entry, const Notice& notice) {
  if (notice.kind == Notice::Kind::kSubscribed) entry.shared_from = notice.position;
  if (!entry.own) return take(entry, notice, *shared_);
  if (notice.kind != Notice::Kind::kEnded) return;
  members_.erase(std::exchange(entry.shared_handle, 0));
  entry.shared_from.reset();
}

void Watches::take(Entry& entry, const Notice& notice, const gateway::LogFollower& follower) {
  if (notice.kind == Notice::Kind::kSubscribed) {
    entry.state->advance_to(notice.position, follower.confirmed_at());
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

void Watches::take_change(WatchState& state, const Notice& notice) {
  if (notice.position < state.position()) return;  // The watch had it from its own follower.
  const kv::Message& message = notice.message;
  audit::Response source;
  if (source.ParseFromString(message.source())) provenance_.note(source);
  KeyChange change{
      .kind = kind_of(message), .key = message.name(), .position = notice.position + 1};
  if (message.has_value()) change.value = message.value();
  state.deliver(std::move(change));
}

}  // namespace steward
