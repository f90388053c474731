// Makes the answers to reads of the message log queue behind the subscribers that are ready to be
// written to. A burst then waits in the log, and does not fill the gateway's memory. A subscriber
// whose socket is full is not in that queue, and so delays nobody. One thread.
#pragma once

#include <memory>
#include <utility>

#include "client/connect/backend.h"
#include "gateway/turns.h"

namespace steward::gateway {

class PacedReads final : public connect::Backend {
 public:
  // `backend` outlives it.
  PacedReads(connect::Backend& backend, std::shared_ptr<Turns> queue)
      : backend_(backend), queue_(std::move(queue)) {}

  void query(Bytes payload, bool packed, Sequence min_sequence, Callback done) override {
    auto enqueue = [queue = queue_, done = std::move(done)](Result<connect::Answer> answer) {
      queue->add([done, answer = std::move(answer)]() mutable { done(std::move(answer)); });
    };
    backend_.query(std::move(payload), packed, min_sequence, std::move(enqueue));
  }

  void submit(Bytes payload, bool packed, Callback done) override {
    backend_.submit(std::move(payload), packed, std::move(done));
  }
  void await_signal(wire::SignalWait wait, Callback done) override {
    backend_.await_signal(wait, std::move(done));
  }
  bool takes_packs() override { return backend_.takes_packs(); }
  bool is_wide() const override { return backend_.is_wide(); }
  std::vector<std::pair<std::string, std::string>> facts() const override {
    return backend_.facts();
  }

 private:
  connect::Backend& backend_;
  const std::shared_ptr<Turns> queue_;
};

}  // namespace steward::gateway
