#include "gateway/subscriptions/subscriber.h"

#include <algorithm>

#include "gateway/subscriptions/fan_out.h"
#include "service/messages/topic_limits.h"

namespace steward::gateway {
namespace {

std::size_t weight_of_topic(BytesView name) { return name.size() + 64; }

kv::Topic topic_of_pattern(const Bytes& name) {
  return SubscriptionVerb{"psubscribe", true, true}.topic(name, {});
}

bool has_room_for_patterns(kv::WildQuota quota, const kv::Command& command) {
  for (int i = 1; i < command.args_size(); ++i) {
    quota.add(topic_of_pattern(command.args(i)));
    if (quota.bytes() > kv::WildQuota::kBytesOfConnection) return false;
  }
  return true;
}

void write_confirmation(const SubscriptionVerb& verb, const Bytes* name, const Session& session,
                        Bytes& out) {
  out += session.protocol == Protocol::kResp3 ? ">3\r\n" : "*3\r\n";
  write_bulk(verb.name, out);
  if (name == nullptr) {
    write_value({}, session.protocol, out);
  } else {
    write_bulk(*name, out);
  }
  out += fmt::format(":{}\r\n", session.subscriptions());
}

}  // namespace

kv::Topic SubscriptionVerb::topic(const Bytes& argument, const kv::Login& login) const {
  kv::Topic result;
  result.set_kind(of_patterns ? kv::Topic::PATTERN : kv::Topic::CHANNEL);
  result.set_name(argument);
  *result.mutable_login() = login;
  return result;
}

Subscriber::~Subscriber() {
  leave_all();
  shared_.subscribers.all.erase(session_.id);
}

// --- commands

std::size_t Subscriber::Change::weight() const {
  std::size_t bytes = sizeof(Change);
  for (const Step& step : steps) bytes += weight_of_topic(step.name);
  return bytes;
}

// The quota for wildcards is small, and a pattern keeps its share until its end is confirmed.
bool Subscriber::can_take(const SubscriptionVerb& verb, const kv::Command& command) const {
  if (pending_bytes_ >= kMaxPendingBytes) return false;
  if (!verb.joins || pending_pattern_leaves_ == 0) return true;
  return std::all_of(command.args().begin() + 1, command.args().end(), [&](const Bytes& name) {
    return kv::wild_part(verb.topic(name, {})).empty();
  });
}

void Subscriber::take(const SubscriptionVerb& verb, const kv::Command& command,
                      std::optional<std::string> error) {
  shared_.subscribers.all.try_emplace(session_.id, this);
  if (!error) error = check_limits(verb, command);
  Change& change = pending_.emplace_back(Change{verb, std::move(error), command.args_size() == 1});
  if (!change.error) {
    for (int i = 1; i < command.args_size(); ++i) {
      verb.joins ? join(change, command.args(i)) : leave(change, command.args(i));
    }
    const Topics& topics = topics_of(verb);
    while (change.leaves_all && !topics.empty()) leave(change, topics.begin()->first);
  }
  pending_bytes_ += change.weight();
  if (verb.of_patterns && !verb.joins) ++pending_pattern_leaves_;
  answer_settled();
}

std::optional<std::string> Subscriber::check_limits(const SubscriptionVerb& verb,
                                                    const kv::Command& command) {
  std::size_t added = 0;
  for (int i = 1; verb.joins && i < command.args_size(); ++i) {
    const Bytes& name = command.args(i);
    if (const auto error = kv::check_topic(verb.topic(name, {}))) return std::string(*error);
    if (!topics_of(verb).contains(name)) added += weight_of_topic(name);
  }
  if (topic_bytes_ + added > kMaxTopicBytes) {
    return "ERR the subscriptions of this connection would exceed 1 MiB: use a pattern";
  }
  if (verb.joins && verb.of_patterns && !has_room_for_patterns(wildcards_, command)) {
    return "ERR the wildcards of this connection's patterns would exceed 2 KiB: end some, or use "
           "patterns whose only wildcard is a final star";
  }
  if (shared_.subscribers.topic_bytes + added > kMaxTopicBytesOfAll) {
    return "ERR the subscriptions at this gateway would exceed 64 MiB: use another gateway";
  }
  return std::nullopt;
}

void Subscriber::join(Change& change, const Bytes& name) {
  Handle& handle = topics_of(change.verb)[name];
  if (handle == 0) {
    handle = shared_.fan_out->subscribe(change.verb.topic(name, session_.login), *this);
    subscriptions_.emplace(handle, Subscription{name, change.verb.of_patterns});
    if (change.verb.of_patterns) wildcards_.add(topic_of_pattern(name));
    topic_bytes_ += weight_of_topic(name);
    shared_.subscribers.topic_bytes += weight_of_topic(name);
  }
  ++subscriptions_.at(handle).joins;
  change.steps.push_back({name, handle});
}

void Subscriber::leave(Change& change, Bytes name) {
  Step& step = change.steps.emplace_back(Step{std::move(name)});
  if (!topics_of(change.verb).contains(step.name)) return;
  step.handle = topics_of(change.verb).at(step.name);
  erase_topic(step.handle);
  subscriptions_.at(step.handle).is_drained = !shared_.fan_out->unsubscribe(step.handle);
}

// Later commands no longer refer to this subscription.
void Subscriber::erase_topic(Handle handle) {
  const Subscription& one = subscriptions_.at(handle);
  Topics& topics = one.is_pattern ? patterns_ : channels_;
  const auto found = topics.find(one.name);
  if (found == topics.end() || found->second != handle) return;
  topics.erase(found);
  if (one.is_pattern) wildcards_.remove(topic_of_pattern(one.name));
  topic_bytes_ -= weight_of_topic(one.name);
  shared_.subscribers.topic_bytes -= weight_of_topic(one.name);
}

void Subscriber::remove(Handle handle) {
  erase_topic(handle);
  subscriptions_.erase(handle);
  shared_.fan_out->forget(handle);
}

Subscriber::Subscription* Subscriber::find(Handle handle) {
  const auto found = subscriptions_.find(handle);
  return found == subscriptions_.end() ? nullptr : &found->second;
}

// --- notices

// The first confirmation is of its beginning, and the second of its end.
void Subscriber::on_confirmed(Handle handle) {
  Subscription& one = subscriptions_.at(handle);
  if (std::exchange(one.is_registered, true)) one.is_drained = true;
  answer_settled();
}

void Subscriber::on_ended(Handle handle, const std::string& error) {
  Subscription& one = subscriptions_.at(handle);
  if (one.is_open) return disconnect(shared_.subscribers.dropped, error);
  one.error = error;
  erase_topic(handle);
  answer_settled();
}

void Subscriber::on_message(Handle handle, const std::shared_ptr<const Push>& push) {
  if (queued_bytes() + push->weight() > kMaxQueuedBytes) return drop_as_slow();
  if (!early_.empty() || (awaits_cluster() && !subscriptions_.at(handle).is_open)) {
    ++subscriptions_.at(handle).early_messages;
    early_handles_.push_back(handle);
    return early_.add_message(push);
  }
  if (outbox_.empty()) session_.wake();
  outbox_.add_message(push);
}

// --- replies

void Subscriber::answer_settled() {
  while (!pending_.empty() && settle(pending_.front())) {
    Change& change = pending_.front();
    outbox_.add_replies(change.verb.joins ? answer_join(change) : answer_leave(change));
    pending_bytes_ -= change.weight();
    if (change.verb.of_patterns && !change.verb.joins) --pending_pattern_leaves_;
    pending_.pop_front();
    release_early();
    session_.wake();
  }
}

// Returns whether the cluster has decided all of its steps.
bool Subscriber::settle(Change& change) {
  for (; change.settled_steps < change.steps.size(); ++change.settled_steps) {
    const Subscription* one = find(change.steps[change.settled_steps].handle);
    if (one == nullptr || one->error) continue;
    if (!(change.verb.joins ? one->is_registered : one->is_drained)) return false;
  }
  return true;
}

// One refused topic fails the whole command, as in Redis.
void Subscriber::note_refusal(Change& change) {
  const auto refused = std::ranges::find_if(change.steps, [this](const Step& step) {
    return subscriptions_.at(step.handle).error.has_value();
  });
  if (refused == change.steps.end()) return;
  change.error = subscriptions_.at(refused->handle).error;
  if (!change.error->starts_with("NOPERM ")) return;
  kv::Refusal refusal;
  refusal.set_reason(kv::Refusal::CHANNEL);
  refusal.set_object(refused->name);
  shared_.acl_log.add(refusal, user_name(session_.login), session_, false);
}

Bytes Subscriber::answer_join(Change& change) {
  note_refusal(change);
  std::size_t& count = change.verb.of_patterns ? session_.patterns : session_.channels;
  Bytes out = change.error ? error_line(*change.error) : Bytes();
  for (const Step& step : change.steps) {
    Subscription& one = subscriptions_.at(step.handle);
    --one.joins;
    if (!change.error) {
      if (!std::exchange(one.is_open, true)) ++count;
      write_confirmation(change.verb, &step.name, session_, out);
    } else if (!one.is_open && one.joins == 0) {
      remove(step.handle);
    }
  }
  return out;
}

Bytes Subscriber::answer_leave(const Change& change) {
  if (change.error) return error_line(*change.error);
  std::size_t& count = change.verb.of_patterns ? session_.patterns : session_.channels;
  Bytes out;
  for (const Step& step : change.steps) {
    if (const Subscription* one = find(step.handle)) {
      // If changes need several registrations, a later subscription can overtake this step. For the
      // client it then begins only after these messages, so that they keep their order.
      while (one->early_messages > 0) pop_early();
      remove(step.handle);
      --count;
    } else if (change.leaves_all) {
      continue;
    }
    write_confirmation(change.verb, &step.name, session_, out);
  }
  if (out.empty()) write_confirmation(change.verb, nullptr, session_, out);
  return out;
}

void Subscriber::release_early() {
  while (!early_.empty()) {
    const Subscription* one = find(early_handles_.front());
    if (one != nullptr && !one->is_open) return;
    pop_early();
  }
}

// The message is dropped unless its subscription is open.
void Subscriber::pop_early() {
  Subscription* one = find(early_handles_.front());
  early_handles_.pop_front();
  auto push = early_.take_first();
  if (one == nullptr) return;
  --one->early_messages;
  if (one->is_open) outbox_.add_message(std::move(push));
}

// --- ends

void Subscriber::leave_all() {
  while (!subscriptions_.empty()) remove(subscriptions_.begin()->first);
  session_.channels = session_.patterns = pending_bytes_ = pending_pattern_leaves_ = 0;
  pending_.clear();
  early_.clear();
  early_handles_.clear();
}

void Subscriber::reset() {
  leave_all();
  outbox_.clear();
}

void Subscriber::end() {
  if (std::exchange(has_ended_, true)) return;
  leave_all();
  session_.wake();
}

void Subscriber::disconnect(Refusals& kind, const std::string& reason) {
  if (!has_ended_) kind.add("closed the connection of " + session_.address + ": " + reason);
  end();
}

void Subscriber::drop_as_slow() {
  if (has_ended_) return outbox_.clear();  // There is no room even for its last messages.
  outbox_.drop_unbegun();
  disconnect(shared_.subscribers.dropped, "it read its messages too slowly");
}

}  // namespace steward::gateway
