// The tape of real servers: numbered files of equal size in the store's directory. It has no
// checksums, since whoever reads it knows the digest of what he looks for.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "storage/files.h"
#include "storage/tape.h"

namespace steward::storage {

class FileTape final : public Tape {
 public:
  static constexpr std::uint64_t kFileBytes = 32 << 20;
  static constexpr const char* kSuffix = ".records";

  // As Store::open_tape. Removes files that were dropped, and changes nothing else.
  static Result<std::shared_ptr<Tape>> open(const std::string& directory, TapeSpan span);

  void append(BytesView bytes) override;
  Status read(std::uint64_t address, Bytes& into) override;
  Status sync(std::uint64_t end) override;
  void drop_before(std::uint64_t first) override;

 private:
  FileTape(std::string directory, TapeSpan span);

  std::string path_of(std::uint64_t number) const;
  Result<std::shared_ptr<const Fd>> file(std::uint64_t number, bool create = false);
  Status write(BytesView bytes);
  void find_spares();

  const std::string directory_;
  const TapeSpan opened_;
  std::uint64_t end_;         // of the thread that appends
  std::uint64_t on_its_way_;  // to the disk; likewise
  TapeSpan durable_;          // of the store's
  struct {
    std::string path;
    std::uint64_t bytes = 0;
  } shrinking_;  // likewise

  std::mutex mutex_;                                          // guards what follows
  std::map<std::uint64_t, std::shared_ptr<const Fd>> files_;  // those that are open
  std::vector<std::uint64_t> spares_;
  std::optional<Error> failed_;
};

}  // namespace steward::storage
