// The updates that can be executed again, and the state before the first of them, the *base*. From
// it the state is regenerated without what is tainted.
//
// So that not each payload is kept for ever, the base follows the live state: by at most so many
// updates and bytes, and no further behind than the graph reaches. It stands still while there is a
// regenerated view, which begins at it, unless the history becomes twice as long: then the views
// are given up. The base leaves out what an adoption left out. Once it has executed something that
// a view is to be without, that view cannot be made any more, until the marks say otherwise;
// unless it was one client that drove the base so far, and a reserve has the state before
// (reserve.h).
//
// Where a server stands in the making of a view may differ from others, and what comes out does
// not. Only queries speak of it, never the results of updates. Views that stand, base and payloads
// are part of the replicated state. Not thread-safe.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <set>

#include "service/audit/account.h"
#include "service/audit/paged_text.h"
#include "service/audit/regeneration.h"
#include "service/audit/reserve.h"

namespace steward::audit {

class History {
 public:
  struct Limits {
    std::uint64_t updates = 0;
    std::uint64_t bytes = 0;
  };

  History(std::unique_ptr<kv::KvStore> fresh, Limits limits);

  void add(const Executed& update);
  void follow(const Account& account);      // after each update
  Node base() const { return base_node_; }  // updates from here on can be executed again
  Node oldest() const;                      // that needs the graph
  void add_figures(AccountFigures& figures) const;

  // --- orders

  // Where a regeneration would begin (nullptr: at the base), or why there can be none.
  Result<const Reserve*> beginning(View view, const Account& account) const;
  Status regenerate(View view, const Account& account);
  // The live state from now on; refused if it is not what the operator saw.
  Result<Regeneration::Adopted> adopt(const Adoption& adoption, const Account& account);
  bool is_left_out(Node update) const;
  const std::vector<Node>& left_out() const { return left_out_; }  // and held
  // Whether something that is forgotten may be in the state and affected.
  bool keeps_forgotten_taint() const { return spoilt_.contains(VIEW_CLEAN); }
  void give_up_views();
  void begin_exposure();  // the rules have come to know it
  // The account is about to forget what is before `horizon`.
  void forget_before(Node horizon, const Account& account);
  void forgive();
  void forget_marks(const Account& account);  // all were withdrawn

  // --- views that stand. Made piece by piece, whenever somebody asks for it.

  bool has_views() const { return !views_.empty(); }
  Regeneration* find(View view) const;  // nullptr: it was not ordered, or does not stand any more
  void advance(const Account& account, std::uint64_t steps) const;
  std::vector<Regenerated> reports() const;

  const PagedLog& payloads() const { return payloads_; }

  // --- as pages

  State& base_state() { return base_; }
  PagedLog& payloads() { return payloads_; }
  std::array<Reserve, 2>& reserves() { return reserves_; }
  std::array<PagedLog*, 3> logs() {
    return {&payloads_, &reserves_[0].payloads(), &reserves_[1].payloads()};
  }
  PagedText& exceptions() { return exceptions_; }
  void save(Head& head);
  bool load(const Head& head);  // once all have been loaded, or changed
  bool load_shares(const Head& head, const Account& account);  // and then the account

 private:
  std::uint64_t most_bytes(const Account& account) const;
  void count(Node update, std::size_t bytes, bool comes, const Account& account);
  bool is_pushed_by_its_client(const Reserve& reserve, Node update, const Account& account) const;
  Result<const Reserve*> reserve_without(Node update, View view, const Account& account) const;
  bool is_long(unsigned times, const Account& account) const;
  std::size_t pass_one(const Account& account);
  std::size_t execute_piece(std::size_t bytes, const Account& account);
  void load_exceptions(const Exceptions& exceptions);

  const Limits limits_;
  State base_;
  std::array<Reserve, 2> reserves_;  // by Reserve::Of
  // Since the base, by each key and by each user.
  std::array<std::map<Bytes, Limits, std::less<>>, 2> held_;
  std::uint64_t held_bytes_ = 0;  // by all
  Node last_ = 0;                 // the newest update
  Node base_node_ = 0;
  PagedLog::Place base_place_;  // its payload
  // The base has passed this large update, and is still executing it piece by piece. To execute all
  // of it at once would hold up the small update that happens to push it out of the history.
  struct Unfinished {
    PagedLog::Place place;
    std::size_t done = 0;  // bytes of its payload
  };
  std::optional<Unfinished> unfinished_;
  std::uint64_t since_base_ = 0;  // updates
  std::size_t last_bytes_ = 0;    // of the newest update
  std::vector<Node> left_out_;    // by adoptions, in order; forgotten ones are not kept
  bool left_out_before_ = false;  // but whether there were any
  std::set<View> spoilt_;         // something forgotten is in the base and not to be, or vice versa
  std::map<View, Node> views_;    // that stand, with the update that they end before
  std::map<View, Reserve::Of> from_reserve_;  // of these, those that begin there
  mutable std::map<View, Regeneration> regenerations_;

  PagedLog payloads_;
  PagedText exceptions_;
  bool exceptions_are_old_ = false;
};

}  // namespace steward::audit
