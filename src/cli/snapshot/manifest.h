// The file manifest.json of a snapshot (docs/protocols/storage.md#snapshots-for-backups).
#pragma once

#include <optional>
#include <string>

#include "cli/snapshot/certificate.h"

namespace steward::cli {

inline constexpr std::string_view kSnapshotFormat = "steward-snapshot-1";

struct SnapshotManifest {
  crypto::Digest cluster_id;
  SnapshotCertificate certificate;
  // Of the copies of the cluster file and of the public keys.
  crypto::Digest cluster_file;
  crypto::Digest keys_file;
  bool may_be_stale = false;  // The cluster could not order updates.
};

std::string to_text(const SnapshotManifest& manifest);
// Accepts only what to_text writes, so that no changed byte goes unnoticed.
std::optional<SnapshotManifest> parse_manifest(std::string_view text);

}  // namespace steward::cli
