// What an executor keeps of its deliveries: those that wait for an earlier one, those that it has
// executed since its previous checkpoint, and the receipts for the newest batch and the newest
// confirmed checkpoint. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "common/result.h"
#include "server/ordering/executor/supplier.h"
#include "server/verify/inbound.h"

namespace steward::delivery {

class DeliveryLog final : public Stock {
 public:
  // The newest deliveries are kept, because a state transfer can replace only the oldest.
  static constexpr std::size_t kMostWaiting = 1024;
  static constexpr std::size_t kMostWaitingBytes = 32 << 20;

  // `box` outlives it.
  DeliveryLog(Sequence checkpoint_interval, step::Outbox& box)
      : interval_(checkpoint_interval), box_(box) {}
  Status load(const std::vector<agreement::Record>& records);

  void add(const verify::Delivered& delivered);
  // Returns the batch that follows `executed`, and logs it; or null if it has not come.
  wire::BatchPtr take_next(Sequence executed);
  // The first batch that waits, or nullopt.
  std::optional<Sequence> first_waiting() const;

  // Goes into the same write as the snapshot of this checkpoint.
  void on_checkpoint(const wire::StateAt& checkpoint);
  const google::protobuf::RepeatedPtrField<wire::StateAt>& checkpoints() const {
    return checkpoints_;
  }

  const Bytes& receipt() const { return receipt_; }  // The reference stays valid.
  Sequence proven() const { return proven_; }
  Sequence confirmed() const { return confirmed_; }  // the newest that any receipt has named

  Sequence last() const override { return executed_; }
  std::optional<step::Outgoing> batch_message(Sequence sequence) const override;
  std::optional<step::Outgoing> state_message() const override;
  void check_invariants() const;

 private:
  struct Entry {
    Bytes receipt;
    wire::BatchPtr batch;
    bool is_stored = false;
  };

  void note_receipt(const wire::Delivery& body, const Bytes& receipt);
  Entry take_first_waiting();

  const Sequence interval_;
  step::Outbox& box_;
  std::map<Sequence, Entry> waiting_;
  std::size_t waiting_bytes_ = 0;
  std::map<Sequence, Entry> done_;
  Sequence executed_ = 0;
  google::protobuf::RepeatedPtrField<wire::StateAt> checkpoints_;
  Bytes receipt_;
  Sequence proven_ = 0;  // by `receipt_`
  Bytes state_receipt_;
  Sequence confirmed_ = 0;  // by `state_receipt_`
};

}  // namespace steward::delivery
