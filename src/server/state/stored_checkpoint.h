// The state of an earlier checkpoint, kept in the store so that lagging sites or servers can be
// given it after a restart: the next one may take a quorum of which they have to be part. Stored
// are the pages in which it differs from the stored snapshot, each once. Not thread-safe.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <set>

#include "server/state/page_set.h"
#include "server/step/store_layout.h"

namespace steward::state {

class StoredCheckpoint {
 public:
  explicit StoredCheckpoint(step::layout::Beside which);

  // The state at sequence(); nullopt where the store holds none that goes with this snapshot.
  std::optional<Pages> open(const step::layout::Differences& stored, PageSet& snapshot);
  Sequence sequence() const { return sequence_; }
  const PageMap& records() const { return records_; }

  // `snapshot` goes to the store in the same batch.
  void save(Sequence sequence, const Pages& state, const Pages& snapshot,
            storage::WriteBatch& batch);
  // Adds one page of the saved state, unless it is there already. Null: the state has no such page.
  void save_page(PageKey key, const StoredPage* page, storage::WriteBatch& batch);
  void erase(storage::WriteBatch& batch);

 private:
  const step::layout::Beside which_;
  const PageKey first_;    // A wide checkpoint has none of the site's own pages.
  Sequence sequence_ = 0;  // 0: none
  std::set<PageKey> saved_;
  PageMap records_;  // they hold the snapshots that the stored pages refer to
};

// Up to two checkpoints before the newest stored one: the stable one, and the next to become
// stable.
class OlderCheckpoints {
 public:
  using States = std::map<Sequence, Pages>;

  OlderCheckpoints(step::layout::Beside one, step::layout::Beside other)
      : places_{StoredCheckpoint(one), StoredCheckpoint(other)} {}

  States open(const std::array<step::layout::Differences, 2>& stored, PageSet& snapshot);
  // Stores the oldest `needed` states of `kept`, and erases all others. `snapshot` is the stored
  // one, or goes to the store in the same batch. Returns whether it has saved a checkpoint.
  bool store(const States& kept, const std::set<Sequence>& needed, Sequence snapshot_sequence,
             const Pages& snapshot, storage::WriteBatch& batch);

 private:
  std::array<StoredCheckpoint, 2> places_;
  Sequence compared_with_ = 0;  // the snapshot from which their stored differences were taken
};

}  // namespace steward::state
