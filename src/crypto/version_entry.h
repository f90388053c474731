// How cluster.pub names a first cluster version above 7 (common/rules_field.h). Its last client is
// then a version entry, such as "cluster-version-8". The cluster's id covers the entry as if it
// were a client, so this form cannot change. The entry's key is a digest, so nobody has a secret
// key for it.
#pragma once

#include "crypto/key_directory.h"

namespace steward::crypto {

// Whether cluster.pub lists these keys with a version entry.
bool needs_version_entry(const KeyDirectory& keys);

// The keys as cluster.pub lists them.
KeyDirectory with_version_entry(KeyDirectory keys);

// The inverse, which keeps the cluster's id. The version may be one that this program does not
// know.
KeyDirectory without_version_entry(KeyDirectory listed);

}  // namespace steward::crypto
