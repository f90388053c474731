#include "net/pieces.h"

#include <gtest/gtest.h>

#include "wire/limits.h"

namespace steward::net {
namespace {

std::vector<Bytes> pieces_of(const Bytes& frame) {
  Pieces pieces;
  pieces.add(std::make_shared<const Bytes>(frame));
  std::vector<Bytes> all;
  while (!pieces.empty()) all.push_back(*pieces.next());
  EXPECT_EQ(pieces.bytes(), 0U);
  return all;
}

TEST(Pieces, AFrameComesWholeAlsoAfterOneThatWasGivenUp) {
  Assembly assembly;
  for (const std::size_t size : {kPieceBytes + 1, 2 * kPieceBytes, limits::kMaxFrameBytes}) {
    EXPECT_FALSE(assembly.add(pieces_of(Bytes(2 * kPieceBytes, 'o')).front()));
    const Bytes frame = "<" + Bytes(size - 2, 'x') + ">";
    std::optional<Bytes> whole;
    for (const Bytes& piece : pieces_of(frame)) whole = assembly.add(piece);
    EXPECT_TRUE(whole == frame);
  }
}

TEST(Pieces, WithoutABeginningOrBeyondTheLimitTheyMakeNothing) {
  Assembly assembly;
  const std::vector<Bytes> pieces = pieces_of(Bytes(limits::kMaxFrameBytes + 1, 'x'));
  EXPECT_FALSE(assembly.add(pieces.back()));
  for (const Bytes& piece : pieces) EXPECT_FALSE(assembly.add(piece));
}

TEST(Pieces, ASmallFrameKeepsItsPlaceAndLeavesAsItIs) {
  Pieces pieces;
  pieces.add(std::make_shared<const Bytes>(kPieceBytes + 1, 'x'));
  pieces.add(std::make_shared<const Bytes>("small"));
  EXPECT_TRUE(is_piece(*pieces.next()));
  EXPECT_TRUE(is_piece(*pieces.next()));
  EXPECT_EQ(*pieces.next(), "small");
  EXPECT_EQ(pieces.bytes(), 0U);
}

}  // namespace
}  // namespace steward::net
