#include "protocol/epochs/chain_size.h"

#include <algorithm>

namespace steward::epochs {
namespace {

// These are upper bounds.
constexpr std::uint64_t kFramingBytes = 32;     // of a link, or the header of the file
constexpr std::uint64_t kSignatureBytes = 128;  // with its key
constexpr std::uint64_t kTicketBytes = 64;
constexpr std::uint64_t kEndBytes = 256;

constexpr const char* kShorterChain =
    "restore a snapshot into a new cluster, which begins with an empty chain";

std::uint64_t file_bytes(const Chain& chain) {
  std::uint64_t bytes = 0;
  for (const EpochPtr& epoch : chain.epochs()) bytes += epoch->link.ByteSizeLong() + kFramingBytes;
  return bytes;
}

std::string mebibytes(std::uint64_t bytes) { return std::to_string(bytes >> 20) + " MiB"; }

}  // namespace

Status check_chain_size(const Chain& chain, const Proposal& proposal, std::uint64_t limit) {
  const Epoch& now = chain.current();
  const std::uint64_t signatures =
      now.keys->operators.size() + now.members().size() + proposal.next->members().size();
  const std::uint64_t link = proposal.encoded().size() + signatures * kSignatureBytes +
                             proposal.next->members().size() * kTicketBytes + kEndBytes +
                             kFramingBytes;
  if (file_bytes(chain) + link <= limit) return {};
  return bad_input("the change would take the chain file past its limit of " + mebibytes(limit) +
                   ": " + kShorterChain);
}

std::optional<std::string> warning_about_size(const Chain& chain, std::uint64_t limit) {
  const std::uint64_t bytes = file_bytes(chain);
  if (bytes < limit / 4 * 3) return std::nullopt;
  const std::uint64_t last_link = chain.current().link.ByteSizeLong() + kFramingBytes;
  return "the chain file has " + mebibytes(bytes) + " of at most " + mebibytes(limit) +
         ", which leaves room for about " +
         std::to_string((limit - std::min(bytes, limit)) / last_link) +
         " changes of the configuration: before then, " + kShorterChain;
}

}  // namespace steward::epochs
