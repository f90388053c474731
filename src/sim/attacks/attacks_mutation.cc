// Messages changed at random, field by field, on the level of protobuf's encoding: so every kind of
// message can be changed, and what stands inside of it (certificates, signed headers, deals).

#include <array>
#include <deque>
#include <map>
#include <utility>

#include "sim/attacks/attacks.h"
#include "sim/checks/effects.h"
#include "sim/checks/steward_words.h"
#include "wire/pace.pb.h"

namespace steward::sim {
namespace {

constexpr std::uint32_t kVarint = 0;
constexpr std::uint32_t kEightBytes = 1;
constexpr std::uint32_t kBytes = 2;

constexpr std::size_t kEightBytesSize = 8;

struct Field {
  std::uint64_t tag = 0;  // number << 3 | type
  std::uint64_t value = 0;
  Bytes bytes;
};

std::optional<std::uint64_t> read_varint(BytesView& in) {
  std::uint64_t value = 0;
  for (unsigned shift = 0; shift < 64; shift += 7) {
    if (in.empty()) return std::nullopt;
    const auto byte = static_cast<unsigned char>(in.front());
    in.remove_prefix(1);
    value |= std::uint64_t{byte & 0x7fU} << shift;
    if ((byte & 0x80U) == 0) return value;
  }
  return std::nullopt;
}

void write_varint(std::uint64_t value, Bytes& out) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(0x80 | (value & 0x7f)));
  out.push_back(static_cast<char>(value));
}

// Our messages have no other types of fields. Nullopt for what is no message.
std::optional<std::vector<Field>> parse(BytesView in) {
  std::vector<Field> fields;
  while (!in.empty()) {
    Field field;
    const auto tag = read_varint(in);
    if (!tag || *tag >> 3 == 0 || *tag >> 3 > 64) return std::nullopt;
    field.tag = *tag;
    const std::uint64_t type = field.tag & 7;
    if (type == kEightBytes && in.size() >= kEightBytesSize) {
      field.bytes = Bytes(in.substr(0, kEightBytesSize));
      in.remove_prefix(kEightBytesSize);
      fields.push_back(std::move(field));
      continue;
    }
    const auto value = read_varint(in);
    if (!value) return std::nullopt;
    field.value = *value;
    if (type != kVarint && type != kBytes) return std::nullopt;
    if (type == kBytes) {
      if (field.value > in.size()) return std::nullopt;
      field.bytes = Bytes(in.substr(0, field.value));
      in.remove_prefix(field.value);
    }
    fields.push_back(std::move(field));
  }
  return fields;
}

Bytes encode(const std::vector<Field>& fields) {
  Bytes out;
  for (const Field& field : fields) {
    write_varint(field.tag, out);
    if ((field.tag & 7) == kVarint) {
      write_varint(field.value, out);
    } else if ((field.tag & 7) == kEightBytes) {
      out += field.bytes;
    } else {
      write_varint(field.bytes.size(), out);
      out += field.bytes;
    }
  }
  return out;
}

std::uint64_t other_number(std::uint64_t value, Random& random) {
  const std::array<std::uint64_t, 7> others = {
      value + 1, value - 1, 0, ~0ULL, value + 128, random.below(16), random.next()};
  return others[random.below(others.size())];
}

void change_raw(Bytes& bytes, Random& random) {
  const std::uint64_t choice = random.below(4);
  if (bytes.empty() || choice == 0) {
    bytes.push_back(static_cast<char>(random.below(256)));
  } else if (choice == 1) {
    bytes.resize(random.below(bytes.size()));
  } else {
    char& one = bytes[random.below(bytes.size())];
    one = static_cast<char>(one ^ static_cast<char>(1 + random.below(255)));
  }
}

void change(Bytes& message, Random& random);

// Left out, said twice, exchanged with another of its kind, or of another value; with `inside`,
// mostly in something that it holds.
void change_at(std::vector<Field>& fields, std::size_t place, bool inside, Random& random) {
  const auto at = fields.begin() + static_cast<std::ptrdiff_t>(place);
  const std::uint64_t choice = random.below(8);
  if (choice == 0) {
    fields.erase(at);
  } else if (choice == 1) {
    fields.insert(at, Field(*at));
  } else if (choice == 2) {
    Field& other = fields[random.below(fields.size())];
    if (other.tag == at->tag) std::swap(other, *at);
  } else if ((at->tag & 7) == kVarint) {
    at->value = other_number(at->value, random);
  } else if ((at->tag & 7) == kEightBytes) {
    at->bytes[random.below(kEightBytesSize)] ^= 1;
  } else if (!inside || random.below(3) == 0) {
    change_raw(at->bytes, random);
  } else {
    change(at->bytes, random);
  }
}

