// `steward verify --proof` (docs/proofs.md).
#pragma once

#include <string>
#include <vector>

#include "cli/client/operator_client.h"

namespace steward::cli {

struct ProofFlags {
  std::string file;
  std::string nonce;
  std::vector<std::string> read;  // a key for GET, or else a command; it may be empty
};

// It prints what the proof shows. It trusts only the public files that `options` lead to.
Status verify_proof_file(const OperatorOptions& options, const ProofFlags& flags);

}  // namespace steward::cli
