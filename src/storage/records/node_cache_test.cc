#include "storage/records/node_cache.h"

#include <gtest/gtest.h>

#include <cstring>

namespace steward::records {
namespace {

constexpr std::size_t kCapacity = 1 << 20;

// A link whose digest begins with the eight bytes of `head` and ends with `tail`.
Link link_at(std::uint64_t address, std::uint64_t head, char tail = 0) {
  Link link;
  link.address = address;
  std::memcpy(link.digest.bytes.data(), &head, sizeof head);
  link.digest.bytes.back() = tail;
  return link;
}

std::shared_ptr<Node> chunk(BytesView data) {
  return std::make_shared<Node>(Node{Node::Kind::kChunk, {}, Bytes(data)});
}

void expect_told_apart(const Link& cached, const Link& other) {
  NodeCache cache(kCapacity);
  const std::shared_ptr<Node> node = chunk("cached");
  cache.put(cached, node);
  EXPECT_EQ(cache.find(other), nullptr);
  EXPECT_EQ(cache.take(other), nullptr);
  EXPECT_EQ(cache.find(cached), node);
  EXPECT_EQ(cache.take(cached), node);
  EXPECT_EQ(cache.find(cached), nullptr);
}

// A client chooses its values, and so both their digests and the distance between them.
TEST(NodeCache, TellsApartNodesWhoseAddressesAndDigestsHaveTheSameSum) {
  expect_told_apart(link_at(1000, 5000), link_at(3000, 3000));
}

TEST(NodeCache, ComparesTheWholeDigest) {
  expect_told_apart(link_at(1000, 5000, 'a'), link_at(1000, 5000, 'b'));
}

TEST(NodeCache, ComparesTheWholeAddress) {
  expect_told_apart(link_at(1000, 5000), link_at(1000 + (1ULL << 40), 5000));
}

TEST(NodeCache, KeepsSeveralNodesThatHashToOneSlot) {
  NodeCache cache(kCapacity);
  for (char tail = 0; tail < 4; ++tail) cache.put(link_at(1000, 5000, tail), chunk("value"));
  for (char tail = 0; tail < 4; ++tail) EXPECT_NE(cache.find(link_at(1000, 5000, tail)), nullptr);
}

TEST(NodeCache, StaysWithinItsCapacityAndKeepsTheNewestNode) {
  NodeCache cache(kCapacity);
  for (std::uint64_t i = 0; i < 10000; ++i) {
    const std::shared_ptr<Node> node = chunk(Bytes(500, 'v'));
    cache.put(link_at(i * 501, i), node);
    ASSERT_EQ(cache.find(link_at(i * 501, i)), node);
    ASSERT_LE(cache.bytes(), kCapacity);
  }
}

}  // namespace
}  // namespace steward::records
