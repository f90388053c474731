// The state of one client's connection and what all connections of a gateway share. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/connect/backend.h"
#include "gateway/connection/transaction.h"
#include "gateway/connection/users.h"
#include "gateway/connection/watched_keys.h"
#include "gateway/host.h"
#include "gateway/login/acl_log.h"
#include "gateway/login/passwords.h"
#include "gateway/login/permissions.h"
#include "gateway/reads.h"
#include "gateway/resp.h"
#include "net/occasional_log.h"
#include "service/audit/audit.pb.h"
#include "service/exchange/sender_clock.h"

namespace steward::gateway {

// What clients and their libraries take this gateway for.
inline constexpr std::string_view kRedisVersion = "7.0.15";

class FanOut;
class PasswordChecker;
class Subscriber;
struct PasswordCheck;

struct Session {
  std::size_t subscriptions() const { return channels + patterns; }
  // RESP2 cannot tell messages from replies, so it allows a subscriber only a few commands.
  bool only_listens() const { return subscriptions() > 0 && protocol == Protocol::kResp2; }
  void select(audit::View chosen) {
    view = chosen;
    lacks_database = false;
  }

  std::uint64_t id = 0;
  bool authenticated = true;
  kv::Login login;                              // The user "default" has the empty name here.
  std::optional<crypto::Digest> file_password;  // of that login, if the password file had it
  std::shared_ptr<const PasswordCheck> password_check;  // of the login that is next
  std::string address;
  std::string local_address;
  Protocol protocol = Protocol::kResp2;
  std::string name;
  std::string library_name;
  std::string library_version;
  std::string last_command;
  bool is_blocked = false;              // It is among the KeyWaiters.
  audit::View view = audit::VIEW_LIVE;  // that SELECT chose
  bool lacks_database = false;          // A later SELECT was refused.
  bool linearizable_reads = false;      // CLIENT LINEARIZABLE
  bool accepts_local_reads = false;     // READONLY
  Transaction transaction;
  WatchedKeys watched;
  Instant connected{};
  Instant active{};
  std::size_t channels = 0;  // These two count the confirmed subscriptions.
  std::size_t patterns = 0;
  // It gives the connection a turn in a later event. A copy may outlive the connection.
  std::function<void()> wake = [] {};
};

// Clients refused for one reason: all are counted, some are told of in the log.
class Refusals {
 public:
  void add(const std::string& line) {
    ++count_;
    log_.warning(line);
  }
  std::uint64_t count() const { return count_; }

 private:
  std::uint64_t count_ = 0;
  net::OccasionalLog log_;
};

// What the subscribers of a gateway take together.
struct Subscribers {
  // These have ever sent a command on subscriptions. The key is the id of the session.
  std::map<std::uint64_t, Subscriber*> all;
  std::size_t topic_bytes = 0;
  std::size_t queued_bytes = 0;
  std::size_t max_queued_bytes = SIZE_MAX;
  std::uint64_t messages = 0;  // Each counts once for each receiver.
  Refusals dropped;
  Refusals timed_out;
  Duration timeout{0};  // as GatewayOptions::subscriber_timeout
};

struct Shared {
  explicit Shared(Host& environment) : host(environment) {}

  bool insists_on_linearizable(const Session& session) const {
    return reads == Reads::kAlwaysLinearizable || session.linearizable_reads;
  }
  bool reads_linearizably(const Session& session) const {
    return insists_on_linearizable(session) ||
           (reads == Reads::kLinearizable && !session.accepts_local_reads);
  }

  Host& host;
  std::function<const Passwords*()> passwords = [] { return nullptr; };  // Null asks for none.
  Reads reads = Reads::kLinearizable;                                    // CONFIG SET steward-read
  bool accountability = false;                                           // of the cluster behind
  bool any_database = false;
  Duration request_deadline = connect::kRequestDeadline;
  Duration write_timeout{0};  // as in GatewayOptions
  std::uint32_t max_connections = 10'000;
  std::uint16_t port = 0;
  std::uint64_t next_id = 1;
  std::uint64_t connections_received = 0;
  std::uint64_t commands_processed = 0;
  Refusals foreign;  // no Redis clients
  Refusals wrong_passwords;
  Refusals failed_handshakes;
  Refusals rejected;  // since there is no room
  Refusals evicted;   // for what they kept from others
  Refusals revoked;   // Their user, password or certificate was revoked.
  Users users;
  Permissions permissions;
  AclLog acl_log{host};
  Subscribers subscribers;
  // Only users with passwords need the first, and only subscriptions the second. Without that, a
  // blocking pop times out at once.
  std::shared_ptr<PasswordChecker> password_checker;
  std::shared_ptr<FanOut> fan_out;
  Instant started = host.now();
  std::map<std::uint64_t, const Session*> sessions;
  std::function<std::vector<std::pair<std::string, std::string>>()> backend_facts;
  std::function<bool()> reaches_cluster = [] { return true; };  // Servers answer reads.
  std::function<bool()> awaits_founding = [] { return false; };
  bool refuses_pops = false;        // The gateway has begun to stop.
  std::optional<Instant> last_pop;  // when a client last got an element, which may be a job
  kv::SenderClock clock{host.random()};
};

}  // namespace steward::gateway
