#include "gateway/passwords.h"

#include <openssl/crypto.h>

#include <algorithm>

#include "crypto/key_file_io.h"

namespace steward::gateway {
namespace {

constexpr std::size_t kMaxPasswords = 1000;
constexpr std::size_t kMaxPasswordBytes = 512;  // as in Redis
constexpr BytesView kBlanks = " \t\r\v\f";
constexpr BytesView kUtf8Mark = "\xef\xbb\xbf";

}  // namespace

Result<Passwords> Passwords::read(const std::string& path) {
  const auto content = crypto::read_secret_file(path);
  if (!content) return content.error();
  return parse(content->view(), path);
}

Result<Passwords> Passwords::parse(BytesView text, const std::string& source_name) {
  if (text.starts_with(kUtf8Mark)) text.remove_prefix(kUtf8Mark.size());
  if (text.find('\0') != BytesView::npos) {
    return bad_input(source_name + " is not a text in UTF-8: save it as one, a password a line");
  }
  Passwords passwords;
  for (std::size_t line = 1; !text.empty(); ++line) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    BytesView password = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (password.ends_with('\r')) password.remove_suffix(1);
    const std::size_t first = password.find_first_not_of(kBlanks);
    if (first == BytesView::npos || password[first] == '#') continue;
    if (first > 0 || kBlanks.find(password.back()) != BytesView::npos) {
      passwords.warnings_.push_back(
          source_name + ":" + std::to_string(line) + ": the password " +
          (first > 0 ? "begins" : "ends") +
          " with a blank, which clients must send too: remove it if you did not mean it");
    }
    if (password.size() > kMaxPasswordBytes) {
      return bad_input(source_name + ":" + std::to_string(line) +
                       ": a password has at most 512 bytes");
    }
    if (passwords.size() == kMaxPasswords) {
      return bad_input(source_name + " holds more than 1000 passwords");
    }
    passwords.digests_.push_back(crypto::sha256(password));
  }
  if (passwords.size() == 0) {
    return bad_input(source_name +
                     " holds no password: write one into it, on a line that does not start with #");
  }
  return passwords;
}

bool Passwords::accept(BytesView password) const {
  const crypto::Digest given = crypto::sha256(password);
  int found = 0;
  for (const crypto::Digest& digest : digests_) {
    found |= static_cast<int>(
        CRYPTO_memcmp(digest.bytes.data(), given.bytes.data(), given.bytes.size()) == 0);
  }
  return found != 0;
}

}  // namespace steward::gateway
