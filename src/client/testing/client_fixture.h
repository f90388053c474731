// ClientTest runs the client of one site, signs its updates and collects its output.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>

#include "client/client.h"
#include "wire/sessions.h"

namespace steward::client {

class EchoSigner : public crypto::Signer {
 public:
  Bytes public_key() const override { return "key"; }
  Bytes sign(BytesView message) const override { return Bytes(message); }
};

// By default, the site has four servers, of which one may lie.
class ClientTest : public testing::Test {
 protected:
  static constexpr Duration kDeadline = 60s;
  static constexpr std::uint64_t kApart = 100;

  explicit ClientTest(Thresholds thresholds = {2, 3}, std::uint32_t servers = 4,
                      const Bytes& origin = {})
      : servers_(servers), client_(options(thresholds, servers, origin)) {
    for (ServerIndex i = 0; i < servers_; ++i) client_.connected(i, out_);
  }

  static Options options(Thresholds thresholds, std::uint32_t servers, const Bytes& origin) {
    Options out;
    out.client = "key";
    out.trust = Trust({SiteTrust{servers, thresholds}});
    out.max_outstanding = 3;
    out.sessions_apart = kApart;
    out.origin = origin;
    return out;
  }

  void sign_all() {
    while (!out_.to_sign.empty()) {
      SignRequest request = out_.to_sign.front();
      out_.to_sign.erase(out_.to_sign.begin());
      client_.update_signed(request.request, sign_update({}, signer_, request.update), out_);
    }
  }

  void submit(Token token = 1) {
    client_.submit("payload", token, kDeadline, out_);
    sign_all();
  }

  // What was last sent, and to whom.
  Send last_send() {
    EXPECT_FALSE(out_.sends.empty());
    const Send send = out_.sends.empty() ? Send{} : out_.sends.back();
    out_.sends.clear();
    return send;
  }

  static wire::Update update_of(const Send& send) {
    wire::Update update;
    EXPECT_TRUE(update.ParseFromString(send.message.update().update()));
    return update;
  }

  void reply(ServerIndex from, const wire::Update& update, Sequence sequence,
             const std::string& result, wire::Outcome outcome = wire::OUTCOME_EXECUTED) {
    wire::ClientMessage message;
    wire::Reply& r = *message.mutable_reply();
    r.set_client(update.client());
    r.set_session(update.session());
    r.set_timestamp(update.timestamp());
    r.set_sequence(sequence);
    r.set_result(result);
    r.set_outcome(outcome);
    r.set_origin(update.origin());
    client_.received(from, message, out_);
    sign_all();
  }

  void query_reply(ServerIndex from, std::uint64_t id, Sequence sequence,
                   const std::string& result) {
    wire::ClientMessage message;
    message.mutable_query_reply()->set_id(id);
    message.mutable_query_reply()->set_sequence(sequence);
    message.mutable_query_reply()->set_result(result);
    client_.received(from, message, out_);
  }

  // On the read that was last sent.
  void disagree() {
    const auto id = last_send().message.query().id();
    for (ServerIndex i = 0; i < servers_; ++i) query_reply(i, id, i + 1, std::to_string(i));
    client_.timer_fired(armed(50ms), out_);
    sign_all();
  }

  // The armed timer with this duration; clears the log of changes.
  TimerId armed(Duration after) {
    const auto found = std::find_if(out_.timers.rbegin(), out_.timers.rend(),
                                    [after](const auto& t) { return t.after == after; });
    EXPECT_NE(found, out_.timers.rend());
    const TimerId timer = found == out_.timers.rend() ? 0 : found->timer;
    out_.timers.clear();
    return timer;
  }

  const std::uint32_t servers_;
  EchoSigner signer_;
  Output out_;
  Client client_;
};

}  // namespace steward::client
