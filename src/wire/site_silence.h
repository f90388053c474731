// Why a site does not vote, in words of whoever is told: they follow "it".
#pragma once

#include "wire/client.pb.h"

namespace steward::wire {

// Empty where it votes.
inline const char* to_string(SiteSilence silence) {
  if (silence == SITE_ASKS) return "has started, and asks the other sites whether they know better";
  if (silence == SITE_LEARNS) return "lacks votes that other sites have seen";
  return "";
}

}  // namespace steward::wire
