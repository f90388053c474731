#include "server/trusted/feed.h"

#include <algorithm>
#include <utility>

#include "common/check.h"

namespace steward::trusted {
namespace {

wire::StateAt state_at(const wire::StableCheckpoint& checkpoint) {
  wire::StateAt state;
  state.set_sequence(checkpoint.sequence());
  state.set_digest(checkpoint.digest());
  return state;
}

}  // namespace

Feed::Feed(const ordering::EpochConfig& epoch, const site::LogicalMachine& machine,
           const wire::ChangePage& change, const ExecutorReports& reports, step::Outbox& box)
    : epoch_(epoch),
      machine_(machine),
      change_(change),
      reports_(reports),
      box_(box),
      supplier_(epoch.cluster, *this, box),
      timer_(step::TimerClass::kPosition, box) {}

// An executor stores two checkpoints, and one of them must be the confirmed one.
Sequence Feed::deliverable() const {
  const Sequence interval = epoch_.cluster.ordering.wide_checkpoint_interval;
  const Sequence confirmed = machine_.wide_agreement().core().newest_checkpoint().sequence();
  return std::min(machine_.wide().committed, confirmed + 2 * interval - 1);
}

step::Outgoing Feed::signed_delivery(Sequence sequence, wire::BatchPtr batch) const {
  wire::Delivery delivery;
  delivery.set_sequence(sequence);
  delivery.set_ended_at(change_.ended_at());
  if (batch) delivery.set_digest(batch->digest.str());
  const wire::StableCheckpoint confirmed = machine_.wide_agreement().core().newest_checkpoint();
  if (confirmed.sequence() > 0) *delivery.mutable_confirmed() = state_at(confirmed);
  step::Outgoing message;
  message.sign = true;
  message.kind = wire::KIND_DELIVERY;
  message.body = delivery.SerializeAsString();
  message.attachment = std::move(batch);
  return message;
}

std::optional<step::Outgoing> Feed::batch_message(Sequence sequence) const {
  wire::BatchPtr batch = machine_.wide_agreement().core().committed_batch(sequence);
  if (!batch) return std::nullopt;
  return signed_delivery(sequence, std::move(batch));
}

std::optional<step::Outgoing> Feed::state_message() const {
  if (machine_.wide_agreement().core().newest_checkpoint().sequence() == 0) return std::nullopt;
  return signed_delivery(0, nullptr);
}

void Feed::finish_step(const Needs& needs) {
  if (delivered_ < machine_.wide().committed) deliver();
  announce(needs);
}

void Feed::deliver() {
  std::vector<ServerId> to;
  for (const ServerIndex one : reports_.fed_by(epoch_.self.server)) to.push_back(box_.in_site(one));
  for (const Sequence last = deliverable(); delivered_ < last;) {
    std::optional<step::Outgoing> message = batch_message(++delivered_);
    if (!message) {  // The node has installed a snapshot.
      message = state_message();
      const Sequence confirmed = machine_.wide_agreement().core().newest_checkpoint().sequence();
      STEWARD_CHECK(message && confirmed >= delivered_);
      delivered_ = confirmed;
    }
    message->to = to;
    if (!to.empty()) box_.output().sends.push_back(std::move(*message));
  }
}

void Feed::announce(const Needs& needs) {
  const bool wants = needs.wanted != nullptr;
  const bool asks_anew = wants != announced_.has_wanted() ||
                         (wants && needs.wanted->sequence() != announced_.wanted().sequence());
  const bool has_news = delivered_ != announced_.delivered() || needs.reads != announced_.reads();
  if (timer_.is_running() && !asks_anew && !(is_idle_ && has_news)) return;
  announced_.Clear();
  announced_.set_delivered(delivered_);
  announced_.set_stable(machine_.wide().stable);
  announced_.set_reads(needs.reads);
  announced_.set_wants_receipt(needs.wants_receipt);
  if (wants) *announced_.mutable_wanted() = state_at(*needs.wanted);
  wire::TrustedSiteMessage message;
  *message.mutable_position() = announced_;
  box_.send(all_executors(), wire::KIND_TRUSTED_SITE, message);
  is_idle_ = !has_news && !wants && !needs.wants_receipt;
  const TimeoutConfig& timeouts = epoch_.cluster.timeouts;
  timer_.restart(is_idle_ ? timeouts.idle_status_interval : timeouts.status_interval);
}

std::vector<ServerId> Feed::all_executors() const {
  std::vector<ServerId> executors;
  for (ServerIndex one = epoch_.site().first_holder(); one < epoch_.site().members(); ++one) {
    executors.push_back(box_.in_site(one));
  }
  return executors;
}

void Feed::check_invariants() const { STEWARD_CHECK(delivered_ == deliverable()); }

}  // namespace steward::trusted
