// The tar format, in memory. It writes GNU tar's format, and reads that, ustar and pax.
#pragma once

#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/result.h"

namespace steward::cli {

struct TarMember {
  enum class Type : char { kFile = '0', kSymbolicLink = '2', kDirectory = '5' };

  std::string path;  // without "./" at its start or a slash at its end; the top is "."
  Type type = Type::kFile;
  Bytes content = {};  // or the target of a link, of at most 100 bytes
  unsigned mode = 0644;
  std::string owner = "root";  // Where tar does not know this user, the member is root's.
};

Bytes encode_tar(const std::vector<TarMember>& members);

// Refuses other types of members. It does not judge the paths, and reads neither modes nor owners.
// It skips the members in which macOS stores the attributes of files.
Result<std::vector<TarMember>> decode_tar(BytesView archive);

}  // namespace steward::cli
