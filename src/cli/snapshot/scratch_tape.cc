#include "cli/snapshot/scratch_tape.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <vector>

#include "common/check.h"
#include "process/output.h"

namespace steward::cli {
namespace {

// A forest takes its tape from a store.
class StoreOfOneTape final : public storage::Store {
 public:
  explicit StoreOfOneTape(std::shared_ptr<storage::Tape> tape) : tape_(std::move(tape)) {}

  Status write(const storage::WriteBatch& /*batch*/, bool /*sync*/) override {
    return bad_input("a temporary store cannot be saved");
  }
  Result<std::vector<std::pair<Bytes, Bytes>>> scan(BytesView /*prefix*/) const override {
    return std::vector<std::pair<Bytes, Bytes>>();
  }
  Result<std::shared_ptr<storage::Tape>> open_tape(storage::TapeSpan /*span*/) const override {
    return tape_;
  }

 private:
  const std::shared_ptr<storage::Tape> tape_;
};

}  // namespace

Result<std::shared_ptr<ScratchTape>> ScratchTape::create(const std::string& folder) {
  const std::string name = "a temporary file in " + folder;
  std::string path = folder + "/.steward-XXXXXX";
  storage::Fd file(::mkostemp(path.data(), O_CLOEXEC));
  if (file.get() < 0 || ::unlink(path.c_str()) != 0) return process::cannot_write(name, errno);
  return std::shared_ptr<ScratchTape>(new ScratchTape(std::move(file), name));
}

void ScratchTape::append(BytesView bytes) {
  while (status_ && !bytes.empty()) {
    const ssize_t written = ::write(file_.get(), bytes.data(), bytes.size());
    if (written >= 0) {
      bytes.remove_prefix(static_cast<std::size_t>(written));
    } else if (errno != EINTR) {
      status_ = process::cannot_write(name_, errno);
    }
  }
}

Status ScratchTape::read(std::uint64_t address, Bytes& into) {
  if (!status_) return status_;
  const ssize_t got = ::pread(file_.get(), into.data(), into.size(), static_cast<off_t>(address));
  if (got == std::ssize(into)) return {};
  const int error = got < 0 ? errno : EIO;
  return storage::system_error("cannot read " + name_, error);
}

std::shared_ptr<records::Forest> new_forest_on(std::shared_ptr<storage::Tape> tape) {
  auto forest = std::make_shared<records::Forest>();
  const Status opened = forest->open(StoreOfOneTape(std::move(tape)));
  STEWARD_CHECK(opened.ok());
  return forest;
}

}  // namespace steward::cli
