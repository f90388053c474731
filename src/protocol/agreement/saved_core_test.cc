// A core among sites is part of the replicated state, so the servers of a site must save the same
// bytes and take the same actions even while they run different releases. These tests fix both for
// runs that fill every saved field. A digest may change only under a new cluster version.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "crypto/sha256.h"
#include "protocol/agreement/core.h"
#include "protocol/agreement/ordered_log.h"
#include "protocol/agreement/progress_watch.h"
#include "protocol/agreement/reader.h"
#include "protocol/agreement/status_exchange.h"
#include "protocol/agreement/testing/driver.h"
#include "protocol/agreement/testing/verifier.h"
#include "wire/batch.h"

namespace steward::agreement {
namespace {

// This class reads saved cores field by field, and notes which fields have ever held a value.
class SavedFields {
 public:
  void read(const Options& options, BytesView saved) {
    Reader in(saved);
    note("view", in.u64() > 0);
    read_log(options, in);
    read_views(in);
    ProgressWatch(options).decode(in);
    note("suspects", in.u8() == 1);
    note("suspects until", in.u64() > 0);
    list("suspecting peers", in, "pn");
    StatusExchange(options).decode(in);
    const bool is_behind = in.u8() == 1;
    note("checkpoint ahead", is_behind);
    if (is_behind) skip(in, "bp");
    note("snapshot requested", is_behind && in.u8() == 1);
    list("peers beyond the window", in, "p");
    for (std::uint32_t left = options.quorums.byzantine ? in.u32() : 0; left > 0; --left) {
      in.u64();
      list("checkpoint votes", in, "pnbb");
    }
    const bool has_incarnations = !in.at_end();
    note("no incarnations", !has_incarnations);
    note("not voting", has_incarnations && in.u8() == 0);
    note("own incarnation", has_incarnations && in.u64() > 0);
    if (has_incarnations) list("known incarnations", in, "pnnb");
    if (has_incarnations) list("reported incarnations", in, "pnnb");
    EXPECT_TRUE(in.at_end());
  }

  std::set<std::string> never_filled() const {
    std::set<std::string> names;
    for (const auto& [name, filled] : filled_) {
      if (!filled) names.insert(name);
    }
    return names;
  }

 private:
  void note(const std::string& name, bool filled) { filled_[name] |= filled; }

  // In a layout, p is a peer, n is a number of 64 bits, and b is framed bytes.
  static void skip(Reader& in, BytesView layout) {
    for (const char field : layout) {
      if (field == 'p') in.u32();
      if (field == 'n') in.u64();
      if (field == 'b') in.framed();
    }
  }

  void list(const std::string& name, Reader& in, BytesView layout) {
    const std::uint32_t count = in.u32();
    note(name, count > 0);
    for (std::uint32_t i = 0; i < count && in.ok(); ++i) skip(in, layout);
  }

  void read_log(const Options& options, Reader& in) {
    OrderedLog log(options);
    EXPECT_TRUE(log.decode(in));
    note("stable checkpoint", log.stable() > 0);
    note("former checkpoints", log.former_certificate(0, log.committed()) != nullptr);
    note("own checkpoints", !log.taken().empty());
    for (const auto& [n, slot] : log.slots()) {
      const auto& [proposal, accepts, prepared, commits, chosen] = slot;
      note("proposal", proposal.has_value());
      note("accepts", !accepts.empty());
      note("prepared", prepared.has_value());
      note("commits", !commits.empty());
      note("chosen", chosen.has_value());
    }
  }

  void read_new_view(const std::string& name, Reader& in) {
    skip(in, "npb");
    list(name + " names", in, "pb");
    list(name + " holds", in, "pbb");
  }

  void read_views(Reader& in) {
    note("changing", in.u8() == 0);
    note("work expected", in.u8() == 1);
    read_new_view("installed view", in);
    note("own view change", !in.framed().empty());
    list("view changes", in, "pbb");
    const std::uint32_t announced = in.u32();
    note("announced views", announced > 0);
    for (std::uint32_t i = 0; i < announced; ++i) read_new_view("announced view", in);
    note("ticks while changing", in.u32() > 0);
    list("wanted batches", in, "bn");
    list("fetched batches", in, "b");
    list("claimed views", in, "pn");
    list("peers shown the view", in, "pn");
    list("bytes given", in, "pn");
    list("peers asked for their view", in, "p");
  }

