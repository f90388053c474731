#include "service/request/key_hash.h"

#include <sodium.h>

namespace steward::kv {

std::uint64_t hash_of(const HashKey& hash_key, BytesView key) {
  std::array<unsigned char, crypto_shorthash_BYTES> hash{};
  static_assert(crypto_shorthash_KEYBYTES == std::tuple_size_v<HashKey>);
  crypto_shorthash(hash.data(), reinterpret_cast<const unsigned char*>(key.data()), key.size(),
                   hash_key.data());
  // Bytes, not a native integer: the same on every machine.
  return read_u64({reinterpret_cast<const char*>(hash.data()), hash.size()}, 0);
}

}  // namespace steward::kv
