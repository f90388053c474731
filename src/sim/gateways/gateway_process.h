// Runs the real gateway at one site while its clients are asking. It crashes, freezes, stops
// gracefully and restarts. After the load it stops once its users have left. It does not move.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sim/gateways/site_backend.h"
#include "sim/gateways/socket.h"

namespace steward::gateway {
class Common;
struct Session;
}  // namespace steward::gateway

namespace steward::sim {

class GatewayProcess {
 public:
  // Both references outlive it.
  GatewayProcess(const Environment& environment, SiteClients& clients, Random random);

  const Environment& env() const { return env_; }
  SiteClients& clients() const { return clients_; }
  SiteBackend& backend() { return backend_; }
  void report_to(JobLedger& jobs);
  // A gateway that owes a write does not stop after the load, so the run cannot come to rest.
  void set_owes_write(bool owes) { owes_write_ = owes; }
  bool owes_write() const { return owes_write_ && is_listening(); }

  bool is_running() const { return common_ != nullptr; }
  bool is_listening() const;
  bool is_frozen() const { return host_.is_frozen(); }
  std::uint64_t incarnation() const { return incarnation_; }
  std::uint64_t freezes() const { return freezes_; }
  void tell(const std::string& what) const;  // It adds to the run's story.
  // It must be listening. No other connection has had this address.
  std::shared_ptr<Socket> connect(std::string address, Socket::Listener listener);

  // Checks use these to know when a user must have been told something.
  const gateway::Session* session_of(const std::string& address) const;  // It may be null.
  Sequence newest_seen() const;                                          // It reads no older state.
  bool reads_linearizably() const;
  std::uint64_t log_position() const;
  std::uint64_t rules_version() const;
  bool knows_of_no_rules() const;  // It has learned that there have never been any.
  bool has_passed_on(std::uint64_t log_end) const;
  bool awaits_cluster() const;

 private:
  void tick();
  void start();
  void draw_fault();
  void stop(Duration patience);
  void abandon_jobs();
  void end(const std::string& how);
  bool may_hold_jobs() const;

  const Environment& env_;
  SiteClients& clients_;
  Random random_;
  VirtualHost host_;
  SiteBackend backend_;
  JobLedger* jobs_ = nullptr;  // It is null in a run without workers.
  bool owes_write_ = false;
  std::uint64_t incarnation_ = 0;
  std::uint64_t freezes_ = 0;
  Duration delay_{0};  // All its sockets have the same, so that requests arrive together.
  std::vector<std::shared_ptr<Socket>> sockets_;
  std::shared_ptr<gateway::Common> common_;
};

}  // namespace steward::sim
