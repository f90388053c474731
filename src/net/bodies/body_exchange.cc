#include "net/bodies/body_exchange.h"

#include <map>
#include <utility>

#include "common/probe.h"
#include "net/bodies/find_bodies.h"
#include "net/bodies/receiver.h"
#include "net/bodies/sender.h"

namespace steward::bodies {

struct BodyExchange::Parts {
  Parts(ServerId id, const Options& given) : self(id), options(given) {}

  Sender& sender_to(ServerId peer) {
    return senders.try_emplace(peer, peer, options, store).first->second;
  }
  std::vector<BodyPtr> learn(Duration now, ServerId from, const std::vector<BytesView>& places);
  // These return false for a malformed content.
  bool dispatch(Duration now, ServerId from, Type type, BytesView content, Output& out);
  bool on_names(Duration now, ServerId from, Type type, BytesView content, Output& out);
  bool on_number(Duration now, ServerId from, Type type, BytesView content, Output& out);

  const ServerId self;
  const Options options;
  BodyStore store{options.buffer_bytes};
  Receiver receiver{self, options, store};
  std::map<ServerId, Sender> senders;
};

std::vector<BodyPtr> BodyExchange::Parts::learn(Duration now, ServerId from,
                                                const std::vector<BytesView>& places) {
  std::vector<BodyPtr> bodies;
  bodies.reserve(places.size());
  for (const BytesView place : places) {
    receiver.on_body(now, from, bodies.emplace_back(store.add(now, place, from)), false);
  }
  return bodies;
}

bool BodyExchange::Parts::dispatch(Duration now, ServerId from, Type type, BytesView content,
                                   Output& out) {
  if (from.site == self.site && type != Type::kRequest && type != Type::kBody) return false;
  switch (type) {
    case Type::kOffer:
      receiver.on_offer(from, content);
      return true;
    case Type::kBody:
      if (content.size() < kLeastBodyBytes) return false;
      receiver.on_body(now, from, store.add(now, content, from), true);
      return true;
    case Type::kRequest:
    case Type::kRefusal:
      return on_names(now, from, type, content, out);
    case Type::kMark:
    case Type::kSeen:
    case Type::kProbe:
    case Type::kServed:
      return on_number(now, from, type, content, out);
  }
  return false;
}

bool BodyExchange::Parts::on_names(Duration now, ServerId from, Type type, BytesView content,
                                   Output& out) {
  const auto names = read_names(content);
  if (!names) return false;
  if (type == Type::kRefusal) {
    receiver.on_refusal(now, from, *names);
  } else if (from.site == self.site) {
    receiver.on_claim(now, from, *names);
  } else {
    sender_to(from).on_request(now, *names, out);
  }
  return true;
}

bool BodyExchange::Parts::on_number(Duration now, ServerId from, Type type, BytesView content,
                                    Output& out) {
  const auto number = read_number(content);
  if (!number) return false;
  if (type == Type::kMark) out.sends.push_back({from, encode(Type::kSeen, *number)});
  if (type == Type::kSeen) sender_to(from).on_seen(now, *number);
  if (type == Type::kProbe) out.sends.push_back({from, encode(Type::kServed, *number), true});
  if (type == Type::kServed) receiver.on_served(now, from, *number);
  return true;
}

BodyExchange::BodyExchange(ServerId self, const Options& options)
    : parts_(std::make_unique<Parts>(self, options)) {}

BodyExchange::~BodyExchange() = default;

void BodyExchange::send(Duration now, ServerId to, FramePtr frame, Output& out) {
  const std::vector<BytesView> places = find_bodies(*frame);
  // A body needs room for its header.
  if (places.empty() || places.front().size() > limits::kMaxFrameBytes - kHeaderBytes) {
    return out.sends.push_back({to, std::move(frame)});
  }
  const std::vector<BodyPtr> bodies = parts_->learn(now, parts_->self, places);
  std::vector<BodyPtr> introduced = bodies;
  std::erase_if(introduced, [now](const BodyPtr& body) {
    return body->known_since() < now || !body->copies().empty();
  });
  parts_->sender_to(to).send(now, std::move(frame), places, bodies, out);
  // A forwarded update returns in a proposal, and then need not cross a slow link again.
  for (const BodyPtr& body : introduced) {
    if (!body->copies().at(to).is_offered) continue;
    probe<"a server gives its site a body that it offers to another">();
    out.sends.push_back({parts_->self, encode(Type::kBody, body->bytes())});
  }
  parts_->receiver.advance(now, out);
}

void BodyExchange::observe(Duration now, ServerId from, BytesView frame, Output& out) {
  if (!parts_->learn(now, from, find_bodies(frame)).empty()) parts_->receiver.advance(now, out);
}

void BodyExchange::receive(Duration now, ServerId from, BytesView frame, Output& out) {
  if (frame.size() < kHeaderBytes ||
      !parts_->dispatch(now, from, static_cast<Type>(frame[1]), frame.substr(kHeaderBytes), out)) {
    return parts_->receiver.on_malformed(from);
  }
  parts_->receiver.advance(now, out);
}

bool BodyExchange::needs_ticks() const { return parts_->receiver.is_waiting(); }

void BodyExchange::tick(Duration now, Output& out) { parts_->receiver.advance(now, out); }

PeerFlow BodyExchange::flow(Duration now, ServerId peer) const {
  PeerFlow flow;
  const auto sender = parts_->senders.find(peer);
  if (sender != parts_->senders.end()) sender->second.describe(now, flow);
  parts_->receiver.describe(peer, flow);
  return flow;
}

void BodyExchange::check_invariants() const {
  parts_->store.check_invariants();
  parts_->receiver.check_invariants();
}

}  // namespace steward::bodies
