#include "gateway/login/passwords.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>

namespace steward::gateway {
namespace {

std::string error_of(BytesView text) {
  const auto passwords = Passwords::parse(text, "file");
  return passwords.ok() ? "no error" : passwords.error().message;
}

TEST(Passwords, AreTheLinesOfAFileHoweverItIsWritten) {
  for (const BytesView text :
       {BytesView("old one\nnew"), BytesView("old one\nnew\n"),
        BytesView("\xef\xbb\xbfold one\r\n\r\nnew\r\n"),
        BytesView("\xff\xfeo\0l\0d\0 \0o\0n\0e\0\r\0\n\0n\0e\0w\0\n\0", 28)}) {
    const auto passwords = Passwords::parse(text, "file");
    ASSERT_TRUE(passwords.ok()) << passwords.error().message;
    EXPECT_EQ(passwords->size(), 2U);
    for (const char* right : {"old one", "new"}) EXPECT_TRUE(passwords->accept(right)) << right;
    for (const char* wrong : {"", "old", "old one\r", "new\n", "New", "old one\nnew"}) {
      EXPECT_FALSE(passwords->accept(wrong)) << wrong;
    }
  }
}

TEST(Passwords, AreBytesUnlessTheFileNamesItsEncoding) {
  const auto passwords = Passwords::parse("caf\xe9\na\rb\n", "file");
  ASSERT_TRUE(passwords.ok()) << passwords.error().message;
  for (const char* right : {"caf\xe9", "a\rb"}) EXPECT_TRUE(passwords->accept(right)) << right;
  for (const char* wrong : {"café", "a", "b"}) EXPECT_FALSE(passwords->accept(wrong)) << wrong;
}

TEST(Passwords, CommentsAndBlankLinesAreNone) {
  const auto passwords = Passwords::parse("#\n# old\n  # indented\n \n\t \r\nse#cret\n", "file");
  ASSERT_TRUE(passwords.ok()) << passwords.error().message;
  EXPECT_EQ(passwords->size(), 1U);
  EXPECT_TRUE(passwords->accept("se#cret"));
  for (const char* wrong : {"#", "# old", " ", "se"})
    EXPECT_FALSE(passwords->accept(wrong)) << wrong;
  EXPECT_TRUE(passwords->warnings().empty());
}

TEST(Passwords, ABackslashTurnsACommentIntoOne) {
  const auto passwords = Passwords::parse("\\#Xk29\n\\ #indented\n\\plain\n\\\n", "file");
  ASSERT_TRUE(passwords.ok()) << passwords.error().message;
  EXPECT_EQ(passwords->size(), 4U);
  for (const char* right : {"#Xk29", "\\#Xk29", " #indented", "\\plain", "\\"}) {
    EXPECT_TRUE(passwords->accept(right)) << right;
  }
  for (const char* wrong : {"Xk29", "plain", ""}) EXPECT_FALSE(passwords->accept(wrong)) << wrong;
  EXPECT_TRUE(passwords->warnings().empty());
}

TEST(Passwords, ACommentThatLooksLikeOneIsWarnedOf) {
  const auto passwords =
      Passwords::parse("old\n#Xk29-secret \r\n#two words\n####\n#---\n #Xk30\n", "file");
  ASSERT_TRUE(passwords.ok()) << passwords.error().message;
  EXPECT_FALSE(passwords->accept("#Xk29-secret "));
  ASSERT_EQ(passwords->warnings().size(), 2U);
  EXPECT_TRUE(passwords->warnings()[0].starts_with("file:2: this comment looks like a password"));
  EXPECT_TRUE(passwords->warnings()[1].starts_with("file:6: this comment looks like a password"));
  EXPECT_EQ(passwords->warnings()[0].find("Xk29"), std::string::npos);
}

TEST(Passwords, BlanksAroundOneCountAndAreWarnedOf) {
  const auto passwords = Passwords::parse("in side\r\nsecret \r\n\tsecret\n", "file");
  ASSERT_TRUE(passwords.ok()) << passwords.error().message;
  EXPECT_TRUE(passwords->accept("secret "));
  EXPECT_FALSE(passwords->accept("secret"));
  ASSERT_EQ(passwords->warnings().size(), 2U);
  EXPECT_TRUE(passwords->warnings()[0].starts_with("file:2: the password ends with a blank"));
  EXPECT_TRUE(passwords->warnings()[1].starts_with("file:3: the password begins with a blank"));
}

// An open door would be the worst reading of a file that somebody emptied.
TEST(Passwords, WhatHoldsNoneIsRefused) {
  for (const char* text : {"", "\n", "\r\n\r\n", "\xef\xbb\xbf", "# none\n \t\n", "#Xk29"}) {
    EXPECT_EQ(error_of(text),
              "file holds no password: write one into it, and put a backslash before it if it "
              "starts with #");
  }
  const Bytes wide("\xff\xfep\0w\0\n\0", 8);
  for (const Bytes& text : {wide.substr(2), wide + "\n", wide + "\r\n", wide + "appended\n"}) {
    EXPECT_EQ(error_of(text), "file is not a text in UTF-8: save it as one, a password a line");
  }
  EXPECT_EQ(error_of("a\n" + Bytes(513, 'x')), "file:2: a password has at most 512 bytes");
  EXPECT_EQ(error_of(Bytes(512, 'x')), "no error");
  Bytes many;
  for (int i = 0; i < 1001; ++i) many += std::to_string(i) + "\n";
  EXPECT_EQ(error_of(many), "file holds more than 1000 passwords");
}

TEST(Passwords, OthersMayNotReadTheFile) {
  const std::string path = testing::TempDir() + "/steward_passwords";
  std::ofstream(path) << "secret\n";
  for (const unsigned mode : {0400U, 0600U}) {
    ASSERT_EQ(::chmod(path.c_str(), mode), 0);
    EXPECT_TRUE(Passwords::read(path).ok()) << mode;
  }
  for (const unsigned mode : {0644U, 0604U, 0660U, 0602U}) {
    ASSERT_EQ(::chmod(path.c_str(), mode), 0);
    const auto refused = Passwords::read(path);
    ASSERT_FALSE(refused.ok()) << mode;
    EXPECT_NE(refused.error().message.find("chmod"), std::string::npos) << refused.error().message;
    EXPECT_EQ(refused.error().message.find("secret\n"), std::string::npos);
  }
  std::filesystem::remove(path);
  EXPECT_EQ(Passwords::read(path).error().code, ErrorCode::kNotFound);
}

}  // namespace
}  // namespace steward::gateway
