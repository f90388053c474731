// A tape in a temporary file without a name, which vanishes even if the process is killed. Nothing
// on it is durable, and no space is returned before it is destroyed. Not thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "storage/files.h"
#include "storage/records/forest.h"
#include "storage/tape.h"

namespace steward::cli {

class ScratchTape final : public storage::Tape {
 public:
  static Result<std::shared_ptr<ScratchTape>> create(const std::string& folder);

  const Status& status() const { return status_; }  // It keeps the first failure to write.

  void append(BytesView bytes) override;
  Status read(std::uint64_t address, Bytes& into) override;
  void release(storage::TapeSpan /*gap*/) override {}
  Status sync(storage::TapeSpan /*span*/) override { return status_; }
  void drop_before(std::uint64_t /*first*/) override {}

 private:
  ScratchTape(storage::Fd file, std::string name)
      : file_(std::move(file)), name_(std::move(name)) {}

  const storage::Fd file_;
  const std::string name_;  // for errors
  Status status_;
};

// The tape must be empty.
std::shared_ptr<records::Forest> new_forest_on(std::shared_ptr<storage::Tape> tape);

}  // namespace steward::cli
