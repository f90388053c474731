// What a source holds that cannot be imported. It keeps a count and a few examples of each kind.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "common/bytes.h"

namespace steward::cli::importing {

enum class Finding {
  // These are obstacles, which prevent the import.
  kOtherType,
  kLongKey,
  kLargeValue,
  kBadScore,
  kFieldDeadlines,
  kRepeatedKey,
  kFurtherDatabase,
  // These are omissions, which the import only reports.
  kOmittedDatabase,
  kExpiredKey,
  kOwnKey,
  kFunctions,
  // The check keeps this kind in findings of its own, and reports it like an omission.
  kReplacedKey,
};

class Findings {
 public:
  void add(Finding kind, std::string example);
  bool has_obstacles() const;
  const char* remedy() const;  // It is empty, or a further line for the obstacles.

  // Each has one indented line for each kind, which begins with a line break.
  std::string obstacles() const { return lines(true); }
  std::string omissions() const { return lines(false); }

 private:
  struct Cases {
    std::uint64_t count = 0;
    std::vector<std::string> examples;
  };

  std::string lines(bool of_obstacles) const;

  std::map<Finding, Cases> cases_;
};

// Returns the beginning of untrusted bytes in quotes, safe for a terminal.
std::string in_quotes(BytesView bytes);

}  // namespace steward::cli::importing
