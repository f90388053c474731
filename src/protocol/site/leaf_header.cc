#include "protocol/site/leaf_header.h"

namespace steward::site {

Bytes leaf_header(const wire::SiteData& data, const wire::Leaf& leaf) {
  wire::SiteData header;
  header.set_site(data.site());
  header.set_batch(data.batch());
  header.set_leaf_count(data.leaf_count());
  header.set_root(data.root());
  header.set_signature(data.signature());
  wire::Leaf& only = *header.add_leaves();
  only.set_index(leaf.index());
  only.set_type(leaf.type());
  only.set_destination(leaf.destination());
  only.set_link_sequence(leaf.link_sequence());
  only.set_body(leaf.body());
  *only.mutable_path() = leaf.path();
  return header.SerializeAsString();
}

}  // namespace steward::site
