#include "service/messages/broker.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "common/check.h"
#include "common/probe.h"
#include "service/messages/topic_limits.h"
#include "service/request/request_limits.h"
#include "wire/signals.h"

namespace steward::kv {
namespace {

// All of these are part of Feature::kMessageLog. Sweeps are counted, and not time, so that an
// outage of the whole cluster lets nobody lapse.
constexpr std::uint32_t kSweepsUntilLapse = 4;
constexpr UnixMs kSweepMs = kRenewalPeriod / 1ms;
// With kMaxRequestWork, these keep a page to about 1 MiB.
constexpr std::uint64_t kPricePerEntry = 1024;
constexpr std::uint64_t kPricePerDeliveredByte = 4;
// The cluster that a snapshot came from may have given out later positions.
constexpr std::uint64_t kSkippedByRestore = std::uint64_t{1} << 36;

constexpr std::string_view kQuotaExceeded =
    "ERR this client's key has too many subscriptions: end some, or use another key";

void refuse(const Subscription& subscription, std::string_view error, Registered& answer) {
  Refused& refused = *answer.add_refused();
  refused.set_subscription(subscription.id());
  refused.set_error(Bytes(error));
}

Registered refuse_all(const Registration& registration, std::string_view error) {
  Registered answer;
  for (const Subscription& one : registration.changes()) refuse(one, error, answer);
  return answer;
}

std::optional<std::string> why_forbidden(const Topic& topic, const Broker::Caller& caller) {
  if (topic.kind() == Topic::HISTORY && !caller.version.has(Feature::kKeyHistory)) {
    return std::string(kMalformedTopic);
  }
  if (const auto error = check_topic(topic)) return std::string(*error);
  const auto refusal =
      check_permission(caller.rules.permit(caller.client, topic.login()), topic, caller.version);
  if (!refusal) return std::nullopt;
  ++caller.refusals;
  return error_of(*refusal);
}

bool begins_watch(const Registration& registration, const Broker::Caller& caller) {
  return std::ranges::any_of(registration.changes(), [&caller](const Subscription& one) {
    const Topic& topic = one.topic();
    return topic.kind() == Topic::PREFIX && !check_topic(topic) &&
           !check_permission(caller.rules.permit(caller.client, topic.login()), topic,
                             caller.version);
  });
}

// Unknown fields of a client's message must not enter the state.
Topic canonical(const Topic& given) {
  Topic topic;
  topic.set_kind(given.kind());
  topic.set_name(given.name());
  topic.mutable_login()->set_user(given.login().user());
  topic.mutable_login()->set_credential(given.login().credential());
  topic.mutable_login()->set_key_only(given.login().key_only());
  return topic;
}

}  // namespace

// --- followers

std::optional<Broker::Slot> Broker::find(BytesView client, const FollowerName& name) const {
  const auto slot = followers_.find(client, name.id());
  if (!slot || name.serial() == 0) return slot;
  // A late copy of a first registration may have made another follower with this id.
  return followers_.at(*slot).head.name().serial() == name.serial() ? slot : std::nullopt;
}

Registered Broker::enroll(const Registration& registration, const Caller& caller, UnixMs now) {
  if (!followers_.has_live()) head_.set_next_sweep_ms(now + kSweepMs);
  Registered answer = apply(registration, caller);
  answer.set_shares_watches(caller.version.has(Feature::kSharedWatches));
  return answer;
}

Registered Broker::apply(const Registration& registration, const Caller& caller) {
  const FollowerName& name = registration.follower();
  const auto slot = find(caller.client, name);
  if (!slot && name.serial() == 0) return open(registration, caller);
  if (slot) {
    renew(*slot);
    const FollowerPage& head = followers_.at(*slot).head;
    if (name.revision() == head.name().revision()) return answer_again(*slot, registration, caller);
    if (name.revision() == head.name().revision() + 1) {
      if (caller.version.has(Feature::kSharedWatches) && begins_watch(registration, caller)) {
        probe<"watch joins a follower">();
        announce(Message::MARKER);  // for the same reason as in open()
      }
      return revise(*slot, registration, caller, log_.end());
    }
  }
  Registered answer;
  answer.set_is_lost(true);
  return answer;
}

std::optional<Broker::Slot> Broker::add_follower(BytesView client, std::uint64_t id) {
  head_.set_serials(head_.serials() + 1);
  FollowerPage head;
  head.set_client(Bytes(client));
  head.mutable_name()->set_id(id);
  head.mutable_name()->set_serial(head_.serials());
  return followers_.open(head);
}

Registered Broker::open(const Registration& registration, const Caller& caller) {
  std::uint64_t position = log_.end();
  if (registration.has_resumes_at()) {
    position = registration.resumes_at();
    const bool is_held =
        registration.changes_size() == 1 &&
        registration.changes(0).topic().kind() == Topic::PREFIX && position >= log_.first() &&
        position <= log_.end() &&
        followers_.has_watched(caller.client, registration.changes(0).topic().name(), position,
                               caller.version, caller.work);
    if (!is_held) return refuse_all(registration, kCannotResume);
    probe<"watch resumes from a position">();
  } else if (begins_watch(registration, caller)) {
    // An earlier watch may have ended at the present position, and writes since were not logged.
    announce(Message::MARKER);
    position = log_.end();
  }
  const auto slot = add_follower(caller.client, registration.follower().id());
  if (!slot) return refuse_all(registration, kQuotaExceeded);
  return revise(*slot, registration, caller, position);
}

Registered Broker::revise(Slot slot, const Registration& registration, const Caller& caller,
                          std::uint64_t position) {
  Registered answer;
  answer.set_position(position);
  for (const Subscription& wanted : registration.changes()) {
    caller.work += kPricePerEntry;
    if (const auto error = change(slot, wanted, caller, position)) refuse(wanted, *error, answer);
  }
  if (followers_.at(slot).subscriptions.empty()) {
    followers_.remove(slot);
    if (!has_followers()) log_.clear();
    return answer;
  }
  FollowerPage head = followers_.at(slot).head;
  answer.set_serial(head.name().serial());
  head.mutable_name()->set_revision(registration.follower().revision());
  head.set_revised_at(position);
  followers_.set_head(slot, head);
  return answer;
}

std::optional<std::string> Broker::change(Slot slot, const Subscription& wanted,
                                          const Caller& caller, std::uint64_t position) {
  const auto& own = followers_.at(slot).subscriptions;
  const auto known = own.find(wanted.id());
  Subscription next = known == own.end() ? Subscription() : known->second;
  next.set_id(wanted.id());
  next.set_subscribers(wanted.subscribers());
  next.set_is_kept(wanted.is_kept());
  if (is_wanted(wanted) && next.is_revoked()) return std::string(kSubscriptionRevoked);
  if (is_wanted(wanted) && known == own.end()) {
    if (auto error = why_forbidden(wanted.topic(), caller)) return error;
    *next.mutable_topic() = canonical(wanted.topic());
    next.set_since(position);
    if (!followers_.make_room(slot, next.topic(), caller.version))
      return std::string(kQuotaExceeded);
  }
  if (!is_wanted(wanted) && wanted.stays_resumable() && known != own.end()) {
    keep_resumable(slot, known->second, caller);
  }
  followers_.put(slot, next);
  return std::nullopt;
}

// A lapsed follower takes the subscription over, as if the watch's process had ended. Its changes
// are then logged until the log has dropped this moment, or the client's key needs the room.
void Broker::keep_resumable(Slot slot, const Subscription& watch, const Caller& caller) {
  if (!caller.version.has(Feature::kSharedWatches)) return;
  if (watch.topic().kind() != Topic::PREFIX || watch.is_revoked()) return;
  // Nobody asks for this id. It only has to differ from that of the live follower.
  const auto keeper = add_follower(caller.client, ~followers_.at(slot).head.name().id());
  if (!keeper) return;
  probe<"cancelled watch stays resumable">();
  caller.work += kPricePerEntry;
  FollowerPage head = followers_.at(*keeper).head;
  head.set_idle_sweeps(kSweepsUntilLapse);
  head.set_lapsed_at(log_.end());
  followers_.set_head(*keeper, head);
  followers_.put(*keeper, watch);
}

Registered Broker::answer_again(Slot slot, const Registration& registration,
                                const Caller& caller) const {
  const FollowerTable::Entry& entry = followers_.at(slot);
  Registered answer;
  answer.set_serial(entry.head.name().serial());
  answer.set_position(entry.head.revised_at());
  for (const Subscription& wanted : registration.changes()) {
    if (!is_wanted(wanted)) continue;
    if (entry.revoked.contains(wanted.id())) {
      refuse(wanted, kSubscriptionRevoked, answer);
    } else if (!entry.subscriptions.contains(wanted.id())) {
      refuse(wanted, why_forbidden(wanted.topic(), caller).value_or(Bytes(kQuotaExceeded)), answer);
    }
  }
  return answer;
}

void Broker::renew(Slot slot) {
  FollowerPage head = followers_.at(slot).head;
  if (head.idle_sweeps() == 0) return;
  if (head.has_lapsed_at()) probe<"lapsed follower returns">();
  head.clear_idle_sweeps();
  head.clear_lapsed_at();
  followers_.set_head(slot, head);
}

void Broker::revoke_forbidden(const RuleTable& rules, Rules version) {
  std::vector<std::pair<Slot, Subscription>> forbidden;
  for (const auto& [slot, entry] : followers_.all()) {
    for (const auto& [id, one] : entry.subscriptions) {
      const Permit permit = rules.permit(entry.head.client(), one.topic().login());
      if (!one.is_revoked() && check_permission(permit, one.topic(), version))
        forbidden.emplace_back(slot, one);
    }
  }
  for (auto& [slot, subscription] : forbidden) {
    probe<"subscription revoked">();
    subscription.set_is_revoked(true);
    followers_.put(slot, subscription);
  }
  if (!forbidden.empty()) announce(Message::MARKER);
}

std::optional<UnixMs> Broker::next_sweep() const {
  return followers_.has_live() ? std::optional(head_.next_sweep_ms()) : std::nullopt;
}

void Broker::advance_time(UnixMs now) {
  if (!followers_.has_live() || now < head_.next_sweep_ms()) return;
  head_.set_next_sweep_ms(now + kSweepMs);
  for (const auto& [slot, entry] : followers_.all()) {
    if (entry.head.has_lapsed_at()) continue;
    FollowerPage head = entry.head;
    head.set_idle_sweeps(head.idle_sweeps() + 1);
    if (head.idle_sweeps() == kSweepsUntilLapse) {
      probe<"follower lapses">();
      head.set_lapsed_at(log_.end());
    }
    followers_.set_head(slot, head);
  }
}

// --- the log

void Broker::append(std::span<const Message> messages) {
  if (messages.empty()) return;
  for (const Message& message : messages) log_.append(message, log_bytes());
  followers_.remove_lapsed_before(log_.first());
  if (!has_followers()) log_.clear();
}

void Broker::announce(Message::Kind kind) {
  Message message;
  message.set_kind(kind);
  append({&message, 1});
}

void Broker::note_adoption(std::uint64_t lowest_rank, Rules version) {
  head_.set_removed_before(std::max(removed_before(), lowest_rank));
  const bool ends_notifications =
      version.has(Feature::kAdoptionEndsNotifications) && topics().wants_notifications();
  if (topics().has_prefixes() || topics().has_awaited_keys() || ends_notifications) {
    announce(Message::REPLACED);
  }
}

void Broker::set_source(std::uint64_t first, std::uint64_t end, BytesView source) {
  for (std::uint64_t position = first; position < end; ++position)
    log_.set_source(position, source);
}

LogPage Broker::read(const LogRange& range, const Caller& caller) const {
  LogPage page;
  const auto slot = find(caller.client, range.follower());
  if (!slot || range.from() < log_.first()) {
    probe<"follower has fallen behind the log">();
    page.set_is_lost(true);
    return page;
  }
  const FollowerTable::Entry& entry = followers_.at(*slot);
  page.mutable_revoked()->Add(entry.revoked.begin(), entry.revoked.end());
  std::uint64_t until = std::min(range.until(), log_.end());
  // The follower does not know yet from which position its new subscribers count.
  if (entry.head.name().revision() > range.follower().revision()) {
    until = std::min(until, entry.head.revised_at());
  }
  std::uint64_t next = range.from();
  while (next < until && caller.work < kMaxRequestWork) deliver(*slot, next++, caller, page);
  page.set_next(next);
  return page;
}

void Broker::deliver(Slot slot, std::uint64_t position, const Caller& caller, LogPage& page) const {
  Message message = log_.at(position);
  caller.work += kPricePerEntry + message.value().size();
  // A follower may have thousands of subscriptions for one user.
  std::map<std::pair<bool, BytesView>, bool> readers;
  const auto may_read_key = [&](const Login& login) {
    const BytesView user = login.key_only() ? BytesView() : login.user();
    const auto [known, is_new] = readers.try_emplace({login.key_only(), user});
    if (!is_new) return known->second;
    const Permit permit = caller.rules.permit(caller.client, login);
    caller.work += permit.price_of_key(message.key());
    return known->second = permit.may_read(message.key());
  };
  Delivery delivery;
  for (const std::uint64_t id : topics().matches(slot, message, caller.version, caller.work)) {
    const Subscription& subscription = followers_.at(slot).subscriptions.at(id);
    if (position < subscription.since()) continue;
    if (message.has_key() && !may_read_key(subscription.topic().login())) continue;
    delivery.add_subscriptions(id);
  }
  if (delivery.subscriptions().empty()) return;
  message.clear_key();
  delivery.set_position(position);
  *delivery.mutable_message() = std::move(message);
  caller.work += kPricePerDeliveredByte * delivery.ByteSizeLong();
  *page.add_deliveries() = std::move(delivery);
}

std::uint64_t Broker::log_bytes() const {
  return head_.log_bytes() == 0 ? MessageLog::kDefaultBytes : head_.log_bytes();
}

Status Broker::set_log_bytes(std::uint64_t bytes) {
  if (bytes < MessageLog::kMinBytes || bytes > MessageLog::kMaxBytes) {
    return bad_input("the message log holds between 4 KiB and 1 GiB");
  }
  head_.set_log_bytes(bytes);
  return {};
}

// --- the state

void Broker::continue_after_restore(BytesView lasting, RulesOf /*kept*/) {
  BrokerPage before;
  const bool is_parsed = before.ParseFromString(Bytes(lasting));
  STEWARD_CHECK(is_parsed);
  while (has_followers()) followers_.remove(followers_.all().begin()->first);
  log_.clear();
  if (before.serials() > 0 || head_.serials() > 0) {
    const std::uint64_t restored = std::min(log_.end(), wire::SignalWait::kMaxValue / 2);
    log_.set_end(std::max(before.end(), restored) + kSkippedByRestore);
  } else {
    log_.set_end(0);
  }
  head_.set_serials(before.serials() + (log_.end() > 0 ? 1 : 0));
}

Bytes Broker::page() const {
  BrokerPage page = head_;
  page.set_end(log_.end());
  return page.SerializeAsString();
}

PageChanges Broker::collect() {
  PageChanges changes;
  const Bytes now = page();
  if (std::exchange(saved_page_, now) != now) {
    changes[kBrokerPage] = now.empty() ? std::nullopt : std::optional(now);
  }
  for (auto& [slot, content] : followers_.collect()) {
    changes[kBrokerPage + 1 + slot] = std::move(content);
  }
  return changes;
}

void Broker::mark_all_changed() {
  saved_page_.reset();
  followers_.mark_all_changed();
}

template <class Pages>
bool Broker::load_pages(const Pages& pages) {
  return std::all_of(pages.lower_bound(kBrokerPage), pages.lower_bound(kEndOfPages),
                     [this](const auto& page) { return load_page(page.first, page.second); });
}

bool Broker::load(const std::map<PageKey, Bytes>& pages) {
  *this = Broker(log_.records());
  return load_pages(pages);
}

bool Broker::load_changes(const PageChanges& pages) { return load_pages(pages); }

bool Broker::load_page(PageKey key, std::optional<BytesView> page) {
  if (key > kBrokerPage) return followers_.load(key - kBrokerPage - 1, page);
  saved_page_ = page.value_or("");
  if (!head_.ParseFromString(*saved_page_)) return false;
  log_.set_end(head_.end());
  return head_.log_bytes() <= MessageLog::kMaxBytes;
}

}  // namespace steward::kv
