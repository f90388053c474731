// A service that tells what each request has cost, and whose it was. It answers as the one inside.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <utility>

#include "common/time.h"
#include "service/batch_budget.h"
#include "steward/state_machine.h"

namespace steward::runtime {

class MeteredService final : public StateMachine, public BatchBudget {
 public:
  // `bytes`: of request and result.
  using Meter = std::function<void(const Bytes& client, std::size_t bytes, Duration work)>;

  MeteredService(std::unique_ptr<StateMachine> inner, Meter updates, Meter reads)
      : inner_(std::move(inner)), updates_(std::move(updates)), reads_(std::move(reads)) {}

  Bytes apply_from(const Author& author, BytesView payload) override {
    return measure(updates_, author.client, payload,
                   [&] { return inner_->apply_from(author, payload); });
  }
  Bytes query_from(BytesView client, BytesView payload) const override {
    return measure(reads_, client, payload, [&] { return inner_->query_from(client, payload); });
  }

  void begin_batch() override { begin_batch_of(*inner_); }
  void set_rules(std::uint32_t rules) override { inner_->set_rules(rules); }
  Bytes apply(BytesView payload) override { return inner_->apply(payload); }
  Bytes query(BytesView payload) const override { return inner_->query(payload); }
  PageChanges collect() override { return inner_->collect(); }
  bool load(const std::map<PageKey, Bytes>& pages) override { return inner_->load(pages); }
  bool load_changes(const PageChanges& pages) override { return inner_->load_changes(pages); }
  std::uint64_t size() const override { return inner_->size(); }
  std::optional<AccountFigures> account() const override { return inner_->account(); }
  MemoryFigures memory() const override { return inner_->memory(); }
  std::optional<Bytes> take_order() override { return inner_->take_order(); }
  bool took_long() const override { return inner_->took_long(); }
  void use_records(const Records& empty) override { inner_->use_records(empty); }
  std::vector<Records*> records_of_state() override { return inner_->records_of_state(); }
  std::uint64_t unmoved_bytes() const override { return inner_->unmoved_bytes(); }
  void move_to_records(std::uint64_t bytes) override { inner_->move_to_records(bytes); }

 private:
  template <class Run>
  static Bytes measure(const Meter& meter, BytesView client, BytesView payload, const Run& run) {
    const auto begun = std::chrono::steady_clock::now();
    Bytes result = run();
    meter(Bytes(client), payload.size() + result.size(),
          std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now() - begun));
    return result;
  }

  const std::unique_ptr<StateMachine> inner_;
  const Meter updates_;
  const Meter reads_;
};

}  // namespace steward::runtime
