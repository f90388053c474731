// `steward cluster found`: has all voters of a new cluster sign one list of their tickets, records
// that list, and gives it to them (docs/protocols/state-loss.md#founding).

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <thread>

#include "cli/client/operator_client.h"
#include "cli/client/presentable.h"
#include "cli/commands.h"
#include "cli/founding/founding_record.h"
#include "cli/founding/founding_round.h"
#include "client/connect/server_poll.h"
#include "process/exit_code.h"
#include "process/output.h"
#include "process/server_names.h"
#include "protocol/epochs/tickets.h"
#include "wire/founding_advice.h"

namespace steward::cli {
namespace {

constexpr Duration kPatienceWithVoter = 3s;
constexpr Duration kShortestFoundingPause = 10ms;
constexpr Duration kLongestFoundingPause = 250ms;
constexpr Duration kQuietFoundingWait = 1s;  // Shorter waits are not worth a line.

struct FoundFlags {
  OperatorOptions connection;
  bool json = false;
  std::uint32_t timeout_s = 0;  // 0: none
};

Error founded_already(const std::string& evidence) {
  return bad_input(
      fmt::format("this cluster has been founded already, as {} shows: see `steward status`. If "
                  "its servers have lost their data, find their disks, or replace the cluster with "
                  "one that has new keys (docs/recovery.md)",
                  evidence));
}

class FoundingRun {
 public:
  using Clock = std::chrono::steady_clock;

  // Both references outlive this object. It adds its findings to `report`.
  FoundingRun(const process::OwnClient& own, std::uint32_t timeout_s, nlohmann::json& report)
      : own_(own),
        timeout_s_(timeout_s),
        report_(report),
        poll_(*own.signer, {.max_answer_bytes = 2 * limits::kMaxFoundingBytes}) {}

  Status run() {
    if (epoch().number > 0) return founded_already("its chain of configurations");
    const auto record = load_founding_record(own_.files, own_.chain);
    if (!record) return record.error();
    if (*record) return resume(**record);
    const auto list = have_list_signed();
    if (!list) return list.error();
    const std::set<ServerId> used = is_finished_by_other_ ? std::set<ServerId>() : used_executors();
    if (!used.empty()) return refuse_used(used);
    // Once a server has the list, the cluster may acknowledge writes.
    const auto path = save_founding_record(own_.files, own_.chain, *list);
    if (!path) return path.error();
    report_["record"] = *path;
    return deliver(*list);
  }

 private:
  const epochs::Epoch& epoch() const { return own_.chain.current(); }

  FoundingReplies ask(const wire::Founding& list) {
    wire::ClientMessage question;
    *question.mutable_founding_request()->mutable_founding() = list;
    FoundingReplies replies;
    for (const auto& [key, answer] :
         poll_.ask(epochs::voters_of(epoch()), question, kPatienceWithVoter)) {
      replies[epoch().keys->find_server(key).value()] = answer.founding_reply();
    }
    return replies;
  }

  // Lists the servers in the report, and returns their labels.
  std::string name(const char* field, const std::set<ServerId>& servers) {
    for (const ServerId id : servers) report_[field].push_back(epoch().member(id).name());
    return process::labels_of(epoch(), servers);
  }

  Error refuse_used(const std::set<ServerId>& used) {
    return bad_input(
        fmt::format("the stores of {} have been used, so this cluster is not new and cannot be "
                    "founded: keep their data, and see `steward status`",
                    name("used", used)));
  }

  // Executors sign nothing, so nobody waits for them. They may still hold all the data.
  std::set<ServerId> used_executors() {
    std::vector<epochs::Member> executors = epoch().members();
    std::erase_if(executors, [](const auto& one) { return one.role != epochs::Role::kExecutor; });
    wire::ClientMessage question;
    question.mutable_status_request()->set_id(1);
    std::set<ServerId> used;
    for (const auto& [key, answer] : poll_.ask(executors, question, kPatienceWithVoter)) {
      if (answer.status_reply().sequence() > 0) used.insert(epoch().keys->find_server(key).value());
    }
    return used;
  }

