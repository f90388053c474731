// What an acknowledgement vector says to one of the sites that get it.
#pragma once

#include <cstdint>

#include "common/ids.h"
#include "wire/site.pb.h"

namespace steward::site::blink {

struct Acknowledgement {
  std::uint64_t number = 0;  // only newer ones count; 0: there is none
  wire::LinkAck link;
};

Acknowledgement acknowledgement_for(SiteId site, const wire::AckVector& vector);
Acknowledgement acknowledgement_for(SiteId site, const wire::SiteData& data);

}  // namespace steward::site::blink
