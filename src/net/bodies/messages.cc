#include "net/bodies/messages.h"

#include <algorithm>

namespace steward::bodies {
namespace {

constexpr std::size_t kLengthBytes = 4;
constexpr std::size_t kNameBytes = kLengthBytes + sizeof(crypto::Digest);

void append_name(Bytes& out, const Name& name) {
  append_u32(out, name.size);
  out += name.digest.view();
}

std::optional<Name> take_name(BytesView& in) {
  if (in.size() < kNameBytes) return std::nullopt;
  Name name{read_u32(in, 0), {}};
  std::ranges::copy(in.substr(kLengthBytes, name.digest.bytes.size()), name.digest.bytes.begin());
  in.remove_prefix(kNameBytes);
  return name.size < kLeastBodyBytes ? std::nullopt : std::optional(name);
}

std::optional<BytesView> take_literal(BytesView& in) {
  if (in.size() < kLengthBytes || read_u32(in, 0) > in.size() - kLengthBytes) return std::nullopt;
  const BytesView literal = in.substr(kLengthBytes, read_u32(in, 0));
  in.remove_prefix(kLengthBytes + literal.size());
  return literal;
}

}  // namespace

Name name_of(BytesView body) {
  return {static_cast<std::uint32_t>(body.size()), crypto::sha256(body)};
}

std::size_t Offer::frame_bytes() const {
  std::size_t bytes = 0;
  for (const BytesView literal : literals) bytes += literal.size();
  for (const Name& name : names) bytes += name.size;
  return bytes;
}

FramePtr encode(Type type, BytesView content) {
  auto frame = std::make_shared<Bytes>(Bytes{kFrameTag, static_cast<char>(type)});
  frame->append(content);
  return frame;
}

FramePtr encode(Type type, std::uint64_t number) {
  Bytes content;
  append_u64(content, number);
  return encode(type, content);
}

FramePtr encode(Type type, const std::vector<Name>& names) {
  Bytes content;
  for (const Name& name : names) append_name(content, name);
  return encode(type, content);
}

FramePtr encode_offer(BytesView frame, const std::vector<BytesView>& bodies,
                      const std::vector<Name>& names) {
  Bytes content;
  for (std::size_t i = 0; i < bodies.size(); ++i) {
    const BytesView literal(frame.data(), bodies[i].data());
    append_framed(content, literal);
    append_name(content, names[i]);
    frame.remove_prefix(literal.size() + bodies[i].size());
  }
  append_framed(content, frame);
  return encode(Type::kOffer, content);
}

std::optional<std::uint64_t> read_number(BytesView content) {
  if (content.size() != sizeof(std::uint64_t)) return std::nullopt;
  return read_u64(content, 0);
}

std::optional<std::vector<Name>> read_names(BytesView content) {
  std::vector<Name> names;
  while (!content.empty()) {
    const std::optional<Name> name = take_name(content);
    if (!name || names.size() == kMaxNames) return std::nullopt;
    names.push_back(*name);
  }
  return names;
}

std::optional<Offer> read_offer(BytesView content) {
  Offer offer;
  while (true) {
    const std::optional<BytesView> literal = take_literal(content);
    if (!literal) return std::nullopt;
    offer.literals.push_back(*literal);
    if (content.empty()) break;
    const std::optional<Name> name = take_name(content);
    if (!name || offer.names.size() == kMaxNames) return std::nullopt;
    offer.names.push_back(*name);
  }
  if (offer.names.empty() || offer.frame_bytes() > limits::kMaxFrameBytes) return std::nullopt;
  return offer;
}

}  // namespace steward::bodies
