#include "sim/workloads/overload.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "service/exchange/exchange.h"
#include "service/request/kv.pb.h"
#include "sim/checks/failover_bound.h"

namespace steward::sim {
namespace {

constexpr Duration kBetweenLightWrites = 1s;
constexpr Duration kPauseAfterFailedWrite = 100ms;
constexpr Duration kBetweenLooksAtOverload = 100ms;
constexpr std::uint64_t kHeavyKeysOfSite = 4;  // They are overwritten, so the state stays small.

double ratio_of(std::uint64_t bytes, std::uint64_t to) {
  return static_cast<double>(bytes) / static_cast<double>(std::max<std::uint64_t>(to, 1));
}

// Its events and outstanding writes keep it alive.
class HeavyWriters : public std::enable_shared_from_this<HeavyWriters> {
 public:
  HeavyWriters(World& world, const HeavyLoad& load)
      : world_(world),
        load_(load),
        sites_(sites_with_clients(world)),
        end_(world.now() + load.duration),
        is_busy_(load.writers) {}

  void start() {
    if (load_.offered_bits_per_s > 0) return offer(0);
    for (std::size_t writer = 0; writer < load_.writers; ++writer) write(writer);
  }

  bool are_busy() const { return std::ranges::count(is_busy_, true) > 0; }
  const OverloadReport& report() const { return report_; }

 private:
  void offer(std::size_t turn) {
    if (world_.now() >= end_) return;
    std::size_t writer = turn % std::min(sites_.size(), is_busy_.size());
    while (writer < is_busy_.size() && is_busy_[writer]) writer += sites_.size();
    if (writer < is_busy_.size()) {
      write(writer);
    } else {
      ++report_.skipped_writes;
    }
    const Duration pause(load_.value_bytes * 8'000'000 / load_.offered_bits_per_s);
    world_.after(std::max<Duration>(pause, 1us),
                 [self = shared_from_this(), turn] { self->offer(turn + 1); });
  }

  void write(std::size_t writer) {
    if (world_.now() >= end_) return;
    const SiteId site = sites_[writer % sites_.size()];
    is_busy_[writer] = true;
    report_.sent_bytes += load_.value_bytes;
    world_.clients(site).submit_as(
        writer / sites_.size(), next_payload(site), load_.deadline,
        [self = shared_from_this(), writer](const Result<Bytes>& result) {
          self->finish(writer, result.ok());
        });
  }

  void finish(std::size_t writer, bool is_acknowledged) {
    is_busy_[writer] = false;
    report_.failed_writes += is_acknowledged ? 0 : 1;
    report_.acknowledged_bytes += is_acknowledged ? load_.value_bytes : 0;
    if (world_.now() > end_) return;
    report_.goodput_bytes_per_s =
        static_cast<double>(report_.acknowledged_bytes) * 1e3 / to_ms(load_.duration);
    if (load_.offered_bits_per_s > 0) return;
    world_.after(is_acknowledged ? Duration(0) : kPauseAfterFailedWrite,
                 [self = shared_from_this(), writer] { self->write(writer); });
  }

  Bytes next_payload(SiteId site) {
    Bytes value = fmt::format("{}.{}", world_.now().count(), ++written_);
    value.resize(std::max(value.size(), load_.value_bytes), 'v');
    kv::Request request;
    kv::Command& command = *request.add_commands();
    command.add_args("SET");
    command.add_args(fmt::format("heavy{}.{}", site, written_ % kHeavyKeysOfSite));
    command.add_args(std::move(value));
    const bool has_graph = world_.chain().current().config.accountability.enabled;
    return kv::payload_of(request, {.is_tracked = has_graph, .user = "heavy"});
  }

  World& world_;
  const HeavyLoad load_;
  const std::vector<SiteId> sites_;
  const Duration end_;
  std::vector<bool> is_busy_;
  std::uint64_t written_ = 0;
  OverloadReport report_;
};

class LightWriters {
 public:
  explicit LightWriters(World& world) : world_(world) {
    for (const SiteId site : sites_with_clients(world)) write(site);
  }

  // Begins the writes that are due, and returns the age of the oldest one without an answer.
  Duration poll() {
    Duration longest{0};
    for (const auto& [site, last] : last_) {
      const Duration age = world_.now() - last->begun;
      if (!last->is_answered) {
        longest = std::max(longest, age);
      } else if (age >= kBetweenLightWrites) {
        write(site);
      }
    }
    return longest;
  }

 private:
  struct Write {
    Duration begun{0};
    bool is_answered = false;
  };

  void write(SiteId site) {
    const auto one = last_[site] = std::make_shared<Write>(Write{.begun = world_.now()});
    begin_small_write(world_, site, [one](const Result<Bytes>&) { one->is_answered = true; });
  }

  World& world_;
  std::map<SiteId, std::shared_ptr<Write>> last_;
};

}  // namespace

double OverloadReport::link_bytes_per_acknowledged_byte() const {
  return ratio_of(link_bytes, acknowledged_bytes);
}

double OverloadReport::link_bytes_per_sent_byte() const { return ratio_of(link_bytes, sent_bytes); }

void start_heavy_load(World& world, const HeavyLoad& load) {
  std::make_shared<HeavyWriters>(world, load)->start();
}

OverloadReport run_overload(World& world, const HeavyLoad& load, const RecoveryWatch& watch) {
  const Duration begun = world.now();
  const Duration end = begun + load.duration;
  const std::uint64_t bytes_before = world.network().wide_traffic().bytes;
  LightWriters light(world);
  const auto heavy = std::make_shared<HeavyWriters>(world, load);
  heavy->start();
  Duration longest{0};
  Duration troubled = end;
  while (world.now() < troubled + watch.calm && troubled <= end + watch.patience) {
    world.run_for(kBetweenLooksAtOverload);
    const Duration wait = light.poll();
    longest = std::max(longest, wait);
    if (wait > watch.prompt || heavy->are_busy()) troubled = std::max(end, world.now());
  }
  OverloadReport report = heavy->report();
  report.link_bytes = world.network().wide_traffic().bytes - bytes_before;
  report.watched = world.now() - begun;
  report.longest_light_wait = longest;
  report.recovery = troubled - end;
  report.has_recovered = report.recovery <= watch.patience;
  return report;
}

}  // namespace steward::sim
