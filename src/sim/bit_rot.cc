#include "sim/bit_rot.h"

#include <algorithm>
#include <iterator>
#include <vector>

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

}  // namespace

Result<state::StoredRecords> stored_records(const Disk& disk) {
  return state::StoredRecords::open(SecondLook(disk));
}

std::optional<records::Link> draw_node(const Disk& disk, Random& random) {
  const auto stored = stored_records(disk);
  if (!stored || stored->trees().empty()) return std::nullopt;
  records::Link link = stored->trees()[random.below(stored->trees().size())]->root.link;
  const auto read = [&stored](const records::Link& one) {
    return one.empty() ? nullptr : stored->forest().try_read(one, {}, records::Forest::Use::kOnce);
  };
  for (auto node = read(link); node && random.below(4) != 0; node = read(link)) {
    std::vector<records::Link> below;  // a link that is damaged itself may lead anywhere
    std::ranges::copy_if(node->links, std::back_inserter(below),
                         [&read](const records::Link& one) { return read(one) != nullptr; });
    if (below.empty()) break;
    link = below[random.below(below.size())];
  }
  return link;
}

bool has_damaged_records(const Disk& disk) {
  const auto stored = stored_records(disk);
  if (!stored) return false;  // its log is refused, which is another fault
  const auto found = stored->verify();
  return !found || found->holes > 0;
}

}  // namespace steward::sim
