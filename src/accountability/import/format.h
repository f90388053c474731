// What a file is, by what it holds.
#pragma once

#include <string_view>

namespace steward::accountability {

enum class Format {
  kUnknown,
  kDebian,
  kLog,
  kCycloneDxJson,
  kCycloneDxXml,
  kSpdxJson,
  kSpdxTagValue,
  kSpdx3,
  kNpmLock,
};

// Of a decode_text(). Looks no further than it has to, so the file may still be damaged.
Format format_of(std::string_view text);

}  // namespace steward::accountability
