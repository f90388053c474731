#include "server/ordering/executor/supplier.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"

namespace steward::delivery {
namespace {

// A faulty executor could ask for ever, so even an unlimited transfer rate has a limit here.
constexpr std::uint64_t kMostBitsPerSecond = 1'000'000'000;

std::int64_t bytes_in_tick(const ClusterConfig& config) {
  const std::uint64_t rate = config.ordering.transfer_rate_bits_per_s;
  return static_cast<std::int64_t>((rate == 0 ? kMostBitsPerSecond : rate) / 8) /
         (1s / Supplier::kTick);
}

}  // namespace

Supplier::Supplier(const ClusterConfig& config, const Stock& stock, step::Outbox& box)
    : bytes_in_tick_(bytes_in_tick(config)),
      stock_(stock),
      box_(box),
      timer_(step::TimerClass::kSupply, box) {}

void Supplier::on_request(ServerIndex from, const wire::BatchRequest& request) {
  Asker& asker = askers_[from];
  asker.next = request.first();
  asker.last = request.last();
  serve(from, asker);
}

void Supplier::on_timer() {
  timer_.on_fired();
  for (auto& [index, asker] : askers_) {
    asker.spent = std::max<std::int64_t>(asker.spent - bytes_in_tick_, 0);
    serve(index, asker);
  }
}

void Supplier::serve(ServerIndex index, Asker& asker) {
  while (asker.next && asker.spent < bytes_in_tick_) {
    const Sequence sequence = *std::exchange(asker.next, std::nullopt);
    if (sequence > std::min(asker.last, stock_.last())) break;
    auto message = stock_.batch_message(sequence);
    if (message) {
      probe<"executor is sent a batch that it missed">();
      asker.next = sequence + 1;
    } else {
      message = stock_.state_message();
    }
    if (!message) break;
    const std::int64_t bytes = message->attachment ? std::ssize(message->attachment->encoded) : 0;
    asker.spent += std::max(bytes, bytes_in_tick_ / kMessagesInTick);
    message->to = {box_.in_site(index)};
    box_.output().sends.push_back(std::move(*message));
  }
  if (asker.spent > 0) timer_.start(kTick);
}

}  // namespace steward::delivery
