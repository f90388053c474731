#include "server/step/output.h"

namespace steward::step {

Bytes make_frame(const Outgoing& outgoing, const wire::Domain& domain, ServerId self,
                 const crypto::Signer& signer) {
  wire::Envelope envelope;
  envelope.set_kind(outgoing.kind);
  envelope.set_site(self.site);
  envelope.set_server(self.server);
  envelope.set_body(outgoing.body);
  if (outgoing.sign) {
    envelope.set_signature(
        signer.sign(wire::server_statement(domain, outgoing.kind, self, outgoing.body)));
  }
  if (outgoing.life) *envelope.mutable_life() = *outgoing.life;
  envelope.set_epoch(wire::epoch_tag(domain));
  if (outgoing.attachment) envelope.set_attachment(outgoing.attachment->encoded);
  return envelope.SerializeAsString();
}

}  // namespace steward::step
