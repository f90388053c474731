#include "server/ordering/ordering.h"

#include <utility>

#include "server/ordering/composed/composed_ordering.h"
#include "server/ordering/steward/integrated_ordering.h"

namespace steward::ordering {

Result<std::unique_ptr<Ordering>> Ordering::open(const EpochConfig& epoch, Options options,
                                                 const step::layout::Stored& stored,
                                                 step::ReplicatedState state, step::Outbox& box) {
  const auto opened = [&stored](auto ordering) -> Result<std::unique_ptr<Ordering>> {
    const Status status = ordering->open_core(stored.records);
    if (!status) return status.error();
    return std::unique_ptr<Ordering>(std::move(ordering));
  };
  if (epoch.cluster.wide == WideProtocol::kSteward) {
    return opened(
        std::make_unique<IntegratedOrdering>(epoch, std::move(options), stored, state, box));
  }
  return opened(std::make_unique<ComposedOrdering>(epoch, std::move(options), stored, state, box));
}

}  // namespace steward::ordering
