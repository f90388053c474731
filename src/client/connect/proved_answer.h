// Turns the signatures that a client has collected into a proof (docs/protocols/proofs.md).
#pragma once

#include <utility>

#include "client/client.h"
#include "client/connect/cluster_backend.h"
#include "protocol/epochs/proof.h"
#include "wire/claimed_result.h"

namespace steward::connect {

// A proof has the chain as it is now, because the client has checked the signatures under its keys.
inline Answer answer_of(client::Completion completion, const epochs::Chain& chain) {
  Answer answer{completion.sequence, std::move(completion.result).value()};
  if (completion.signatures.empty()) return answer;
  const BytesView claim = wire::ClaimedResult::decode(answer.result).value().claim;
  answer.proof = epochs::Proof{chain.cluster_id(), chain.to_file(), answer.sequence, Bytes(claim),
                               std::move(completion.signatures)}
                     .to_text();
  return answer;
}

// `done` gets only the service's result. Where a whole site may lie, the signatures of one site
// prove nothing.
inline Backend::Callback without_claim(const ClusterBackendOptions& options,
                                       Backend::Callback done) {
  const bool hears_enough =
      options.config.cross_site_answers || options.config.quorums().one_correct() == 1;
  return [hears_enough, done = std::move(done)](Result<Answer> answer) {
    if (!answer) return done(answer.error());
    if (!hears_enough) {
      return done(
          bad_input("a proof needs the signatures of several sites, and this client asks only "
                    "its own: set cross_site_answers"));
    }
    answer->result = Bytes(wire::ClaimedResult::decode(answer->result).value().result);
    done(std::move(answer));
  };
}

}  // namespace steward::connect
