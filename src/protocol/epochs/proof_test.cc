#include "protocol/epochs/proof.h"

#include <gtest/gtest.h>

namespace steward::epochs {
namespace {

constexpr std::string_view kProofText =
    "steward-proof-1\ncluster 61\nchain 62\nposition 7\nclaim 63\nsignature 64 65\n";

TEST(ProofText, HasOneFormButAnyLineBreaks) {
  EXPECT_EQ((Proof{"a", "b", 7, "c", {{"d", "e"}}}.to_text()), kProofText);
  std::string windows;
  for (const char c : kProofText) windows += c == '\n' ? std::string("\r\n\r\n") : std::string{c};
  EXPECT_EQ(Proof::parse(windows).value().to_text(), kProofText);
}

TEST(ProofText, IsRefusedIfAPartIsMalformedOrRepeated) {
  const std::string whole(kProofText);
  for (const char* end : {"signature 64 66", "signature 66", "claim 63", "x"}) {
    EXPECT_FALSE(Proof::parse(whole + end).ok()) << end;
  }
  for (const char* position : {"07", "-1", "7x", "99999999999999999999"}) {
    EXPECT_FALSE(Proof::parse(std::string(whole).replace(whole.find('7'), 1, position)).ok())
        << position;
  }
  EXPECT_FALSE(Proof::parse("").ok());
}

}  // namespace
}  // namespace steward::epochs
