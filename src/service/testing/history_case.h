// What the tests of the history of keys share: a store that keeps one for the prefix "c:".
#pragma once

#include <gtest/gtest.h>

#include <string>

#include "service/request/history_limits.h"
#include "service/testing/guarded_store_case.h"

namespace steward::kv {

inline Request requesting(const HistoryOrder& order) {
  Request request;
  request.set_history_order(order.SerializeAsString());
  return request;
}

inline HistoryOrder adding_history(const Bytes& prefix, std::uint64_t keep_ms = kDefaultKeepMs) {
  HistoryOrder order;
  order.set_name(prefix);
  order.mutable_add()->set_keep_ms(keep_ms);
  return order;
}

class KeyHistoryTest : public GuardedStoreTest {
 protected:
  // The entry of the start has the revision 1000-1.
  KeyHistoryTest() {
    store_.advance_time({1000});
    EXPECT_EQ(give(adding_history("c:")), "");
  }

  // Returns the error.
  std::string give(const HistoryOrder& order, const Bytes& client = "operator") {
    const Response response = send(client, requesting(order));
    return response.has_history() ? "" : response.values(0).error();
  }
  void set_retention(std::uint64_t keep_ms, std::uint64_t quota = kDefaultHistoryQuota) {
    HistoryOrder order;
    order.set_name("c:");
    order.mutable_set()->set_keep_ms(keep_ms);
    order.mutable_set()->set_quota(quota);
    EXPECT_EQ(give(order), "");
  }
  void remove_history() {
    HistoryOrder order;
    order.set_name("c:");
    order.set_remove(true);
    EXPECT_EQ(give(order), "");
  }
  PrefixReport report() {
    return decoded_as<HistoryReport>(send("operator", requesting({})).history()).prefixes(0);
  }

  // Blanks separate the words of the reply, and of an error it has only the code.
  std::string ask(const std::string& line, const Bytes& client = "app") {
    store_.begin_batch();
    const Value reply = send(client, request_of_lines({line})).values(0);
    return in_brief(reply.has_listed_map() ? reply.listed_map().values(0) : reply);
  }
  std::string last_change(const std::string& key) { return ask("HISTORY " + key + " COUNT 1"); }
  Response transact(const Lines& lines) {
    Request request = request_of_lines(lines);
    request.set_atomic(true);
    return send("app", request);
  }
  void pass_time(UnixMs now) { pass_time(now, now); }
  void pass_time(UnixMs now, UnixMs unsettled) {
    store_.advance_time({now, unsettled});
    do {
      store_.remove_expired();
    } while (store_.has_garbage());
  }
  std::uint64_t records_of_history() {
    return store_.records_of_state().at(kRecordsOfHistory)->size();
  }
};

}  // namespace steward::kv
