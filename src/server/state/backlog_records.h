// BacklogRecords keeps a site's backlog as records (docs/protocols/catch-up.md#the-backlog). They
// are stored, scrubbed, repaired and given to the site's other servers like those of the service.
// It is not thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "protocol/site/application.h"
#include "server/state/page_set.h"
#include "storage/records/tree.h"

namespace steward::state {

// This last page of kRecordsGroup belongs to the site, and is in no state that sites share.
inline constexpr PageKey kBacklogPage = kRecordsPages + (1U << kGroupBits) - 1;

class BacklogRecords final : public site::BacklogStore {
 public:
  explicit BacklogRecords(std::shared_ptr<records::Forest> forest)
      : forest_(std::move(forest)), tree_(forest_) {}

  std::optional<Bytes> get(BytesView name) const override { return tree_.get(RecordKey::of(name)); }
  void put(BytesView name, BytesView value) override;
  void clear() override { tree_.become({}); }
  std::uint64_t bytes() const override { return tree_.bytes(); }

  void flush(PageSet& pages);
  // Returns false if the page is there, but its records are not.
  bool load(const Pages& pages);

 private:
  const std::shared_ptr<records::Forest> forest_;
  records::Tree tree_;
};

}  // namespace steward::state
