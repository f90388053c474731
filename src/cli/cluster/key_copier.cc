#include "cli/cluster/key_copier.h"

#include <algorithm>

#include "service/request/shown_key.h"

namespace steward::cli {
namespace {

constexpr std::size_t kKeysPerQuery = 1000;
constexpr std::size_t kMembersOfSharedPage = 128;
// It is large, because a list that fits one page is copied at one moment, however busy it is.
constexpr std::size_t kMembersOfOwnPage = 32768;
constexpr int kAttemptsPerKey = 3;

}  // namespace

// GET comes first, so a store of strings needs no other command and no further permission.
Status KeyCopier::copy(const kv::Values& keys) {
  std::vector<ValueReader> strings;
  strings.reserve(static_cast<std::size_t>(keys.values_size()));
  for (const kv::Value& key : keys.values())
    strings.emplace_back(key.bulk(), kv::KeyType::kString, 1);
  const auto others = copy_together(strings);
  if (!others) return others.error();
  auto collections = readers_by_type(*others, kMembersOfSharedPage);
  if (!collections) return collections.error();
  const auto large = copy_together(*collections);
  if (!large) return large.error();
  for (const Bytes& key : *large) {
    if (Status copied = copy_alone(key); !copied) return copied;
  }
  return {};
}

Result<std::vector<ValueReader>> KeyCopier::readers_by_type(std::span<const Bytes> keys,
                                                            std::size_t members_per_page) {
  std::vector<ValueReader> readers;
  while (!keys.empty()) {
    kv::Request request;
    for (const Bytes& key : keys.first(std::min(keys.size(), kKeysPerQuery))) {
      add_command(request, {"TYPE", key});
    }
    const auto response = query_(request);
    if (!response) return response.error();
    for (const kv::Value& reply : response->values()) {
      if (reply.has_error()) return error_in_answer(reply);
      if (const auto type = key_type_named(reply.simple())) {
        readers.emplace_back(keys.front(), *type, members_per_page);
      } else if (reply.simple() != "none") {
        return bad_input("this program does not know the type of the key " +
                         kv::shown_key(keys.front()) + ": use the servers' release");
      }
      keys = keys.subspan(1);
    }
  }
  return readers;
}

Result<std::vector<Bytes>> KeyCopier::copy_together(std::span<ValueReader> readers) {
  std::vector<Bytes> others;
  while (!readers.empty()) {
    kv::Request request;
    for (const ValueReader& reader : readers.first(std::min(readers.size(), kKeysPerQuery))) {
      reader.ask(request);
    }
    const auto response = query_(request);
    if (!response) return response.error();
    for (int i = 0; i == 0 || i + 1 < response->values_size(); i += 2) {
      // An error may be due to the other commands. If not, it recurs when the key is read alone.
      const auto page = readers.front().take(*response, i);
      if (page && (page->kind == ValuePage::Kind::kLast || page->kind == ValuePage::Kind::kGone)) {
        write(readers.front(), *page);
      } else {
        others.push_back(readers.front().key());
      }
      readers = readers.subspan(1);
    }
  }
  return others;
}

Status KeyCopier::copy_alone(const Bytes& key) {
  for (int attempt = 0; attempt < kAttemptsPerKey; ++attempt) {
    auto readers = readers_by_type({&key, 1}, kMembersOfOwnPage);
    if (!readers) return readers.error();
    if (readers->empty()) return {};
    const auto end = copy_pages(readers->front());
    if (!end) return end.error();
    if (*end != ValuePage::Kind::kChanged) return {};
  }
  return Error{
      ErrorCode::kUnavailable,
      "the key " + kv::shown_key(key) +
          " is a long list whose elements keep moving, or it keeps changing its type or losing "
          "groups: pause the clients that change it, or use --snapshot"};
}

Result<ValuePage::Kind> KeyCopier::copy_pages(ValueReader& reader) {
  while (true) {
    kv::Request request;
    reader.ask(request);
    const auto response = query_(request);
    if (!response) return response.error();
    const auto page = reader.take(*response, 0);
    if (!page) return page.error();
    write(reader, *page);
    if (page->kind != ValuePage::Kind::kMore) return page->kind;
  }
}

void KeyCopier::write(const ValueReader& reader, const ValuePage& page) {
  using Kind = ValuePage::Kind;
  if (page.kind == Kind::kGone || page.kind == Kind::kChanged) {
    file_.abandon_collection();
  } else if (reader.type() != kv::KeyType::kString) {
    file_.add_members(reader.key(), reader.type(), page.words);
    if (page.kind == Kind::kLast) file_.finish_collection(reader.key(), page.deadline);
  } else if (page.kind == Kind::kLast) {
    file_.put_string(reader.key(), page.words.front(), page.deadline);
  }
}

}  // namespace steward::cli
