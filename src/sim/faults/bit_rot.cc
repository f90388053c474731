#include "sim/faults/bit_rot.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "server/state/page_set.h"
#include "server/step/store_layout.h"
#include "storage/records/damage.h"

namespace steward::sim {
namespace {

// The tape that a running server has open must stay the one that the disk knows.
class SecondLook final : public storage::Store {
 public:
  explicit SecondLook(const Disk& disk) : disk_(disk) {}

  Status write(const storage::WriteBatch& /*batch*/, bool /*sync*/) override {
    return bad_input("this only looks at the disk");
  }
  Result<std::vector<std::pair<Bytes, Bytes>>> scan(BytesView prefix) const override {
    return disk_.scan(prefix);
  }
  Result<std::shared_ptr<storage::Tape>> open_tape(storage::TapeSpan span) const override {
    return storage::MemoryTape::open(disk_, span);
  }

 private:
  const Disk& disk_;
};

// It has no trees if the log is refused, which is another fault.
class StoredTrees {
 public:
  explicit StoredTrees(const Disk& disk) {
    const SecondLook store(disk);
    auto stored = step::layout::load(store);
    if (!stored || !forest_->open(store)) return;
    add_trees(std::move(stored->pages));
    if (trees_.empty() && !stored->passed.empty()) add_trees(stored->passed.rbegin()->second);
  }

  records::Forest& forest() const { return *forest_; }
  const std::vector<records::Pin>& trees() const { return trees_; }

  // Null for a node that is damaged.
  std::shared_ptr<const records::Node> read(const records::Link& link) const {
    return link.empty() ? nullptr : forest_->try_read(link, {}, records::Forest::Use::kOnce);
  }

 private:
  void add_trees(std::map<PageKey, Bytes> contents) {
    state::PageSet pages(forest_);
    pages.load(std::move(contents));
    for (const auto& [key, page] : state::records_pages(pages.pages())) {
      if (page.records) trees_.push_back(page.records);
    }
  }

  std::shared_ptr<records::Forest> forest_ = std::make_shared<records::Forest>();
  std::vector<records::Pin> trees_;
};

}  // namespace

Result<state::StoredRecords> stored_records(const Disk& disk) {
  return state::StoredRecords::open(SecondLook(disk));
}

std::optional<records::Link> draw_node(const Disk& disk, Random& random) {
  const StoredTrees stored(disk);
  if (stored.trees().empty()) return std::nullopt;
  records::Link link = stored.trees()[random.below(stored.trees().size())]->root.link;
  for (auto node = stored.read(link); node && random.below(4) != 0; node = stored.read(link)) {
    std::vector<records::Link> below;  // a link that is damaged itself may lead anywhere
    std::ranges::copy_if(
        node->links, std::back_inserter(below),
        [&stored](const records::Link& one) { return stored.read(one) != nullptr; });
    if (below.empty()) break;
    link = below[random.below(below.size())];
  }
  return link;
}

std::vector<records::Link> leaves_with(const Disk& disk, BytesView text) {
  const StoredTrees stored(disk);
  std::vector<records::Link> leaves;
  std::vector<records::Link> open;
  if (!stored.trees().empty()) open.push_back(stored.trees().front()->root.link);
  while (!open.empty()) {
    const records::Link link = open.back();
    open.pop_back();
    const auto node = stored.read(link);
    if (!node) continue;
    if (node->is_branch()) {
      open.insert(open.end(), node->links.begin(), node->links.end());
    } else if (node->data.find(text) != Bytes::npos) {
      leaves.push_back(link);
    }
  }
  return leaves;
}

bool has_damaged_records(const Disk& disk) try {
  const StoredTrees stored(disk);
  return std::ranges::any_of(stored.trees(), [&stored](const records::Pin& tree) {
    records::Scrub scrub;
    (void)scrub.step(stored.forest(), tree->root, std::numeric_limits<std::int64_t>::max());
    return scrub.holes() > 0;
  });
} catch (const records::Unreadable&) {
  return true;
}

}  // namespace steward::sim
