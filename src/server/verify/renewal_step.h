// Checks a server's step in a key renewal under the Steward protocol
// (docs/protocols/site-keys.md#under-the-steward-protocol).
#pragma once

#include "common/result.h"
#include "crypto/key_directory.h"
#include "steward/cluster_config.h"
#include "wire/client.pb.h"
#include "wire/signing.h"

namespace steward::verify {

inline constexpr int kMaxMessagesInRenewalStep = 16;

// `encoded` is the form in which the update was signed. The caller checks that signature, and the
// renewal itself judges the messages.
Status check_renewal_step(const wire::Update& update, BytesView encoded,
                          const ClusterConfig& config, const crypto::KeyDirectory& keys,
                          const wire::Domain& domain);

}  // namespace steward::verify
