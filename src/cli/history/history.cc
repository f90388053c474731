// `steward history`: which prefixes have a history, and what it says about a key.
#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "cli/commands.h"
#include "cli/history/corrections.h"
#include "cli/history/history_text.h"
#include "config/units.h"
#include "process/exit_code.h"
#include "process/options.h"
#include "process/output.h"
#include "service/data/history_store.h"
#include "service/request/shown_key.h"

namespace steward::cli {
namespace {

constexpr Duration kPauseWhileIndexing = 100ms;
constexpr Duration kPauseBetweenIndexReports = 2s;

struct HistoryFlags {
  SiteClientOptions client;
  std::string prefix;
  std::string keep;
  std::string quota;
  Reversal change;  // Its key and revision serve all commands on one key.
  std::uint32_t count = 20;
  bool takes_all = false;
  bool is_full = false;
};

Result<kv::Retention> retention_in(const HistoryFlags& flags) {
  kv::Retention retention;
  if (!flags.keep.empty()) {
    const auto keep = flags.keep == "0" ? 0 : config::parse_retention(flags.keep);
    if (!keep) {
      return bad_input(kv::shown_key(flags.keep) + " is no retention: say 90d, 12h, 30min, or 0");
    }
    retention.set_keep_ms(*keep);
  }
  if (flags.quota.empty()) return retention;
  auto quota = process::whole_number(flags.quota);
  if (!quota) quota = config::parse_size(flags.quota);
  if (!quota) return bad_input(kv::shown_key(flags.quota) + " is no size: say 64MiB or 1GiB");
  retention.set_quota(*quota);
  return retention;
}

Result<kv::KeptPrefix> order_for_prefix(StoreClient& store, const kv::HistoryOrder& order) {
  const auto report = order_history(store, order);
  if (!report) return report.error();
  for (const kv::PrefixReport& one : report->prefixes()) {
    if (one.kept().prefix() == order.name()) return one.kept();
  }
  return bad_input("another operator has removed this history meanwhile");
}

// Positions are spread evenly, so the position of the scan tells how far it has come.
Status await_index(StoreClient& store, Result<kv::KeptPrefix> kept) {
  kv::HistoryOrder question;
  question.set_name(kept->prefix());
  auto told_at = std::chrono::steady_clock::now();
  for (; kept && !kv::is_indexed(*kept); kept = order_for_prefix(store, question)) {
    std::this_thread::sleep_for(kPauseWhileIndexing);
    if (std::chrono::steady_clock::now() - told_at < kPauseBetweenIndexReports) continue;
    told_at = std::chrono::steady_clock::now();
    process::remark("indexing the existing keys, which the servers finish by themselves: {}%\n",
                    kept->has_scans_from() ? kept->scans_from() / (UINT64_MAX / 100) : 99);
  }
  return kept ? Status() : kept.error();
}

Result<kv::KeptPrefix> order_retention(StoreClient& store, const HistoryFlags& flags, bool is_new) {
  const auto retention = retention_in(flags);
  if (!retention) return retention.error();
  kv::HistoryOrder order;
  order.set_name(flags.prefix);
  *(is_new ? order.mutable_add() : order.mutable_set()) = *retention;
  return order_for_prefix(store, order);
}

Status begin_history(StoreClient& store, const HistoryFlags& flags) {
  const auto kept = order_retention(store, flags, true);
  if (!kept) return kept.error();
  if (flags.prefix.ends_with('*')) {
    process::remark("warning: a prefix is no pattern, so its * stands only for itself\n");
  }
  if (kept->keep_ms() > 0) {
    process::remark(
        "warning: deleted and overwritten values stay readable for all who may read their keys, "
        "until they leave the history or `steward history redact` removes them\n");
  }
  if (Status indexed = await_index(store, kept); !indexed) return indexed;
  fmt::print("The keys that begin with {} have a history: {}.\n", kv::shown_key(flags.prefix),
             describe_retention(*kept));
  return {};
}

Status set_history(StoreClient& store, const HistoryFlags& flags) {
  if (flags.keep.empty() && flags.quota.empty()) return bad_input("give --keep, --quota or both");
  const auto kept = order_retention(store, flags, false);
  if (!kept) return kept.error();
  fmt::print("For {}, {}.\n", kv::shown_key(flags.prefix), describe_retention(*kept));
  return {};
}

Status remove_history(StoreClient& store, const HistoryFlags& flags) {
  kv::HistoryOrder order;
  order.set_name(flags.prefix);
  order.set_remove(true);
  if (const auto report = order_history(store, order); !report) return report.error();
  fmt::print("The history of {} is erased. Its keys are unchanged.\n", kv::shown_key(flags.prefix));
  return {};
}

Status list_histories(StoreClient& store, const HistoryFlags& /*flags*/) {
  const auto report = order_history(store, {});
  if (!report) return report.error();
  if (report->prefixes().empty()) {
    fmt::print("No prefix has a history. `steward history add PREFIX` begins one.\n");
  }
  for (const kv::PrefixReport& one : report->prefixes()) fmt::print("{}", describe_prefix(one));
  return {};
}

Status show_history(StoreClient& store, const HistoryFlags& flags) {
  const Bytes& key = flags.change.key;
  const auto before = flags.change.revision.empty() ? Result(kv::StreamId::highest())
                                                    : parse_revision(flags.change.revision);
  if (!before) return before.error();
  if (const auto current = ask_revision(store, key); !current) return current.error();
  std::uint64_t shown = 0;
  kv::StreamId last;
  Status read = read_changes(store, key, *before, [&](const KeyChange& change) {
    if (shown == flags.count && !flags.takes_all) {
      fmt::print("Earlier changes follow with --before {}, or --all.\n", last.text());
      return false;
    }
    fmt::print("{}", describe_change(change, flags.is_full));
    last = change.revision;
    ++shown;
    return true;
  });
  if (!read || shown > 0) return read;
  fmt::print(
      "The history holds no change of the key {}{}, which may have had some that it does "
      "not keep.\n",
      kv::shown_key(key), flags.change.revision.empty() ? "" : " before " + before->text());
  return {};
}

Status print_outcome(const Result<std::string>& outcome) {
  if (!outcome) return outcome.error();
  fmt::print("{}", *outcome);
  return {};
}

Status revert_history(StoreClient& store, const HistoryFlags& flags) {
  return print_outcome(revert_change(store, flags.change));
}

Status redact_history(StoreClient& store, const HistoryFlags& flags) {
  if (flags.change.revision.empty() && !flags.takes_all) {
    return bad_input("give a revision from `steward history show`, or --all");
  }
  return print_outcome(redact_value(store, flags.change.key, flags.change.revision));
}

// Adds the subcommands, which share their flags.
class HistoryVerbs {
 public:
  HistoryVerbs(process::Verb history, int& exit_code) : history_(history), exit_code_(exit_code) {}

