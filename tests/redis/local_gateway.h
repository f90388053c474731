// The gateway in front of a single KvStore in the same process, for tests: once without sockets,
// once as a backend.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <memory>
#include <optional>
#include <vector>

#include "client/connect/backend.h"
#include "gateway/connection/connection.h"
#include "gateway/socket/access.h"
#include "gateway/testing/idle_host.h"
#include "service/store/kv_store.h"
#include "service/testing/each_part.h"
#include "service/testing/new_store.h"

namespace steward::test {

// A connection whose requests are answered at once. It cannot subscribe.
class LocalConnection {
 public:
  explicit LocalConnection(kv::KvStore& store) : LocalConnection(store, {}) {}
  LocalConnection(kv::KvStore& store, std::optional<gateway::Access> access) : store_(store) {
    if (access && access->passwords()) {
      shared_.passwords = [passwords = *access->passwords()] { return &passwords; };
    }
    connection_ = std::make_unique<gateway::Connection>(shared_, "test:1", "test:2");
  }

  // What comes back for `bytes`, and whether the connection is then to be closed.
  Bytes exchange(BytesView bytes) {
    Bytes replies;
    while (!bytes.empty() && connection_->wants_input()) {
      const std::size_t size = std::min<std::size_t>(bytes.size(), 64 << 10);
      connection_->receive(bytes.substr(0, size));
      bytes.remove_prefix(size);
      work(replies);
    }
    return replies;
  }
  bool closing() const { return connection_->closing(); }
  std::uint64_t updates() const { return updates_; }
  std::uint64_t queries() const { return queries_; }
  gateway::Shared& shared() { return shared_; }

 private:
  void work(Bytes& replies) {
    do {
      while (connection_->push()) replies += std::exchange(connection_->output(), {});
      const auto request = connection_->advance();
      replies += std::exchange(connection_->output(), {});
      if (!request) continue;
      ++(request->update ? updates_ : queries_);
      connection_->complete(request->update ? store_.apply(request->payload)
                                            : store_.query(request->payload));
      answered_ = true;
    } while (std::exchange(answered_, false) || connection_->has_backlog());
  }

  kv::KvStore& store_;
  gateway::Shared shared_{gateway::idle_host()};
  std::unique_ptr<gateway::Connection> connection_;
  std::uint64_t updates_ = 0;
  std::uint64_t queries_ = 0;
  bool answered_ = false;
};

class LocalBackend final : public connect::Backend {
 public:
  explicit LocalBackend(boost::asio::io_context& context) : context_(context) {}

  void submit(Bytes payload, bool packed, Callback done) override {
    const auto apply = [this](BytesView part) { return store_.apply(part); };
    answer_through(updates_, {++sequence_, kv::execute_each_part(payload, packed, apply)},
                   std::move(done));
    signal();
  }
  void query(Bytes payload, bool packed, Sequence /*min_sequence*/, Callback done) override {
    const auto read = [this](BytesView part) { return store_.query(part); };
    answer_through(queries_, {sequence_, kv::execute_each_part(payload, packed, read)},
                   std::move(done));
  }
  void await_signal(wire::SignalWait wait, Callback done) override {
    waits_.emplace_back(wait, std::move(done));
    signal();
  }
  bool is_wide() const override { return false; }
  std::vector<std::pair<std::string, std::string>> facts() const override {
    return {{"sequence", std::to_string(sequence_)}};
  }

  // Call signal() after a change to either of these.
  kv::KvStore& store() { return store_; }
  void withhold_rules(bool withholds) { withholds_rules_ = withholds; }
  void signal() {
    for (auto& [wait, done] : std::exchange(waits_, {})) {
      const std::uint64_t value = store_.signal(wait.signal);
      if (value < wait.at_least ||
          (withholds_rules_ && wait.signal == wire::Signal::kPermissions)) {
        waits_.emplace_back(wait, std::move(done));
      } else {
        answer({sequence_, wire::encode_signal(value)}, std::move(done));
      }
    }
  }

  // Requests are still executed at once. Their answers wait until a later call lets them pass.
  void withhold_answers(bool to_updates, bool to_queries) {
    updates_.is_shut = to_updates;
    queries_.is_shut = to_queries;
    for (Gate* gate : {&updates_, &queries_}) {
      for (auto& [held, done] : std::exchange(gate->held, {})) {
        answer_through(*gate, std::move(held), std::move(done));
      }
    }
  }

 private:
  struct Gate {
    bool is_shut = false;
    std::vector<std::pair<connect::Answer, Callback>> held;
  };

  void answer_through(Gate& gate, connect::Answer result, Callback done) {
    if (!gate.is_shut) return answer(std::move(result), std::move(done));
    gate.held.emplace_back(std::move(result), std::move(done));
  }
  void answer(connect::Answer answer, Callback done) {
    boost::asio::post(context_, [answer = std::move(answer), done = std::move(done)]() mutable {
      done(std::move(answer));
    });
  }

  boost::asio::io_context& context_;
  kv::KvStore store_ = kv::new_store();
  Sequence sequence_ = 0;
  std::vector<std::pair<wire::SignalWait, Callback>> waits_;
  bool withholds_rules_ = false;
  Gate updates_;
  Gate queries_;
};

}  // namespace steward::test
