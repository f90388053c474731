// `steward log`: all that operators have done (docs/approvals.md#the-log).
#include <fmt/ranges.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <nlohmann/json.hpp>
#include <ranges>
#include <set>

#include "cli/actions/action_steps.h"
#include "cli/actions/action_text.h"
#include "cli/commands.h"
#include "cli/graph/time_of_day.h"
#include "cli/reconfigure/difference.h"
#include "common/readable.h"
#include "process/exit_code.h"
#include "process/output.h"
#include "wire/schema.h"
#include "wire/signing.h"

namespace steward::cli {
namespace {

struct LogFlags {
  SiteClientOptions client;
  std::uint64_t count = 20;
  bool all = false;
  bool json = false;
};

// One entry, with the configuration under which it was made.
class LoggedEntry {
 public:
  // Both outlive it.
  LoggedEntry(const wire::LogEntry& entry, const epochs::Chain& chain)
      : entry_(entry), chain_(chain) {
    for (const epochs::EpochPtr& epoch : chain.epochs()) {
      if (epoch->number == 0 || epoch->initial_state().position() < entry.position())
        epoch_ = epoch;
    }
  }

  void print() const {
    const std::string time =
        entry_.time_ms() == 0 ? "" : ", " + local_time(entry_.time_ms() / 1000);
    const std::string by =
        signers().empty() ? "the servers" : fmt::format("{}", fmt::join(signers(), " and "));
    fmt::print("{}. At position {}{}, by {}:\n", entry_.number(), entry_.position(), time, by);
    const std::string lines = text();
    for (const auto line : std::views::split(lines, '\n'))
      fmt::print("  {}\n", std::string_view(line));
    if (!entry_.failure().empty())
      fmt::print("  It has failed: {}\n", escape_unreadable(entry_.failure()));
    if (!is_verified()) fmt::print("  Warning: its signatures cannot be verified.\n");
  }

  nlohmann::json to_json() const {
    constexpr auto kKinds = std::to_array({"command", "action", "change", "upgrade"});
    nlohmann::json signatures = nlohmann::json::array();
    for (const wire::KeySignature& one : entry_.signatures()) {
      signatures.push_back({{"name", name_of(one.key())},
                            {"key", to_hex(one.key())},
                            {"signature", to_hex(one.signature())}});
    }
    return {{"number", entry_.number()},
            {"position", entry_.position()},
            {"epoch", epoch_->number},
            {"time_ms", entry_.time_ms()},
            {"kind", wire::EntryKind_IsValid(entry_.kind())
                         ? kKinds.at(static_cast<std::size_t>(entry_.kind()))
                         : "unknown"},
            {"text", text()},
            {"failure", escape_unreadable(entry_.failure())},
            {"digest", to_hex(entry_.digest())},
            {"content", to_hex(entry_.content())},
            {"signatures", signatures},
            {"verified", is_verified()}};
  }

 private:
  std::string name_of(const Bytes& key) const { return epoch_->keys->with_names(to_hex(key)); }

  std::vector<std::string> signers() const {
    std::vector<std::string> names;
    for (const wire::KeySignature& one : entry_.signatures()) names.push_back(name_of(one.key()));
    return names;
  }

  // The operators have signed the content, whereas the words are only the servers'.
  std::string text() const {
    const crypto::KeyDirectory& keys = *epoch_->keys;
    const std::string words = keys.with_names(escape_unreadable(entry_.words()));
    if (entry_.kind() == wire::ENTRY_CHANGE && epoch_->number < chain_.current().number) {
      const epochs::Epoch& next = *chain_.epochs()[epoch_->number + 1];
      std::string lines = fmt::format("begin epoch {}", next.number);
      for (const std::string& line : differences(*epoch_, next)) lines += "\n" + line;
      return lines;
    }
    if (entry_.content().empty()) {
      return words.empty()
                 ? "an action whose bytes have the SHA-256 hash " + to_hex(entry_.digest())
                 : words;
    }
    if (entry_.kind() == wire::ENTRY_ACTION) {
      const auto action = wire::read<wire::Action>(entry_.content(), "action");
      return action ? describe_action(*action, keys).text : words;
    }
    wire::Update update;
    const auto command = update.ParseFromString(entry_.content())
                             ? describe_payload(update.payload(), keys)
                             : std::nullopt;
    return command ? command->text : words;
  }

