#include <utility>

#include "client/client.h"

namespace steward::client {

wire::SignedUpdate sign_update(const wire::Domain& domain, const crypto::Signer& signer,
                               Bytes update) {
  wire::SignedUpdate out;
  out.set_signature(signer.sign(wire::client_statement(domain, update)));
  out.set_update(std::move(update));
  return out;
}

}  // namespace steward::client
