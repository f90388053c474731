#include "sim/attacks/attacks_quarantine.h"

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "wire/envelope.pb.h"

namespace steward::sim {
namespace {

class MisleadQuarantine final : public Strategy {
 public:
  explicit MisleadQuarantine(bool admits) : admits_(admits) {}
  std::string name() const override { return admits_ ? "end quarantines" : "prolong quarantines"; }

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    if (parcel.to != scene.self) remember(scene, parcel.message);
    wire::Introduction body;
    if (parcel.message.kind == wire::KIND_INTRODUCTION &&
        body.ParseFromString(parcel.message.body) && body.has_quarantine_answer()) {
      wire::QuarantineAnswer& answer = *body.mutable_quarantine_answer();
      answer.set_is_witness(admits_);
      answer.set_is_admitted(admits_);
      answer.set_is_unused(admits_);
      parcel.message.body = body.SerializeAsString();
      if (parcel.to.site == scene.self.site) replay(scene, parcel.to, out);
    }
    out.push_back(std::move(parcel));
  }

 private:
  static constexpr std::size_t kOldMessages = 64;
  static constexpr int kReplaysForEachAnswer = 4;

  void remember(const Scene& scene, const step::Outgoing& message) {
    if (message.kind != wire::KIND_AGREEMENT && message.kind != wire::KIND_VIEW_CHANGE) return;
    if (old_.size() < kOldMessages) return old_.push_back(message);
    if (scene.random.below(kOldMessages) == 0) old_[scene.random.below(old_.size())] = message;
  }

  // The delay lets some of them arrive just after the server has started.
  void replay(const Scene& scene, ServerId to, std::vector<Parcel>& out) {
    for (int i = 0; i < kReplaysForEachAnswer && !old_.empty(); ++i) {
      const step::Outgoing& message = old_[scene.random.below(old_.size())];
      out.push_back({to, message, scene.random.between(Duration(0), 2s)});
    }
  }

  const bool admits_;
  std::vector<step::Outgoing> old_;
};

}  // namespace

StrategyPtr mislead_quarantine(bool admits) { return std::make_unique<MisleadQuarantine>(admits); }

}  // namespace steward::sim