  // Stores that have been replaced since they signed can only recover from a quorum.
  Status check_replaced(const FoundingReplies& replies) {
    std::set<ServerId> replaced;
    std::set<Bytes> admitted;
    for (const auto& [id, reply] : replies) {
      if (reply.is_unused()) replaced.insert(id);
      if (!reply.is_unused()) admitted.insert(epoch().member(id).key);
    }
    if (replaced.empty()) return {};
    const std::string what = fmt::format("the stores of {} were replaced during the founding",
                                         process::labels_of(epoch(), replaced));
    if (!epoch().is_quorum(admitted)) {
      return bad_input(what + ", and the others are no quorum: start those servers on their " +
                       "earlier data directories, or create the cluster again with new keys");
    }
    process::remark("note: {}; `steward status` shows how they return\n", what);
    return {};
  }

  // Pauses before the next round, and fails if the timeout has passed.
  Status wait_for(const std::set<ServerId>& silent, const std::set<ServerId>& others,
                  const std::string& what_others_lack) {
    const auto waited = std::chrono::duration_cast<Duration>(Clock::now() - begun_);
    const bool is_late = timeout_s_ > 0 && waited >= std::chrono::seconds(timeout_s_);
    std::map<ServerId, std::string> reasons;
    for (const ServerId id : others) reasons[id] = what_others_lack;
    for (const ServerId id : silent) {
      const auto& failure = poll_.peer(epoch().member(id)).failure;
      reasons[id] = "does not answer" + (failure ? " (" + presentable(*failure) + ")" : "");
    }
    std::set<ServerId> awaited;
    for (const auto& [id, reason] : reasons) {
      awaited.insert(id);
      if (waited < kQuietFoundingWait || std::exchange(shown_[id], reason) == reason) continue;
      process::remark("waiting for server {}, which {}\n", epoch().member(id).label(), reason);
    }
    if (is_late) {
      return Error{
          ErrorCode::kUnhealthy,
          fmt::format(
              "the founding is not finished, because it waits for {}: make sure "
              "that they run, and {} `steward cluster found`; {}",
              name("missing", awaited),
              epoch().keys->operators_needed == 1 ? "repeat" : "have each required operator run",
              wire::kFoundingAdvice)};
    }
    std::this_thread::sleep_for(
        std::clamp(waited / 10, kShortestFoundingPause, kLongestFoundingPause));
    return {};
  }

  std::string why_unsigned() const {
    const std::uint32_t needed = epoch().keys->operators_needed;
    if (needed == 1) return "has not signed the list";
    return fmt::format("signs only after {} operators have run this command", needed);
  }

  Result<wire::Founding> have_list_signed() {
    for (wire::Founding list;;) {
      const FoundingReplies replies = ask(list);
      if (const auto finished = finished_list(own_.chain, list, replies)) {
        is_finished_by_other_ = true;
        return *finished;
      }
      const FoundingRound round = judge_founding(own_.chain, list, replies);
      if (!round.used.empty()) return refuse_used(round.used);
      if (!round.split.empty()) {
        return bad_input(
            fmt::format("an earlier founding cannot be finished, because a store has been replaced "
                        "since, or two commands have proposed different lists. Every voter says "
                        "that its store holds nothing. Stop {}, erase their data directories, "
                        "start them again, and repeat `steward cluster found`; {}",
                        name("to_erase", round.split), wire::kFoundingAdvice));
      }
      if (!round.list.signatures().empty()) return round.list;
      if (round.missing.empty()) list = round.list;
      const Status waited = wait_for(round.missing, round.unsigned_by, why_unsigned());
      if (!waited) return waited.error();
    }
  }

