#include "gateway/subscriptions/key_waiters.h"

#include <gtest/gtest.h>

namespace steward::gateway {
namespace {

class KeyWaitersTest : public testing::Test {
 protected:
  using Id = KeyWaiters::Id;
  using Ids = std::vector<Id>;
  using Handle = KeyWaiters::Handle;  // They count from 1.
  using Kind = kv::Follower::Notice::Kind;

  Id add(Id id, std::set<Bytes> keys, const Bytes& user = "", std::uint64_t demand = 1) {
    kv::Login login;
    login.set_user(user);
    waiters_.add(id, {std::move(keys), kv::KeyType::kList, login, [this, id] { woken_.insert(id); },
                      demand});
    woken_.insert(id);
    return id;
  }
  // Adds a waiter, confirms its new subscriptions, and lets all attempts find nothing.
  Id add_sleeper(std::set<Bytes> keys, const Bytes& user = "") {
    Handle handle = last_handle_;
    const Id id = add(waiters_.next_id(), std::move(keys), user);
    while (handle < last_handle_) confirm(++handle);
    for (const Id one : attempts()) find_nothing(one);
    EXPECT_EQ(attempts(), Ids{});
    return id;
  }
  void find_nothing(Id id) {
    waiters_.note_empty(id);
    woken_.insert(id);
  }
  Ids attempts() {
    Ids ids;
    for (const Id id : std::exchange(woken_, {})) {
      if (waiters_.take_turn(id)) ids.push_back(id);
    }
    return ids;
  }
  void confirm(Handle handle) { waiters_.on_notice({Kind::kSubscribed, {handle}}); }
  void end(Handle handle, const std::string& error) {
    open_.erase(handle);
    waiters_.on_notice({.kind = Kind::kEnded, .handles = {handle}, .error = error});
  }
  void announce(Handle handle, const Bytes& type = "list") {
    kv::Follower::Notice notice{Kind::kMessage, {handle}};
    notice.message.set_value(type);
    waiters_.on_notice(notice);
  }
  // Each weighs 1 KiB.
  static std::set<Bytes> long_keys(char letter, int count) {
    std::set<Bytes> keys;
    for (int i = 0; i < count; ++i) keys.insert(std::to_string(1000 + i) + Bytes(956, letter));
    return keys;
  }

