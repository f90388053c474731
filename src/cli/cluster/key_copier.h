// Copies keys of any type and size into a file of Redis commands, and holds one response at a time.
// Many strings or small collections share a query. Not thread-safe.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <utility>
#include <vector>

#include "cli/cluster/command_file.h"
#include "cli/cluster/value_reader.h"

namespace steward::cli {

class KeyCopier {
 public:
  // A response has values for the first commands, and for at least one. They may be errors.
  using Query = std::function<Result<kv::Response>(const kv::Request&)>;

  // `file` outlives it.
  KeyCopier(Query query, CommandFile& file) : query_(std::move(query)), file_(file) {}

  // It omits only keys that no longer exist.
  Status copy(const kv::Values& keys);

 private:
  Result<std::vector<ValueReader>> readers_by_type(std::span<const Bytes> keys,
                                                   std::size_t members_per_page);
  // Copies the values that are complete with one page, and returns the other keys.
  Result<std::vector<Bytes>> copy_together(std::span<ValueReader> readers);
  Status copy_alone(const Bytes& key);
  // Returns the kind of the page with which it has ended.
  Result<ValuePage::Kind> copy_pages(ValueReader& reader);
  void write(const ValueReader& reader, const ValuePage& page);

  const Query query_;
  CommandFile& file_;
};

}  // namespace steward::cli
