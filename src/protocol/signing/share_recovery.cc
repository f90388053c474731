#include "protocol/signing/share_recovery.h"

#include <algorithm>

#include "crypto/sha256.h"
#include "protocol/signing/counters.h"

namespace steward::site {
namespace {

constexpr std::size_t kMaxPartOrProofBytes = 128;

const crypto::Deal* deal_by(const ShareRecovery::Request& request, ServerIndex dealer) {
  const std::vector<crypto::Deal>& deals = request.recovery.deals;
  const auto found = std::ranges::find(deals, dealer, &crypto::Deal::dealer);
  return found == deals.end() ? nullptr : &*found;
}

crypto::Deal filled_deal(const ShareRecovery::Request& request, ServerIndex dealer,
                         const Bytes& content) {
  crypto::Deal deal = ShareRecovery::blank_deal(request, dealer);
  deal.deal = content;
  return deal;
}

void fill_entry(wire::RecoveryEntry* entry, ServerIndex server, const Bytes& content) {
  entry->set_server(server);
  entry->set_content(content);
}

}  // namespace

void ShareRecovery::begin_epoch(const crypto::SitePublicKeyPtr& key, BytesView context) {
  key_ = std::dynamic_pointer_cast<const crypto::RenewableSiteKey>(key);
  key_digest_ = crypto::sha256(key->encoded()).str();
  context_ = context;
  requests_.clear();
}

bool ShareRecovery::has_enough_deals(const Request& request) const {
  return request.recovery.deals.size() >= site_.one_correct();
}

crypto::Deal ShareRecovery::blank_deal(const Request& request, ServerIndex dealer) {
  return {dealer, request.recovery.context, {}, false, request.recipients, request.recovery.asker};
}

Bytes ShareRecovery::help_basis(const Request& request) {
  Bytes all;
  append_framed(all, request.recovery.context);
  for (const crypto::Deal& deal : request.recovery.deals) {
    append_u32(all, deal.dealer);
    append_framed(all, deal.deal);
  }
  return crypto::sha256(all).str();
}

Bytes ShareRecovery::confirmation_basis(ServerIndex server) const {
  const auto found = requests_.find(server);
  if (found == requests_.end()) return key_digest_;
  return crypto::sha256(key_digest_ + found->second.recovery.key).str();
}

bool ShareRecovery::awaits(ServerIndex from, const wire::RecoveryMessage& message) const {
  const auto found = requests_.find(message.asker());
  if (message.has_request()) {
    return from == message.asker() && found == requests_.end() && message.basis() == key_digest_;
  }
  if (found == requests_.end() || from == message.asker()) return false;
  const Request& request = found->second;
  if (request.ended || request.faulty.contains(from)) return false;
  if (message.has_deal()) {
    return !has_enough_deals(request) && deal_by(request, from) == nullptr &&
           message.basis() == help_basis(request);
  }
  if (message.has_complaint()) {
    const crypto::Deal* deal = deal_by(request, message.complaint().dealer());
    return deal != nullptr && message.basis() == crypto::sha256(deal->deal).view();
  }
  return message.has_part() && has_enough_deals(request) && !request.parts.contains(from) &&
         message.basis() == help_basis(request);
}

Refusal ShareRecovery::refuse(ServerIndex from, const wire::RecoveryMessage& message) const {
  if (!awaits(from, message)) return &counters::kUnawaitedRecovery;
  bool sound =
      std::max(message.part().size(), message.complaint().proof().size()) <= kMaxPartOrProofBytes;
  if (message.has_request()) sound = key_->is_recipient(message.request());
  if (message.has_deal()) {
    sound = key_->well_formed(filled_deal(requests_.at(message.asker()), from, message.deal()));
  }
  return sound ? nullptr : &counters::kBadShareRecovery;
}

void ShareRecovery::on_request(const wire::RecoveryMessage& message, std::vector<Bytes> spares) {
  spares.at(message.asker()) = message.request();
  // The new asker could not open the deals for its old key, and the others may need its part.
  for (const auto& [asker, request] : requests_) {
    if (!request.ended && request.recipients != spares) start_request(asker, spares);
  }
  start_request(message.asker(), std::move(spares));
}

ShareRecovery::Request& ShareRecovery::start_request(ServerIndex asker,
                                                     std::vector<Bytes> recipients) {
  Request& request = requests_[asker];
  request.recovery = {asker, recipients.at(asker), context_, {}};
  request.recipients = std::move(recipients);
  request.parts.clear();
  append_framed(request.recovery.context, "recovery");
  append_framed(request.recovery.context, key_digest_);
  append_u32(request.recovery.context, asker);
  for (const Bytes& key : request.recipients) append_framed(request.recovery.context, key);
  return request;
}

void ShareRecovery::on_help(ServerIndex from, const wire::RecoveryMessage& message) {
  Request& request = requests_.at(message.asker());
  std::vector<crypto::Deal>& deals = request.recovery.deals;
  if (message.has_deal()) deals.push_back(filled_deal(request, from, message.deal()));
  if (message.has_part()) request.parts[from] = message.part();
  if (!message.has_complaint()) return;
  const ServerIndex dealer = message.complaint().dealer();
  if (!key_->proves_wrong(*deal_by(request, dealer), from, message.complaint().proof())) {
    request.faulty.insert(from);
    return;
  }
  request.faulty.insert(dealer);
  std::erase_if(deals, [dealer](const crypto::Deal& deal) { return deal.dealer == dealer; });
  request.parts.clear();
}

// The request stays, because a server may ask only once in an epoch and its key is now its spare.
void ShareRecovery::on_confirmed(ServerIndex asker) {
  const auto found = requests_.find(asker);
  if (found == requests_.end()) return;
  Request& request = found->second;
  request.ended = true;
  request.recovery.deals.clear();
  request.parts.clear();
}

void ShareRecovery::collect(PageChanges& changes, PageKey base) const {
  for (ServerIndex asker = 0; asker < site_.peers; ++asker) changes[base + asker] = std::nullopt;
  for (const auto& [asker, request] : requests_) {
    wire::RecoveryPage page;
    for (const Bytes& key : request.recipients) page.add_recipients(key);
    for (const crypto::Deal& deal : request.recovery.deals) {
      fill_entry(page.add_deals(), deal.dealer, deal.deal);
    }
    for (const auto& [helper, part] : request.parts) fill_entry(page.add_parts(), helper, part);
    for (const ServerIndex server : request.faulty) page.add_faulty(server);
    page.set_ended(request.ended);
    changes[base + asker] = page.SerializeAsString();
  }
}

bool ShareRecovery::load(const std::map<PageKey, Bytes>& pages, PageKey base) {
  for (ServerIndex asker = 0; asker < site_.peers; ++asker) {
    const auto found = pages.find(base + asker);
    if (found == pages.end()) continue;
    wire::RecoveryPage page;
    if (!page.ParseFromString(found->second) || !load_request(asker, page)) return false;
  }
  return true;
}

bool ShareRecovery::load_request(ServerIndex asker, const wire::RecoveryPage& page) {
  std::vector<Bytes> recipients(page.recipients().begin(), page.recipients().end());
  const auto is_key = [this](const Bytes& key) { return key.empty() || key_->is_recipient(key); };
  if (recipients.size() != site_.peers || recipients[asker].empty() ||
      !std::ranges::all_of(recipients, is_key)) {
    return false;
  }
  Request& request = start_request(asker, std::move(recipients));
  for (const wire::RecoveryEntry& entry : page.deals()) {
    request.recovery.deals.push_back(filled_deal(request, entry.server(), entry.content()));
    if (!key_->well_formed(request.recovery.deals.back())) return false;
  }
  for (const wire::RecoveryEntry& entry : page.parts()) {
    request.parts[entry.server()] = entry.content();
  }
  request.faulty.insert(page.faulty().begin(), page.faulty().end());
  request.ended = page.ended();
  return true;
}

}  // namespace steward::site
