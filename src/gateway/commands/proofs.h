// The gateway's part in PROVE NONCE COMMAND [ARGUMENT ...] (docs/proofs.md).
#pragma once

#include <string>

#include "common/result.h"
#include "gateway/session.h"
#include "service/request/kv.pb.h"

namespace steward::gateway {

// It returns the command after the nonce. An error is a reply, and starts with its code.
Result<kv::Command> read_to_prove(const kv::Command& prove, const Session& session,
                                  bool is_in_transaction);

// The proof takes the place of the reply, unless that is an error.
void put_proof(const std::string& proof, kv::Value& reply);

}  // namespace steward::gateway