void change(Bytes& message, Random& random) {
  auto fields = parse(message);
  if (!fields || fields->empty()) return change_raw(message, random);
  change_at(*fields, random.below(fields->size()), true, random);
  message = encode(*fields);
}

class Mutate final : public Strategy {
 public:
  explicit Mutate(std::uint32_t one_in) : one_in_(one_in) {}
  std::string name() const override { return "mutate"; }

  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    if (parcel.to != scene.self) {
      remember(parcel.message);
      if (scene.random.below(one_in_) == 0) {
        spoil(scene, parcel.message);
        if (scene.random.below(4) == 0) out.push_back(unasked(scene, parcel));
      }
    }
    out.push_back(std::move(parcel));
  }
  std::optional<wire::ClientMessage> answer(const Scene& scene,
                                            wire::ClientMessage answer) override {
    if (scene.random.below(one_in_) != 0) return answer;
    Bytes bytes = answer.SerializeAsString();
    change(bytes, scene.random);
    wire::ClientMessage changed;
    if (!changed.ParseFromString(bytes)) return std::nullopt;
    return changed;
  }

 private:
  static constexpr std::size_t kRemembered = 32;

  void remember(const step::Outgoing& message) {
    auto& earlier = earlier_[message.kind];
    earlier.push_back(message);
    if (earlier.size() > kRemembered) earlier.pop_front();
  }

  // A correct server rarely announces a stop or takes a detour, so mutation alone would miss both.
  static Parcel unasked(const Scene& scene, const Parcel& parcel) {
    Parcel result{parcel.to, {}};
    if (parcel.to.site == scene.self.site || scene.random.below(4) == 0) {
      wire::PaceMessage pace;
      pace.mutable_condition()->set_is_leaving(true);
      result.message.kind = wire::KIND_PACE;
      result.message.body = pace.SerializeAsString();
      return result;
    }
    wire::Detour detour;
    detour.set_site(static_cast<SiteId>(scene.random.below(scene.config.sites.size())));
    detour.set_server(parcel.to.server);
    detour.set_kind(static_cast<std::uint32_t>(parcel.message.kind));
    detour.set_body(parcel.message.body);
    if (parcel.message.attachment) detour.set_attachment(parcel.message.attachment->encoded);
    result.message.kind = wire::KIND_DETOUR;
    result.message.sign = true;
    result.message.body = detour.SerializeAsString();
    return result;
  }

  void spoil(const Scene& scene, step::Outgoing& message) const {
    const std::uint64_t choice = scene.random.below(4);
    if (choice == 0) {
      const auto& earlier = earlier_.at(message.kind);
      message = earlier[scene.random.below(earlier.size())];
    } else if (choice == 1 && !aggregated_round_in(message).empty()) {
      change_round(scene, message);
    } else if (choice == 1 && message.attachment) {
      change_batch(scene, message);
    } else {
      change(message.body, scene.random);
    }
  }

  // The batches of an aggregated round are dropped, doubled, exchanged or changed under a fitting
  // root.
  static void change_round(const Scene& scene, step::Outgoing& message) {
    std::vector<wire::BatchPtr> batches = aggregated_round_in(message);
    const std::uint64_t choice = scene.random.below(4);
    const std::size_t place = scene.random.below(batches.size());
    if (choice == 0) batches.erase(batches.begin() + static_cast<std::ptrdiff_t>(place));
    if (choice == 1) batches.push_back(batches[place]);
    if (choice == 2) std::swap(batches[place], batches.back());
    if (choice == 3) {
      step::Outgoing one;
      one.attachment = batches[place];
      change_batch(scene, one);
      batches[place] = one.attachment;
    }
    put_round(batches, hierarchy_in(message)->pre_prepare().sequence(), message);
  }

  // Items dropped, doubled, exchanged or changed, with the digest that fits.
  static void change_batch(const Scene& scene, step::Outgoing& message) {
    std::vector<Bytes> items = message.attachment->items;
    const std::uint64_t choice = scene.random.below(4);
    if (items.empty()) return;
    const std::size_t place = scene.random.below(items.size());
    if (choice == 0) items.erase(items.begin() + static_cast<std::ptrdiff_t>(place));
    if (choice == 1) items.push_back(items[place]);
    if (choice == 2) std::swap(items[place], items.back());
    if (choice == 3) change(items[place], scene.random);
    message.attachment = wire::make_batch(std::move(items));
    auto body = agreement_in(message);
    const Bytes digest = message.attachment->digest.str();
    if (body && body->has_pre_prepare()) body->mutable_pre_prepare()->set_digest(digest);
    if (body && body->has_committed()) body->mutable_committed()->set_digest(digest);
    if (body) put_agreement(*body, message);
  }

  const std::uint32_t one_in_;
  std::map<wire::Kind, std::deque<step::Outgoing>> earlier_;
};

}  // namespace

