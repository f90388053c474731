// What shows anybody that a site said something. Pure.
#pragma once

#include "common/bytes.h"
#include "wire/site.pb.h"

namespace steward::site {

// The part of `data` that proves this leaf of it: an encoded SiteData, without the attachment.
Bytes leaf_header(const wire::SiteData& data, const wire::Leaf& leaf);

}  // namespace steward::site
