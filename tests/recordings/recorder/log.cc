#include "recordings/recorder/log.h"

#include <utility>

namespace steward::recordings {

wire::Update update_with(const google::protobuf::MessageLite& payload) {
  wire::Update update;
  update.set_payload(payload.SerializeAsString());
  return update;
}

void Log::add(wire::Update update, std::string_view sender) {
  update.set_client(signer_of(sender).public_key());
  if (update.session() == 0) {
    update.set_session(1);
    update.set_timestamp(++timestamps_[sender]);
  }
  wire::SignedUpdate outer;
  outer.set_update(update.SerializeAsString());
  open_.push_back(outer.SerializeAsString());
}

void Log::add(const audit::Request& request, std::string_view sender) {
  add(update_with(request), sender);
}

void Log::add(const kv::Request& request, std::string_view sender) {
  if (!recording_.settings.has_graph) return add(update_with(request), sender);
  audit::Request wrapped;
  wrapped.set_service(request.SerializeAsString());
  add(wrapped, sender);
}

void Log::add_clock_report() {
  wire::Update report;
  report.set_clock_ms(now_);
  add(report, kServer);
}

Bytes Log::end_batch() {
  Outcome outcome = player_.play(open_);
  Bytes last = outcome.answers.empty() ? Bytes() : outcome.answers.back().result;
  recording_.batches.push_back({std::exchange(open_, {}), std::move(outcome)});
  return last;
}

void Log::run(const Lines& lines, std::string_view sender) {
  for (const std::string& line : lines) add(request({line}), sender);
  end_batch();
}

kv::Request Log::request(const Lines& lines) const {
  kv::Request made = kv::request_of_lines(lines);
  made.set_client_time_ms(now_);
  made.set_heeds_own_time(true);
  return made;
}

}  // namespace steward::recordings