  // A store that is not in the list recovers from its peers. A server reopens its store after the
  // answer that reports its admission, so only a second answer shows that it runs again.
  Status deliver(const wire::Founding& list) {
    for (bool were_all_admitted = false;;) {
      const FoundingReplies replies = ask(list);
      const std::set<ServerId> missing = voters_missing(own_.chain, replies);
      const std::set<ServerId> awaiting = voters_awaiting(list, replies);
      const bool are_all_admitted = missing.empty() && awaiting.empty();
      if (are_all_admitted && std::exchange(were_all_admitted, true))
        return check_replaced(replies);
      if (are_all_admitted) continue;
      if (Status waited = wait_for(missing, awaiting, "has not taken the signed list"); !waited)
        return waited;
    }
  }

  // An earlier command may have ended before any server had the recorded list.
  Status resume(const FoundingRecord& record) {
    report_["record"] = record.path;
    for (;; std::this_thread::sleep_for(kLongestFoundingPause)) {
      const FoundingReplies replies = ask({});
      if (!voters_awaiting(record.founding, replies).empty()) return deliver(record.founding);
      const std::set<ServerId> missing = voters_missing(own_.chain, replies);
      if (missing.empty()) return founded_already(record.path);
      if (Clock::now() - begun_ < kPatienceWithVoter) continue;
      process::remark(
          "note: these servers do not answer: {}. If the founding was interrupted, start them, and "
          "repeat this command\n",
          name("missing", missing));
      return founded_already(record.path);
    }
  }

  const process::OwnClient& own_;
  const std::uint32_t timeout_s_;
  nlohmann::json& report_;
  const Clock::time_point begun_ = Clock::now();
  connect::ServerPoll poll_;
  bool is_finished_by_other_ = false;
  std::map<ServerId, std::string> shown_;  // why each voter was last said to be waited for
};

Status found_and_tell(const FoundFlags& flags, nlohmann::json& report) {
  const auto own = own_client(flags.connection);
  if (!own) return own.error();
  if (Status allowed = check_operator(flags.connection); !allowed) return allowed;
  Status founded = FoundingRun(**own, flags.timeout_s, report).run();
  if (founded && !flags.json) {
    fmt::print("Cluster '{}' is founded. Keep {}, which prevents a second founding.\n",
               (*own)->config().name, report["record"].get<std::string>());
  }
  return founded;
}

int run_found(const FoundFlags& flags) {
  nlohmann::json report = {{"state", "founded"}};
  const Status founded = found_and_tell(flags, report);
  if (!founded) {
    report["state"] = founded.error().code == ErrorCode::kUnhealthy ? "pending" : "failed";
    report["error"] = founded.error().message;
  }
  // The names of folders need not be UTF-8.
  if (flags.json)
    fmt::print("{}\n", report.dump(2, ' ', false, nlohmann::json::error_handler_t::replace));
  return founded ? process::kExitOk : process::report(founded.error());
}

}  // namespace

void add_found(process::Verb cluster, int& exit_code) {
  auto flags = std::make_shared<FoundFlags>();
  const process::Verb verb = cluster.add_subcommand(
      "found",
      fmt::format(
          "Found a new cluster, which serves nothing until then.\n"
          "Start all its servers first. The command waits for them, and names those that are\n"
          "missing. It records a finished founding in cluster.founded, and refuses a second\n"
          "one. Where several operators are required, that many have to run it.\n"
          "By running it, you attest that these keys have never served. Empty disks\n"
          "prove nothing: {}.",
          wire::kFoundingAdvice));
  add_operator_options(verb, flags->connection);
  verb.add_flag("--json", flags->json, "Print one JSON object instead of text");
  verb.add_option("--timeout", flags->timeout_s,
                  "Stop waiting after this many seconds, with exit code 5. By default\n"
                  "the command waits until all servers are admitted");
  verb.callback([flags, &exit_code] { exit_code = run_found(*flags); });
}

}  // namespace steward::cli
