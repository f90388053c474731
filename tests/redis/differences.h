// Fails the test for differences from Redis, and lets it go on. It prints only the first few of
// each command, so that one run shows all commands that differ.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "command_forms.h"
#include "common/bytes.h"

namespace steward::test {

class Differences {
 public:
  // Whether they are the same.
  bool check(const Words& command, const Bytes& aspect, const Bytes& ours, const Bytes& redis) {
    if (ours == redis) return true;
    if (++counts_[command[0]] > 5) return false;
    const auto same =
        static_cast<std::size_t>(std::ranges::mismatch(ours, redis).in1 - ours.begin());
    const std::size_t from = std::max<std::size_t>(same, 80) - 80;
    Bytes line;
    for (const Bytes& word : command) line += word + " ";
    ADD_FAILURE() << excerpt(line, 0) << aspect << "\n  Steward: " << excerpt(ours, from)
                  << "\n  Redis:   " << excerpt(redis, from);
    return false;
  }

 private:
  static Bytes excerpt(const Bytes& text, std::size_t from) {
    return testing::PrintToString(text.substr(from, 400)) + " ";
  }

  std::map<Bytes, int> counts_;
};

}  // namespace steward::test
