// The servers' side of docs/protocols/messages.md: it registers followers, appends to the log, and
// answers their reads. Replicated state. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "common/time.h"
#include "service/access/rule_table.h"
#include "service/data/store_part.h"
#include "service/messages/follower_table.h"
#include "service/messages/keyspace_events.h"
#include "service/messages/message_log.h"

namespace steward::kv {

class Broker {
 public:
  static constexpr PageKey kEndOfPages = kBrokerPage + 1 + FollowerTable::kSlots;

  // The client of a request, and what the request is charged.
  struct Caller {
    BytesView client;  // its name
    const RuleTable& rules;
    std::uint64_t& work;
    std::uint64_t& refusals;
    Rules version;  // of the cluster
  };

  explicit Broker(const Records& empty) : log_(empty) {}

  Registered enroll(const Registration& registration, const Caller& caller, UnixMs now);
  LogPage read(const LogRange& range, const Caller& caller) const;
  // Call it when the rules have changed.
  void revoke_forbidden(const RuleTable& rules, Rules version);

  bool has_followers() const { return !followers_.all().empty(); }
  const TopicIndex& topics() const { return followers_.index(); }
  std::uint64_t end() const { return log_.end(); }
  void append(std::span<const Message> messages);
  // A regenerated state has replaced the keys, whose Deadlines::lowest_rank is given.
  void note_adoption(std::uint64_t lowest_rank, Rules version);
  std::uint64_t removed_before() const { return head_.removed_before(); }
  // Sets Message.source in the entries from `first` and before `end`.
  void set_source(std::uint64_t first, std::uint64_t end, BytesView source);

  KeyspaceEvents events() const { return {head_.keyspace_events()}; }
  void set_events(KeyspaceEvents events) { head_.set_keyspace_events(events.bits); }
  std::uint64_t log_bytes() const;
  Status set_log_bytes(std::uint64_t bytes);

  // Followers lapse in sweeps, for which agreed time has to advance while any is live.
  std::optional<UnixMs> next_sweep() const;
  void advance_time(UnixMs now);

  // It is a StorePart. Followers and messages outlast an adoption, but not a restore.
  Records& records() { return log_.records(); }
  PageChanges collect();
  bool load(const std::map<PageKey, Bytes>& pages);
  bool load_changes(const PageChanges& pages);
  void mark_all_changed();
  Bytes lasting_state() const { return page(); }
  void continue_after_restore(BytesView lasting, RulesOf kept);
  void continue_from(const Broker& live) { *this = live; }

 private:
  using Slot = FollowerTable::Slot;

  std::optional<Slot> find(BytesView client, const FollowerName& name) const;
  Registered apply(const Registration& registration, const Caller& caller);
  std::optional<Slot> add_follower(BytesView client, std::uint64_t id);
  Registered open(const Registration& registration, const Caller& caller);
  Registered revise(Slot slot, const Registration& registration, const Caller& caller,
                    std::uint64_t position);
  std::optional<std::string> change(Slot slot, const Subscription& wanted, const Caller& caller,
                                    std::uint64_t position);
  void keep_resumable(Slot slot, const Subscription& watch, const Caller& caller);
  Registered answer_again(Slot slot, const Registration& registration, const Caller& caller) const;
  void renew(Slot slot);
  void announce(Message::Kind kind);
  void deliver(Slot slot, std::uint64_t position, const Caller& caller, LogPage& page) const;
  Bytes page() const;
  template <class Pages>
  bool load_pages(const Pages& pages);
  bool load_page(PageKey key, std::optional<BytesView> page);

  MessageLog log_;
  FollowerTable followers_;
  BrokerPage head_;                       // without the end of the log
  std::optional<Bytes> saved_page_ = "";  // It is nullopt if the page has to be saved in any case.
};

}  // namespace steward::kv
