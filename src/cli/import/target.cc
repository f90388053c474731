#include "cli/import/target.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/text.h"
#include "common/wall_clock.h"
#include "crypto/secret.h"
#include "service/commands/command_table.h"
#include "service/exchange/exchange.h"
#include "service/request/reply.h"

namespace steward::cli::importing {
namespace {

constexpr int kRepeatsOfRead = 2;

}  // namespace

struct Target::Transaction {
  explicit Transaction(kv::SenderClock& clock)
      : exchange(kv::Exchange::Style::kGateway, clock, reads) {}

  audit::Provenance reads;  // Imported values rest on nothing that other transactions have read.
  kv::Exchange exchange;
  int failures = 0;
  std::optional<Result<kv::Response>> result;
};

kv::Command command_of(std::initializer_list<BytesView> words) {
  kv::Command command;
  for (const BytesView word : words) command.add_args(word.data(), word.size());
  return command;
}

bool is_unanswered(const Error& error) {
  return error.code == ErrorCode::kUnknown || error.code == ErrorCode::kUnavailable;
}

Status check_replies(const kv::Response& response, BytesView tolerated) {
  for (const kv::Value& reply : response.values()) {
    if (!reply.has_error() || reply.error() == tolerated) continue;
    if (reply.error() == kv::kOutOfMemory) {
      return Error{ErrorCode::kTooLarge,
                   "the cluster has reached its maxmemory: raise that with `steward maxmemory`, "
                   "and repeat the import"};
    }
    const bool is_forbidden = reply.error().starts_with("NOPERM");
    return bad_input("the cluster answers: " + only_characters(reply.error()) +
                     (is_forbidden
                          ? "; use a --client that may read and write the source's keys "
                            "and steward-import:*, or grant that with `steward acl set --key`"
                          : ""));
  }
  return {};
}

Target::Target(connect::Backend& backend, Pump pump)
    : backend_(backend),
      pump_(std::move(pump)),
      clock_(read_u64(crypto::SecretBytes::random(sizeof(std::uint64_t)).view(), 0)) {}

Target::Pending Target::start(Commands commands, const Bytes& watch) {
  auto pending = std::make_shared<Transaction>(clock_);
  kv::Exchange& exchange = pending->exchange;
  exchange.act_as_process();
  for (kv::Command& command : commands) {
    const kv::CommandSpec* const spec = kv::find_command(command.args(0));
    STEWARD_CHECK(spec != nullptr);
    exchange.add(*spec, std::move(command));
  }
  exchange.request().set_atomic(true);
  exchange.request().set_wants_memory(true);
  if (!watch.empty()) exchange.request().add_watches(watch);
  pump_(false);  // The connections were not served while the source was read.
  send(pending);
  pump_(false);
  return pending;
}

Result<kv::Response> Target::finish(const Pending& pending) {
  while (!pending->result) pump_(true);
  return *std::move(pending->result);
}

Result<kv::Response> Target::run(Commands commands, const Bytes& watch) {
  auto response = finish(start(std::move(commands), watch));
  if (!response) return response;
  if (Status replies = check_replies(*response); !replies) return replies.error();
  return response;
}

void Target::send(const Pending& pending) {
  auto attempt = pending->exchange.next({.is_ordered = pending->exchange.writes(),
                                         .is_tracked = backend_.keeps_graph().value_or(false)},
                                        wall_clock());
  const auto done = [this, weak = std::weak_ptr(pending)](const Result<connect::Answer>& answer) {
    if (const Pending awaited = weak.lock()) take(awaited, answer);
  };
  if (attempt.update) {
    backend_.submit(std::move(attempt.payload), /*packed=*/false, done);
  } else {
    backend_.query(std::move(attempt.payload), /*packed=*/false, seen_, done);
  }
}

void Target::take(const Pending& pending, const Result<connect::Answer>& answer) {
  using Progress = kv::Exchange::Progress;
  if (!answer) {
    const bool may_repeat =
        seen_ > 0 && !pending->exchange.writes() && is_unanswered(answer.error());
    if (may_repeat && pending->failures++ < kRepeatsOfRead) return send(pending);
    pending->result = answer.error();
    return;
  }
  seen_ = std::max(seen_, answer->sequence);
  kv::Response response;
  const auto progress = pending->exchange.take(answer->result, wall_clock(), response);
  const Error senseless = bad_input("the servers' answer makes no sense");
  if (!progress) {
    pending->result = progress.error();
  } else if (*progress != Progress::kDone) {
    // The servers have executed nothing of a transaction that they have stopped.
    if (*progress != Progress::kSenseless && response.values().empty()) return send(pending);
    pending->result = senseless;
  } else if (response.conflict()) {
    pending->result = Error{ErrorCode::kUnavailable, "the import's own key has changed"};
  } else if (response.discarded()) {
    const Status reason = check_replies(response);
    pending->result = reason ? senseless : reason.error();
  } else {
    pending->result = std::move(response);
  }
}

}  // namespace steward::cli::importing
