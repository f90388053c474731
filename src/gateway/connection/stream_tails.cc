#include "gateway/connection/stream_tails.h"

#include "common/bytes.h"
#include "service/request/stream_read.h"

namespace steward::gateway {

std::optional<kv::Command> ask_for_tails(const kv::CommandSpec& spec, const kv::Command& read) {
  if (spec.writes()) return std::nullopt;  // The servers refuse "$" in XREADGROUP.
  const auto parsed = kv::StreamRead::parse(spec, read);
  kv::Command question;
  question.add_args("xtails");
  for (int key = parsed.first_key; key < parsed.end_of_keys(); ++key) {
    if (read.args(parsed.id_of(key)) == "$") question.add_args(read.args(key));
  }
  return question.args_size() > 1 ? std::optional(question) : std::nullopt;
}

bool fill_in_tails(const kv::CommandSpec& spec, const kv::Value& tails, kv::Command& read) {
  const auto parsed = kv::StreamRead::parse(spec, read);
  int filled = 0;
  for (int key = parsed.first_key; key < parsed.end_of_keys(); ++key) {
    Bytes& id = *read.mutable_args(parsed.id_of(key));
    if (id != "$") continue;
    // A senseless reply leaves an invalid ID, which the servers report.
    id = filled < tails.array().values_size() ? tails.array().values(filled++).bulk() : "";
  }
  return filled < parsed.keys;
}

}  // namespace steward::gateway
