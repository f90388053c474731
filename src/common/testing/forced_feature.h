// Gives a feature to every cluster version, as if its gate had been deleted. A recorded log that
// needs the gate then has other results. No other thread may ask for features while one is made or
// ends.
#pragma once

#include "common/features.h"

namespace steward {

class ForcedFeature {
 public:
  explicit ForcedFeature(Feature feature) { feature_forced_by_test = feature; }
  ForcedFeature(const ForcedFeature&) = delete;
  ForcedFeature& operator=(const ForcedFeature&) = delete;
  ~ForcedFeature() { feature_forced_by_test = Feature::kCount; }
};

}  // namespace steward
