#include "cli/import/check.h"

#include <fmt/format.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "cli/import/inspection.h"
#include "process/output.h"

namespace steward::cli::importing {
namespace {

constexpr Duration kPauseForGarbage = 500ms;

// The command is one on collections, so it also shows whether the cluster has those.
Result<kv::Memory> memory_of(Target& target) {
  const auto response = target.run({command_of({"SCARD", kBuildingPrefix}), command_of({"TIME"})});
  if (!response) return response.error();
  return response->memory();
}

bool fits(const kv::Memory& memory, std::uint64_t more) {
  return memory.limit() == 0 || memory.used() + more <= memory.limit();
}

// Follows the use of memory through an import that replaces keys. It assumes that an old collection
// has members like the new one, and that a key of another type is as large as the new key.
class Growth {
 public:
  void add(const Piece& piece, const kv::Response& response, int first) {
    bytes_of_key_ += static_cast<double>(stored_bytes_of(piece));
    if (!piece.is_last) return;
    const Key& key = piece.key;
    const double added = std::exchange(bytes_of_key_, 0);
    const auto old_size = static_cast<double>(response.values(first).integer());
    const auto new_size = static_cast<double>(key.size);
    double freed =
        key.is_string() ? added - new_size + old_size : added * old_size / std::max(new_size, 1.0);
    if (response.values(first).has_error()) freed = added;
    if (response.values(first + 1).integer() == 0) freed = 0;
    // An old collection stays until the new one is complete.
    peak_ = std::max(peak_, total_ + added - (key.is_string() ? freed : 0));
    total_ += added - freed;
    if (!key.is_string() && freed > largest_bytes_) {
      largest_bytes_ = freed;
      largest_ = in_quotes(key.name);
    }
  }

  std::uint64_t peak() const { return static_cast<std::uint64_t>(peak_); }
  const std::string& largest_replaced() const { return largest_; }

 private:
  double bytes_of_key_ = 0;
  double total_ = 0;
  double peak_ = 0;
  double largest_bytes_ = 0;
  std::string largest_;
};

Result<Growth> measure_growth(Source& source, Target& target, const Tally& checked) {
  Growth growth;
  const auto ask = [](const Piece& piece, Commands& commands) {
    if (!piece.is_last) return;
    commands.push_back(command_of({command_that_counts(piece.key.type), piece.key.name}));
    commands.push_back(command_of({"EXISTS", piece.key.name}));
  };
  const auto judge = [&growth](const Piece& piece, const kv::Response& response, int first,
                               UnixMs) {
    growth.add(piece, response, first);
    return Status();
  };
  ImportProgress progress("checking the room", checked.bytes());
  Tally tally(checked.start());
  const Status inspected =
      inspect(source, target, {ask, judge, /*needs_values=*/false}, tally, progress);
  if (!inspected) return inspected.error();
  return growth;
}

Error too_little_room(const kv::Memory& memory, const Growth& growth) {
  const std::uint64_t needed = memory.used() + growth.peak();
  std::string message = fmt::format(
      "nothing was imported, because the cluster would need about {} bytes, and its maxmemory is "
      "{}: raise that, for example with `steward maxmemory {}MiB`",
      needed, memory.limit(), ((needed + needed / 4) >> 20) + 1);
  if (!growth.largest_replaced().empty()) {
    message +=
        fmt::format(". A collection that is replaced, such as {}, needs room for both copies",
                    growth.largest_replaced());
  }
  return {ErrorCode::kTooLarge, message};
}

}  // namespace

Status check_target(Target& target) {
  const auto memory = memory_of(target);
  return memory ? Status() : memory.error();
}

Result<Tally> check_source(Source& source, Target& target,
                           const std::function<void(const Bytes& name)>& on_replaced) {
  Tally tally(source.now());
  Findings findings;
  Findings replaced;
  ImportProgress progress("checking", 0);
  const auto ask = [](const Piece& piece, Commands& commands) {
    commands.push_back(command_of({"EXISTS", piece.key.name}));
  };
  const auto judge = [&](const Piece& piece, const kv::Response& response, int first, UnixMs) {
    if (response.values(first).integer() == 0) return Status();
    replaced.add(Finding::kReplacedKey, in_quotes(piece.key.name));
    progress.clear();
    if (on_replaced) on_replaced(piece.key.name);
    return Status();
  };
  const Status walked = inspect_pieces(target, {ask, judge}, [&](const PieceVisitor& look_up) {
    const auto visit = [&](Piece piece) {
      tally.add(piece);
      progress.show(tally);
      return piece.is_last && !findings.has_obstacles() ? look_up(std::move(piece)) : Status();
    };
    return source.walk({.visit = visit, .needs_values = false, .seeks_repeated_keys = true},
                       findings);
  });
  if (!walked) return walked.error();
  progress.clear();
  if (findings.has_obstacles()) {
    return bad_input("nothing was imported, because the source holds:" + findings.obstacles() +
                     findings.remedy());
  }
  if (const std::string omissions = findings.omissions(); !omissions.empty()) {
    process::remark("the import leaves out:{}\n", omissions);
  }
  if (const std::string keys = replaced.omissions(); !keys.empty()) {
    process::remark("the import replaces:{}\n", keys);
  }
  return tally;
}

Status check_room(Source& source, Target& target, const Tally& checked) {
  auto memory = memory_of(target);
  if (!memory) return memory.error();
  if (fits(*memory, checked.bytes())) return {};
  const auto growth = measure_growth(source, target, checked);
  if (!growth) return growth.error();
  // Deleted collections count until the servers have freed them.
  while (!fits(*memory, growth->peak())) {
    const std::uint64_t before = memory->used();
    std::this_thread::sleep_for(kPauseForGarbage);
    memory = memory_of(target);
    if (!memory) return memory.error();
    if (memory->used() >= before) return too_little_room(*memory, *growth);
  }
  return {};
}

}  // namespace steward::cli::importing