  std::map<std::string, bool> filled_;
};

// This class drives a group of cores with random events over a network that loses and reorders
// messages. It uses only the raw output of the generator, which the standard fixes.
class RecordedRun {
 public:
  RecordedRun(Protocol protocol, const Options& options, std::uint64_t seed)
      : options_(options), random_(seed) {
    for (PeerId peer = 0; peer < options.quorums.peers; ++peer) {
      options_.self = peer;
      cores_.emplace_back(protocol, options_);
      collect(peer, cores_.back().restart());
    }
  }

  void run(int steps) {
    for (int i = 0; i < steps; ++i) {
      const auto peer = static_cast<PeerId>(draw(cores_.size()));
      if (draw(40) == 0) {
        disturb(peer);
      } else if (queue_.empty() || draw(25) == 0) {
        step(peer, TimerFired{draw(4) == 0 ? static_cast<TimerId>(2 + draw(2)) : 1});
      } else if (cores_[peer].core().can_propose() && draw(3) == 0) {
        step(peer, Propose{wire::make_batch({"batch " + std::to_string(i)})});
      } else {
        deliver();
      }
    }
  }

  std::string saved_digest() const { return to_hex(saved_.view().substr(0, 16)); }
  std::string actions_digest() const { return to_hex(actions_.view().substr(0, 16)); }
  const SavedFields& fields() const { return fields_; }

 private:
  std::uint64_t draw(std::uint64_t bound) { return random_() % bound; }

  void deliver() {
    const auto next =
        queue_.begin() + static_cast<std::ptrdiff_t>(draw(std::min<std::size_t>(queue_.size(), 6)));
    auto [peer, event] = std::move(*next);
    queue_.erase(next);
    step(peer, std::move(event));
  }

  void disturb(PeerId peer) {
    const std::uint64_t kind = draw(24);
    if (kind < 3) {
      deaf_ = kind == 0 ? std::nullopt : std::optional(peer);
    } else if (kind < 7) {
      step(peer, WorkExpected{kind != 3});
    } else if (kind < 10) {
      const View view = cores_[peer].core().progress().view;
      for (PeerId each = 0; each < cores_.size(); ++each) {
        if (draw(4) > 0) queue_.emplace_back(each, SuspectLeader{view});
      }
    } else if (kind < 12) {
      step(peer, LinkSkipped{static_cast<PeerId>(draw(cores_.size()))});
    } else if (kind < 15) {
      const Bytes saved = cores_[peer].core().save();
      EXPECT_TRUE(cores_[peer].core().restore(saved));
      EXPECT_EQ(cores_[peer].core().save(), saved);
    } else if (kind < 17 && peer != kLosesState) {
      collect(peer, cores_[peer].restart());
    } else if (kind == 17 && peer == kLosesState) {
      lose_state();
    } else {
      step(kLosesState, StartVoting{});
    }
  }

  void lose_state() {
    Birth birth{++since_, cores_[kLosesState].core().progress().installed, {}};
    append_u64(birth.said, since_);
    step(kLosesState, MemoryLost{since_});
    for (PeerId peer = 0; peer < cores_.size(); ++peer) {
      if (draw(4) > 0) queue_.emplace_back(peer, PeerReborn{kLosesState, birth});
    }
  }

  void step(PeerId peer, Event event) { collect(peer, cores_[peer].step(std::move(event))); }

  void collect(PeerId peer, const Actions& actions) {
    const Bytes saved = cores_[peer].core().save();
    fields_.read(options_, saved);
    saved_ = crypto::sha256_parts({saved_.view(), saved});
    actions_ = crypto::sha256_parts({actions_.view(), encode(actions)});
    for (const Send& send : actions.sends) transmit(peer, send);
    for (const Commit& commit : actions.commits) {
      const Sequence n = commit.sequence;
      if (n % options_.checkpoint_interval != 0) continue;
      queue_.emplace_back(peer, CheckpointTaken{n, crypto::sha256(std::to_string(n))});
    }
    if (!actions.fetch) return;
    if (draw(3) == 0) {
      queue_.emplace_back(peer, SnapshotGone{actions.fetch->certificate.sequence()});
    } else {
      queue_.emplace_back(peer, SnapshotInstalled{actions.fetch->certificate});
    }
  }

