// BacklogPages keeps the backlog of a site with trusted nodes (docs/protocols/trusted-nodes.md).
// A node has no records, so the backlog is in memory, as pages of its snapshot. Entries are only
// appended, and a snapshot therefore writes only those that are new. It is not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "protocol/site/application.h"
#include "server/ordering/executor/page_image.h"
#include "server/state/page_keys.h"

namespace steward::trusted {

// A node runs no service, so these keys are free.
inline constexpr PageKey kFirstBacklogPage = state::kServicePages;

class BacklogPages final : public site::BacklogStore {
 public:
  std::optional<Bytes> get(BytesView name) const override;
  void put(BytesView name, BytesView value) override;
  void clear() override { *this = BacklogPages(); }
  // It includes the entries that were replaced, and the index.
  std::uint64_t bytes() const override { return bytes_; }

  // An empty backlog has no pages.
  void add_to(delivery::PageImage& snapshot) const;
  // Returns false if a page is malformed.
  bool load(const delivery::PageImage& snapshot);

 private:
  struct Place {
    PageKey page = 0;
    std::size_t offset = 0;
    std::size_t size = 0;
  };

  delivery::PageImage full_pages_;
  PageKey last_key_ = kFirstBacklogPage;
  Bytes last_page_;
  std::map<Bytes, Place, std::less<>> places_;  // of the values, by name
  std::uint64_t bytes_ = 0;
};

}  // namespace steward::trusted
