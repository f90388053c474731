// Finds the parts of a frame that other frames are likely to repeat.
#pragma once

#include <vector>

#include "common/bytes.h"

namespace steward::bodies {

// A body is a large update, or a long run of small fields, such as a batch of small updates. It has
// at least kLeastBodyBytes, and is the same in every message that carries it. The views point into
// `frame`, are in order and do not overlap. Any bytes are accepted, and take linear time.
std::vector<BytesView> find_bodies(BytesView frame);

}  // namespace steward::bodies