void change_somewhere(Bytes& message, Random& random) { change(message, random); }

void pad_somewhere(Bytes& message, Random& random) {
  constexpr std::size_t kPaddingBytes = 20 << 10;  // more than any field that is not a message
  auto fields = parse(message).value_or(std::vector<Field>());
  std::vector<Field*> nested;
  for (Field& field : fields) {
    if ((field.tag & 7) == kBytes && parse(field.bytes)) nested.push_back(&field);
  }
  if (nested.empty() || random.below(4) == 0) {
    message += padding(kPaddingBytes);
    return;
  }
  pad_somewhere(nested[random.below(nested.size())]->bytes, random);
  message = encode(fields);
}

std::size_t count_fields(const Bytes& message) {
  const auto fields = parse(message);
  if (!fields) return 0;
  std::size_t count = fields->size();
  for (const Field& field : *fields) count += count_fields(field.bytes);
  return count;
}

void change_field(Bytes& message, std::size_t which, Random& random) {
  auto fields = parse(message);
  for (std::size_t place = 0; fields && place < fields->size(); ++place) {
    Bytes& held = (*fields)[place].bytes;
    const std::size_t inside = count_fields(held);
    if (which > inside) {
      which -= 1 + inside;
      continue;
    }
    if (which == 0) {
      change_at(*fields, place, false, random);
    } else {
      change_field(held, which - 1, random);
    }
    message = encode(*fields);
    return;
  }
}

StrategyPtr mutate(std::uint32_t one_in) { return std::make_unique<Mutate>(one_in); }

std::vector<StrategyPtr> draw_strategies(const ClusterConfig& config,
                                         const crypto::KeyDirectory& keys, Random& random) {
  if (config.wide == WideProtocol::kSteward) return draw_steward_strategies(config, keys, random);
  const Duration patience = config.timeouts.view_change;
  const auto draw = [&]() -> StrategyPtr {
    switch (random.below(24)) {
      case 0:
        return mute();
      case 1:
        return silent_leader();
      case 2:
      case 3:
        return equivocate();
      case 4:
        return delay_proposals(random.between(Duration(0), patience));
      case 5:
        return withhold_bodies();
      case 6:
      case 7:
        return forge_view_changes();
      case 8:
        return flood(static_cast<std::uint32_t>(1 + random.below(4)));
      case 9:
        return censor_client(keys.clients[random.below(keys.clients.size())]);
      case 10:
        return censor_site(static_cast<SiteId>(random.below(config.sites.size())));
      case 11:
        return poison_shares();
      case 12:
        return lie_in_transfer();
      case 13:
        return withhold_site_data();
      case 14:
        return accuse_falsely();
      case 15:
        return withhold_state();
      case 16:
      case 17:
        return forge_certificates();
      case 18:
      case 19:
        return override_proposals(false);
      case 20:
        return override_proposals(true);
      case 21:
        return usurp();
      case 22:
        return forward_forgeries();
      default:
        return mutate(static_cast<std::uint32_t>(1 + random.below(20)));
    }
  };
  std::vector<StrategyPtr> strategies;
  for (std::uint64_t left = 1 + random.below(3); left > 0; --left) strategies.push_back(draw());
  if (random.below(2) == 0) strategies.push_back(lie_to_clients());
  if (random.below(2) == 0) strategies.push_back(lie_in_renewal());
  if (random.below(4) == 0) strategies.push_back(wait_for_ever(random.below(2) == 0));
  if (random.below(4) == 0) strategies.push_back(lie_in_transfer());
  Random apart = random;  // so that this shifts nobody's numbers
  if (apart.below(4) == 0) {
    strategies.push_back(anything_as_anything(static_cast<std::uint32_t>(1 + apart.below(16))));
  }
  draw_effect_strategies(config, apart.fork(), strategies);
  return strategies;
}

}  // namespace steward::sim
