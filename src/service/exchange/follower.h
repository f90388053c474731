// The client's side of docs/protocols/messages.md. It shares one registration among any number of
// local subscribers, and hands each of them its messages once and in order. It does no I/O and
// reads no clock: after each call, the host sends take_requests() and passes on take_notices().
// Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "common/ids.h"
#include "common/result.h"
#include "common/time.h"
#include "service/messages/messages.pb.h"

namespace steward::kv {

inline constexpr std::string_view kStateReplaced =
    "LOST an operator has adopted a regenerated state: read the state again";

class Follower {
 public:
  using Handle = std::uint64_t;  // of one local subscriber to one topic; never 0 or used twice

  // A turn ends once it has made so many pairs of a message and a subscriber.
  static constexpr std::size_t kReceiptsPerTurn = 1 << 18;

  // At most one of each kind is outstanding. Payloads are never wrapped for accountability.
  struct Request {
    enum class Kind : std::uint8_t { kUpdate, kQuery, kSignal };
    Kind kind = Kind::kUpdate;
    Bytes payload = {};
    Sequence min_sequence = 0;   // of a query
    std::uint64_t at_least = 0;  // for wire::Signal::kMessages
    Duration pause{0};           // before it is sent
  };

  // A handle gets kSubscribed and then messages. kEnded may come at any time, and is its last
  // notice. After unsubscribe(), the only further one that is made is kUnsubscribed.
  struct Notice {
    enum class Kind : std::uint8_t { kSubscribed, kMessage, kEnded, kUnsubscribed };
    Kind kind = Kind::kMessage;
    std::vector<Handle> handles;
    std::uint64_t position = 0;  // of the message, or the first that a new subscriber can get
    Message message = {};
    // It begins with a code: NOPERM, NOAUTH, CLUSTERDOWN, ERR, or LOST if messages were missed.
    std::string error = {};
  };

  // `id` is random. With `resumes_at`, the only subscription is one to a prefix until that is
  // confirmed.
  explicit Follower(std::uint64_t id, std::optional<std::uint64_t> resumes_at = std::nullopt);

  Handle subscribe(const Topic& topic);
  // Returns false, and causes no notice, if the subscription has ended already.
  bool unsubscribe(Handle handle);
  // The same, but kUnsubscribed comes only after all messages that are ordered before this change.
  // If they cannot be had, kEnded comes instead.
  bool drain(Handle handle);
  // As unsubscribe(), but a later watch can resume from this one's positions if shares_watches().
  bool suspend(Handle handle);
  // The host calls it every kRenewalPeriod.
  void renew() { is_renewal_due_ = true; }
  // The host calls it once for each request.
  void on_result(Request::Kind kind, const Result<Bytes>& result, Sequence sequence);
  // A page with many receivers takes several turns, and the next read waits for them. While there
  // is a backlog, the host lets its subscribers write what they have, and then calls next_turn().
  bool has_backlog() const { return !backlog_.empty(); }
  void next_turn();

  std::vector<Request> take_requests();
  std::vector<Notice> take_notices() { return std::exchange(notices_, {}); }

  bool is_idle() const { return groups_.empty() && !registration_; }
  // Whether changes wait for a registration that has not begun.
  bool has_unsent_changes() const { return !changed_.empty(); }
  // All messages before it are among the notices. It is meaningful once a handle is subscribed.
  std::uint64_t position() const { return position_; }
  // A read at this sequence number sees the writes that have caused those messages.
  Sequence sequence() const { return sequence_; }
  // Registrations and renewals are numbered from 1, and one that is repeated keeps its number.
  std::uint64_t last_begun() const { return last_begun_; }
  std::uint64_t last_confirmed() const { return last_confirmed_; }
  // Whether the servers have said that each of several prefixes of one follower can be resumed.
  bool shares_watches() const { return shares_watches_; }

 private:
  using GroupId = std::uint64_t;  // It is also the id of the group's subscription.

  // The local subscribers of one topic.
  struct Group {
    Topic topic;
    std::map<Handle, std::optional<std::uint64_t>> members = {};  // with their first positions
    std::vector<Handle> joining = {};                             // not yet in a registration
    std::vector<Handle> leaving = {};                             // likewise
    bool was_sent = false;
    std::set<Handle> draining = {};  // These members are no longer counted.
    bool stays_resumable = false;
  };
  // It is repeated until it has an answer.
  struct Pending {
    Registration registration;
    std::vector<Handle> joining;
    std::vector<Handle> leaving;
    std::vector<Handle> draining;
  };
  struct Channel {
    bool is_busy = false;
    bool is_stale = false;  // The request is of an earlier registration.
    Duration pause{0};

    void back_off();
  };

  void begin_registration();
  void on_registered(const Result<MessagesResponse>& response);
  void on_failed_registration(const Error& error);
  void on_page(const Result<MessagesResponse>& response);
  std::size_t deliver(const Delivery& delivery);
  void drop(Handle handle);
  void forget_topic(GroupId id);
  void end(std::vector<Handle> handles, std::string_view error);
  void end_group(GroupId id, std::string_view error);
  std::vector<Handle> members_that(bool are_subscribed) const;
  void release_leaving();
  void release_drained();
  void erase_unused_groups();
  void start_anew(std::string_view error);

  FollowerName name_;  // with the last revision that was answered
  std::optional<std::uint64_t> resumes_at_;
  std::map<GroupId, Group> groups_;
  std::map<Bytes, GroupId> by_topic_;  // those that take new members
  std::map<Handle, GroupId> by_handle_;
  std::set<GroupId> changed_;
  std::map<Handle, std::uint64_t> drained_at_;  // the position at which a draining member ends
  std::optional<Pending> registration_;
  Channel updates_;
  Channel queries_;
  bool awaits_signal_ = false;
  bool is_renewal_due_ = false;
  bool shares_watches_ = false;
  std::uint64_t last_begun_ = 0;
  std::uint64_t last_confirmed_ = 0;
  Handle last_handle_ = 0;
  std::deque<Delivery> backlog_;  // the rest of the last page
  std::uint64_t page_end_ = 0;
  std::uint64_t position_ = 0;
  std::uint64_t known_end_ = 0;
  Sequence sequence_ = 0;
  std::vector<Notice> notices_;
};

}  // namespace steward::kv
