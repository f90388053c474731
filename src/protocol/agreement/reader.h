// Reads back what a core has stored of itself.
#pragma once

#include "common/byte_reader.h"
#include "crypto/sha256.h"

namespace steward::agreement {

class Reader : public ByteReader {
 public:
  using ByteReader::ByteReader;

  crypto::Digest digest() {
    const auto digest = crypto::Digest::from(framed());
    if (!digest) fail();
    return digest.value_or(crypto::Digest{});
  }
};

}  // namespace steward::agreement
