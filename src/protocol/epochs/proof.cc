#include "protocol/epochs/proof.h"

#include <charconv>
#include <optional>
#include <sstream>

#include "wire/limits.h"

namespace steward::epochs {
namespace {

constexpr std::string_view kProofFormat = "steward-proof-1";

std::string next_word(std::istream& words) {
  std::string word;
  words >> word;
  return word;
}

std::optional<Bytes> next_bytes(std::istream& words) {
  const std::string word = next_word(words);
  return word.empty() ? std::nullopt : from_hex(word);
}

std::optional<Bytes> next_field(std::istream& words, std::string_view name) {
  return next_word(words) == name ? next_bytes(words) : std::nullopt;
}

std::optional<Sequence> next_position(std::istream& words) {
  if (next_word(words) != "position") return std::nullopt;
  const std::string word = next_word(words);
  Sequence position = 0;
  std::from_chars(word.data(), word.data() + word.size(), position);
  return word == std::to_string(position) ? std::optional(position) : std::nullopt;
}

}  // namespace

std::string Proof::to_text() const {
  std::string text = std::string(kProofFormat) + "\ncluster " + to_hex(cluster_id) + "\nchain " +
                     to_hex(chain) + "\nposition " + std::to_string(position) + "\nclaim " +
                     to_hex(claim) + "\n";
  for (const auto& [key, signature] : signatures) {
    text += "signature " + to_hex(key) + " " + to_hex(signature) + "\n";
  }
  return text;
}

Result<Proof> Proof::parse(std::string_view text) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  std::istringstream words{std::string(text)};
  if (next_word(words) != kProofFormat) {
    return bad_input("it is not in the format " + std::string(kProofFormat));
  }
  const auto cluster_id = next_field(words, "cluster");
  const auto chain = next_field(words, "chain");
  const auto position = next_position(words);
  const auto claim = next_field(words, "claim");
  if (!cluster_id || !chain || !position || !claim || claim->size() > limits::kMaxClaimBytes) {
    return bad_input("its cluster, chain, position or claim is missing or malformed");
  }
  Proof proof{*cluster_id, *chain, *position, *claim, {}};
  while (!(words >> std::ws).eof()) {
    const auto key = next_field(words, "signature");
    const auto signature = next_bytes(words);
    if (!key || !signature || !proof.signatures.emplace(*key, *signature).second) {
      return bad_input("one of its signatures is malformed or repeated");
    }
  }
  return proof;
}

}  // namespace steward::epochs
