#include "net/bodies/find_bodies.h"

#include "common/varint.h"
#include "net/bodies/body_exchange.h"
#include "wire/client.pb.h"
#include "wire/envelope.pb.h"

namespace steward::bodies {
namespace {

constexpr int kMaxDepth = 24;
constexpr std::size_t kClientKeyBytes = 32;

// The wire types of protobuf that Steward's messages use.
constexpr std::uint64_t kVarint = 0;
constexpr std::uint64_t kFixed64 = 1;
constexpr std::uint64_t kDelimited = 2;

struct LargeField {
  std::uint64_t number = 0;
  BytesView content;
};

// The result is also empty if `bytes` is no protobuf message.
std::vector<LargeField> large_fields(BytesView bytes) {
  std::vector<LargeField> fields;
  while (!bytes.empty()) {
    const std::uint64_t tag = take_number(bytes);
    const std::uint64_t type = tag & 7;
    if (tag >> 3 == 0 || type > kDelimited) return {};
    const std::uint64_t size = type == kFixed64 ? 8 : take_number(bytes);
    if (type == kVarint) continue;
    if (size > bytes.size()) return {};
    if (size >= kLeastBodyBytes) fields.push_back({tag >> 3, bytes.substr(0, size)});
    bytes.remove_prefix(size);
  }
  return fields;
}

bool begins_with(BytesView bytes, std::uint64_t field, std::uint64_t type, std::uint64_t number) {
  if (take_number(bytes) != (field << 3 | type)) return false;
  return take_number(bytes) == number;
}

// The search ends at an update. If it went on to the values, the traffic on a link would show
// whether two clients have written the same one.
bool is_update(BytesView bytes, const std::vector<LargeField>& fields) {
  return begins_with(bytes, wire::Update::kClientFieldNumber, kDelimited, kClientKeyBytes) &&
         fields.front().number == wire::Update::kPayloadFieldNumber;
}

// NOLINTNEXTLINE(misc-no-recursion): kMaxDepth bounds it.
void collect(BytesView bytes, int depth, std::vector<BytesView>& found) {
  const std::vector<LargeField> fields = large_fields(bytes);
  if (fields.empty() || depth == kMaxDepth || is_update(bytes, fields)) {
    return found.push_back(bytes);
  }
  for (const LargeField& field : fields) {
    const BytesView before(bytes.data(), field.content.data());
    if (before.size() >= kLeastBodyBytes) found.push_back(before);
    collect(field.content, depth + 1, found);
    bytes.remove_prefix(before.size() + field.content.size());
  }
  if (bytes.size() >= kLeastBodyBytes) found.push_back(bytes);
}

}  // namespace

// The receiver of a state already asks for each part, and those parts would displace all updates.
std::vector<BytesView> find_bodies(BytesView frame) {
  const auto is_of = [frame](wire::Kind kind) {
    return begins_with(frame, wire::Envelope::kKindFieldNumber, kVarint,
                       static_cast<std::uint64_t>(kind));
  };
  std::vector<BytesView> found;
  if (frame.size() < kLeastBodyBytes || is_of(wire::KIND_STATE) ||
      is_of(wire::KIND_STATE_REQUEST)) {
    return found;
  }
  collect(frame, 0, found);
  return found;
}

}  // namespace steward::bodies
