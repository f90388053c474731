// An operator's record that a founding is finished (docs/installing.md#found-the-cluster). It keeps
// the operator from founding the cluster again after all its disks are lost.
//
// The format is steward-founding-1: a line with that name and the cluster's id in hexadecimal, and
// then the encoded wire::Founding with all signatures.
#pragma once

#include <optional>
#include <string>

#include "common/result.h"
#include "process/chain_file.h"

namespace steward::cli {

// This is its name in a key folder, and beside cluster.toml.
inline constexpr const char* kFoundingRecordFile = "cluster.founded";

struct FoundingRecord {
  std::string path;
  wire::Founding founding;
};

// It looks beside the cluster file and in the key folder, and ignores the record of another
// cluster. It fails for a file that it cannot read or verify, because that may be the record.
Result<std::optional<FoundingRecord>> load_founding_record(const process::ChainFiles& files,
                                                           const epochs::Chain& chain);

// It writes to both places, so that a copy of either folder has the record, and replaces no file.
// It succeeds if one of them holds the record durably, and returns that path.
Result<std::string> save_founding_record(const process::ChainFiles& files,
                                         const epochs::Chain& chain,
                                         const wire::Founding& founding);

}  // namespace steward::cli
