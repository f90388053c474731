#include "protocol/site/blink/acknowledgement.h"

namespace steward::site::blink {

Acknowledgement acknowledgement_for(SiteId site, const wire::AckVector& vector) {
  for (const wire::LinkAck& link : vector.links()) {
    if (link.site() == site) return {vector.number() + link.memory().lead(), link};
  }
  return {vector.number(), {}};
}

Acknowledgement acknowledgement_for(SiteId site, const wire::SiteData& data) {
  for (const wire::Leaf& leaf : data.leaves()) {
    wire::AckVector vector;
    if (leaf.type() != wire::LEAF_ACK || !vector.ParseFromString(leaf.body())) continue;
    return acknowledgement_for(site, vector);
  }
  return {};
}

}  // namespace steward::site::blink
