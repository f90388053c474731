#include "gateway/login/passwords.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <cctype>

#include "crypto/key_file_io.h"

namespace steward::gateway {
namespace {

constexpr std::size_t kMaxPasswords = 1000;
constexpr std::size_t kMaxPasswordBytes = 512;  // as in Redis
constexpr BytesView kBlanks = " \t\r\v\f";

bool is_comment(BytesView line) {
  const std::size_t first = line.find_first_not_of(kBlanks);
  return first != BytesView::npos && line[first] == '#';
}

// Releases before 0.3 had no comments. People write those with blanks, and passwords without.
bool looks_like_password(BytesView comment) {
  const std::size_t first = comment.find('#');
  const BytesView text = comment.substr(first, comment.find_last_not_of(kBlanks) + 1 - first);
  return text.find_first_of(kBlanks) == BytesView::npos &&
         std::ranges::any_of(text, [](unsigned char c) { return std::isalnum(c) != 0; });
}

}  // namespace

Result<Passwords> Passwords::read(const std::string& path, IfEmpty if_empty) {
  const auto content = crypto::read_secret_file(path);
  if (!content) return content.error();
  return parse(content->view(), path, if_empty);
}

Result<Passwords> Passwords::parse(BytesView text, const std::string& source_name,
                                   IfEmpty if_empty) {
  const crypto::SecretBytes decoded = crypto::decode_secret(text);
  const bool is_wide = text.find('\0') != BytesView::npos;
  text = decoded.view();
  // What a shell appends to a file in UTF-16 is decoded as a last line without an end. A single
  // appended newline would thus become a password that anybody can guess.
  const bool may_be_mixed = is_wide && text.find('\n') != BytesView::npos && !text.ends_with('\n');
  if (may_be_mixed || text.find('\0') != BytesView::npos) {
    return bad_input(source_name + " is not a text in UTF-8: save it as one, a password a line");
  }
  Passwords passwords;
  for (std::size_t line = 1; !text.empty(); ++line) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    BytesView password = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (password.ends_with('\r')) password.remove_suffix(1);
    const Status added = passwords.add_line(password, source_name + ":" + std::to_string(line));
    if (!added) return added.error();
    if (passwords.size() > kMaxPasswords) {
      return bad_input(source_name + " holds more than 1000 passwords");
    }
  }
  if (passwords.size() == 0) {
    const std::string problem =
        source_name +
        " holds no password: write one into it, and put a backslash before it if it "
        "starts with #";
    if (if_empty == IfEmpty::kFail) return bad_input(problem);
    passwords.warnings_.push_back(problem);
  }
  return passwords;
}

Status Passwords::add_line(BytesView line, const std::string& place) {
  if (line.find_first_not_of(kBlanks) == BytesView::npos) return {};
  if (is_comment(line)) {
    if (looks_like_password(line)) {
      warnings_.push_back(place +
                          ": this comment looks like a password, but clients cannot use it: put a "
                          "backslash before a password, or a blank after the # of a comment");
    }
    return {};
  }
  if (const auto blank = crypto::blank_around(line)) {
    warnings_.push_back(place + ": the password " + *blank +
                        ", which clients must send too: remove it if you did not mean it");
  }
  const bool is_escaped = line.starts_with('\\') && is_comment(line.substr(1));
  const BytesView password = line.substr(is_escaped ? 1 : 0);
  if (password.size() > kMaxPasswordBytes) {
    return bad_input(place + ": a password has at most 512 bytes");
  }
  ++size_;
  digests_.push_back(crypto::sha256(password));
  // Earlier releases took the backslash as part of the password, and their clients still send it.
  if (is_escaped) digests_.push_back(crypto::sha256(line));
  return {};
}

bool Passwords::has(const crypto::Digest& given) const {
  int found = 0;
  for (const crypto::Digest& digest : digests_) {
    found |= static_cast<int>(
        CRYPTO_memcmp(digest.bytes.data(), given.bytes.data(), given.bytes.size()) == 0);
  }
  return found != 0;
}

}  // namespace steward::gateway
