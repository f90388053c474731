// The receiving side of the exchange with all peers. It decides whom to ask for each missing body,
// and delivers the frames that are complete.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "net/bodies/delay_window.h"
#include "net/bodies/incomplete_frames.h"

namespace steward::bodies {

class Receiver {
 public:
  // `store` outlives the receiver.
  Receiver(ServerId self, const Options& options, BodyStore& store)
      : self_(self), options_(options), store_(store) {}

  // These only take note. advance() then acts on it.
  void on_offer(ServerId from, BytesView content);
  // A body that `is_served` has come in a frame of its own, and any other inside an envelope.
  void on_body(Duration now, ServerId from, const BodyPtr& body, bool is_served);
  void on_refusal(Duration now, ServerId from, const std::vector<Name>& names);
  // A server of the own site has asked for these bodies, and is going to share them.
  void on_claim(Duration now, ServerId from, const std::vector<Name>& names);
  void on_served(Duration now, ServerId from, std::uint64_t number);
  void on_malformed(ServerId from) { ++source_of(from).malformed; }

  void advance(Duration now, Output& out);
  bool is_waiting() const;

  void describe(ServerId peer, PeerFlow& flow) const;
  void check_invariants() const;

 private:
  struct Request {
    Duration sent_at{0};
    std::size_t in_flight = 0;  // when it was sent, including its own bytes
    std::uint64_t probes = 0;   // that were sent before it
    bool is_claimed = false;
  };
  struct Source {
    explicit Source(const Options& options);

    IncompleteFrames frames;
    DelayWindow window;
    // A request stays until this peer answers, even if the body has come from another one. For a
    // peer in the own site, these are its claims.
    std::map<Name, Request> requests;
    std::size_t requested_bytes = 0;
    Duration answered_at{0};  // or when the first of the present requests was sent
    Duration probed_at{0};
    std::uint64_t probes = 0;
    std::uint64_t answered_probes = 0;
    Duration unreliable_until{0};  // Until then, no other peer's frame waits for this one.
    Duration paid_until{0};     // when its frames so far would have arrived at kRebuiltBytesPerUs
    Duration claimed_until{0};  // likewise for claims at kSharedBytesPerUs
    std::optional<Duration> first_wait_ends;  // while it has no recent delay
    std::uint64_t malformed = 0;
  };

  Source& source_of(ServerId peer) { return sources_.try_emplace(peer, options_).first->second; }
  void settle(Duration now, Source& source, const Name& name, bool is_served);
  void ask(Duration now, ServerId peer, Source& source, Output& out);
  std::optional<Name> next_to_ask(Duration now, Source& source) const;
  std::ptrdiff_t count_owing(Duration now, const Name& name) const;
  static void expire_claims(Duration now, Source& source);
  static void deliver(Duration now, ServerId peer, Source& source, Output& out);
  static void watch_requests(Duration now, ServerId peer, Source& source, Output& out);

  const ServerId self_;
  const Options options_;
  BodyStore& store_;
  std::map<ServerId, Source> sources_;
  std::vector<BodyPtr> to_share_;
};

}  // namespace steward::bodies
