// Fetches pages whose digest is known from one source after the other, in order of their keys.
// A faulty source can waste only the time and memory that a correct one may take. Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "server/ordering/executor/page_image.h"
#include "server/step/outbox.h"

namespace steward::trusted {

class PageFetch {
 public:
  struct Target {
    Sequence sequence = 0;
    Bytes digest;
    std::uint64_t most_bytes = UINT64_MAX;
  };
  struct Outcome {
    std::optional<delivery::PageImage> pages;
    bool has_failed = false;  // No source gave them.
  };

  // `box` outlives it. `first_number` differs in each run, and between the fetches of a node.
  PageFetch(step::TimerId timer, std::uint64_t first_number, step::Outbox& box)
      : timer_(timer), number_(first_number), box_(box) {}

  // `sources` are members of the site, and there is at least one.
  void start(Target target, const std::vector<ServerIndex>& sources);
  void stop();
  bool is_active() const { return !sources_.empty(); }

  // Both stop the fetch if they return pages or a failure.
  [[nodiscard]] Outcome on_answer(ServerIndex from, const wire::PagesAnswer& answer);
  [[nodiscard]] Outcome on_timer();

 private:
  static constexpr Duration kLeastPatience{500'000};
  static constexpr Duration kMostPatience{8'000'000};

  void ask();
  bool take(const wire::PagesAnswer& answer);
  Outcome try_next_source();

  const step::TimerId timer_;
  std::uint64_t number_;  // of the last request
  step::Outbox& box_;
  Target target_;
  std::deque<ServerIndex> sources_;  // The first is being asked.
  delivery::PageImage pages_;
  std::uint64_t next_key_ = 0;
  bool has_asked_again_ = false;
  Duration patience_ = kLeastPatience;
};

}  // namespace steward::trusted
