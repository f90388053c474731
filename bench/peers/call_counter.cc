// A library for LD_PRELOAD, with which `tools/bench cost` counts a process's calls to libsodium,
// OpenSSL and the C library. The counters are the file $STEWARD_CALL_COUNTS/PID, mapped into
// memory, so counting makes no system call and the tool can read them at any time.
#include <dlfcn.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <sodium.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>

namespace {

// tools/demolib/cost.py reads the fields in this order.
struct Counts {
  std::atomic<std::uint64_t> signatures, verifications, syncs, tls_writes, hashed_bytes;
};

[[noreturn]] void fail(const char* what) {
  std::fprintf(stderr, "call_counter: cannot use %s\n", what);
  std::abort();
}

Counts* map_counts() {
  const char* directory = std::getenv("STEWARD_CALL_COUNTS");
  if (directory == nullptr) fail("STEWARD_CALL_COUNTS");
  const std::string path = std::string(directory) + "/" + std::to_string(::getpid());
  const int file = ::open(path.c_str(), O_CREAT | O_RDWR | O_CLOEXEC, 0600);
  if (file < 0 || ::ftruncate(file, sizeof(Counts)) != 0) fail(path.c_str());
  void* memory = ::mmap(nullptr, sizeof(Counts), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (memory == MAP_FAILED) fail(path.c_str());
  ::close(file);
  return static_cast<Counts*>(memory);
}

Counts& counts() {
  static Counts* const mapped = map_counts();
  return *mapped;
}

// Calls the function that `Replacement` hides.
template <auto Replacement, class... Arguments>
int call_original(const char* name, Arguments... arguments) {
  static const auto original = reinterpret_cast<decltype(Replacement)>(::dlsym(RTLD_NEXT, name));
  if (original == nullptr) fail(name);
  return original(arguments...);
}

}  // namespace

// NOLINTBEGIN(readability-identifier-naming): the libraries have chosen these names.
extern "C" {

int crypto_sign_detached(unsigned char* signature, unsigned long long* signature_size,
                         const unsigned char* message, unsigned long long size,
                         const unsigned char* key) {
  ++counts().signatures;
  return call_original<crypto_sign_detached>("crypto_sign_detached", signature, signature_size,
                                             message, size, key);
}

int crypto_sign_verify_detached(const unsigned char* signature, const unsigned char* message,
                                unsigned long long size, const unsigned char* key) {
  ++counts().verifications;
  return call_original<crypto_sign_verify_detached>("crypto_sign_verify_detached", signature,
                                                    message, size, key);
}

int fsync(int file) {
  ++counts().syncs;
  return call_original<fsync>("fsync", file);
}

int fdatasync(int file) {
  ++counts().syncs;
  return call_original<fdatasync>("fdatasync", file);
}

int SSL_write(SSL* session, const void* bytes, int size) {
  ++counts().tls_writes;
  return call_original<SSL_write>("SSL_write", session, bytes, size);
}

int SSL_write_ex(SSL* session, const void* bytes, std::size_t size, std::size_t* written) {
  ++counts().tls_writes;
  return call_original<SSL_write_ex>("SSL_write_ex", session, bytes, size, written);
}

int EVP_DigestUpdate(EVP_MD_CTX* context, const void* bytes, std::size_t size) {
  counts().hashed_bytes += size;
  return call_original<EVP_DigestUpdate>("EVP_DigestUpdate", context, bytes, size);
}

}  // extern "C"
// NOLINTEND(readability-identifier-naming)
