#include "net/frame_codec.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "crypto/sha256.h"
#include "net/test_cluster.h"
#include "wire/limits.h"

namespace steward::net {
namespace {

std::shared_ptr<const Bytes> as_shared_frame(Bytes frame) {
  return std::make_shared<const Bytes>(std::move(frame));
}

Bytes incompressible_bytes(std::size_t size) {
  Bytes out = "r";
  while (out.size() < size) out += crypto::sha256(std::to_string(out.size())).view();
  return out.substr(0, size);
}

// They shrink to about a sixth.
Bytes json_records(std::size_t size) {
  Bytes out;
  while (out.size() < size) {
    const std::string id = to_hex(crypto::sha256(std::to_string(out.size())).view().substr(0, 12));
    out += R"({"id":")" + id + R"(","role":"viewer","region":"eu-west","enabled":true})";
  }
  return out.substr(0, size);
}

// A compressed frame of blocks that each repeat an 'x'.
struct HandMadeFrame {
  std::size_t stated_bytes = 0;
  std::size_t blocks = 1;
  std::size_t block_bytes = 0;
  char window = 0x38;  // 128 KiB

  Bytes unpadded() const {
    Bytes out = Bytes(1, kCompressedTag) + "\x28\xb5\x2f\xfd\x80" + window;
    const auto append = [&out](std::size_t number, std::size_t bytes) {
      for (std::size_t i = 0; i < bytes; ++i) out += static_cast<char>(number >> (8 * i));
    };
    append(stated_bytes, 4);
    for (std::size_t i = 1; i <= blocks; ++i) {
      append(block_bytes << 3U | (i == blocks ? 3U : 2U), 3);
      out += 'x';
    }
    return out;
  }
  Bytes padded() const {
    Bytes out = unpadded();
    out.resize(std::max(out.size(), stated_bytes / kMaxExpansion), '\0');
    return out;
  }
};

TEST(FrameCodec, FramesOfAllSizesSurviveTheRoundTrip) {
  FrameCodec sender;
  FrameCodec receiver;
  for (const std::size_t size :
       {kLeastCompressedBytes, std::size_t{70'001}, std::size_t{900'000}}) {
    const auto frame = as_shared_frame(json_records(size));
    const auto compressed = sender.compress(frame);
    EXPECT_LT(compressed->size(), size * 2 / 3);
    EXPECT_TRUE(receiver.expand(*compressed) == *frame);
    EXPECT_TRUE(*FrameCodec().compress(frame) == *compressed);
  }
}

TEST(FrameCodec, SmallAndIncompressibleFramesStayAsTheyAre) {
  FrameCodec codec;
  for (const Bytes& bytes : {Bytes(), Bytes(kLeastCompressedBytes - 1, 'x'),
                             incompressible_bytes(600), incompressible_bytes(300'000)}) {
    const auto frame = as_shared_frame(bytes);
    EXPECT_EQ(codec.compress(frame).get(), frame.get());
  }
}

TEST(FrameCodec, ABroadcastIsCompressedOnce) {
  FrameCodec codec;
  const auto frame = as_shared_frame(json_records(5000));
  const auto first = codec.compress(frame);
  codec.compress(as_shared_frame("a vote"));
  EXPECT_EQ(codec.compress(frame).get(), first.get());
}

TEST(FrameCodec, TheLargestFrameIsPaddedToTheLimitOfExpansion) {
  FrameCodec codec;
  const auto frame = as_shared_frame(Bytes(limits::kMaxFrameBytes, 'x'));
  const auto compressed = codec.compress(frame);
  EXPECT_EQ(compressed->size(), limits::kMaxFrameBytes / kMaxExpansion);
  EXPECT_TRUE(codec.expand(*compressed) == *frame);
}

TEST(FrameCodec, RejectsABombThatIsNotPadded) {
  FrameCodec codec;
  const HandMadeFrame bomb{1 << 20, 16, 64 << 10};
  EXPECT_FALSE(codec.expand(bomb.unpadded()).has_value());
  EXPECT_TRUE(codec.expand(bomb.padded()) == Bytes(1 << 20, 'x'));
}

TEST(FrameCodec, RejectsMoreThanTheLargestFrame) {
  const HandMadeFrame bomb{limits::kMaxFrameBytes + (64 << 10), 257, 64 << 10};
  EXPECT_FALSE(FrameCodec().expand(bomb.padded()).has_value());
}

TEST(FrameCodec, RejectsAWrongSizeAndTinyBlocks) {
  FrameCodec codec;
  EXPECT_FALSE(codec.expand(HandMadeFrame{4096, 1, 4095}.padded()).has_value());
  EXPECT_FALSE(codec.expand(HandMadeFrame{4096, 1, 4097}.padded()).has_value());
  EXPECT_FALSE(codec.expand(HandMadeFrame{4096, 64, 64}.padded()).has_value());
  EXPECT_TRUE(codec.expand(HandMadeFrame{4096, 1, 4096}.padded()).has_value());
}

// A decoder that allocates windows refuses this one of 1 GiB.
TEST(FrameCodec, NeedsNoWindow) {
  const HandMadeFrame frame{4096, 1, 4096, '\xa0'};
  EXPECT_TRUE(FrameCodec().expand(frame.padded()) == Bytes(4096, 'x'));
}

TEST(FrameCodec, RejectsTruncatedFramesAndTrailingBytes) {
  FrameCodec codec;
  for (const Bytes& frame : {json_records(4000), Bytes(4000, 'x')}) {
    const Bytes whole = *codec.compress(as_shared_frame(frame));
    for (std::size_t size = 0; size < whole.size(); ++size) {
      EXPECT_FALSE(codec.expand(whole.substr(0, size)).has_value()) << size;
    }
    EXPECT_FALSE(codec.expand(whole + '\0').has_value());
    EXPECT_FALSE(codec.expand(whole + whole.substr(1)).has_value());
    EXPECT_TRUE(codec.expand(whole) == frame);
  }
  Bytes with_other_padding = HandMadeFrame{4096, 1, 4096}.padded();
  with_other_padding.back() = 'x';
  EXPECT_FALSE(codec.expand(with_other_padding).has_value());
}

class CompressionOverLinks : public testing::Test {
 protected:
  static constexpr ServerId kSender{0, 0};
  static constexpr ServerId kNeighbour{0, 1};
  static constexpr ServerId kRemote{1, 0};

  void start(ServerId id, bool compresses) {
    LinksOptions options = cluster_.options(id);
    options.compresses = compresses;
    servers_.try_emplace(id, options);
  }
  TestServer& at(ServerId id) { return servers_.at(id); }
  bool connect(ServerId one, ServerId other) {
    return eventually(
        [&] { return at(one).connected_with(other) && at(other).connected_with(one); });
  }
  bool compress(ServerId one, ServerId other) {
    return eventually(
        [&] { return at(one).peer(other).is_compressing && at(other).peer(one).is_compressing; });
  }
  bool crosses(ServerId from, ServerId to, const Bytes& frame) {
    at(from).send(to, frame);
    return eventually([&] { return std::ranges::count(at(to).frames_from(from), frame) > 0; });
  }

  TestCluster cluster_{{2, 1}};
  std::map<ServerId, TestServer> servers_;
};

TEST_F(CompressionOverLinks, OnlyFramesBetweenSitesShrink) {
  for (const ServerId id : {kSender, kNeighbour, kRemote}) start(id, true);
  ASSERT_TRUE(compress(kSender, kRemote) && connect(kSender, kNeighbour));
  const Bytes frame = json_records(900'000);  // It still needs several pieces.
  ASSERT_TRUE(crosses(kSender, kRemote, frame));
  ASSERT_TRUE(crosses(kSender, kNeighbour, frame));
  EXPECT_LT(at(kRemote).peer(kSender).bytes_in, frame.size() / 2);
  EXPECT_GT(at(kNeighbour).peer(kSender).bytes_in, frame.size());
  EXPECT_GT(at(kSender).peer(kRemote).compression.saved_bytes, frame.size() / 2);
  EXPECT_TRUE(eventually([&] { return at(kSender).peer(kRemote).queued_bytes == 0; }));
}

TEST_F(CompressionOverLinks, APeerThatReturnsWithoutItGetsAndSendsPlainFrames) {
  start(kSender, true);
  start(kRemote, true);
  ASSERT_TRUE(compress(kSender, kRemote));
  servers_.erase(kRemote);
  ASSERT_TRUE(eventually([&] { return !at(kSender).peer(kRemote).connected; }));
  start(kRemote, false);
  ASSERT_TRUE(connect(kSender, kRemote));
  ASSERT_TRUE(crosses(kSender, kRemote, json_records(1500)));
  ASSERT_TRUE(crosses(kRemote, kSender, json_records(1500)));
  EXPECT_EQ(at(kSender).peer(kRemote).compression.examined_bytes, 0U);
  EXPECT_EQ(at(kRemote).peer(kSender).compression.examined_bytes, 0U);
}

TEST_F(CompressionOverLinks, AMalformedFrameIsCountedAndTheLinkGoesOn) {
  start(kSender, true);
  start(kRemote, true);
  ASSERT_TRUE(compress(kSender, kRemote));
  at(kSender).send(kRemote, HandMadeFrame{1 << 20, 16, 64 << 10}.unpadded());
  ASSERT_TRUE(crosses(kSender, kRemote, "next"));
  EXPECT_EQ(at(kRemote).frames_from(kSender).size(), 1U);
  EXPECT_EQ(at(kRemote).peer(kSender).compression.rejected_frames, 1U);
}

}  // namespace
}  // namespace steward::net
