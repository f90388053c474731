// What is kept when a client's own traffic moves the base over its past (rules 3): the state as it
// was then, and the updates that the base has passed since. Of that client, the *owner*, only as
// many as its share holds: a state without it does not need the others. The first that is omitted
// is the *gap*.
//
// Whatever the owner writes therefore takes no more room. When the updates of others have filled
// theirs, the state follows as the base does; at the gap it cannot, and the reserve is given up.
//
// There is one for a key and one for a user. The first is of no use to the users of a busy gateway,
// whose honest updates it omits; the second is lost to who floods under another name.
//
// State and updates are pages. Not thread-safe. Deterministic.
#pragma once

#include "service/audit/regeneration.h"

namespace steward::audit {

class Reserve {
 public:
  static constexpr PageKey kMaxPages = 1 << 19;  // of payloads

  enum Of : unsigned { kKey, kUser };

  // `share`: bytes of updates, a third of them for the owner.
  Reserve(Of of, std::unique_ptr<kv::KvStore> fresh, std::uint64_t share)
      : of_(of), share_(share), fresh_{std::move(fresh), {}}, state_(fresh_.copy()) {}

  Of of() const { return of_; }
  BytesView client_of(Node update, const Account& account) const {
    return of_ == kKey ? account.key_of(update) : account.user_of(update);
  }
  std::uint64_t room_of_others() const { return share_ / 3 * 2; }

  bool stands() const { return !head_.owner().empty(); }
  const Bytes& owner() const { return head_.owner(); }
  Node first() const { return head_.first(); }  // the state is the one before this update
  bool has_gap() const { return head_.omitted() > 0; }
  std::uint64_t kept() const { return kept_; }

  // In place of the one that stands. `base` is about to pass `first`.
  void open(const State& base, Node first, const Account& account);
  void give_up();
  void take(BytesView record, const Account& account);  // each that the base executes
  bool is_full() const { return of_others_ > room_of_others(); }
  // Moves on by one update, or gives up; how many bytes that was.
  std::size_t pass_one(const Account& account);

  // The first update before `base` that `view` needs and that is not kept.
  std::optional<Node> lacks(View view, Node base, const Account& account) const;
  // `rest`: where the history goes on. Valid while nothing here changes.
  Regeneration regenerate(View view, PagedLog::Place rest, Node upto) const;
  // The base as it would be in `view`. Gives up.
  State into_base(View view, const Account& account);

  // --- as pages

  State& state() { return state_; }
  State& fresh_state() { return fresh_; }
  PagedLog& payloads() { return payloads_; }
  void save(Head& head) const;
  bool load(const Head& head, const Account& account);  // after these two, and the account

 private:
  void count(BytesView record, bool comes, const Account& account);
  void count_nothing();

  const Of of_;
  const std::uint64_t share_;
  State fresh_;
  ReserveHead head_;
  State state_;
  PagedLog payloads_{kMaxPages};
  PagedLog::Place place_;  // of the first that the state has not executed

  // From there on: updates, and their bytes.
  std::uint64_t kept_ = 0;
  std::uint64_t of_owner_ = 0;
  std::uint64_t of_others_ = 0;
};

}  // namespace steward::audit
