#include "process/member_poll.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <set>
#include <utility>

#include "net/asker.h"
#include "wire/limits.h"
#include "wire/sessions.h"

namespace steward::process {
namespace {

constexpr Duration kPatienceWhileFollowing = 2s;
// A parsed answer can take forty times its size.
constexpr std::size_t kMostAnswerBytes = 4 * limits::kMaxChangeBytes;

// A client's connection also carries the replies to that key's updates.
bool answers(const wire::ClientMessage& message, const wire::ClientMessage& question) {
  if (question.has_query()) return message.query_reply().id() == question.query().id();
  return question.has_status_request() ? message.has_status_reply() : message.has_epoch_reply();
}

}  // namespace

struct MemberPoll::Impl {
  Impl(const crypto::Ed25519Signer& key, bool is_server)
      : asker(context, {Bytes(key.copy_secret_seed().view()), is_server,
                        [this](const Bytes& member, const Bytes& frame) { hear(member, frame); },
                        [this](const Bytes& member) { awaited.erase(member); }}) {}

  void hear(const Bytes& member, const Bytes& frame) {
    if (!awaited.contains(member) || frame.size() > kMostAnswerBytes) return;
    wire::ClientMessage message;
    if (!message.ParseFromString(frame) || !answers(message, question)) return;
    awaited.erase(member);
    heard[member] = std::move(message);
  }

  boost::asio::io_context context;
  net::Asker asker;
  wire::ClientMessage question;
  std::set<Bytes> awaited;
  Answers heard;
};

MemberPoll::MemberPoll(const crypto::Ed25519Signer& key, bool is_server)
    : impl_(std::make_unique<Impl>(key, is_server)) {}
MemberPoll::~MemberPoll() = default;

MemberPoll::Answers MemberPoll::ask(const std::vector<epochs::Member>& members,
                                    const wire::ClientMessage& question, Duration timeout,
                                    const std::function<bool(const Answers&)>& is_enough) {
  Impl& poll = *impl_;
  poll.awaited.clear();
  poll.context.restart();
  poll.context.poll();  // It drops late answers, and connections that have been closed meanwhile.
  poll.context.restart();
  poll.question = question;
  for (const epochs::Member& member : members) {
    poll.awaited.insert(member.key);
    poll.asker.ask(member.key, member.address, question.SerializeAsString());
  }
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  while (!poll.awaited.empty() && !(is_enough && is_enough(poll.heard)) &&
         poll.context.run_one_until(deadline) > 0) {
  }
  return std::exchange(poll.heard, {});
}

std::map<Bytes, wire::EpochReply> MemberPoll::ask(const std::vector<epochs::Member>& members,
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

// It probes first, because an older release takes an EpochRequest for an offence.
void MemberPoll::follow(epochs::Chain& chain) {
  wire::ClientMessage probe;
  probe.mutable_query()->set_id(wire::kEpochProbeId);
  for (bool has_grown = true; has_grown;) {
    const epochs::Epoch& now = chain.current();
    const auto is_quorum = [&now](const Answers& heard) {
      std::set<Bytes> members;
      for (const auto& [member, answer] : heard) members.insert(member);
      return now.is_quorum(members);
    };
    std::vector<epochs::Member> ahead = now.members();
    const Answers heard = ask(ahead, probe, kPatienceWhileFollowing, is_quorum);
    std::erase_if(ahead, [&](const epochs::Member& one) {
      return !heard.contains(one.key) || heard.at(one.key).query_reply().epoch() <= now.number;
    });
    has_grown = false;
    for (const auto& [member, reply] : ask(ahead, chain.request(), kPatienceWhileFollowing)) {
      has_grown = chain.take(reply) || has_grown;
    }
  }
}

}  // namespace steward::process
