#include "server/replica/coming_updates.h"

#include <variant>

#include "common/overloaded.h"

namespace steward::replica {
namespace {

void prefetch_batch(const wire::BatchPtr& batch, state::Prefetcher& prefetcher) {
  if (!batch) return;
  for (const Bytes& update : batch->items) prefetcher.expect(update);
}

// The events that hold messages of other sites have already arrived by themselves.
void prefetch_events(const wire::BatchPtr& batch, state::Prefetcher& prefetcher) {
  if (!batch) return;
  for (const Bytes& item : batch->items) {
    wire::LmEvent event;
    if (prefetcher.has_credit(item.size()) && event.ParseFromString(item)) {
      prefetcher.expect(event.client_update());
    }
  }
}

void prefetch_proposals(const wire::SiteData& data, state::Prefetcher& prefetcher) {
  for (const wire::Leaf& leaf : data.leaves()) {
    if (leaf.attachment().empty() || !prefetcher.has_credit(leaf.attachment().size())) continue;
    if (const auto batch = wire::decode_batch(leaf.attachment()))
      prefetch_batch(*batch, prefetcher);
  }
}

}  // namespace

void prefetch_coming_updates(const verify::Inbound& message, state::Prefetcher& prefetcher) {
  if (!prefetcher.has_credit()) return;
  const Overloaded look{
      [&](const verify::ForwardedUpdates& in) {
        for (const verify::CheckedUpdate& update : in.updates) prefetcher.expect(update.encoded);
      },
      [&](const verify::LocalAgreement& in) { prefetch_events((*in.message)->batch, prefetcher); },
      [&](const verify::SiteDataReceived& in) { prefetch_proposals(*in.data, prefetcher); },
      [&](const verify::HierarchyMessage& in) {
        prefetch_batch((*in.message)->batch, prefetcher);
        for (const wire::BatchPtr& batch : (*in.message)->round) prefetch_batch(batch, prefetcher);
      },
      [&](const verify::SiteWordReceived& in) { prefetch_batch((*in.word)->batch, prefetcher); },
      [](const auto& /*other*/) {}};
  std::visit(look, message);
}

}  // namespace steward::replica
