// A proof: an answer of the cluster with the signatures of its servers, as a text that anybody can
// check (docs/protocols/proofs.md#the-format). A plain value.
#pragma once

#include <map>
#include <string>

#include "common/bytes.h"
#include "common/ids.h"
#include "common/result.h"

namespace steward::epochs {

struct Proof {
  Bytes cluster_id;
  Bytes chain;  // A chain file, which ends with the epoch of the signers.
  Sequence position = 0;
  Bytes claim;
  std::map<Bytes, Bytes> signatures;  // by the keys of the servers

  std::string to_text() const;
  // It checks only the form. Blank lines and the kind of line break do not matter.
  static Result<Proof> parse(std::string_view text);
};

}  // namespace steward::epochs
