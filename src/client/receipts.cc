#include "client/receipts.h"

#include <algorithm>
#include <cstdint>

#include "common/probe.h"

namespace steward::client {

bool Receipts::covers(ServerIndex from, const wire::QueryReply& reply) {
  const std::size_t site = trust_.site_of(from);
  if (trust_.sites()[site].trusted_nodes == 0) return true;
  Sequence& proven = proven_[site];
  if (reply.sequence() <= start_ + proven) return true;
  if (forgers_.contains(from)) return false;
  const std::optional<Sequence> shown = read_(from, reply.receipt());
  if (!shown || *shown < reply.sequence() - start_) {
    probe<"client ignores a read without a receipt">();
    forgers_.insert(from);
    return false;
  }
  proven = std::min(*shown, UINT64_MAX - start_);
  return true;
}

}  // namespace steward::client
