// The snapshots of a trusted node, which hold its logical machine, its order table and its backlog.
// It stores the newest, and the last checkpoint too if that is older. It gives the last few to the
// other trusted nodes of its site. Not thread-safe.
#pragma once

#include <map>

#include "server/step/store_layout.h"
#include "server/trusted/order_table.h"

namespace steward::trusted {

class NodeSnapshots final : public step::Checkpoints {
 public:
  // Both outlive it.
  NodeSnapshots(OrderTable& table, step::Outbox& box) : table_(table), box_(box) {}

  // Loads the order table. Returns false if the stored pages do not match their digest.
  bool open(const step::layout::Stored& stored);
  step::OrderingPages ordering_pages() const { return machine_.contents(0, 0); }
  // Replaces the state by a snapshot of another trusted node.
  void install(Sequence sequence, const delivery::PageImage& pages);
  void on_request(ServerIndex from, const wire::PagesRequest& request);

  Stored stored() const override { return position_; }
  std::optional<std::pair<Sequence, crypto::Digest>> newest() const override;
  bool can_give(Sequence checkpoint) const override { return kept_.contains(checkpoint); }
  crypto::Digest take(Sequence sequence, const PageChanges& changed, bool replaying) override;
  void store_installed(Sequence sequence, const PageChanges& changed) override;
  // The wide checkpoints are with the executors.
  void keep_wide() override {}
  void store_wide(bool /*another_site_lags*/) override {}

  struct Wishes {
    bool local = false;
    bool wide = false;
  };
  void set_wishes(Wishes wishes) { wishes_ = wishes; }
  // A request for a wide checkpoint may have been lost, so it is made again after this call.
  void allow_repeat() { requested_ = 0; }
  bool wants_checkpoint(bool wide) const override { return wide ? wishes_.wide : wishes_.local; }
  bool should_request(Sequence sequence) override {
    return std::exchange(requested_, sequence) != sequence;
  }

 private:
  static constexpr std::size_t kKept = 3;

  bool load(const delivery::PageImage& pages);
  crypto::Digest store(Sequence sequence);
  void store_checkpoint_beside();
  void keep(Sequence sequence);

  OrderTable& table_;
  step::Outbox& box_;
  delivery::PageImage machine_;
  delivery::PageImage stored_;  // as the store has them
  Stored position_;
  bool has_beside_ = false;  // The store holds a checkpoint beside the snapshot.
  std::map<Sequence, delivery::PageImage> kept_;
  // A snapshot stays until the peer that fetches it has its last page, or asks for another one.
  std::map<ServerIndex, std::pair<Sequence, delivery::PageImage>> being_fetched_;
  Wishes wishes_;
  Sequence requested_ = 0;
};

}  // namespace steward::trusted
