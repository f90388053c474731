// A site's servers vote on some facts that its logical machine cannot see for itself. A vote
// measures no time, but it travels like a timeout: as TimerExpired from one server, and as
// LmTimeout once enough agree. This file maps each vote to the timer number that those messages
// carry.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>

namespace steward::site {

// The values are on the wire and in snapshots. They continue the numbers of machine_timers.h.
enum class SiteVote : std::uint64_t {
  // The server holds the state that the site is to take from other sites. The vote is open while
  // the site wants a state, and it needs a quorum.
  kStateHeld = 7ULL << 32,
  // The server cannot get that state. The same conditions hold.
  kStateGone = (7ULL << 32) + 1,
  // The server has started, and knows of too few others in the site that have not. The vote is
  // always open, and its generation is the number of the next start.
  kStart = 8ULL << 32,
  // The last wide-area checkpoint holds much deleted data. The vote is open while the site may
  // propose, and its generation is the next global sequence number.
  kCheckpoint = 10ULL << 32,
  // Enough executors have given this trusted node the same digest of a checkpoint. Only a site with
  // executors has this vote, and its generation is the checkpoint's global sequence number.
  kDigest = 11ULL << 32,
  // The server finds the leader site too slow, or wants another. WideAgreement::slowness_vote()
  // says when the vote is
  // open, and with which generation.
  kSlowLeaderSite = 12ULL << 32,
};

constexpr std::uint64_t timer_of(SiteVote vote) { return static_cast<std::uint64_t>(vote); }

// Returns nullopt for a timer that measures time, and for an unknown number.
constexpr std::optional<SiteVote> vote_of(std::uint64_t timer) {
  for (const SiteVote vote :
       {SiteVote::kStateHeld, SiteVote::kStateGone, SiteVote::kStart, SiteVote::kCheckpoint,
        SiteVote::kDigest, SiteVote::kSlowLeaderSite}) {
    if (timer_of(vote) == timer) return vote;
  }
  return std::nullopt;
}

// Returns whether the number is that of a vote on the state that the site wants.
constexpr bool is_state_vote(std::uint64_t timer) {
  return timer == timer_of(SiteVote::kStateHeld) || timer == timer_of(SiteVote::kStateGone);
}

}  // namespace steward::site
