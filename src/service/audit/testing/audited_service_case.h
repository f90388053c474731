// What the tests of an AuditedService share: one server, and users who read and write.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "service/audit/audited_service.h"
#include "service/exchange/provenance.h"
#include "service/store/kv_store.h"
#include "service/testing/as_a_server.h"
#include "service/testing/requests.h"

namespace steward::audit {

inline const Bytes kOperator(32, 'o');

inline Bytes kv_request(std::initializer_list<std::vector<Bytes>> commands, UnixMs time = 0) {
  return kv::request_of_words(commands, time).SerializeAsString();
}

inline std::unique_ptr<AuditedService> make_service(std::uint64_t history = 1000,
                                                    std::uint64_t memory_bytes = 1 << 30,
                                                    Rules rules = Rules::newest()) {
  auto service = std::make_unique<AuditedService>(std::make_unique<kv::KvStore>(kv::HashKey{}),
                                                  AuditOptions{history, memory_bytes});
  service->set_roles({.inspectors = {kOperator}});
  follow_rules(*service, rules);
  return service;
}

// One server, and users with keys of their own.
class AuditedServiceTest : public testing::Test {
 protected:
  struct User {
    Bytes key;
    Provenance provenance;
    Bytes name = {};  // where the client has several users
  };

  Response apply(const Bytes& client, const Bytes& payload) {
    const Bytes update = client + std::to_string(++updates_) + payload;
    return kv::decoded_as<Response>(
        service_->apply_from({client, update, client == kOperator}, payload));
  }

  // As an ordered update; the first value as text.
  Bytes run(User& user, std::vector<Bytes> command) {
    const Bytes request = user.provenance.request(kv_request({std::move(command)}, time_), true,
                                                  VIEW_LIVE, user.name);
    const Response response = apply(user.key, request);
    last_ = response.written().update();
    return value(user.provenance.result(response.SerializeAsString()));
  }

  Bytes read(User& user, const Bytes& key, View view = VIEW_LIVE) {
    if (view != VIEW_LIVE) (void)overview();  // servers work on it when operators ask
    const Bytes request = user.provenance.request(kv_request({{"GET", key}}), false, view);
    return value(user.provenance.result(service_->query(request)));
  }

  static Bytes value(const steward::Result<Bytes>& result) {
    if (!result) return result.error().message;
    const auto response = kv::decoded_as<kv::Response>(*result);
    const kv::Value& first = response.values(0);
    if (first.has_integer()) return std::to_string(first.integer());
    return first.has_null() ? "nil" : first.has_simple() ? first.simple() : first.bulk();
  }

  Response order(const Order& order, const Bytes& client = kOperator) {
    Request request;
    *request.mutable_order() = order;
    return apply(client, request.SerializeAsString());
  }

  void order_store(const kv::Request& order) {
    service_->apply_from({kOperator, "order", true},
                         Provenance().request(order.SerializeAsString(), true));
  }

  Response mark(MarkKind kind, Node update) {
    Order out;
    out.mutable_mark()->set_kind(kind);
    out.mutable_mark()->set_update(update);
    return order(out);
  }

  Response withdraw(MarkKind kind, Node update) {
    Order out;
    out.mutable_withdraw()->set_kind(kind);
    out.mutable_withdraw()->set_update(update);
    return order(out);
  }

  Response mark_client(const Bytes& client, Node from) {
    Order out;
    out.mutable_mark()->set_kind(MARK_CLIENT_FROM);
    out.mutable_mark()->set_client(client);
    out.mutable_mark()->set_from(from);
    return order(out);
  }

  Response regenerate(View view) {
    Order out;
    out.set_regenerate(view);
    return order(out);
  }

  Response ask(const Question& question) {
    Request request;
    *request.mutable_question() = question;
    return kv::decoded_as<Response>(service_->query_from(kOperator, request.SerializeAsString()));
  }

  Overview overview() {
    Question question;
    question.set_overview(true);
    return ask(question).answer().overview();
  }

  Regenerated regenerated() {
    const Overview seen = overview();
    EXPECT_EQ(seen.regenerated_size(), 1);
    return seen.regenerated(0);
  }

  Response adopt(const Regenerated& seen) {
    Order out;
    out.mutable_adopt()->set_view(seen.view());
    out.mutable_adopt()->set_upto(seen.upto());
    out.mutable_adopt()->set_digest(seen.digest());
    return order(out);
  }

  Label label(Node update) const { return service_->graph().labels().label(update); }

  std::unique_ptr<AuditedService> service_ = make_service();
  User eve_{Bytes(32, 'e'), {}};
  User ann_{Bytes(32, 'a'), {}};
  User bob_{Bytes(32, 'b'), {}};
  Node last_ = 0;
  UnixMs time_ = 0;  // of the users' clocks
  std::uint64_t updates_ = 0;
};

}  // namespace steward::audit
