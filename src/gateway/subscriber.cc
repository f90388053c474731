#include "gateway/subscriber.h"

#include <algorithm>

#include "gateway/fan_out.h"
#include "service/messages/topic_limits.h"

namespace steward::gateway {
namespace {

std::size_t weight_of_topic(BytesView name) { return name.size() + 64; }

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

std::optional<SubscriptionVerb> SubscriptionVerb::of(std::string_view row_name) {
  if (!row_name.ends_with("subscribe")) return std::nullopt;
  return SubscriptionVerb{row_name, !row_name.ends_with("unsubscribe"), row_name.starts_with('p')};
}

kv::Topic SubscriptionVerb::topic(const Bytes& argument, const kv::Login& login) const {
  kv::Topic result;
  result.set_kind(of_patterns ? kv::Topic::PATTERN : kv::Topic::CHANNEL);
  result.set_name(argument);
  *result.mutable_login() = login;
  return result;
}

Subscriber::~Subscriber() {
  leave_all();
  shared_.subscribers.all.erase(this);
}

// --- commands

bool Subscriber::can_take(const SubscriptionVerb& verb, const kv::Command& command) const {
  if (batch_.empty()) return true;
  if (verb.joins != batch_.front().verb.joins) return false;
  const Topics& topics = verb.of_patterns ? patterns_ : channels_;
  return std::none_of(command.args().begin() + 1, command.args().end(), [&](const Bytes& name) {
    return topics.contains(name) && changing_.contains(topics.at(name));
  });
}

void Subscriber::take(const SubscriptionVerb& verb, const kv::Command& command,
                      std::optional<std::string> error) {
  shared_.subscribers.all.insert(this);
  if (!error) error = check_limits(verb, command);
  Change& change = batch_.emplace_back(Change{verb, std::move(error)});
  if (!change.error) {
    for (int i = 1; i < command.args_size(); ++i) {
      verb.joins ? join(change, command.args(i)) : leave(change, command.args(i));
    }
    const Topics& topics = topics_of(verb);
    while (command.args_size() == 1 && !topics.empty()) leave(change, topics.begin()->first);
  }
  batch_bytes_ += sizeof change;
  for (const Step& step : change.steps) batch_bytes_ += weight_of_topic(step.name);
  if (awaited_.empty()) finish_batch();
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
  if (shared_.subscribers.topic_bytes + added > kMaxTopicBytesOfAll) {
    return "ERR the subscriptions at this gateway would exceed 64 MiB: use another gateway";
  }
  return std::nullopt;
}

void Subscriber::join(Change& change, const Bytes& name) {
  Step& step = change.steps.emplace_back(Step{name});
  if (topics_of(change.verb).contains(name)) return;
  step.handle = shared_.fan_out->subscribe(change.verb.topic(name, session_.login), *this);
  topics_of(change.verb)[name] = step.handle;
  topic_bytes_ += weight_of_topic(name);
  shared_.subscribers.topic_bytes += weight_of_topic(name);
  changing_[step.handle] = batch_.size() - 1;
  awaited_.insert(step.handle);
}

void Subscriber::leave(Change& change, Bytes name) {
  Step& step = change.steps.emplace_back(Step{std::move(name)});
  if (!topics_of(change.verb).contains(step.name)) return;
  step.handle = topics_of(change.verb).at(step.name);
  erase_topic(change.verb, step.name);
  changing_[step.handle] = batch_.size() - 1;
  if (shared_.fan_out->unsubscribe(step.handle)) awaited_.insert(step.handle);
}

void Subscriber::erase_topic(const SubscriptionVerb& verb, const Bytes& name) {
  topics_of(verb).erase(name);
  topic_bytes_ -= weight_of_topic(name);
  shared_.subscribers.topic_bytes -= weight_of_topic(name);
}

// --- notices

bool Subscriber::is_joining(Handle handle) const {
  return changing_.contains(handle) && batch_.front().verb.joins;
}

void Subscriber::on_confirmed(Handle handle) {
  if (awaited_.erase(handle) > 0 && awaited_.empty()) finish_batch();
}

void Subscriber::on_ended(Handle handle, const std::string& error) {
  if (!is_joining(handle)) {
    shared_.subscribers.dropped.add("closed the connection of " + session_.address + ": " + error);
    return end(error);
  }
  Change& change = batch_.at(changing_.at(handle));
  if (!change.error) {
    change.error = error;
    if (error.starts_with("NOPERM ")) {
      kv::Refusal refusal;
      refusal.set_reason(kv::Refusal::CHANNEL);
      refusal.set_object(std::ranges::find(change.steps, handle, &Step::handle)->name);
      shared_.acl_log.add(refusal, user_name(session_.login), session_, false);
    }
  }
  on_confirmed(handle);
}

void Subscriber::on_message(Handle handle, const std::shared_ptr<const Push>& push) {
  if (queued_bytes() + push->weight() > kMaxQueuedBytes) return drop_as_slow();
  if (!early_.empty() || is_joining(handle)) {
    early_handles_.push_back(handle);
    return early_.add_message(push);
  }
  if (outbox_.empty()) session_.wake();
  outbox_.add_message(push);
}

void Subscriber::finish_batch() {
  Bytes replies;
  std::set<Handle> undone;
  for (const Change& change : std::exchange(batch_, {})) {
    if (change.error) {
      undo(change, undone);
      replies += error_line(*change.error);
    } else {
      confirm(change, replies);
    }
  }
  changing_.clear();
  batch_bytes_ = 0;
  outbox_.add_replies(std::move(replies));
  for (const Handle handle : std::exchange(early_handles_, {})) {
    auto push = early_.take_first();
    if (!undone.contains(handle)) outbox_.add_message(std::move(push));
  }
  session_.wake();
}

void Subscriber::confirm(const Change& change, Bytes& out) {
  std::size_t& count = change.verb.of_patterns ? session_.patterns : session_.channels;
  if (change.steps.empty()) write_confirmation(change.verb, nullptr, session_, out);
  for (const Step& step : change.steps) {
    if (step.handle != 0 && change.verb.joins) {
      ++count;
    } else if (step.handle != 0) {
      --count;
      shared_.fan_out->forget(step.handle);
    }
    write_confirmation(change.verb, &step.name, session_, out);
  }
}

void Subscriber::undo(const Change& change, std::set<Handle>& undone) {
  for (const Step& step : change.steps) {
    if (step.handle == 0) continue;
    erase_topic(change.verb, step.name);
    shared_.fan_out->forget(step.handle);
    undone.insert(step.handle);
  }
}

// --- ends

void Subscriber::leave_all() {
  for (Topics* topics : {&channels_, &patterns_}) {
    for (const auto& [name, handle] : std::exchange(*topics, {})) shared_.fan_out->forget(handle);
  }
  for (const auto& [handle, place] : std::exchange(changing_, {})) shared_.fan_out->forget(handle);
  shared_.subscribers.topic_bytes -= std::exchange(topic_bytes_, 0);
  session_.channels = session_.patterns = batch_bytes_ = 0;
  batch_.clear();
  awaited_.clear();
  early_.clear();
  early_handles_.clear();
}

void Subscriber::reset() {
  leave_all();
  outbox_.clear();
}

void Subscriber::end(std::string_view error) {
  if (std::exchange(has_ended_, true)) return;
  leave_all();
  if (!error.empty()) outbox_.add_replies(error_line(error));
  session_.wake();
}

void Subscriber::drop_as_slow() {
  if (has_ended_) return outbox_.clear();  // There is no room even for its last words.
  shared_.subscribers.dropped.add("closed the connection of " + session_.address +
                                  ": it read its messages too slowly");
  outbox_.drop_unbegun();
  end("LOST this subscriber has read its messages too slowly: subscribe again, and read faster");
}

}  // namespace steward::gateway
