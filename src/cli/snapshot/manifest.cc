#include "cli/snapshot/manifest.h"

#include <nlohmann/json.hpp>

namespace steward::cli {
namespace {

// Both give something else for what is not hexadecimal, which then differs from the text.
Bytes manifest_bytes(const nlohmann::ordered_json& value) {
  return from_hex(value.get<std::string>()).value_or("");
}

crypto::Digest manifest_digest(const nlohmann::ordered_json& value) {
  return crypto::Digest::from(manifest_bytes(value)).value_or(crypto::Digest{});
}

}  // namespace

std::string to_text(const SnapshotManifest& manifest) {
  auto signatures = nlohmann::ordered_json::array();
  for (const auto& [signer, signature] : manifest.certificate.signatures) {
    signatures.push_back(
        {{"site", signer.site}, {"server", signer.server}, {"signature", to_hex(signature)}});
  }
  const nlohmann::ordered_json json = {{"format", kSnapshotFormat},
                                       {"cluster_id", manifest.cluster_id.hex()},
                                       {"sequence", manifest.certificate.sequence},
                                       {"digest", manifest.certificate.digest.hex()},
                                       {"signatures", signatures},
                                       {"may_be_stale", manifest.may_be_stale},
                                       {"cluster_file_sha256", manifest.cluster_file.hex()},
                                       {"keys_file_sha256", manifest.keys_file.hex()}};
  return json.dump(2) + "\n";
}

std::optional<SnapshotManifest> parse_manifest(std::string_view text) try {
  const auto json = nlohmann::ordered_json::parse(text, [](int depth, auto, auto&) {
    return depth < 4;  // Deep nesting would exhaust the stack.
  });
  SnapshotManifest manifest;
  manifest.cluster_id = manifest_digest(json.at("cluster_id"));
  manifest.certificate.sequence = json.at("sequence");
  manifest.certificate.digest = manifest_digest(json.at("digest"));
  for (const auto& one : json.at("signatures")) {
    const ServerId signer{one.at("site"), one.at("server")};
    manifest.certificate.signatures[signer] = manifest_bytes(one.at("signature"));
  }
  manifest.may_be_stale = json.at("may_be_stale");
  manifest.cluster_file = manifest_digest(json.at("cluster_file_sha256"));
  manifest.keys_file = manifest_digest(json.at("keys_file_sha256"));
  return to_text(manifest) == text ? std::optional(manifest) : std::nullopt;
} catch (const nlohmann::json::exception&) {
  return std::nullopt;
}

}  // namespace steward::cli
