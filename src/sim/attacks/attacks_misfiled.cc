// How servers say the right thing in the wrong place: whatever they have ever said or heard, as any
// kind of message, at any time.

#include <map>
#include <utility>

#include "sim/attacks/attacks.h"
#include "wire/schema.h"

namespace steward::sim {
namespace {

// One combination after the other, from one that the seed draws: what was said, under which kind,
// signed or not, as it was or with one of its fields changed.
class AnythingAsAnything final : public Strategy {
 public:
  explicit AnythingAsAnything(std::uint32_t one_in) : one_in_(one_in) {}
  std::string name() const override { return "anything as anything"; }

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    const ServerId to = parcel.to;
    if (to != scene.self) remember(scene, parcel.message);
    out.push_back(std::move(parcel));
    if (to == scene.self || scene.random.below(one_in_) != 0) return;
    if (!turn_) turn_ = scene.random.below(1 << 20);
    out.push_back({to, next(scene)});
  }

  // Others' words it says in its own name.
  Frame receive(const Scene& scene, ServerId /*from*/, Frame frame) override {
    wire::Envelope envelope;
    if (scene.random.below(one_in_) != 0 || !envelope.ParseFromString(*frame)) return frame;
    step::Outgoing heard;
    heard.kind = envelope.kind();
    heard.body = envelope.body();
    heard.sign = !envelope.signature().empty();
    if (auto batch = wire::decode_batch(envelope.attachment())) heard.attachment = *batch;
    remember(scene, heard);
    return frame;
  }

 private:
  static constexpr std::size_t kOfEach = 4;

  struct Remembered {
    std::uint64_t seen = 0;
    std::vector<step::Outgoing> some;
  };

  // Of each content some of all that there were, so that the oldest stay long.
  void remember(const Scene& scene, const step::Outgoing& message) {
    Remembered& all = said_[{message.kind, wire::first_field(message.body)}];
    ++all.seen;
    if (all.some.size() < kOfEach) {
      all.some.push_back(message);
    } else if (const std::uint64_t place = scene.random.below(all.seen); place < kOfEach) {
      all.some[place] = message;
    }
  }

  step::Outgoing next(const Scene& scene) {
    std::uint64_t turn = (*turn_)++;
    const auto take = [&turn](std::uint64_t choices) {
      return std::exchange(turn, turn / choices) % choices;
    };
    const std::uint64_t how = take(4);
    auto said = said_.begin();
    std::advance(said, take(said_.size()));
    const std::vector<step::Outgoing>& some = said->second.some;
    step::Outgoing message = some[scene.random.below(some.size())];
    // Again as it was; with a field changed; as another kind; both.
    if (how % 2 == 1) {
      const std::size_t fields = count_fields(message.body);
      if (fields > 0) change_field(message.body, turn % fields, scene.random);
    }
    if (how >= 2) {
      message.kind = static_cast<wire::Kind>(take(std::uint64_t{wire::Kind_MAX} + 1));
      message.sign = take(2) == 0;
    }
    return message;
  }

  const std::uint32_t one_in_;
  std::map<std::pair<wire::Kind, std::uint32_t>, Remembered> said_;
  std::optional<std::uint64_t> turn_;
};

}  // namespace

StrategyPtr anything_as_anything(std::uint32_t one_in) {
  return std::make_unique<AnythingAsAnything>(one_in);
}

}  // namespace steward::sim
