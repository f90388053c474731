#include "client/connect/server_poll.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <set>
#include <utility>

namespace steward::connect {
namespace {

constexpr Duration kFollowTimeout = 2s;
// A server that floods the connection always has something ready.
constexpr int kMostReadyHandlers = 1024;

// A long chain comes in several answers, so one that was meant for an earlier request may end just
// before the links that this request asks for.
bool is_late(const wire::EpochReply& reply, const wire::EpochRequest& request) {
  return !reply.links().empty() && reply.first_link() < request.epoch();
}

}  // namespace

ServerPoll::ServerPoll(const crypto::Ed25519Signer& key, const PollOptions& options)
    : options_(options),
      context_(std::make_unique<boost::asio::io_context>()),
      asker_(*context_,
             {Bytes(key.copy_secret_seed().view()), options.is_guest,
              [this](const Bytes& from, const Bytes& frame) { on_frame(peers_.at(from), frame); },
              [this](const Bytes& to, const std::string& why) { on_failure(peers_.at(to), why); },
              [this](const Bytes& to) { on_up(peers_.at(to)); }, options.max_queue_bytes}) {}

ServerPoll::~ServerPoll() = default;

ServerPoll::Answers ServerPoll::ask(const Members& members, const wire::ClientMessage& question,
                                    Duration timeout, const std::function<bool()>& is_enough) {
  context_->restart();
  context_->poll();  // It drops late answers, and connections that have been closed meanwhile.
  send(members, question, [&question](const epochs::Member&, const wire::ClientMessage& message) {
    if (question.has_status_request()) return message.has_status_reply();
    if (question.has_founding_request()) return message.has_founding_reply();
    if (question.has_snapshot_request()) return message.has_snapshot_reply();
    return message.has_epoch_reply() && !is_late(message.epoch_reply(), question.epoch_request());
  });
  wait(Clock::now() + timeout, [&] { return has_heard_all() || (is_enough && is_enough()); });
  Answers answers;
  for (auto& [key, peer] : peers_) {
    if (peer.answer) answers[key] = std::move(*peer.answer);
  }
  close_question();
  return answers;
}

std::map<Bytes, wire::EpochReply> ServerPoll::ask(const Members& members,
                                                  const wire::EpochRequest& request,
                                                  Duration timeout) {
  wire::ClientMessage question;
  *question.mutable_epoch_request() = request;
  std::map<Bytes, wire::EpochReply> replies;
  for (auto& [member, answer] : ask(members, question, timeout)) {
    replies[member] = std::move(*answer.mutable_epoch_reply());
  }
  return replies;
}

void ServerPoll::follow(epochs::Chain& chain) {
  for (bool has_grown = true; has_grown;) {
    const epochs::Epoch& now = chain.current();
    const auto has_quorum = [this, &now] {
      std::set<Bytes> answering;
      for (const auto& [key, peer] : peers_) {
        if (peer.answer) answering.insert(key);
      }
      return now.is_quorum(answering);
    };
    wire::ClientMessage question;
    *question.mutable_epoch_request() = chain.request();
    has_grown = false;
    for (const auto& [member, answer] : ask(now.members(), question, kFollowTimeout, has_quorum)) {
      has_grown = chain.take(answer.epoch_reply()) || has_grown;
    }
  }
}

Status ServerPoll::keep_connected(const Members& members) {
  for (const epochs::Member& member : members) {
    peers_[member.key].member = member;
    if (Status kept = asker_.keep(member.key, member.address); !kept) return kept;
  }
  return {};
}

void ServerPoll::send(const Members& members, const wire::ClientMessage& question,
                      Filter is_answer) {
  close_question();
  question_ = question.SerializeAsString();
  is_answer_ = std::move(is_answer);
  for (const epochs::Member& member : members) {
    Peer& peer = peers_[member.key];
    peer.member = member;
    peer.is_awaited = true;
    asker_.ask(member.key, member.address, question_);
  }
}

void ServerPoll::close_question() {
  is_answer_ = nullptr;
  for (auto& [key, peer] : peers_) {
    peer.is_awaited = false;
    peer.first_failure.reset();
    if (!options_.keeps_last_answer) peer.answer.reset();
  }
}

void ServerPoll::wait(Clock::time_point deadline, const std::function<bool()>& is_done) {
  context_->restart();
  for (int i = 0; i < kMostReadyHandlers && context_->poll_one() > 0; ++i) {
  }
  while (!is_done() && context_->run_one_until(deadline) > 0) {
  }
}

bool ServerPoll::has_heard_all() const {
  return std::ranges::all_of(
      peers_, [](const auto& one) { return !one.second.is_awaited || one.second.first_failure; });
}

bool ServerPoll::has_heard_reachable() const {
  return std::ranges::all_of(
      peers_, [](const auto& one) { return !one.second.is_awaited || one.second.failure; });
}

void ServerPoll::on_up(Peer& peer) {
  peer.is_connected = true;
  peer.failure.reset();
  if (peer.is_awaited) asker_.ask(peer.member.key, peer.member.address, question_);
}

void ServerPoll::on_frame(Peer& peer, const Bytes& frame) {
  if (!peer.is_awaited || frame.size() > options_.max_answer_bytes) return;
  wire::ClientMessage message;
  if (!message.ParseFromString(frame) || !is_answer_(peer.member, message)) return;
  peer.is_awaited = false;
  peer.answer = std::move(message);
  peer.answered_at = Clock::now();
}

void ServerPoll::on_failure(Peer& peer, const std::string& reason) const {
  peer.is_connected = false;
  peer.failure = reason;
  if (!peer.first_failure) peer.first_failure = reason;
  if (!options_.keeps_last_answer) return;
  peer.answer.reset();
  peer.is_awaited = is_answer_ != nullptr;
}

}  // namespace steward::connect
