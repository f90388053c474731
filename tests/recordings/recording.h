// A log of ordered updates, with what a release computed for it. One file holds all recordings of
// one cluster version. This code is also compiled against earlier releases (README.md).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/features.h"
#include "common/result.h"

namespace steward::recordings {

// The settings of a cluster on which its execution depends.
struct Settings {
  bool has_graph = false;
  std::uint64_t history = 1000;          // as in audit::AuditOptions
  std::uint64_t memory_bytes = 1 << 30;  // likewise
  std::uint32_t operators_needed = 1;
};

// The parts of a wire::Reply that follow from the replicated state.
struct Answer {
  std::uint64_t session = 0;
  std::uint32_t outcome = 0;
  Bytes result;
  bool operator==(const Answer&) const = default;
};

// Every batch ends with a checkpoint.
struct Outcome {
  std::vector<Answer> answers;
  Bytes digest;
  bool is_compared = false;  // The servers compare this digest with those of other sites.
  bool operator==(const Outcome&) const = default;
};

struct Batch {
  std::vector<Bytes> updates;  // Each is a SignedUpdate without its signature.
  Outcome outcome;
};

struct Recording {
  std::string name;
  Settings settings;
  std::vector<Batch> batches;
};

std::string path_of(const std::string& folder, Rules version);
Status write_recordings(const std::string& path, const std::vector<Recording>& recordings);
Result<std::vector<Recording>> read_recordings(const std::string& path);

}  // namespace steward::recordings
