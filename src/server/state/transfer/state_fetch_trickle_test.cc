// Fetches from sources that answer slowly.
#include <gtest/gtest.h>

#include <deque>
#include <optional>
#include <utility>

#include "server/state/transfer/state_donor.h"
#include "server/state/transfer/state_fetch.h"

namespace steward::state {
namespace {

wire::StableCheckpoint certificate_of(PageSet& set) {
  wire::StableCheckpoint certificate;
  certificate.set_sequence(128);
  certificate.set_digest(pages_root(set.pages()).str());
  return certificate;
}

// The source answers just in time, with one page each time.
TEST(TricklingSource, HoldsUpNoMoreThanTwoTicks) {
  constexpr ServerIndex kTrickler = 3;
  PageSet set;
  for (PageKey key = 0; key < 900; ++key) set.apply({{key, std::to_string(key)}}, 0);
  const wire::StableCheckpoint certificate = certificate_of(set);

  StateFetch fetch(0, 4, 1, 1000);
  StateFetch::Actions actions;
  fetch.begin(certificate, 1, actions);
  std::optional<wire::StateAnswer> held;
  for (int ticks = 0; ticks <= 2; ++ticks) {
    while (!actions.requests.empty()) {
      for (const auto& [source, request] : std::exchange(actions.requests, {})) {
        const bool trickles = source == kTrickler && request.pages_size() > 0;
        if (trickles) {
          held = answer_request(request, set.pages(), 0);
        } else {
          fetch.on_answer(source, answer_request(request, set.pages()), {}, actions);
        }
      }
    }
    if (fetch.take_complete()) return;
    fetch.on_tick(actions);
    if (held) fetch.on_answer(kTrickler, *held, {}, actions);
  }
  FAIL() << fetch.progress().missing << " pages are still missing";
}

// All answers share one queue, in which a page takes longer than a fetch waits at first.
void fetch_over_congested_link(int ticks_per_checkpoint) {
  constexpr int kTicksPerPage = 20;
  PageSet set;
  set.apply({{0, "a large page"}}, 0);
  StateFetch fetch(0, 4, 1, 1000);
  StateFetch::Actions actions;
  std::deque<std::pair<ServerIndex, wire::StateAnswer>> link;
  int spent_on_first = 0;
  for (int ticks = 0; ticks < 2000; ++ticks) {
    wire::StableCheckpoint newest = certificate_of(set);
    newest.set_sequence(128 + static_cast<Sequence>(ticks / ticks_per_checkpoint));
    if (!fetch.active() || ticks % ticks_per_checkpoint == 0) fetch.begin(newest, 1, actions);
    for (const auto& [source, request] : std::exchange(actions.requests, {})) {
      link.emplace_back(source, answer_request(request, set.pages()));
    }
    ++spent_on_first;
    while (!link.empty() && spent_on_first >= kTicksPerPage * link.front().second.pages_size()) {
      fetch.on_answer(link.front().first, link.front().second, {}, actions);
      link.pop_front();
      spent_on_first = 0;
    }
    if (link.empty()) spent_on_first = 0;
    if (fetch.take_complete()) return;
    fetch.on_tick(actions);
  }
  FAIL() << link.size() << " answers are still queued";
}

TEST(CongestedLink, DoesNotKeepAFetchFromEnding) { fetch_over_congested_link(2000); }
TEST(CongestedLink, DoesNotKeepAFetchFromEndingWhileCheckpointsCome) {
  fetch_over_congested_link(4);
}

TEST(LargeByzantineSite, CannotWithholdTheListOfGroups) {
  constexpr ServerIndex kLiars = 7;
  StateFetch fetch(0, 1, 0, 1, {{kLiars, 2, true}, {4, 1, true}});
  PageSet set;
  StateFetch::Actions actions;
  for (int ticks = 0; ticks < 40; ++ticks) {
    if (!fetch.active()) fetch.begin(certificate_of(set), 1, actions);
    const auto requests = std::exchange(actions.requests, {});
    fetch.on_tick(actions);
    for (const auto& [source, request] : requests) {
      if (request.wish()) continue;
      if (source > kLiars) return;
      wire::StateAnswer refusal;
      refusal.set_sequence(request.sequence());
      refusal.set_number(request.number());
      refusal.set_lacking(true);
      fetch.on_answer(source, refusal, {}, actions);
    }
  }
  FAIL() << "no correct server was asked";
}

}  // namespace
}  // namespace steward::state
