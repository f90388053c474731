// Operators' orders on their way to a server's log. From rules 3 on the last ones are a page of the
// replicated state, so that a server which takes the state of others, and never executes them,
// tells of them all the same. Their words then change only with the rules. Not thread-safe.
#pragma once

#include <algorithm>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "common/features.h"
#include "common/ids.h"
#include "crypto/key_directory.h"
#include "steward/state_machine.h"

namespace steward::state {

class OrderTrace {
 public:
  static constexpr std::size_t kMostKept = 256;
  static constexpr std::size_t kMostBytes = 400;  // of the words for one

  void add(Sequence sequence, BytesView client, BytesView words, Rules rules);

  // For the log, since the last call. Clients are their keys, in hexadecimal: see
  // KeyDirectory::with_names.
  std::vector<std::string> take_lines() { return std::exchange(lines_, {}); }

  // How many commands have had their lines. A later trace of the same process continues from that
  // number, so that loading a state does not repeat them.
  std::uint64_t logged() const { return std::max(count_, logged_before_); }
  void continue_from(std::uint64_t logged) { logged_before_ = logged; }

  // As in steward::StateMachine. What is loaded and was not known gives lines, too.
  PageChanges collect();
  bool load(const std::map<PageKey, Bytes>& pages);

 private:
  std::uint64_t count_ = 0;  // of all that were ever kept
  std::uint64_t logged_before_ = 0;
  std::deque<std::string> kept_;
  bool changed_ = false;
  std::vector<std::string> lines_;
};

}  // namespace steward::state
