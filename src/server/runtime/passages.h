// When this server saw the updates of the Accountability Graph pass. Time is no part of the
// replicated state, so each server has its own, in a file beside its store: three numbers of 64
// bits for each passage, not synced. What a crash takes from it becomes part of the next passage.
//
// Not thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "wire/client.pb.h"

namespace steward::runtime {

class Passages {
 public:
  static constexpr const char* kFileName = "passages";
  // Three days of seconds. Beyond them the older half is joined two by two.
  static constexpr std::size_t kMost = 1 << 18;

  // The server begins in the second `now` of Unix time, and has the updates before `end`.
  Passages(std::string path, std::uint64_t now, std::uint64_t end, std::size_t most = kMost);

  // The updates before `end` that are new have passed in this second.
  void note(std::uint64_t second, std::uint64_t end) { add({second, second, end}); }

  // Writes the file again unless it holds all passages. Returns true if it has just been lost.
  bool restore_file();

  wire::PassagesReply answer(const wire::PassagesRequest& request) const;

 private:
  struct Passage {
    std::uint64_t first = 0;  // second
    std::uint64_t last = 0;
    std::uint64_t end = 0;
  };

  void add(Passage passage);
  void write(std::size_t from);

  const std::string path_;
  const std::size_t most_;
  const std::uint64_t started_;
  std::vector<Passage> passages_;  // by their ends; a clock may be set back
  bool is_written_ = false;        // the file holds them all, and nothing else
  bool was_whole_ = false;         // It had the right length when it was last read or written.
  bool has_warned_ = false;
};

}  // namespace steward::runtime
