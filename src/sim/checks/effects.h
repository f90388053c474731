// Bounds what inputs may cause at correct servers, seen from outside:
// - Padding: bytes that an adversary has added are never ordered, executed or sent on.
// - Repeats: no executed batch holds an item twice, and a server announces each result once a run.
// - Results: a server forgets no short result of a write while its session lasts, and since
//   cluster version 10 it keeps no result of a read.
// - Volume: what is ordered stays in proportion to what clients have sent.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>

#include "common/features.h"
#include "server/replica/server.h"

namespace steward::sim {

// What adversaries pad with. It is an unknown field of any message.
Bytes padding(std::size_t bytes);
inline constexpr std::size_t kLeastPaddingBytes = 8 << 10;  // that is looked for

class Effects {
 public:
  using Violation = std::function<void(std::string)>;

  // `excess` hears of too much volume, and `violation` of everything else.
  Effects(std::size_t sites, Violation violation, Violation excess)
      : sites_(sites), violation_(std::move(violation)), excess_(std::move(excess)) {}

  // Only for runs in which all updates come from clients.
  void bound_volume() { bounds_volume_ = true; }
  bool bounds_volume() const { return bounds_volume_; }

  void client_sent(std::size_t bytes) { asked_bytes_ += bytes; }
  void server_started(ServerId server) { announced_.erase(server); }
  // The cluster has these rules after this sequence.
  void note_rules(Rules rules, Sequence sequence);
  // For each step of a correct server.
  void server_stepped(ServerId server, const step::Output& output);

 private:
  struct Log {
    Sequence last = 0;
    std::uint64_t bytes = 0;
  };
  using Update = std::tuple<Bytes, std::uint64_t, std::uint64_t>;  // client, session, timestamp
  enum class Duty { kNone, kKeep, kForget };  // what a server must do with a result

  void look_for_padding(ServerId server, const char* deed, const Bytes& bytes);
  void ordered(ServerId server, const step::Ordered& batch);
  void executed(ServerId server, const step::Executed& batch);
  Duty duty_for(const wire::Reply& reply) const;
  void announced(ServerId server, const wire::Reply& reply);
  void repeated(ServerId server, const wire::Reply& reply);
  void check_volume(const std::string& what, std::uint64_t bytes, std::uint64_t allowed);

  const std::size_t sites_;
  const Violation violation_;
  const Violation excess_;
  bool bounds_volume_ = false;
  std::uint64_t asked_bytes_ = 0;
  Log executed_;
  std::map<SiteId, Log> ordered_;
  std::optional<Sequence> forgets_reads_after_;
  std::map<ServerId, std::map<Update, Duty>> announced_;  // since the server started
};

}  // namespace steward::sim