  void add_those_on_prefixes() const {
    add_retention(add_on_prefix(
        "add", begin_history,
        "Begin to keep every change of the keys with a prefix.\n"
        "An entry has the revision, the agreed time, the client key, the user, the command,\n"
        "and the old and new value of a string of up to 64 KiB. Deleted values therefore\n"
        "stay readable. The keys also get revisions for SET ... IFREV, and an index for\n"
        "KEYRANGE, KEYS and SCAN. FLUSHALL is refused while any prefix has a history.\n"
        "By default, changes are kept for 90d, with a quota of 1GiB."));
    add_retention(add_on_prefix("set", set_history,
                                "Change the retention or the quota of a prefix.\n"
                                "A shorter retention erases the older entries at once."));
    add_on_prefix("remove", remove_history,
                  "Erase the history of a prefix, and stop keeping it.\n"
                  "The keys stay, but lose their revisions. This cannot be undone.");
    add("list", list_histories,
        "List the prefixes with a history, and the users who have written most to each.");
  }

  void add_show() const {
    const process::Verb verb =
        add_on_key("show", show_history,
                   "Print who has changed a key, when and how, the newest change first.\n"
                   "Any client key that may read the key can use this command.");
    const process::Option count =
        verb.add_option("--count", flags_->count, "How many changes to print")
            .between(1, 1'000'000)
            .show_default();
    verb.add_flag("--all", flags_->takes_all, "Print all changes").excludes(count);
    verb.add_option("--before", flags_->change.revision,
                    "Print only the changes before this revision")
        .not_empty();
    verb.add_flag("--full", flags_->is_full, "Print long values whole");
  }

