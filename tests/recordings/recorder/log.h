// Writes one recording. The release that it is linked to executes each batch at once, so that a
// case can use an answer in its next update.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/time.h"
#include "recordings/player.h"
#include "recordings/recording.h"
#include "service/audit/audit.pb.h"
#include "service/request/kv.pb.h"
#include "service/testing/guarded_store_case.h"
#include "wire/client.pb.h"

namespace steward::recordings {

using kv::Lines;

class Log {
 public:
  Log(Rules version, const std::string& name, const Settings& settings)
      : player_(version, settings), recording_{name, settings, {}} {}

  // These add an update to the open batch. Unless it names a session, it is the next one of its
  // sender's first session. A cluster with a graph gets each kv::Request within an audit::Request.
  void add(wire::Update update, std::string_view sender = kGateway);
  void add(const audit::Request& request, std::string_view sender = kGateway);
  void add(const kv::Request& request, std::string_view sender = kGateway);
  void add_clock_report();
  // It returns the last result of the batch.
  Bytes end_batch();

  template <class Message>
  Bytes order(const Message& message, std::string_view sender = kGateway) {
    add(message, sender);
    return end_batch();
  }
  // It orders one batch, in which each line is an update.
  void run(const Lines& lines, std::string_view sender = kGateway);
  // The lines are as for kv::request_of_lines.
  kv::Request request(const Lines& lines) const;
  void pass_time(UnixMs ms) { now_ += ms; }

  const Player& player() const { return player_; }
  const Recording& recording() const { return recording_; }

 private:
  Player player_;
  Recording recording_;
  std::vector<Bytes> open_;
  std::map<std::string_view, std::uint64_t> timestamps_;
  UnixMs now_ = 1'700'000'000'000;
};

wire::Update update_with(const google::protobuf::MessageLite& payload);

}  // namespace steward::recordings
