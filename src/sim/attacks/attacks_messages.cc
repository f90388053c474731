#include "sim/attacks/attacks_messages.h"

#include <memory>
#include <string>

#include "common/probe.h"
#include "service/messages/messages.pb.h"
#include "service/request/kv.pb.h"
#include "wire/signals.h"

namespace steward::sim {
namespace {

class MisleadFollowers final : public Strategy {
 public:
  std::string name() const override { return "mislead followers"; }

  std::optional<wire::ClientMessage> answer(const Scene& scene,
                                            wire::ClientMessage answer) override {
    if (answer.has_reply()) falsify(*answer.mutable_reply()->mutable_result());
    if (!answer.has_query_reply()) return answer;
    wire::QueryReply& reply = *answer.mutable_query_reply();
    if (!wire::SignalWait::of(reply.id())) {
      falsify(*reply.mutable_result());
      return answer;
    }
    const std::uint64_t choice = scene.random.below(8);
    if (choice < 3) return std::nullopt;
    if (choice == 3) reply.set_result(wire::encode_signal(0));
    if (choice == 4) reply.set_result(wire::encode_signal(wire::decode_signal(reply.result()) + 3));
    if (choice == 5) reply.set_result(wire::encode_signal(wire::SignalWait::kMaxValue));
    if (choice == 6) reply.set_sequence(reply.sequence() + 1'000'000);
    return answer;
  }

 private:
  static void falsify(Bytes& result) {
    kv::Response response;
    kv::MessagesResponse inner;
    if (!response.ParseFromString(result) || !inner.ParseFromString(response.messages()) ||
        inner.page().deliveries().empty()) {
      return;
    }
    probe<"Byzantine server falsifies a page of messages">();
    falsify(*inner.mutable_page());
    response.set_messages(inner.SerializeAsString());
    result = response.SerializeAsString();
  }

  static void falsify(kv::LogPage& page) {
    auto& deliveries = *page.mutable_deliveries();
    const kv::Delivery first = deliveries[0];
    const std::uint64_t choice = Random(page.next()).below(7);
    if (choice == 0) deliveries[0].mutable_message()->set_value("@forged");
    if (choice == 1) deliveries.RemoveLast();
    if (choice == 2) *deliveries.Add() = first;
    if (choice == 3) {
      deliveries[0].mutable_message()->Swap(deliveries.rbegin()->mutable_message());
    }
    if (choice == 4) page.set_next(page.next() + 2);
    if (choice == 5) *page.mutable_revoked() = first.subscriptions();
    if (choice == 6) page.set_is_lost(true);
  }
};

}  // namespace

StrategyPtr mislead_followers() { return std::make_unique<MisleadFollowers>(); }

}  // namespace steward::sim
