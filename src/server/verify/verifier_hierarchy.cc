// Checks of what servers and sites of Steward say: Verifier lends its signatures to
// protocol/steward/decode.h.

#include "protocol/steward/decode.h"
#include "server/verify/verifier.h"

namespace steward::verify {
class Verifier::Lent final : public hierarchy::Signatures {
 public:
  // `trusted`: the site's word that this server has just put together. `checked`: its signature
  // holds.
  Lent(const Verifier& verifier, bool trusted, Work& work,
       const wire::SignedHeader* checked = nullptr)
      : verifier_(verifier), trusted_(trusted), work_(work), checked_(checked) {}

  Status check_header(const wire::SignedHeader& header) const override {
    if (&header == checked_) return {};
    return verifier_.check_header(header, wire::KIND_HIERARCHY, work_);
  }
  Status check_site(const wire::SiteData& data) const override {
    if (trusted_) return {};
    const Status status = verifier_.check_path(data, data.leaves(0));
    return status ? verifier_.check_site_signature(data, work_) : status;
  }
  Status check_item(BytesView item) const override {
    return verifier_.check_proposed_update(item, work_);
  }

 private:
  const Verifier& verifier_;
  const bool trusted_;
  Work& work_;
  const wire::SignedHeader* const checked_;
};

hierarchy::Shape Verifier::shape_of(const ClusterConfig& config, SiteId self) {
  hierarchy::Shape shape{self, {}, config.ordering.wide_window};
  for (const SiteConfig& site : config.sites) shape.sites.push_back(site.quorums());
  return shape;
}

Result<Inbound> Verifier::take_hierarchy(const Arrival& in) const {
  const wire::SignedHeader header = header_of(in.envelope);
  const Lent signatures(*this, false, in.work, &header);
  auto message = hierarchy::decode_message(shape_, signatures, in.from, header,
                                           in.envelope.attachment(), in.trusted);
  if (!message) return message.error();
  return Inbound(HierarchyMessage{{std::move(*message), wire::Voucher{}}, life_of(in.envelope)});
}

// The batch travels beside it, as with every message.
Result<Inbound> Verifier::take_site_word(const Arrival& in) const {
  wire::SiteData data;
  if (!data.ParseFromString(in.envelope.body()) || data.leaves_size() != 1) {
    return bad_input("a malformed word of a site");
  }
  data.mutable_leaves(0)->set_attachment(in.envelope.attachment());
  const Lent signatures(*this, in.trusted, in.work);
  auto word = hierarchy::decode_word(shape_, signatures, data);
  if (!word) return word.error();
  return Inbound(SiteWordReceived{{std::move(*word), wire::Voucher{}}});
}

}  // namespace steward::verify
