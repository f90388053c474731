#include "service/exchange/follower.h"

#include <algorithm>
#include <iterator>

#include "service/messages/topic_limits.h"
#include "service/request/kv.pb.h"
#include "wire/signals.h"

namespace steward::kv {
namespace {

constexpr std::string_view kFellBehind =
    "LOST this subscriber has fallen behind the message log, or a snapshot was restored: subscribe "
    "again";

Bytes payload_of(const MessagesRequest& inner) {
  kv::Request request;
  request.set_messages(inner.SerializeAsString());
  return request.SerializeAsString();
}

Result<MessagesResponse> response_in(const Result<Bytes>& result) {
  if (!result) return result.error();
  Response response;
  MessagesResponse inner;
  constexpr std::string_view kForbidden = "NOPERM ";
  const bool is_parsed = response.ParseFromString(*result);
  if (!response.values().empty() && response.values(0).error().starts_with(kForbidden)) {
    return Error{ErrorCode::kPermission, response.values(0).error().substr(kForbidden.size())};
  }
  if (!is_parsed || !response.has_messages() || !inner.ParseFromString(response.messages())) {
    return bad_input("subscriptions need a cluster that runs the built-in key-value store");
  }
  return inner;
}

bool is_postponed(const Result<Bytes>& result) {
  Response postponed;
  postponed.set_stop(STOP_BUDGET_SPENT);
  return result && *result == postponed.SerializeAsString();
}

std::string with_code(const Error& error) {
  if (error.code == ErrorCode::kPermission) return "NOPERM " + error.message;
  if (error.code == ErrorCode::kBadInput) return "ERR " + error.message;
  return "CLUSTERDOWN the cluster has not confirmed the change of subscriptions in time";
}

}  // namespace

void Follower::Channel::back_off() { pause = std::clamp<Duration>(2 * pause, 1ms, 1s); }

Follower::Follower(std::uint64_t id, std::optional<std::uint64_t> resumes_at)
    : resumes_at_(resumes_at) {
  name_.set_id(id);
}

// --- members

Follower::Handle Follower::subscribe(const Topic& topic) {
  const Handle handle = ++last_handle_;
  if (const auto error = check_topic(topic)) {
    notices_.push_back({.kind = Notice::Kind::kEnded, .handles = {handle}, .error = Bytes(*error)});
    return handle;
  }
  const GroupId id = by_topic_.try_emplace(topic.SerializeAsString(), handle).first->second;
  Group& group = groups_.try_emplace(id, Group{topic}).first->second;
  group.members.emplace(handle, std::nullopt);
  group.joining.push_back(handle);
  by_handle_[handle] = id;
  changed_.insert(id);
  return handle;
}

bool Follower::unsubscribe(Handle handle) {
  if (!by_handle_.contains(handle)) return false;
  groups_.at(by_handle_.at(handle)).leaving.push_back(handle);
  drop(handle);
  return true;
}

// A member that is still joining gets kSubscribed first, because servers may count it already.
bool Follower::drain(Handle handle) {
  if (!by_handle_.contains(handle)) return false;
  Group& group = groups_.at(by_handle_.at(handle));
  group.draining.insert(handle);
  changed_.insert(by_handle_.at(handle));
  return true;
}

bool Follower::suspend(Handle handle) {
  if (!by_handle_.contains(handle)) return false;
  groups_.at(by_handle_.at(handle)).stays_resumable = true;
  return unsubscribe(handle);
}

void Follower::drop(Handle handle) {
  const GroupId id = by_handle_.at(handle);
  by_handle_.erase(handle);
  Group& group = groups_.at(id);
  group.members.erase(handle);
  group.draining.erase(handle);
  const bool is_counted = drained_at_.erase(handle) == 0;
  if (is_counted || group.members.empty() || !group.leaving.empty()) changed_.insert(id);
}

void Follower::forget_topic(GroupId id) {
  const auto found = by_topic_.find(groups_.at(id).topic.SerializeAsString());
  if (found != by_topic_.end() && found->second == id) by_topic_.erase(found);
}

void Follower::end(std::vector<Handle> handles, std::string_view error) {
  if (handles.empty()) return;
  for (const Handle handle : handles) drop(handle);
  notices_.push_back(
      {.kind = Notice::Kind::kEnded, .handles = std::move(handles), .error = Bytes(error)});
}

void Follower::end_group(GroupId id, std::string_view error) {
  if (!groups_.contains(id)) return;
  std::vector<Handle> handles;
  for (const auto& [handle, since] : groups_.at(id).members) handles.push_back(handle);
  end(std::move(handles), error);
  forget_topic(id);
}

std::vector<Follower::Handle> Follower::members_that(bool are_subscribed) const {
  std::vector<Handle> handles;
  for (const auto& [id, group] : groups_) {
    for (const auto& [handle, since] : group.members) {
      if (since.has_value() == are_subscribed) handles.push_back(handle);
    }
  }
  return handles;
}

// They wait only so that the servers' counts are right afterwards.
void Follower::release_leaving() {
  std::vector<Handle> handles;
  if (registration_) handles.swap(registration_->leaving);
  for (auto& [id, group] : groups_) {
    std::ranges::copy(std::exchange(group.leaving, {}), std::back_inserter(handles));
  }
  if (!handles.empty()) notices_.push_back({Notice::Kind::kUnsubscribed, std::move(handles)});
}

void Follower::release_drained() {
  std::vector<Handle> handles;
  for (const auto& [handle, last] : drained_at_) {
    if (last <= position_) handles.push_back(handle);
  }
  for (const Handle handle : handles) drop(handle);
  if (!handles.empty()) notices_.push_back({Notice::Kind::kUnsubscribed, std::move(handles)});
}

// Those that the servers may know stay until a registration has removed them.
void Follower::erase_unused_groups() {
  for (auto& [id, group] : groups_) {
    std::erase_if(group.joining, [this](Handle handle) { return !by_handle_.contains(handle); });
  }
  std::erase_if(groups_, [](const auto& entry) {
    return entry.second.members.empty() && !entry.second.was_sent;
  });
  std::erase_if(by_topic_, [this](const auto& entry) { return !groups_.contains(entry.second); });
  std::erase_if(changed_, [this](GroupId id) { return !groups_.contains(id); });
}

// Members that were promised nothing yet are registered again, under another id.
void Follower::start_anew(std::string_view error) {
  end(members_that(true), error);
  release_leaving();
  registration_.reset();
  resumes_at_.reset();
  backlog_.clear();
  for (auto& [id, group] : groups_) {
    changed_.insert(id);
    group.was_sent = false;
    group.joining.clear();
    for (const auto& [handle, since] : group.members) group.joining.push_back(handle);
  }
  erase_unused_groups();
  for (Channel* channel : {&updates_, &queries_}) *channel = {channel->is_busy, channel->is_busy};
  name_.set_id(name_.id() + 1);
  name_.clear_serial();
  name_.clear_revision();
}

// --- requests

std::vector<Follower::Request> Follower::take_requests() {
  std::vector<Request> requests;
  const bool is_open = name_.serial() != 0;
  if (!registration_ && (!changed_.empty() || (is_open && is_renewal_due_))) begin_registration();
  MessagesRequest inner;
  if (registration_ && !std::exchange(updates_.is_busy, true)) {
    *inner.mutable_registration() = registration_->registration;
    requests.push_back({.payload = payload_of(inner), .pause = updates_.pause});
  }
  if (is_open && position_ < known_end_ && !has_backlog() &&
      !std::exchange(queries_.is_busy, true)) {
    LogRange& range = *inner.mutable_range();
    *range.mutable_follower() = name_;
    range.set_from(position_);
    range.set_until(known_end_);
    requests.push_back({Request::Kind::kQuery, payload_of(inner), sequence_, 0, queries_.pause});
  }
  if (is_open && !std::exchange(awaits_signal_, true)) {
    requests.push_back({.kind = Request::Kind::kSignal, .at_least = known_end_ + 1});
  }
  return requests;
}

void Follower::begin_registration() {
  is_renewal_due_ = false;
  ++last_begun_;
  Pending& pending = registration_.emplace(Pending());
  Registration& registration = pending.registration;
  *registration.mutable_follower() = name_;
  if (!changed_.empty()) registration.mutable_follower()->set_revision(name_.revision() + 1);
  if (resumes_at_ && name_.serial() == 0) registration.set_resumes_at(*resumes_at_);
  while (!changed_.empty() && registration.changes_size() < kMaxRegistrationChanges) {
    const GroupId id = *changed_.begin();
    changed_.erase(changed_.begin());
    Group& group = groups_.at(id);
    group.was_sent = true;
    Subscription& change = *registration.add_changes();
    change.set_id(id);
    change.set_subscribers(
        static_cast<std::uint32_t>(group.members.size() - group.draining.size()));
    change.set_is_kept(!group.draining.empty());
    std::ranges::copy(group.draining, std::back_inserter(pending.draining));
    if (!group.joining.empty()) *change.mutable_topic() = group.topic;
    std::ranges::copy(std::exchange(group.joining, {}), std::back_inserter(pending.joining));
    std::ranges::copy(std::exchange(group.leaving, {}), std::back_inserter(pending.leaving));
    if (!group.members.empty()) continue;
    change.set_stays_resumable(group.stays_resumable);
    forget_topic(id);
    groups_.erase(id);
  }
}

// --- results

void Follower::on_result(Request::Kind kind, const Result<Bytes>& result, Sequence sequence) {
  if (result) sequence_ = std::max(sequence_, sequence);
  if (!result && result.error().code == ErrorCode::kPermission) {  // The key is disabled.
    end(members_that(false), with_code(result.error()));
    start_anew(with_code(result.error()));
  }
  if (kind == Request::Kind::kSignal) {
    awaits_signal_ = false;
    if (result) known_end_ = std::max(known_end_, wire::decode_signal(*result));
    return;
  }
  Channel& channel = kind == Request::Kind::kUpdate ? updates_ : queries_;
  channel.is_busy = false;
  if (std::exchange(channel.is_stale, false) || is_postponed(result)) return;
  kind == Request::Kind::kUpdate ? on_registered(response_in(result))
                                 : on_page(response_in(result));
}

void Follower::on_registered(const Result<MessagesResponse>& response) {
  if (!response) return on_failed_registration(response.error());
  const Registered& answer = response->registered();
  if (answer.is_lost()) return start_anew(kFellBehind);
  for (const Refused& one : answer.refused()) end_group(one.subscription(), one.error());
  if (answer.serial() == 0) return start_anew(kFellBehind);
  Pending done = std::exchange(registration_, std::nullopt).value_or(Pending());
  if (name_.serial() == 0) position_ = answer.position();
  known_end_ = std::max(known_end_, answer.position());
  name_.set_serial(answer.serial());
  name_.set_revision(done.registration.follower().revision());
  last_confirmed_ = last_begun_;
  shares_watches_ = answer.shares_watches();
  updates_.pause = queries_.pause = 0ms;
  std::erase_if(done.joining, [this](Handle handle) { return !by_handle_.contains(handle); });
  for (const Handle handle : done.joining) {
    groups_.at(by_handle_.at(handle)).members.at(handle) = answer.position();
  }
  if (!done.joining.empty()) {
    notices_.push_back({Notice::Kind::kSubscribed, std::move(done.joining), answer.position()});
  }
  if (!done.leaving.empty()) {
    notices_.push_back({Notice::Kind::kUnsubscribed, std::move(done.leaving)});
  }
  for (const Handle handle : done.draining) {
    if (by_handle_.contains(handle)) drained_at_.try_emplace(handle, answer.position());
  }
  release_drained();
}

// Nobody waits for longer than for any other request, but those who are subscribed stay so.
void Follower::on_failed_registration(const Error& error) {
  end(members_that(false), with_code(error));
  for (const auto& [id, group] : groups_) {
    end({group.draining.begin(), group.draining.end()}, with_code(error));
  }
  release_leaving();
  if (by_handle_.empty()) return start_anew({});
  erase_unused_groups();
  updates_.back_off();
}

void Follower::on_page(const Result<MessagesResponse>& response) {
  if (!response) return queries_.back_off();
  const LogPage& page = response->page();
  if (page.is_lost()) return start_anew(kFellBehind);
  for (const GroupId id : page.revoked()) end_group(id, kSubscriptionRevoked);
  if (by_handle_.empty() || page.next() <= position_) return queries_.back_off();
  queries_.pause = 0ms;
  backlog_.assign(page.deliveries().begin(), page.deliveries().end());
  page_end_ = page.next();
  next_turn();
}

void Follower::next_turn() {
  for (std::size_t receipts = 0; has_backlog() && receipts < kReceiptsPerTurn;) {
    receipts += deliver(backlog_.front());
    backlog_.pop_front();
  }
  // A watch that has ended must not tell a position behind what it has missed.
  if (by_handle_.empty()) return;
  position_ = has_backlog() ? backlog_.front().position() : page_end_;
  release_drained();
}

// Returns the number of members that it has considered.
std::size_t Follower::deliver(const Delivery& delivery) {
  std::size_t members = 0;
  std::vector<Handle> handles;
  for (const GroupId id : delivery.subscriptions()) {
    if (!groups_.contains(id)) continue;
    for (const auto& [handle, since] : groups_.at(id).members) {
      ++members;
      const auto last = drained_at_.find(handle);
      if (last != drained_at_.end() && last->second <= delivery.position()) continue;
      if (since && *since <= delivery.position()) handles.push_back(handle);
    }
  }
  if (delivery.message().kind() == Message::REPLACED) {
    end(std::move(handles), kStateReplaced);
  } else if (!handles.empty()) {
    notices_.push_back(
        {Notice::Kind::kMessage, std::move(handles), delivery.position(), delivery.message()});
  }
  return members;
}

}  // namespace steward::kv
