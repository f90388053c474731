#include "server/ordering/composed/shown_events.h"

#include <algorithm>
#include <limits>
#include <ranges>

#include "common/probe.h"
#include "server/ordering/updates.h"
#include "wire/body_size.h"
#include "wire/inquiries.h"

namespace steward::ordering {
namespace {

// Faulty servers of two sites could otherwise have the whole queue sent as often as they like.
constexpr Duration kPauseBetweenPassedInquiries = 250ms;

}  // namespace

void ShownEvents::show(const site::EventQueue::Waiting& waiting, const std::vector<ServerId>& to,
                       bool overdue) {
  for (const auto& data : waiting.spare_before) show_data(*data, to);
  if (waiting.data) show_data(*waiting.data, to);
  show_updates(waiting.updates, to, overdue);
  if (wire::LmEvent event; !waiting.renewal.empty() && event.ParseFromString(waiting.renewal)) {
    probe<"renewal message passed on">();
    box_.send(to, wire::KIND_RENEWAL_EVENT, event);
  }
}

void ShownEvents::show_updates(const std::vector<Bytes>& updates, const std::vector<ServerId>& to,
                               bool overdue) {
  std::vector<Bytes> small;
  std::vector<wire::Inquiry> inquiries;
  ++inquiries_;
  for (const Bytes& update : updates) {
    if (update.size() < wire::kLeastNamedBytes) {
      small.push_back(update);
    } else if (const auto key = site::update_key(update)) {
      wire::add_name(inquiries, key->client, name_of(*key, update.size()));
      for (const ServerId peer : to) {
        updates_.try_emplace({peer.server, *key}, inquiries_).first->second.overdue |= overdue;
      }
    }
  }
  send_updates(to, small, box_, overdue);
  for (wire::Inquiry& inquiry : inquiries) {
    inquiry.set_id(inquiries_);
    send_inquiry(to, std::move(inquiry), box_, overdue);
  }
}

// An acknowledgement alone has no name, and is large only among many sites.
void ShownEvents::show_data(const wire::SiteData& data, const std::vector<ServerId>& to) {
  const std::uint64_t last = site::link_range(data).second;
  if (last == 0 || data.ByteSizeLong() < wire::kLeastNamedBytes) {
    return box_.send(to, wire::KIND_SITE_DATA, data);
  }
  name_data(data.site(), last, to);
}

void ShownEvents::name_data(SiteId site, std::uint64_t last, const std::vector<ServerId>& to) {
  wire::LinkNames message;
  wire::LinkInquiry& inquiry = *message.mutable_inquiry();
  inquiry.set_site(site);
  inquiry.set_id(++inquiries_);
  inquiry.set_last(last);
  for (const ServerId peer : to) {
    Offer& offer = links_.try_emplace({peer.server, site}, inquiries_).first->second;
    if (last <= offer.sent) offer = {.first_inquiry = inquiries_, .last = offer.last};
    offer.last = std::max(offer.last, last);
  }
  box_.send(to, wire::KIND_LINK_NAMES, message);
}

void ShownEvents::on_inquiry(ServerId from, const wire::LinkInquiry& inquiry,
                             std::uint64_t next_in) {
  const bool is_near = from.site == box_.self().site;
  // A Byzantine site can give the leader a spare version of what its followers find urgent.
  const bool may_differ = is_near && queue_.has_only_spare_data(inquiry.site());
  const std::uint64_t next =
      may_differ ? next_in : std::max(next_in, queue_.first_missing(inquiry.site()));
  if (is_near && next > inquiry.last()) return;
  wire::LinkNames message;
  wire::LinkReport& report = *message.mutable_report();
  report.set_site(inquiry.site());
  report.set_id(inquiry.id());
  report.set_last(inquiry.last());
  report.set_next(next);
  box_.send({from}, wire::KIND_LINK_NAMES, message);
  // The forwarder repeats nothing that this server has, although its peers may have lost that.
  if (is_near || next == next_in || box_.others().empty()) return;
  Duration& quiet_until = quiet_until_[inquiry.site()];
  if (box_.now() < quiet_until) return;
  quiet_until = box_.now() + kPauseBetweenPassedInquiries;
  name_data(inquiry.site(), next - 1, box_.others());
}

void ShownEvents::on_report(ServerId from, const wire::LinkReport& report) {
  const auto offer = links_.find({from.server, report.site()});
  if (offer == links_.end() || report.id() < offer->second.first_inquiry) return;
  const std::uint64_t wanted = std::min(report.last(), offer->second.last);
  const std::uint64_t next = std::max(report.next(), offer->second.sent + 1);
  offer->second.sent = std::max(offer->second.sent, wanted);
  // Each message of a round has its own name, and so its own report.
  if (wanted == offer->second.last) links_.erase(offer);
  for (const auto& data :
       queue_.data_until(report.site(), Duration::max(), std::numeric_limits<std::size_t>::max())) {
    const auto [first, last] = site::link_range(*data);
    if (last < next || first > wanted) continue;
    probe<"peer asks for a link's message that was named">();
    box_.send({from}, wire::KIND_SITE_DATA, *data);
  }
}

void ShownEvents::on_holdings(ServerId from, const wire::Holdings& holdings) {
  std::map<bool, std::vector<Bytes>> by_urgency;
  for (const wire::UpdateName& name : holdings.unknown()) {
    const site::UpdateKey key = key_of(holdings.client(), name);
    const auto offer = updates_.find({from.server, key});
    if (offer == updates_.end() || holdings.id() < offer->second.first_inquiry) continue;
    if (const Bytes* update = queue_.waiting_update(key)) {
      probe<"peer asks for an update that was named">();
      by_urgency[offer->second.overdue].push_back(*update);
    }
    updates_.erase(offer);
  }
  // The leader ignores a longer demand.
  for (const auto demand : by_urgency[true] | std::views::chunk(site::EventQueue::kOldest)) {
    send_updates({from}, std::ranges::to<std::vector>(demand), box_, true);
  }
  send_updates({from}, by_urgency[false], box_, false);
}

void ShownEvents::forget_ordered() {
  std::erase_if(updates_, [this](const auto& entry) { return !queue_.knows(entry.first.second); });
}

}  // namespace steward::ordering
