#include "cli/install/tar.h"

#include <fmt/format.h>

#include <charconv>
#include <ctime>
#include <optional>
#include <utility>

#include "cli/client/presentable.h"
#include "crypto/sha256.h"

namespace steward::cli {
namespace {

constexpr std::size_t kTarBlock = 512;
constexpr std::size_t kLongestTarName = 4096;

struct TarField {
  std::size_t offset;
  std::size_t size;

  BytesView text_in(BytesView header) const {
    const BytesView all = header.substr(offset, size);
    return all.substr(0, all.find('\0'));
  }
  std::optional<std::size_t> number_in(BytesView header) const {
    const BytesView text = text_in(header);
    std::size_t value = 0;
    const auto read = std::from_chars(text.data(), text.data() + text.size(), value, 8);
    return read.ec == std::errc() ? std::optional(value) : std::nullopt;
  }
  void put(Bytes& header, BytesView text) const { text.copy(&header[offset], size); }
  void put(Bytes& header, std::size_t number) const {
    put(header, fmt::format("{:0{}o}", number, size - 1));
  }
};

constexpr TarField kTarName{0, 100};
constexpr TarField kTarMode{100, 8};
constexpr TarField kTarUserId{108, 8};
constexpr TarField kTarGroupId{116, 8};
constexpr TarField kTarSize{124, 12};
constexpr TarField kTarTime{136, 12};
constexpr TarField kTarChecksum{148, 8};
constexpr TarField kTarTarget{157, 100};
constexpr TarField kTarMagic{257, 8};
constexpr TarField kTarUser{265, 32};
constexpr TarField kTarGroup{297, 32};
constexpr TarField kTarPrefix{345, 155};
// Tar has no checksum of contents, so ours is in the header's padding, which other programs ignore.
constexpr TarField kTarDigest{500, 12};
constexpr std::size_t kTarTypeOffset = 156;
constexpr char kTarLongName = 'L';         // The content is the path of the next member.
constexpr char kTarPaxHeader = 'x';        // The content has records about the next member.
constexpr char kTarGlobalPaxHeader = 'g';  // The content has records about all later members.

std::size_t in_whole_blocks(std::size_t bytes) {
  return (bytes + kTarBlock - 1) / kTarBlock * kTarBlock;
}

std::size_t tar_checksum(Bytes header) {
  kTarChecksum.put(header, "        ");
  std::size_t sum = 0;
  for (const char byte : header) sum += static_cast<unsigned char>(byte);
  return sum;
}

std::string tar_digest(BytesView content) {
  return crypto::sha256(content).hex().substr(0, kTarDigest.size);
}

void append_tar_entry(Bytes& archive, const TarMember& member, char type) {
  const bool is_link = member.type == TarMember::Type::kSymbolicLink;
  Bytes header(kTarBlock, '\0');
  kTarName.put(header, member.path);
  kTarMode.put(header, member.mode);
  kTarUserId.put(header, std::size_t{0});
  kTarGroupId.put(header, std::size_t{0});
  kTarSize.put(header, is_link ? 0 : member.content.size());
  kTarTime.put(header, static_cast<std::size_t>(std::time(nullptr)));
  header[kTarTypeOffset] = type;
  if (is_link) kTarTarget.put(header, member.content);
  kTarMagic.put(header, "ustar  ");
  kTarUser.put(header, member.owner);
  kTarGroup.put(header, member.owner);
  if (!is_link) kTarDigest.put(header, tar_digest(member.content));
  kTarChecksum.put(header, tar_checksum(header));
  archive += header;
  if (!is_link) archive += member.content;
  archive.resize(in_whole_blocks(archive.size()));
}

std::string path_in_tar_header(BytesView header) {
  const bool has_prefix = kTarMagic.text_in(header) == "ustar" && header[kTarPrefix.offset] != '\0';
  return fmt::format("{}{}{}", has_prefix ? kTarPrefix.text_in(header) : "", has_prefix ? "/" : "",
                     kTarName.text_in(header));
}

// Returns the path among the records "LENGTH KEY=VALUE\n", or an empty string. No archive of ours
// needs a record that changes a member's content. Skipping one would install something other than
// what tar shows, so it is refused.
Result<std::string> path_in_pax_header(BytesView records, bool is_global) {
  std::string path;
  while (!records.empty()) {
    std::size_t length = 0;
    const auto read = std::from_chars(records.data(), records.data() + records.size(), length);
    const auto digits = static_cast<std::size_t>(read.ptr - records.data());
    const BytesView record = records.substr(0, length);
    const std::size_t equals = record.find('=');
    if (length > records.size() || equals > kLongestTarName || record[digits] != ' ' ||
        !record.ends_with('\n')) {
      return bad_input("it has a damaged pax header");
    }
    const std::string key(record.substr(digits + 1, equals - digits - 1));
    if (key == "size" || key == "linkpath" || key.starts_with("GNU.sparse.") ||
        (key == "path" && is_global)) {
      return bad_input("it has a pax header with the unexpected record " + presentable(key));
    }
    if (key == "path") path = record.substr(equals + 1, length - equals - 2);
    records.remove_prefix(length);
  }
  return path;
}

std::string without_leading_dots(BytesView path) {
  while (path.starts_with("./")) path.remove_prefix(2);
  return std::string(path);
}

bool is_apple_double(const TarMember& member) {
  constexpr BytesView kMagic("\x00\x05\x16\x07", 4);
  return member.content.starts_with(kMagic) &&
         BytesView(member.path).substr(member.path.rfind('/') + 1).starts_with("._");
}

// `long_name` is empty unless the entry before has given the path.
Result<TarMember> tar_member_of(BytesView header, const std::string& long_name, BytesView content) {
  if (long_name.size() > kLongestTarName) {
    return bad_input(fmt::format("it has a name of more than {} bytes", kLongestTarName));
  }
  TarMember member{long_name.empty() ? path_in_tar_header(header) : long_name,
                   static_cast<TarMember::Type>(header[kTarTypeOffset]), Bytes(content)};
  if (member.type == TarMember::Type::kSymbolicLink) {
    member.content = kTarTarget.text_in(header);
  } else if (member.type == TarMember::Type::kDirectory) {
    if (member.path.ends_with('/')) member.path.pop_back();
  } else if (member.type != TarMember::Type::kFile) {
    return bad_input("it has a member that is no file, directory or symbolic link");
  }
  member.path = without_leading_dots(member.path);
  return member;
}

Error incomplete_tar() { return bad_input("it is incomplete, or not a tar file"); }

// Removes the content that `header` announces from the start of `rest`, and checks both.
Result<BytesView> take_tar_content(BytesView header, BytesView& rest) {
  const auto size = kTarSize.number_in(header);
  if (!size || kTarChecksum.number_in(header) != tar_checksum(Bytes(header))) {
    return bad_input("it is damaged, or not a tar file");
  }
  if (in_whole_blocks(*size) > rest.size()) return incomplete_tar();
  const BytesView content = rest.substr(0, *size);
  rest.remove_prefix(in_whole_blocks(*size));
  const BytesView digest = kTarDigest.text_in(header);
  if (!digest.empty() && digest != tar_digest(content)) {
    return bad_input("its member " + presentable(path_in_tar_header(header)) + " is damaged");
  }
  return content;
}

}  // namespace

Bytes encode_tar(const std::vector<TarMember>& members) {
  Bytes archive;
  for (TarMember member : members) {
    if (member.type == TarMember::Type::kDirectory) member.path += '/';
    if (member.path.size() > kTarName.size) {
      append_tar_entry(archive, {"././@LongLink", TarMember::Type::kFile, member.path + '\0'},
                       kTarLongName);
    }
    append_tar_entry(archive, member, static_cast<char>(member.type));
  }
  return archive.append(2 * kTarBlock, '\0');
}

Result<std::vector<TarMember>> decode_tar(BytesView archive) {
  std::vector<TarMember> members;
  std::string long_name;
  while (archive.size() >= kTarBlock) {
    const BytesView header = archive.substr(0, kTarBlock);
    archive.remove_prefix(kTarBlock);
    if (header.find_first_not_of('\0') == BytesView::npos) return members;
    const auto content = take_tar_content(header, archive);
    if (!content) return content.error();
    const char type = header[kTarTypeOffset];
    if (type == kTarPaxHeader || type == kTarGlobalPaxHeader) {
      const auto path = path_in_pax_header(*content, type == kTarGlobalPaxHeader);
      if (!path) return path.error();
      if (!path->empty()) long_name = *path;
      continue;
    }
    if (type == kTarLongName) {
      long_name = content->substr(0, content->find('\0'));
      continue;
    }
    auto member = tar_member_of(header, std::exchange(long_name, {}), *content);
    if (!member) return member.error();
    if (!is_apple_double(*member)) members.push_back(std::move(*member));
  }
  return incomplete_tar();
}

}  // namespace steward::cli
