#include "storage/records/ranges.h"

#include <algorithm>
#include <deque>

namespace steward::records {
namespace {

// A short answer is filled with what may be asked for next: each level would take a round trip.
constexpr std::size_t kShortAnswerBytes = 8 << 10;
constexpr std::size_t kGuessedBytes = 32 << 10;
constexpr std::size_t kCostOfMiss = 4 << 10;  // of looking for a range that is not given

class Giver {
 public:
  explicit Giver(std::size_t max_bytes) : max_bytes_(max_bytes) {}

  bool is_full() const { return out_.size() + wasted_ > max_bytes_; }
  void miss(std::size_t bytes_read) { wasted_ += kCostOfMiss + bytes_read; }

  void give(Forest& forest, const Link& link, Place place, bool whole) {
    if (link.empty() || is_full()) return;
    const auto node = forest.try_read(link, place.range, Forest::Use::kOnce);
    if (!node) return miss(link.size);
    if (!add(forest, *node, place)) return;
    for (unsigned i = 0; node->is_branch() && i < kFanout; ++i) {
      if (whole) {
        give(forest, node->links[i], place.child(i), true);
      } else if (!node->links[i].empty()) {
        next_.push_back({forest, node->links[i], place.child(i)});
      }
    }
  }

  void give_held(Forest& forest, const std::function<Held(Place)>& find, const Held& held,
                 Place place, bool whole) {
    if (held.branch.empty()) return give(forest, held.link, place, whole);
    append_place(out_, place);
    append_framed(out_, held.branch);
    append_framed(out_, {});
    for (unsigned i = 0; whole && i < kFanout && !is_full(); ++i) {
      give_held(forest, find, find(place.child(i)), place.child(i), true);
    }
  }

  Bytes finish(Guess guess) {
    if (guess == Guess::kSparingly && out_.size() > kShortAnswerBytes) next_.clear();
    std::size_t passed_over = 0;
    for (; !next_.empty() && out_.size() + passed_over < kGuessedBytes; next_.pop_front()) {
      const auto& [forest, link, place] = next_.front();
      const auto node = forest.try_read(link, place.range, Forest::Use::kAgain);
      if (node && (node->is_branch() || node->links.empty())) {
        give(forest, link, place, false);
      } else {
        passed_over += link.size;  // large values are too much for a guess
      }
    }
    return std::move(out_);
  }

 private:
  struct Next {
    Forest& forest;
    Link link;
    Place place;
  };

  void frame(Bytes& out, const Node& node) {
    content_.clear();
    append_content(content_, node);
    append_framed(out, content_);
  }

  // False: one of its chunks is damaged.
  bool add(Forest& forest, const Node& node, Place place) {
    Bytes chunks;
    for (const Link& link : node.links) {
      if (node.is_branch()) break;
      const auto chunk = forest.try_read(link, place.range, Forest::Use::kOnce);
      if (!chunk) {
        miss(chunks.size() + link.size);
        return false;
      }
      frame(chunks, *chunk);
    }
    append_place(out_, place);
    frame(out_, node);
    append_framed(out_, chunks);
    return true;
  }

  const std::size_t max_bytes_;
  std::size_t wasted_ = 0;  // work for which the answer has nothing to show
  Bytes out_;
  Bytes content_;
  std::deque<Next> next_;
};

}  // namespace

void append_place(Bytes& out, Place place) {
  append_u8(out, place.tree);
  append_u64(out, place.range.first);
  append_u8(out, static_cast<std::uint8_t>(place.range.depth));
}

Place read_place(ByteReader& in) {
  const Place place{in.u8(), {in.u64(), in.u8()}};
  const auto [first, depth] = place.range;
  if (depth > kMaxDepth || (first & Range{0, depth}.last()) != 0) in.fail();
  return place;
}

Bytes give_ranges(BytesView request, const std::function<Pin(std::uint8_t)>& tree,
                  std::size_t max_bytes, Guess guess) {
  Giver giver(max_bytes);
  for (ByteReader in(request); !giver.is_full();) {
    const Place place = read_place(in);
    const bool whole = in.u8() != 0;
    const Pin snapshot = in.ok() ? tree(place.tree) : nullptr;
    if (!snapshot) break;
    const auto link = snapshot->forest.link_at(snapshot->root, place.range);
    if (link && !link->empty()) {
      giver.give(snapshot->forest, *link, place, whole);
    } else {
      giver.miss(0);
    }
  }
  return giver.finish(guess);
}

Bytes give_held_ranges(BytesView request, Forest& forest, const std::function<Held(Place)>& find,
                       std::size_t max_bytes) {
  Giver giver(max_bytes);
  for (ByteReader in(request); !giver.is_full();) {
    const Place place = read_place(in);
    const bool whole = in.u8() != 0;
    if (!in.ok()) break;
    const Held held = find(place);
    if (held.was_in_vain) break;
    giver.give_held(forest, find, held, place, whole);
  }
  return giver.finish(Guess::kFreely);
}

}  // namespace steward::records