  void add_revert() const {
    const process::Verb verb = add_on_key(
        "revert", revert_history,
        "Undo one change of a string, which is itself recorded as a new change.\n"
        "The key gets back its old value and deadline, or is deleted if the change has\n"
        "created it. Any client key that may read and write the key can use this command.");
    verb.add_option("revision", flags_->change.revision,
                    "The change to undo. Omit it for the key's last change")
        .not_empty();
    verb.add_flag("--force", flags_->change.despite_later_changes,
                  "Go on even if the key has changed again since, which is undone too");
    verb.add_flag("--persist", flags_->change.persists, "Bring the value back without a deadline");
  }

  void add_redact() const {
    const process::Verb verb =
        add_on_key("redact", redact_history,
                   "Remove a value from the history of a key, and leave a visible mark.\n"
                   "The entries keep who has changed the key, and when. This cannot be undone.");
    const process::Option revision =
        verb.add_option("revision", flags_->change.revision,
                        "The change that wrote or deleted a string. That value is removed from\n"
                        "every entry of the key")
            .not_empty();
    verb.add_flag("--all", flags_->takes_all, "Remove all values and arguments of the key instead")
        .excludes(revision);
  }

 private:
  using Run = std::function<Status(StoreClient&, const HistoryFlags&)>;

  process::Verb add(const std::string& name, const Run& run, const std::string& help) const {
    const process::Verb verb = history_.add_subcommand(name, help);
    add_site_client_options(verb, flags_->client);
    verb.callback([run, flags = flags_, &exit_code = exit_code_] {
      auto store = StoreClient::open(flags->client);
      const Status done = store ? run(*store, *flags) : store.error();
      exit_code = done ? process::kExitOk : process::report(done.error());
    });
    return verb;
  }

  process::Verb add_on_prefix(const std::string& name, const Run& run,
                              const std::string& help) const {
    const process::Verb verb = add(name, run, help);
    verb.add_option("prefix", flags_->prefix, "The prefix, such as config:, or '' for all keys")
        .required();
    return verb;
  }

  process::Verb add_on_key(const std::string& name, const Run& run, const std::string& help) const {
    const process::Verb verb = add(name, run, help);
    verb.add_option("key", flags_->change.key,
                    "One key, and no pattern. Put -- before one that begins with -")
        .required();
    return verb;
  }

  void add_retention(process::Verb verb) const {
    verb.add_option("--keep", flags_->keep,
                    "How long changes are kept, such as 90d or 12h. With 0, the prefix has\n"
                    "only revisions and the index")
        .not_empty();
    verb.add_option("--quota", flags_->quota,
                    "The bytes of entries after which one user of one client key can only\n"
                    "remove data, such as 64MiB. Operators' own commands are exempt")
        .not_empty();
  }

  process::Verb history_;
  int& exit_code_;
  std::shared_ptr<HistoryFlags> flags_ = std::make_shared<HistoryFlags>();
};

}  // namespace

void add_history(process::Verb app, int& exit_code) {
  const process::Verb history = app.add_subcommand(
      "history",
      "Keep, read and undo the changes of keys.\n"
      "  steward history add config:             keeps every change of these keys\n"
      "  steward history show config:limit       prints who has changed one, and how\n"
      "  steward history revert config:limit     undoes its last change\n"
      "Redis clients read a history with HISTORY KEY, or as the stream __history__:PREFIX.\n"
      "Only an operator can use add, set, remove and redact, and an auditor can list.");
  history.require_subcommand();
  const HistoryVerbs verbs(history, exit_code);
  verbs.add_those_on_prefixes();
  verbs.add_show();
  verbs.add_revert();
  verbs.add_redact();
}

}  // namespace steward::cli
