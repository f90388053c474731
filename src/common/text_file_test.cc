#include "common/text_file.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "common/bytes.h"

namespace steward {
namespace {

// The compiler encodes the literals, so the expected values do not come from ICU.
template <class Unit>
void add_byte_orders(std::basic_string_view<Unit> text, std::vector<Bytes>& files) {
  Bytes little;
  Bytes big;
  for (const Unit unit : text) {
    for (std::size_t i = 0; i < sizeof unit; ++i) {
      little += static_cast<char>(unit >> (8 * i));
      big += static_cast<char>(unit >> (8 * (sizeof unit - 1 - i)));
    }
  }
  files.insert(files.end(), {little, big});
}

std::vector<Bytes> wide_files(std::u16string_view utf16, std::u32string_view utf32 = {}) {
  std::vector<Bytes> files;
  add_byte_orders(utf16, files);
  if (!utf32.empty()) add_byte_orders(utf32, files);
  return files;
}

TEST(TextFile, AByteOrderMarkNamesTheEncodingOfEveryKind) {
  std::vector<Bytes> files = wide_files(u"\uFEFF日本 €😀\n", U"\uFEFF日本 €😀\n");
  files.emplace_back("\uFEFF日本 €😀\n");
  for (const TextKind kind : {TextKind::kDocument, TextKind::kByteStrings, TextKind::kSecret}) {
    for (const Bytes& file : files) EXPECT_EQ(decode_text(file, kind), "日本 €😀\n") << to_hex(file);
    for (const char* same : {"", "a", "\n", "Zoë", "+/v8 is no UTF-7", "\x1b$B and no ISO 2022"}) {
      EXPECT_EQ(decode_text(same, kind), same);
    }
  }
}

TEST(TextFile, WithoutAMarkTheEncodingIsDetectedButNotThatOfASecret) {
  for (const Bytes& file : wide_files(u"tint €\r\n", U"tint €\r\n")) {
    EXPECT_EQ(decode_text(file), "tint €\n") << to_hex(file);
    EXPECT_EQ(decode_text(file, TextKind::kByteStrings), "tint €\n") << to_hex(file);
    EXPECT_EQ(decode_text(file, TextKind::kSecret), file);
  }
  const Bytes with_zero("secret\0\n", 8);
  EXPECT_EQ(decode_text(with_zero), with_zero);
}

TEST(TextFile, OnlyADocumentIsReadAsWindows1252) {
  const Bytes file = "\x93Zo\xeb\x94 \x80\r\n";
  EXPECT_EQ(decode_text(file), "“Zoë” €\n");
  EXPECT_TRUE(decode_text(Bytes(100'000, 'a') + file).ends_with("a“Zoë” €\n"));
  EXPECT_EQ(decode_text(file, TextKind::kByteStrings), file);
  EXPECT_EQ(decode_text(file, TextKind::kSecret), file);
}

TEST(TextFile, ADocumentMayMixUtf8WithWindows1252) {
  for (const char* file : {"zoë\ncaf\xe9\xa0ë\xe9", "\uFEFFzoë\r\ncaf\xe9\xa0ë\xe9"}) {
    EXPECT_EQ(decode_text(file), "zoë\ncafé\u00a0ëé");
    EXPECT_EQ(first_line_in_windows_1252(file).value_or(0), 2U);
  }
  EXPECT_FALSE(first_line_in_windows_1252("zoë\n"));
  for (const Bytes& file : wide_files(u"zoë\n")) EXPECT_FALSE(first_line_in_windows_1252(file));
}

TEST(TextFile, AWideFileNeedsOnlyOneAsciiCharacter) {
  for (const Bytes& file : wide_files(u"x日本語", U"x日本語")) {
    EXPECT_EQ(decode_text(file), "x日本語") << to_hex(file);
  }
}

TEST(TextFile, MalformedSequencesAreReplaced) {
  EXPECT_EQ(decode_text(Bytes("\xff\xfeo\0\0\xd8k\0\n", 9)), "o\uFFFDk\uFFFD");
}

TEST(TextFile, CharactersSurviveTheBoundsOfPieces) {
  std::u16string wide = u"\uFEFFx";
  Bytes text = "x";
  Bytes euros;
  for (int i = 0; i < 70'000; ++i) {
    wide += u"😀";
    text += "😀";
    euros += "€";
  }
  for (const Bytes& file : wide_files(wide)) EXPECT_TRUE(decode_text(file) == text);
  EXPECT_TRUE(decode_text(Bytes(70'000, '\x80')) == euros);
}

TEST(TextFile, LineEndsAndTheMarksOfConcatenatedFiles) {
  const Bytes file = "\uFEFFone\r\n\uFEFFtwo\r\uFEFFsix\r\r\n\x1a";
  EXPECT_EQ(decode_text(file), "one\ntwo\nsix\n");
  EXPECT_EQ(decode_text(file, TextKind::kByteStrings), "one\r\ntwo\r\uFEFFsix\r\r\n\x1a");
  EXPECT_EQ(decode_text(file, TextKind::kSecret), file.substr(3));
}

}  // namespace
}  // namespace steward