  void transmit(PeerId from, const Send& send) {
    Message message{from, send.body, send.batch, {}};
    if (options_.quorums.byzantine) message.header = Driver::header(from, send.body);
    if (send.body.has_evidence()) {
      wire::SignedHeader header;
      message.header = send.body.evidence().header();
      ASSERT_TRUE(header.ParseFromString(message.header));
      ASSERT_TRUE(message.body.ParseFromString(header.body()));
      message.from = header.server();
    }
    for (const Bytes& said : message.body.view_change().births()) {
      message.births[kLosesState] = {read_u64(said, 0), 0};
    }
    message.answerable = draw(16) > 0;
    message.stops_at_gap = draw(2) == 0;
    for (PeerId to = 0; to < cores_.size(); ++to) {
      const bool is_lost = to != from && (to == deaf_ || draw(10) == 0);
      if (send.to.value_or(to) != to || is_lost) continue;
      queue_.emplace_back(to, TestVerifier::vouch(message));
    }
  }

  static Bytes encode(const Actions& actions) {
    Bytes out;
    for (const auto& [record, lazy] : actions.appends) {
      for (const Sequence n : {record.sequence, Sequence{record.kind}}) append_u64(out, n);
      append_framed(out, record.data + (lazy ? "lazy" : ""));
    }
    for (const Send& send : actions.sends) {
      append_u32(out, send.to.value_or(99));
      append_framed(out, send.body.SerializeAsString() + (send.promise ? "promise" : ""));
      if (send.batch) append_framed(out, send.batch->encoded);
    }
    for (const auto& [timer, after] : actions.timers) {
      append_u32(out, timer);
      append_u64(out, static_cast<std::uint64_t>(after.value_or(Duration{-1}).count()));
    }
    for (const Commit& commit : actions.commits) append_framed(out, commit.batch->encoded);
    for (const wire::BatchPtr& batch : actions.released) append_framed(out, batch->digest.view());
    if (actions.fetch) append_u32(out, actions.fetch->from);
    if (actions.fetch) append_framed(out, actions.fetch->certificate.SerializeAsString());
    append_u64(out, actions.truncate.value_or(0));
    return out;
  }

  static constexpr PeerId kLosesState = 2;

  Options options_;
  std::mt19937_64 random_;
  std::vector<Driver> cores_;
  std::deque<std::pair<PeerId, Event>> queue_;
  std::optional<PeerId> deaf_;  // This peer receives only its own messages.
  std::uint64_t since_ = 0;
  SavedFields fields_;
  crypto::Digest saved_;
  crypto::Digest actions_;
};

Options options_among_sites(const Quorums& quorums) {
  Options options;
  options.quorums = quorums;
  options.window = 2;
  options.checkpoint_interval = 4;
  options.reliable = true;
  options.asks_first = true;
  options.view_change_timeout = 1s;
  options.view_change_cap = 8s;
  return options;
}

TEST(SavedCore, PbftKeepsItsBytes) {
  RecordedRun run(Protocol::kPbft, options_among_sites({4, 1, true}), 1);
  run.run(20'000);
  EXPECT_EQ(run.fields().never_filled(), std::set<std::string>());
  EXPECT_EQ(run.saved_digest(), "d83fcabc004a6632629ccd34bc09053f");
  EXPECT_EQ(run.actions_digest(), "60fd8c7adfcaf7fa8d1834bd1c6e5510");
}

TEST(SavedCore, PaxosKeepsItsBytes) {
  RecordedRun run(Protocol::kPaxos, options_among_sites({3, 1, false}), 1);
  run.run(20'000);
  const std::set<std::string> only_in_pbft{"announced views", "commits",  "former checkpoints",
                                           "own checkpoints", "prepared", "reported incarnations"};
  EXPECT_EQ(run.fields().never_filled(), only_in_pbft);
  EXPECT_EQ(run.saved_digest(), "e0e6ada4a552385f09d45efbbc5ef766");
  EXPECT_EQ(run.actions_digest(), "a9f4cccefdb1122d1910a9f9fa2a16a8");
}

}  // namespace
}  // namespace steward::agreement