  bool is_verified() const {
    if (entry_.kind() == wire::ENTRY_UPGRADE) return true;
    const Bytes& content = entry_.content();
    if (!content.empty() && crypto::sha256(content).view() != entry_.digest()) return false;
    const crypto::KeyDirectory& keys = *epoch_->keys;
    const Bytes statement =
        wire::logged_statement(wire::domain_of(keys, epoch_->config.epoch), entry_);
    std::set<Bytes> operators;
    for (const wire::KeySignature& one : entry_.signatures()) {
      if (!keys.is_operator(one.key()) ||
          !keys.signatures->verify(one.key(), statement, one.signature()))
        return false;
      operators.insert(one.key());
    }
    // The steps of an approved restore are logged with the one signature of their sender.
    return operators.size() >= (entry_.kind() == wire::ENTRY_COMMAND ? 1 : keys.operators_needed);
  }

  const wire::LogEntry& entry_;
  const epochs::Chain& chain_;
  epochs::EpochPtr epoch_;
};

// It reads the pages from the last one backwards.
Result<std::deque<wire::LogEntry>> read_last_entries(SiteClient& client, std::uint64_t count) {
  constexpr std::uint64_t kPagesBetweenRemarks = 100;
  std::deque<wire::LogEntry> entries;
  wire::ActionStep step;
  step.set_reads_log(0);
  do {
    const auto result = take_action_step(client, step);
    if (!result) return result.error();
    const wire::LogPage& page = result->log();
    if (!result->has_log() || (step.reads_log() != 0 && page.number() != step.reads_log())) {
      return bad_input("the servers' answer makes no sense");
    }
    entries.prepend_range(page.entries());
    step.set_reads_log(std::max<std::uint64_t>(page.number(), 1) - 1);
    if (page.number() % kPagesBetweenRemarks == 1 && page.number() > 1) {
      process::remark("read so far: {} entries\n", entries.size());
    }
  } while (step.reads_log() > 0 && entries.size() < count);
  while (entries.size() > count) entries.pop_front();
  return entries;
}

Status show_log(const LogFlags& flags) {
  const OperatorOptions& connection = flags.client.connection;
  if (Status allowed = check_operator_or_auditor(connection); !allowed) return allowed;
  const auto client = SiteClient::open_across_sites(flags.client);
  if (!client) return client.error();
  const auto entries = read_last_entries(**client, flags.all ? UINT64_MAX : flags.count);
  if (!entries) return entries.error();
  const epochs::Chain& chain = (*client)->chain();
  if (flags.json) {
    nlohmann::json all = nlohmann::json::array();
    for (const wire::LogEntry& entry : *entries) all.push_back(LoggedEntry(entry, chain).to_json());
    fmt::print("{}\n", all.dump(2));
    return {};
  }
  if (entries->empty()) fmt::print("The log has no entry.\n");
  if (!entries->empty() && entries->front().number() > 1)
    fmt::print("--all shows the earlier entries too.\n");
  for (const wire::LogEntry& entry : *entries) LoggedEntry(entry, chain).print();
  return {};
}

}  // namespace

void add_log(process::Verb app, int& exit_code) {
  const auto flags = std::make_shared<LogFlags>();
  const process::Verb verb = app.add_subcommand(
      "log",
      "Show what operators have done, and who has approved it.\n"
      "The log has every admin command, action, change of the configuration, restore and\n"
      "upgrade, and nobody can trim it. This command checks the operators' signatures.\n"
      "It needs the key of an operator or an auditor.");
  add_site_client_options(verb, flags->client);
  const process::Option count =
      verb.add_option("--count", flags->count, "How many of the last entries to show")
          .between(1, 1'000'000'000)
          .show_default();
  verb.add_flag("--all", flags->all, "Show all entries").excludes(count);
  verb.add_flag("--json", flags->json,
                "Print them as JSON, with the signed bytes and the signatures");
  verb.callback([flags, &exit_code] {
    const Status done = show_log(*flags);
    exit_code = done ? process::kExitOk : process::report(done.error());
  });
}

}  // namespace steward::cli
