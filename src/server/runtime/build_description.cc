#include "server/runtime/build_description.h"

#include <fmt/format.h>
#include <google/protobuf/stubs/common.h>
#include <openssl/crypto.h>
#include <rocksdb/version.h>
#include <sodium/version.h>

#include <boost/version.hpp>

#ifdef __GLIBC__
#include <gnu/libc-version.h>
#endif

namespace steward::runtime {
namespace {

std::string compiler_of_build() {
#ifdef __clang__
  return fmt::format("clang {}.{}.{}", __clang_major__, __clang_minor__, __clang_patchlevel__);
#else
  return fmt::format("g++ {}.{}.{}", __GNUC__, __GNUC_MINOR__, __GNUC_PATCHLEVEL__);
#endif
}

std::string c_library_of_build() {
#ifdef __GLIBC__
  return fmt::format("glibc {}", gnu_get_libc_version());
#else
  return "unknown libc";
#endif
}

}  // namespace

std::string build_description() {
  constexpr int kProtobuf = GOOGLE_PROTOBUF_VERSION;
  return fmt::format(
      "{}, {}, {}, OpenSSL {}, libsodium {}, protobuf {}.{}.{}, RocksDB {}, Boost {}.{}",
      compiler_of_build(), STEWARD_PROCESSOR, c_library_of_build(),
      OpenSSL_version(OPENSSL_VERSION_STRING), sodium_version_string(), kProtobuf / 1'000'000,
      kProtobuf / 1000 % 1000, kProtobuf % 1000, rocksdb::GetRocksVersionAsString(),
      BOOST_VERSION / 100'000, BOOST_VERSION / 100 % 1000);
}

}  // namespace steward::runtime
