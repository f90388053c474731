// A gateway without its listener: what its clients have in common, its tick, and its graceful stop.
// It runs on the one thread of its host. Make it with make_shared. The host and the backend outlive
// it, and requests that are under way when it ends have no effect.
#pragma once

#include <array>
#include <list>
#include <map>
#include <memory>
#include <optional>

#include "gateway/connection/buffers.h"
#include "gateway/connection/connection.h"
#include "gateway/connection/outstanding_pops.h"
#include "gateway/connection/packer.h"
#include "gateway/connection/resends.h"
#include "gateway/connection/scheduler.h"
#include "gateway/connection/stream.h"
#include "gateway/login/rules_watch.h"
#include "gateway/turns.h"

namespace steward::gateway {

class Client;
class ClientWait;

Error cluster_is_silent();

class Common : public std::enable_shared_from_this<Common> {
 public:
  Common(Host& environment, connect::Backend& service);
  ~Common();  // It closes every connection.

  // Call it once, after the settings have been made.
  void start();
  // Returns whether a further client may be admitted, for which another may have had to go.
  bool make_room();
  void admit(std::unique_ptr<Stream> stream, std::string address);
  // These close the connections that the new passwords, or the new authorities and revocation
  // lists, would not admit.
  void check_passwords();
  void check_certificates();
  // This is as Gateway::stop. It calls on_last_admission when admit() must not be called any more.
  void stop(Duration patience, Host::Task done);

  // Whether the commands that a connection has now may record a job that a pop has just given out.
  bool may_bring_job_record(const ClientWait& wait);

  // After a freeze, any event may come before the overdue tick, so each calls this before it judges
  // a client's wait. It returns when the freeze began, while commands that are read may be so old.
  std::optional<Duration> look_for_freeze();

  Duration now() const { return std::chrono::duration_cast<Duration>(host.now() - shared.started); }
  // Does what `buffers` and `scheduler` want done. The last thing in each event, since any client
  // may be ended by it.
  void settle();

  Host& host;
  connect::Backend& backend;
  Shared shared{host};
  // The newest state that any client has been told of: no client reads an older one, so that an
  // application may use several connections as if they were one.
  Sequence seen = 0;
  std::map<std::uint64_t, std::shared_ptr<Client>> clients;  // by number
  // Of these, by age, who is in its handshake or has yet to say a password.
  std::map<std::uint64_t, Client*> strangers;
  std::map<std::uint64_t, Client*> in_handshake;  // by age
  std::size_t max_handshakes = 0;
  std::uint64_t next_number = 0;
  std::shared_ptr<Turns> handshakes = std::make_shared<Turns>(host);
  // Clients queue here for long turns. Subscribers queue apart, so that nobody waits behind them.
  std::shared_ptr<Turns> turns = std::make_shared<Turns>(host);
  std::shared_ptr<Turns> deliveries = std::make_shared<Turns>(host);
  Buffers buffers;
  Scheduler scheduler;
  std::shared_ptr<OutstandingPops> pops = std::make_shared<OutstandingPops>(backend, seen);
  Resends resends{[this](std::uint64_t number) { return has_left(number); }};
  Host::Task on_last_admission = [] {};
  bool stopping = false;      // The workers have had their time, and no further command is read.
  bool has_given_up = false;  // The time for a stop is over, so not even a job's record is sent.
  std::array<char, 16 << 10> scratch{};  // where every read lands first

 private:
  void send(std::uint64_t number, Connection::Request request);
  bool has_left(std::uint64_t number) const;
  bool admit_write(std::uint64_t number, const Connection::Request& request);
  void end_resend(std::uint64_t number, bool may_be_executed);
  void fail_later(std::uint64_t number, Error error);
  void answered(std::uint64_t number, Result<connect::Answer> answer,
                std::optional<PoppedElements> popped);
  void tick();
  bool end_silent();
  void serve_workers(Duration until, Duration deadline, Host::Task done);
  void finish(Duration deadline, Host::Task done);

  std::shared_ptr<Packer> packer_ = std::make_shared<Packer>(host, backend, seen);
  std::shared_ptr<RulesWatch> rules_watch_;
  Host::Timer tick_;
  std::optional<Duration> ran_at_;  // It has last ticked, or noticed a freeze, then.
  Duration frozen_at_{};
  Duration catches_up_until_{};  // It is still reading what has arrived since that freeze began.
  // A client has last got popped elements then. The second ignores the time after a freeze.
  Duration gave_job_at_ = -OutstandingPops::kTimeToRecord;
  Duration gave_job_before_freeze_at_ = gave_job_at_;
  Host::Timer stop_;
  Host::Timer pause_;  // It ends a pause of the scheduler.
  std::optional<Duration> pause_ends_;
  std::list<std::uint64_t> silent_;  // These could give way at the last search.
  Duration searched_{};
};

}  // namespace steward::gateway
