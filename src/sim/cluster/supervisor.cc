#include "sim/cluster/supervisor.h"

namespace steward::sim {
namespace {

constexpr Duration kReopenTime = 50ms;

}  // namespace

void Supervisor::start(Machine& host) {
  if (host.running() || is_gone(host.key())) return;
  host.start();
  if (!host.running()) return;
  if (Machine* twin = cluster_.twin_of(host); twin != nullptr && !twin->running()) twin->start();
  clients_.connect(host.key());
}

void Supervisor::crash(Machine& host) {
  if (!host.running()) return;
  host.crash(random_);
  if (Machine* twin = cluster_.twin_of(host)) twin->crash(random_);
  clients_.disconnect(host.key());
}

// A start may exchange two machines, but adds none, so the loop stays valid.
void Supervisor::start_others() {
  for (const auto& other : cluster_.others()) start(*other);
}

void Supervisor::hold(ServerId server) {
  ++holds_[server];
  crash(cluster_.machine(server));
  cluster_.machine(server).end_process();
}

void Supervisor::release(ServerId server) {
  std::uint32_t& times = holds_[server];
  if (times > 0) --times;
  if (times == 0) start(cluster_.machine(server));
}

void Supervisor::dismiss(const Bytes& key) {
  if (!cluster_.has_host(key)) return;
  gone_.insert(key);
  crash(cluster_.host(key));
}

void Supervisor::on_end(Machine& host, step::Then then) {
  events_.after(Duration(0), [this, &host, then] {
    const bool is_twin = &cluster_.host(host.key()) != &host;
    if (is_twin && host.running()) host.crash(random_);
    if (is_twin) return;  // A twin starts again with the first machine.
    if (then == step::Then::kRetire) gone_.insert(host.key());
    crash(host);
    events_.after(kReopenTime, [this, &host, entry = reopening_.insert(host.key())] {
      reopening_.erase(entry);
      if (!cluster_.holds_seat(host) || holds_[host.id()] == 0) start(host);
    });
  });
}

}  // namespace steward::sim
