// What trusted nodes and executors say to each other, and the routes of relayed state transfers.

#include <algorithm>

#include "server/step/route.h"
#include "server/verify/verifier.h"
#include "wire/limits.h"
#include "wire/schema.h"

namespace steward::verify {
namespace {

bool is_digest_at(const wire::StateAt& state, Sequence interval) {
  return state.sequence() > 0 && state.sequence() % interval == 0 &&
         state.sequence() <= limits::kMaxClaimedNumber && crypto::Digest::from(state.digest());
}

Result<Inbound> with_batch(Delivered delivered, const Bytes& attachment) {
  auto batch = wire::decode_batch(attachment);
  if (!batch) return batch.error();
  if ((*batch)->digest.view() != delivered.body.digest()) {
    return bad_input("a batch that does not match its digest");
  }
  delivered.batch = std::move(*batch);
  return Inbound(std::move(delivered));
}

}  // namespace

// The connection shows that a trusted node has sent it. Its signature is for third parties.
Result<Inbound> Verifier::take_delivery(const Arrival& in) const {
  auto body = wire::read<wire::Delivery>(in.envelope.body(), "delivery");
  if (!body) return body.error();
  Delivered delivered{std::move(*body), in.header, nullptr};
  if (delivered.body.sequence() == 0) return Inbound(std::move(delivered));
  return with_batch(std::move(delivered), in.envelope.attachment());
}

Result<Delivered> Verifier::check_receipt(const Bytes& receipt, Work& work) const {
  const auto header = wire::read<wire::SignedHeader>(receipt, "receipt");
  if (!header) return header.error();
  const Status status = check_header(*header, wire::KIND_DELIVERY, work);
  if (!status) return status.error();
  auto body = wire::read<wire::Delivery>(header->body(), "delivery");
  if (!body) return body.error();
  return Delivered{std::move(*body), receipt, nullptr};
}

Result<Inbound> Verifier::take_trusted_site(const Arrival& in) const {
  auto message = wire::read<wire::TrustedSiteMessage>(in.envelope.body(), "message of an executor");
  if (!message) return message.error();
  if (message->has_report()) return take_report(std::move(*message->mutable_report()), in.work);
  const bool has_batch = message->has_shown_delivery();
  if (!has_batch && !message->has_shown_state()) return Inbound(std::move(*message));
  auto shown =
      check_receipt(has_batch ? message->shown_delivery() : message->shown_state(), in.work);
  if (!shown) return shown.error();
  if (!has_batch) return Inbound(std::move(*shown));
  return with_batch(std::move(*shown), in.envelope.attachment());
}

Result<Inbound> Verifier::take_pages(const Arrival& in) const {
  constexpr std::size_t kTagBytes = 1;
  // The pages are one level down, behind the tag and the length of the answer.
  BytesView answer = BytesView(in.envelope.body()).substr(kTagBytes);
  const auto last = std::ranges::find_if(answer, [](char byte) { return (byte & 0x80) == 0; });
  answer.remove_prefix(
      std::min(answer.size(), static_cast<std::size_t>(last - answer.begin()) + 1));
  if (wire::count_fields(answer, {wire::PagesAnswer::kPagesFieldNumber}) >
      limits::kMaxPagesPerMessage) {
    return Error{ErrorCode::kTooLarge, "too many pages"};
  }
  return take_trusted_site(in);
}

Result<Inbound> Verifier::take_report(wire::ExecutorReport report, Work& work) const {
  const auto is_checkpoint = [this](const wire::StateAt& state) {
    return is_digest_at(state, config_.ordering.wide_checkpoint_interval);
  };
  const Bytes& sessions = report.sessions().digest();
  const bool is_sound = report.executed() <= limits::kMaxClaimedNumber &&
                        report.source() < config_.sites[self_.site].servers.size() &&
                        report.checkpoints_size() <= limits::kReportedCheckpoints &&
                        std::ranges::all_of(report.checkpoints(), is_checkpoint) &&
                        (sessions.empty() || crypto::Digest::from(sessions));
  if (!is_sound) return bad_input("an executor's report that cannot be true");
  Sequence proven = 0;
  if (!report.receipt().empty()) {
    const auto receipt = check_receipt(report.receipt(), work);
    if (!receipt) return receipt.error();
    proven = wire::ordered_up_to(receipt->body);
  }
  if (report.clock_report().empty()) return Inbound(Reported{std::move(report), proven});
  auto clock = check_update(report.clock_report(), work);
  if (!clock) return clock.error();
  if (!clock->reports_clock) return bad_input("a client's update from an executor");
  return Inbound(Reported{std::move(report), proven, std::move(*clock)});
}

// `sender` is the direction in which the sender must lie on the route.
Status Verifier::check_route(ServerId from, const wire::Route* route, bool is_wide,
                             step::Towards sender) const {
  if (route != nullptr) {
    const bool fits = is_wide && step::next_hop(config_, *route, self_, sender) == from;
    return fits ? Status() : bad_input("a part of a state transfer that is not on its route");
  }
  const auto holds_state = [this](ServerId id) {
    return config_.sites[id.site].holds_state(id.server);
  };
  if (!holds_state(from) || !holds_state(self_)) {
    return bad_input("a state transfer with a trusted node, which holds no state");
  }
  return check_for_whom(from, is_wide);
}

}  // namespace steward::verify
