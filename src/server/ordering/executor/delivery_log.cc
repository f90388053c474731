#include "server/ordering/executor/delivery_log.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "server/step/store_layout.h"
#include "wire/limits.h"

namespace steward::delivery {
namespace {

// It differs from all kinds of the agreement protocols. The record of sequence 0 has the receipt of
// the confirmed checkpoint, and the executor's own checkpoints.
constexpr std::uint8_t kDeliveryRecord = 64;

step::Outgoing shown(const wire::TrustedSiteMessage& message, wire::BatchPtr batch) {
  step::Outgoing outgoing;
  outgoing.kind = wire::KIND_TRUSTED_SITE;
  outgoing.body = message.SerializeAsString();
  outgoing.attachment = std::move(batch);
  return outgoing;
}

}  // namespace

Status DeliveryLog::load(const std::vector<agreement::Record>& records) {
  const Error corrupt{ErrorCode::kCorrupt, "the store holds a malformed delivery"};
  for (const agreement::Record& record : records) {
    wire::StoredDelivery stored;
    wire::SignedHeader header;
    wire::Delivery body;
    const bool is_readable =
        record.kind == kDeliveryRecord && stored.ParseFromString(record.data) &&
        header.ParseFromString(stored.receipt()) && body.ParseFromString(header.body());
    if (!is_readable) return corrupt;
    note_receipt(body, stored.receipt());
    if (record.sequence == 0) {
      checkpoints_ = stored.checkpoints();
      continue;
    }
    const auto batch = wire::decode_batch(stored.batch());
    const bool fits =
        batch && body.sequence() == record.sequence && (*batch)->digest.view() == body.digest();
    if (!fits) return corrupt;
    waiting_[record.sequence] = {stored.receipt(), *batch, true};
    waiting_bytes_ += (*batch)->encoded.size();
  }
  return {};
}

// The receipt of the newest batch may have been signed before the newest confirmation.
void DeliveryLog::note_receipt(const wire::Delivery& body, const Bytes& receipt) {
  if (wire::ordered_up_to(body) > proven_) {
    proven_ = wire::ordered_up_to(body);
    receipt_ = receipt;
  }
  if (body.confirmed().sequence() > confirmed_) {
    confirmed_ = body.confirmed().sequence();
    state_receipt_ = receipt;
  }
}

void DeliveryLog::add(const verify::Delivered& delivered) {
  note_receipt(delivered.body, delivered.receipt);
  const Sequence sequence = delivered.body.sequence();
  if (!delivered.batch || sequence <= executed_ || waiting_.contains(sequence)) return;
  waiting_[sequence] = {delivered.receipt, delivered.batch};
  waiting_bytes_ += delivered.batch->encoded.size();
  if (sequence == executed_ + 1) return;
  while (waiting_.size() > kMostWaiting || waiting_bytes_ > kMostWaitingBytes) take_first_waiting();
}

DeliveryLog::Entry DeliveryLog::take_first_waiting() {
  Entry entry = std::move(waiting_.extract(waiting_.begin()).mapped());
  waiting_bytes_ -= entry.batch->encoded.size();
  return entry;
}

std::optional<Sequence> DeliveryLog::first_waiting() const {
  return waiting_.empty() ? std::nullopt : std::optional(waiting_.begin()->first);
}

wire::BatchPtr DeliveryLog::take_next(Sequence executed) {
  executed_ = executed;
  while (!waiting_.empty() && waiting_.begin()->first <= executed + 1) {
    const Sequence sequence = waiting_.begin()->first;
    const Entry& entry = done_[sequence] = take_first_waiting();
    if (sequence <= executed) continue;  // A snapshot covers it.
    if (!entry.is_stored) {
      wire::StoredDelivery stored;
      stored.set_receipt(entry.receipt);
      stored.set_batch(entry.batch->encoded);
      step::layout::put_record({sequence, kDeliveryRecord, stored.SerializeAsString()},
                               box_.output().write);
    }
    return entry.batch;
  }
  return nullptr;
}

void DeliveryLog::on_checkpoint(const wire::StateAt& checkpoint) {
  *checkpoints_.Add() = checkpoint;
  if (checkpoints_.size() > limits::kReportedCheckpoints) checkpoints_.erase(checkpoints_.begin());
  wire::StoredDelivery newest;
  newest.set_receipt(state_receipt_);
  *newest.mutable_checkpoints() = checkpoints_;
  storage::WriteBatch& write = box_.output().write;
  step::layout::put_record({0, kDeliveryRecord, newest.SerializeAsString()}, write);
  const Sequence previous = checkpoint.sequence() - interval_;
  done_.erase(done_.begin(), done_.upper_bound(previous));
  if (previous > 0) step::layout::truncate_records(previous, write);
}

std::optional<step::Outgoing> DeliveryLog::batch_message(Sequence sequence) const {
  const auto entry = done_.find(sequence);
  if (entry == done_.end()) return std::nullopt;
  wire::TrustedSiteMessage message;
  message.set_shown_delivery(entry->second.receipt);
  return shown(message, entry->second.batch);
}

std::optional<step::Outgoing> DeliveryLog::state_message() const {
  if (confirmed_ == 0) return std::nullopt;
  wire::TrustedSiteMessage message;
  message.set_shown_state(state_receipt_);
  return shown(message, nullptr);
}

void DeliveryLog::check_invariants() const {
  STEWARD_CHECK(waiting_.empty() || waiting_.begin()->first > executed_ + 1);
  STEWARD_CHECK(done_.empty() || done_.rbegin()->first <= std::min(executed_, proven()));
  STEWARD_CHECK(confirmed_ <= proven());
}

}  // namespace steward::delivery
