// Backlog follows the order among the sites while its own site fetches their state
// (docs/protocols/catch-up.md#the-backlog). It keeps their proposals and votes on disk, works out
// which batches are committed, and asks for those that it has missed. It casts no vote. Once the
// state is installed, it shows the batches to the wide-area core, as another site would.
//
// It is replicated state of the logical machine, and is not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "common/metrics.h"
#include "protocol/agreement/core.h"
#include "protocol/site/application.h"
#include "protocol/site/machine_outputs.h"
#include "protocol/site/machine_timers.h"
#include "protocol/site/site_links.h"
#include "steward/cluster_config.h"
#include "wire/site.pb.h"

namespace steward::site {

class Backlog {
 public:
  // A site may have sent so much more than was committed. A correct one comes near this only while
  // the batches before its messages are missing for long.
  static constexpr std::uint64_t kMaxUnprovenBytes = 256 << 20;
  // Trusted nodes have their backlog in memory, and drop it when it is larger than this.
  static constexpr std::uint64_t kMaxBytesInMemory = 256 << 20;
  // The site waits for so many ticks before it asks another site. That doubles whenever it turns to
  // a newer state, because the answers may only have been slow. The rates of links may differ
  // between the servers' files, so it is the servers that stretch each tick on a slow link.
  static constexpr std::uint32_t kFirstPatience = 4;
  // It gives the core a message, and returns the last batch that the core has committed.
  using Give = std::function<Sequence(std::shared_ptr<const agreement::Message>)>;

  // The references outlive this object.
  Backlog(const ClusterConfig& config, SiteId self, Application& application, MachineTimers& timers,
          SiteLinks& links, metrics::Counters& rejections)
      : config_(config),
        self_(self),
        application_(application),
        timers_(timers),
        links_(links),
        rejections_(rejections) {}

  bool is_possible() const;
  bool is_active() const { return page_.next() > 0; }
  // All batches after replayed() and up to followed() are here.
  Sequence followed() const { return page_.next() - 1; }
  Sequence replayed() const { return page_.replayed(); }
  View view() const { return page_.view(); }  // It is that of the last committed batch.
  std::uint64_t bytes() const;
  bool is_full() const;
  // The core can use such a vote or certificate at once.
  bool concerns_replayed_checkpoint(const agreement::Message& message) const;

  // The site wants the state at this checkpoint, so the batches after it are to be kept.
  // `view` is the last that the core knows.
  void follow(Sequence checkpoint, View view = 0);
  void on_message(const agreement::Message& message, bool has_state = false);
  // Records that this site has spoken, and so is running. on_message() does that for its sender.
  void note_heard(SiteId site);
  // Returns a later checkpoint if nobody gives the next batch. This is for kBacklogTimer. A core
  // that can take the proof of a later view names its own.
  std::optional<agreement::FetchSnapshot> on_timer(std::optional<View> core_view = std::nullopt);
  // The site has its state, and `installed` is the core's view. This asks for the proof of a later
  // view in which the backlog has seen a batch committed.
  void ask_for_view(View installed);
  // Gives the core some more batches than have arrived since the last call. It ends the backlog if
  // none is left and the other sites are near, or if it cannot go on.
  // `view` is the last that the core has installed. The batches after `last` have to wait.
  void replay(const Give& give, View view = 0, std::optional<Sequence> last = std::nullopt);
  void end();
  // `replays` says whether the owner would call replay() in another batch of events.
  void finish_batch(bool replays, LmOutputs& out);

  void collect(wire::MachinePage& page) const;
  bool load(const wire::MachinePage& page);

 private:
  using Kind = wire::AgreementMessage::MessageCase;
  struct Entry {
    SiteId from = 0;
    wire::AgreementMessage body;
    wire::BacklogEntry stored;
  };
  // `source` has the batch.
  struct Decision {
    wire::Committed committed;
    Entry source;
  };

  std::uint64_t most_unproven_bytes() const;
  bool store(const agreement::Message& message, Sequence sequence);
  std::optional<Entry> find(Sequence sequence, Kind kind, SiteId from) const;
  std::optional<Decision> decide(Sequence sequence) const;
  std::optional<Decision> count_votes(Sequence sequence, Entry proposal) const;
  void advance(bool has_state);
  bool replay_batch(Sequence sequence, const Give& give, std::size_t& bytes);
  Sequence lag_behind(std::uint32_t sites) const;
  void note_progress(bool is_replayed, bool is_answer);
  bool is_passed_by() const;
  bool has_gap() const;
  bool lacks_next(SiteId site) const;
  bool needs_answers() const;
  bool may_end(View view) const;
  void ask_next_site(View view);
  void ask(View view, bool has_missed = false);

  const ClusterConfig& config_;
  const SiteId self_;
  Application& application_;
  MachineTimers& timers_;
  SiteLinks& links_;
  metrics::Counters& rejections_;

  wire::BacklogPage page_;
  Sequence arrived_ = 0;    // So many batches were committed in this batch of events.
  bool has_asked_ = false;  // A question has been sent in this batch of events.
};

}  // namespace steward::site