  Handle last_handle_ = 0;
  std::set<Handle> open_;
  std::set<Id> woken_;
  KeyWaiters waiters_{{[this](const kv::Topic&) { return *open_.insert(++last_handle_).first; },
                       [this](Handle handle) { open_.erase(handle); }}};
};

TEST_F(KeyWaitersTest, OneWaiterTriesAgainWhenTheSubscriptionBegins) {
  const Id first = add(waiters_.next_id(), {"a"});
  add(waiters_.next_id(), {"a"});
  EXPECT_EQ(attempts(), Ids{});
  confirm(1);
  EXPECT_EQ(attempts(), Ids{first});
  find_nothing(first);
  announce(1, "zset");
  EXPECT_EQ(attempts(), Ids{});
  EXPECT_EQ(last_handle_, 1U);
}

TEST_F(KeyWaitersTest, AMessageDuringAnAttemptCausesAnother) {
  const Id first = add_sleeper({"a"});
  announce(1);
  EXPECT_EQ(attempts(), Ids{first});
  announce(1);
  find_nothing(first);
  EXPECT_EQ(attempts(), Ids{first});
  waiters_.remove(first);
  const Id second = waiters_.next_id();
  announce(1);
  add(second, {"a"});
  EXPECT_EQ(attempts(), Ids{second});
}

TEST_F(KeyWaitersTest, AWaiterThatLeavesPassesOnItsTurnAtEveryKey) {
  const Id both = add_sleeper({"a", "b"});
  const Ids next = {add_sleeper({"a"}), add_sleeper({"b"}, "ann")};
  add_sleeper({"a", "b"});
  for (const Handle handle : open_) announce(handle);
  EXPECT_EQ(attempts(), Ids{both});
  waiters_.remove(both);
  EXPECT_EQ(attempts(), next);
  for (const Id id : next) find_nothing(id);
  EXPECT_EQ(attempts(), Ids{});
}

TEST_F(KeyWaitersTest, AWaiterThatStandsAsideIsOvertaken) {
  const Id first = add_sleeper({"a"});
  const Id second = add_sleeper({"a"});
  announce(1);
  woken_.clear();
  waiters_.stand_aside(first);
  EXPECT_EQ(attempts(), Ids{second});
  waiters_.remove(second);
  EXPECT_TRUE(waiters_.take_turn(first));
}

TEST_F(KeyWaitersTest, AsManyOfTheOldestWaitersAreInvitedAsThereAreElements) {
  Ids ids(5);
  for (Id& id : ids) id = add_sleeper({"a"});
  announce(1);
  EXPECT_EQ(attempts(), Ids{ids[0]});
  EXPECT_EQ(waiters_.keys_to_count(ids[0]), std::vector<Bytes>{"a"});
  waiters_.note_lengths(ids[0], {{"a", 1}});
  EXPECT_EQ(attempts(), Ids{});
  waiters_.stand_aside(ids[1]);
  woken_.clear();
  waiters_.note_lengths(ids[0], {{"a", 3}});
  EXPECT_EQ(attempts(), (Ids{ids[2], ids[3]}));
  find_nothing(ids[2]);  // Another gateway was faster.
  waiters_.remove(ids[0]);
  EXPECT_EQ(attempts(), Ids{});
  announce(1);
  EXPECT_EQ(attempts(), Ids{ids[2]});
  EXPECT_FALSE(waiters_.is_invited(ids[2]));
}

TEST_F(KeyWaitersTest, AWaiterThatCouldTakeTheElementsOfOlderOnesIsNeitherInvitedNorPassed) {
  const Id first = add_sleeper({"a"});
  const Id greedy = add(waiters_.next_id(), {"a"}, "", 3);
  add_sleeper({"a"});
  announce(1);
  EXPECT_EQ(attempts(), Ids{first});
  waiters_.note_lengths(first, {{"a", 3}});
  EXPECT_EQ(attempts(), Ids{});
  waiters_.note_lengths(first, {{"a", 4}});
  EXPECT_EQ(attempts(), Ids{greedy});
}

TEST_F(KeyWaitersTest, TheElementsOfSeveralKeysAddUp) {
  Ids ids(4);
  for (Id& id : ids) id = add_sleeper({"a", "b", "c", "d"});
  for (const Handle handle : open_) announce(handle);
  EXPECT_EQ(attempts(), Ids{ids[0]});
  announce(4);  // The count of "d" may be older than this message.
  woken_.clear();
  waiters_.note_lengths(ids[0], {{"a", 1}, {"b", 2}, {"c", 0}, {"d", 0}});
  EXPECT_EQ(attempts(), (Ids{ids[1], ids[2]}));
  EXPECT_EQ(waiters_.keys_to_count(ids[0]), (std::vector<Bytes>{"a", "b", "d"}));
}

TEST_F(KeyWaitersTest, OnlyAFewKeysAreCountedAndOnlyForOthers) {
  const Id first = add_sleeper(long_keys('a', 20));
  const Id second = add_sleeper(long_keys('a', 20));
  for (const Handle handle : open_) announce(handle);
  EXPECT_EQ(waiters_.keys_to_count(first).size(), KeyWaiters::kMaxCountedKeys);
  waiters_.remove(second);
  EXPECT_TRUE(waiters_.keys_to_count(first).empty());
}

TEST_F(KeyWaitersTest, ALostSubscriptionIsMadeAgain) {
  const Id id = add_sleeper({"a"});
  end(1, "LOST");
  EXPECT_EQ(waiters_.error(id), "");
  confirm(2);
  EXPECT_EQ(attempts(), Ids{id});
  waiters_.remove(id);
  end(2, "LOST");
  EXPECT_TRUE(open_.empty());
}

TEST_F(KeyWaitersTest, AnAdoptionEndsOnlyTheReadsThatCouldSkipEntries) {
  const auto wait = [this](const Bytes& key, std::optional<Bytes> group) {
    const Id id = waiters_.next_id();
    waiters_.add(id, {{key}, kv::KeyType::kStream, {}, [] {}, 1, std::move(group)});
    confirm(last_handle_);
    end(last_handle_, std::string(kv::kStateReplaced));
    return waiters_.error(id);
  };
  EXPECT_EQ(wait("events", std::nullopt), kv::kStateReplaced);
  EXPECT_EQ(wait("events", "group"), "");
  EXPECT_EQ(wait("__history__:c:", std::nullopt), "");
}

TEST_F(KeyWaitersTest, ARefusalEndsOnlyTheWaitsOfItsUser) {
  const Id ann = add_sleeper({"a"}, "ann");
  const Id bob = add_sleeper({"a"}, "bob");
  end(1, "NOPERM revoked");
  end(3, "NOPERM refused");
  EXPECT_TRUE(woken_.contains(ann));
  EXPECT_EQ(waiters_.error(ann), "NOPERM refused");
  EXPECT_EQ(open_, std::set<Handle>{2});
  announce(2);
  EXPECT_EQ(attempts(), Ids{bob});
}

TEST_F(KeyWaitersTest, ASubscriptionOutlastsItsWaitersForAWhile) {
  for (int i = 0; i < 3; ++i) {
    const Id id = add_sleeper({"a"});
    waiters_.pass_seconds(KeyWaiters::kUnusedSeconds);
    waiters_.remove(id);
    waiters_.pass_seconds(KeyWaiters::kUnusedSeconds - 1);
    EXPECT_EQ(open_, std::set<Handle>{1});
  }
  waiters_.pass_seconds(1);
  EXPECT_TRUE(open_.empty());
}

TEST_F(KeyWaitersTest, KeysAreBounded) {
  EXPECT_NE(waiters_.error(add_sleeper(long_keys('a', 1025))), "");
  Ids ids;
  for (const char letter : {'a', 'b', 'c', 'a'})
    ids.push_back(add_sleeper(long_keys(letter, 1024)));
  EXPECT_NE(waiters_.error(add_sleeper({"d"})), "");
  for (const Id id : ids) {
    EXPECT_EQ(waiters_.error(id), "");
    waiters_.remove(id);
  }
  EXPECT_EQ(open_.size(), KeyWaiters::kMaxUnusedBytes / 1024);
  EXPECT_EQ(waiters_.error(add_sleeper({"d"})), "");
}

}  // namespace
}  // namespace steward::gateway
