#include "gateway/commands/proofs.h"

#include "gateway/commands/local_commands.h"
#include "gateway/commands/selection.h"
#include "service/request/claim.h"
#include "service/request/reply.h"
#include "wire/limits.h"

namespace steward::gateway {

Result<kv::Command> read_to_prove(const kv::Command& prove, const Session& session,
                                  bool is_in_transaction) {
  static_assert(limits::kMaxNonceBytes == 128);
  if (prove.args(1).empty() || prove.args(1).size() > limits::kMaxNonceBytes) {
    return bad_input("ERR a nonce has 1 to 128 bytes");
  }
  if (is_in_transaction) return bad_input("ERR PROVE inside MULTI is not allowed");
  if (session.view != audit::VIEW_LIVE) {
    return bad_input("ERR a regenerated state cannot be proved: use SELECT 0");
  }
  kv::Command read;
  read.mutable_args()->Add(prove.args().begin() + 2, prove.args().end());
  const CommandRow row = look_up(read);
  if (const auto problem = check_command(row, read)) return bad_input(*problem);
  if (row.local != nullptr || !kv::is_provable(*row.spec)) {
    return bad_input("ERR '" + std::string(row.spec->name) + "' " + std::string(kv::kNotProvable));
  }
  if (const auto problem = check_selection(session, *row.spec))
    return bad_input(std::string(*problem));
  return read;
}

void put_proof(const std::string& proof, kv::Value& reply) {
  if (reply.has_error()) return;
  if (proof.empty()) return kv::set_error(reply, "ERR " + std::string(kv::kClaimTooLarge));
  reply.set_bulk(proof);
}

}  // namespace steward::gateway
