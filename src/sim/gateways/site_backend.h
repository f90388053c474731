// The backend of a simulated gateway, which is the first client process of its site. That client
// outlives the gateway, so the updates of a gateway that has crashed may still be executed. It does
// not move.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <vector>

#include "client/connect/backend.h"
#include "sim/checks/job_ledger.h"
#include "sim/gateways/virtual_host.h"
#include "sim/workloads/site_clients.h"

namespace steward::sim {

class SiteBackend final : public connect::Backend {
 public:
  // It is called when an update leaves. What it returns, if anything, gets the result just before
  // the gateway does.
  using Observer = std::function<SiteClients::Done(const Bytes& payload)>;

  SiteBackend(SiteClients& clients, VirtualHost& host, Random random)
      : clients_(clients), host_(host), random_(random) {}

  void submit(Bytes payload, bool packed, Callback done) override;
  void submit_without_deadline(Bytes payload, bool packed, Callback done) override;
  void submit_once(Bytes payload, bool packed, bool has_deadline, Callback done) override;
  void order_read(Bytes payload, bool packed, Callback done) override;
  void query(Bytes payload, bool packed, Sequence min_sequence, Callback done) override;
  void query_linearizable(Bytes payload, bool packed, Sequence min_sequence,
                          Callback done) override;
  bool tries_quorum_reads() override { return clients_.tries_quorum_reads(); }
  void await_signal(wire::SignalWait wait, Callback done) override;
  bool is_wide() const override { return clients_.config().sites.size() > 1; }
  std::optional<bool> keeps_graph() const override {
    return clients_.config().accountability.enabled;
  }
  std::vector<std::pair<std::string, std::string>> facts() const override { return {}; }

  // A new gateway begins, which hears nothing of the requests of earlier ones.
  void restart(Duration deadline);
  void observe(Observer observer) { observers_.push_back(std::move(observer)); }
  bool is_idle() const { return open_ == 0; }
  void use_default_deadline() { deadline_ = connect::kRequestDeadline; }
  void report_to(JobLedger& jobs) { jobs_ = &jobs; }
  // Ends each request without a deadline with an unknown outcome, and likewise those that the
  // gateway makes in response. Nothing leaves any more until restart(). Returns whether there were
  // any.
  bool abandon_requests();

 private:
  struct Awaited {
    Callback done;
    std::vector<JobLedger::Excuse> excuses = {};
  };

  void send_awaited(Bytes payload, bool packed, client::Window window, Callback done);
  void end_awaited(std::uint64_t number, const Result<connect::Answer>& answer);
  void send(SiteClients::Request request, Callback done);
  SiteClients::Completed delayed(SiteClients::Completed completed);

  SiteClients& clients_;
  VirtualHost& host_;
  Random random_;
  std::vector<Observer> observers_;
  Duration deadline_{0};
  std::uint64_t incarnation_ = 0;
  std::size_t open_ = 0;
  JobLedger* jobs_ = nullptr;                 // It is null in a run without workers.
  std::map<std::uint64_t, Awaited> awaited_;  // These are the requests without a deadline.
  std::uint64_t next_awaited_ = 0;
  bool has_abandoned_ = false;
  Sequence newest_ = 0;
  Sequence floor_ = 0;  // A new process would learn it from the servers (client/read_floor.h).
};

}  // namespace steward::sim
