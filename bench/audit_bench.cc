// What accountability costs one server, without network, signatures and disk: audit_bench
// [UPDATES]. Ten clients write 100 bytes under one of 100,000 keys each time, after they have read
// two others; a checkpoint is taken after each 1,000 updates. Then one of the clients turns out to
// be bad.
#include <fmt/core.h>

#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <random>

#include "common/check.h"
#include "service/audit/audited_service.h"
#include "service/exchange/provenance.h"
#include "service/store/kv_store.h"

namespace steward::audit {
namespace {

constexpr std::uint64_t kClients = 10;
constexpr std::uint64_t kKeys = 100'000;
constexpr std::uint64_t kCheckpoint = 1000;
const Bytes kOperator(32, 'o');

// Of the processor, so that other processes do not count.
double seconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

double resident_mb() {
  std::FILE* file = std::fopen("/proc/self/statm", "r");
  unsigned long size = 0;
  unsigned long resident = 0;
  STEWARD_CHECK(file != nullptr && std::fscanf(file, "%lu %lu", &size, &resident) == 2);
  std::fclose(file);
  return static_cast<double>(resident) * 4096 / 1e6;
}

Bytes command(std::initializer_list<Bytes> arguments) {
  kv::Request request;
  kv::Command& out = *request.add_commands();
  for (const Bytes& argument : arguments) out.add_args(argument);
  return request.SerializeAsString();
}

// The pages as a server has them, beside the service's own memory.
void save(StateMachine& service, std::map<PageKey, Bytes>& pages) {
  for (auto& [key, content] : service.collect()) {
    if (content) {
      pages[key] = std::move(*content);
    } else {
      pages.erase(key);
    }
  }
}

// The same updates for a service with accountability and one without.
void execute(StateMachine& service, bool audited, std::uint64_t updates,
             std::map<PageKey, Bytes>& pages) {
  std::mt19937_64 random(1);
  const auto key = [&random] { return "key:" + std::to_string(random() % kKeys); };
  std::vector<Provenance> users(kClients);
  const double memory = resident_mb();
  double spent = 0;
  for (std::uint64_t i = 0; i < updates; ++i) {
    Provenance& user = users[i % kClients];
    const Bytes client(32, static_cast<char>('a' + i % kClients));
    for (int reads = 0; reads < 2; ++reads) {
      const Bytes get = command({"GET", key()});
      if (audited) STEWARD_CHECK(user.result(service.query(user.request(get, false))).ok());
    }
    Bytes payload = command({"SET", key(), std::to_string(i) + Bytes(94, 'x')});
    if (audited) payload = user.request(std::move(payload), true);
    const double begin = seconds();
    const Bytes result = service.apply_from({client, payload}, payload);
    if (i % kCheckpoint == 0) save(service, pages);
    spent += seconds() - begin;
    if (audited) STEWARD_CHECK(user.result(result).ok());
  }
  fmt::print("{:<28} {:>8.2f} us an update, {:>7.0f} bytes an update\n",
             audited ? "with accountability" : "without",
             spent * 1e6 / static_cast<double>(updates),
             (resident_mb() - memory) * 1e6 / static_cast<double>(updates));
}

Response order(AuditedService& service, const Order& order) {
  Request request;
  Response response;
  *request.mutable_order() = order;
  const Bytes payload = request.SerializeAsString();
  STEWARD_CHECK(response.ParseFromString(service.apply_from({kOperator, payload, true}, payload)));
  STEWARD_CHECK(!response.has_error());
  return response;
}

void run(std::uint64_t updates) {
  {
    std::map<PageKey, Bytes> pages;
    kv::KvStore plain{kv::HashKey{}};
    execute(plain, false, updates, pages);
  }
  std::map<PageKey, Bytes> pages;
  const auto make = [] {
    auto made = std::make_unique<AuditedService>(std::make_unique<kv::KvStore>(kv::HashKey{}),
                                                 AuditOptions{1'000'000});
    made->set_roles({.inspectors = {kOperator}});
    return made;
  };
  const auto service = make();
  execute(*service, true, updates, pages);

  double begin = seconds();
  const auto lap = [&begin](const char* what) {
    const double now = seconds();
    fmt::print("{:<28} {:>8.2f} s\n", what, now - begin);
    begin = seconds();
  };
  Order out;
  out.mutable_mark()->set_kind(MARK_CLIENT_FROM);
  out.mutable_mark()->set_client(Bytes(32, 'a'));
  out.mutable_mark()->set_from(updates / kClients * 9 / 10);
  const Response marked = order(*service, out);
  lap("mark a client");
  out.set_regenerate(VIEW_CLEAN);
  order(*service, out);
  Request look;
  look.set_view(VIEW_CLEAN);
  look.set_service(command({"GET", "key:1"}));
  Request progress;  // servers work on it when an operator asks
  progress.mutable_question()->set_overview(true);
  Response seen;
  do {
    (void)service->query_from(kOperator, progress.SerializeAsString());
    STEWARD_CHECK(seen.ParseFromString(service->query(look.SerializeAsString())));
  } while (!seen.has_service());
  lap("regenerate and read");
  save(*service, pages);
  begin = seconds();
  STEWARD_CHECK(make()->load(pages));
  lap("load after a restart");
  const Overview& now = marked.answer().overview();
  fmt::print("{} updates, {} corrupt, {} suspect\n", now.updates(), now.corrupt(), now.suspect());
}

}  // namespace
}  // namespace steward::audit

int main(int argc, char** argv) {
  steward::audit::run(argc > 1 ? std::strtoull(argv[1], nullptr, 10) : 1'000'000);
  return 0;
}
