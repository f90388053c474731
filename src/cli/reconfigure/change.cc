#include "cli/reconfigure/change.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "cli/client/presentable.h"
#include "cli/reconfigure/change_run.h"
#include "cli/reconfigure/difference.h"
#include "cli/reconfigure/graph_changes.h"
#include "cli/reconfigure/open_changes.h"
#include "cli/status/readmission_status.h"
#include "cli/status/recovery_status.h"
#include "config/settings.h"
#include "process/exit_code.h"
#include "process/options.h"
#include "process/output.h"
#include "process/server_names.h"
#include "protocol/epochs/link_version.h"
#include "protocol/epochs/safety.h"

namespace steward::cli {
namespace {

// Prints text as it comes, or one JSON object at the end.
class ChangeReport {
 public:
  explicit ChangeReport(bool is_json) : is_json_(is_json) {}

  void describe(const epochs::Epoch& now, const epochs::Proposal& proposal,
                const std::set<Bytes>& silent);
  void instruct(const std::vector<std::string>& instructions) {
    json_["instructions"] = instructions;
    for (const std::string& line : instructions) say(line);
  }
  void add_instruction(const std::string& instruction) {
    json_["instructions"].push_back(instruction);
    say(instruction);
  }
  int end(const char* state, const std::string& sentence) {
    json_["state"] = state;
    say(sentence);
    print_json();
    return process::kExitOk;
  }
  int fail(const Error& error) {
    return fail(error.code == ErrorCode::kUnhealthy ? "pending" : "failed", error);
  }
  int fail(const char* state, const Error& error) {
    json_["state"] = state;
    json_["error"] = error.message;
    print_json();
    return process::report(error);
  }

 private:
  // The names of folders need not be UTF-8.
  void print_json() const {
    if (!is_json_) return;
    fmt::print("{}\n", json_.dump(2, ' ', false, nlohmann::json::error_handler_t::replace));
  }

  void say(const std::string& line) const {
    if (is_json_) return;
    fmt::print("{}\n", line);
    process::flush_answer();
  }

  const bool is_json_;
  nlohmann::json json_ = nlohmann::json::object();
};

// The switch needs a quorum of both configurations.
void ChangeReport::describe(const epochs::Epoch& now, const epochs::Proposal& proposal,
                            const std::set<Bytes>& silent) {
  const epochs::Epoch& next = *proposal.next;
  const std::vector<std::string> lines = differences(now, next);
  std::vector<std::string> absent;
  std::vector<std::string> absent_names;
  std::vector<std::string> labels;
  for (const epochs::Member& member : next.members()) {
    if (!proposal.absent.contains(member.key)) continue;
    absent.push_back(to_string(member.id));
    absent_names.push_back(member.name());
    labels.push_back(member.label());
  }
  const std::string before = tolerance_text(now, silent);
  const std::string after = tolerance_text(next, proposal.absent);
  const std::string during = before == after ? before : "only what both of these tolerate";
  json_.update({{"epoch", next.number},
                {"change", change_name(proposal.signed_change)},
                {"difference", differences(now, next, Naming::kNumbers)},
                {"named_difference", lines},
                {"absent", absent},
                {"absent_names", absent_names},
                {"tolerates", {{"before", before}, {"during", during}, {"after", after}}}});
  say(lines.empty() ? fmt::format("Epoch {} would keep the configuration of epoch {}.", next.number,
                                  now.number)
                    : fmt::format("Epoch {} would differ from epoch {} in this:\n  {}", next.number,
                                  now.number, fmt::join(lines, "\n  ")));
  for (const std::string& consequence : consequences_for_graph(now.config, next.config)) {
    json_["consequences"].push_back(consequence);
    say(consequence);
  }
  if (!absent.empty()) say(fmt::format("Nobody waits for server {}.", fmt::join(labels, ", ")));
  say(fmt::format("Further faults tolerated:\n  before: {}\n  during: {}\n  after:  {}", before,
                  during, after));
  const std::uint32_t needed = next.keys->operators_needed;
  if (needed > 1 && needed == next.keys->operators.size()) {
    process::remark(
        "warning: every change will need all {} operators, so none is possible once "
        "one of their keys is lost\n",
        needed);
  }
}

// This one is no setting of the cluster file.
constexpr std::string_view kOperatorsNeeded = "operators_needed=";

Status apply_settings(const std::vector<std::string>& settings, epochs::Draft& draft) {
  std::vector<std::string> of_file;
  for (const std::string& setting : settings) {
    if (setting.starts_with("recovery=")) {
      return bad_input(setting +
                       ": that setting is gone, because all clusters recover from lost state in "
                       "the same way (docs/recovery.md)");
    }
    if (!setting.starts_with(kOperatorsNeeded)) {
      of_file.push_back(setting);
      continue;
    }
    const auto count = process::whole_number(setting.substr(kOperatorsNeeded.size()));
    if (!count || *count > UINT32_MAX) return bad_input(setting + ": give a number of operators");
    draft.set_operators_needed(static_cast<std::uint32_t>(*count));
  }
  auto config = config::with_settings(draft.config(), of_file);
  if (!config) return config.error();
  draft.config() = std::move(*config);
  return {};
}

Error with_remedy(Error invalid) {
  invalid.message += " (--faults and --set change settings in the same step)";
  return invalid;
}

std::optional<Bytes> key_of_server(const epochs::Epoch& epoch, const std::string& name) {
  for (const epochs::Member& member : epoch.members()) {
    if (member.name() == name || to_string(member.id) == name) return member.key;
  }
  return std::nullopt;
}

// The members that --absent names. `steward status` shows the current numbers, and a change that
// waits shows those of `next`.
Result<std::set<Bytes>> named_absent(const ChangeFlags& flags, const epochs::Chain& chain,
                                     const epochs::Epoch& next) {
  std::set<Bytes> keys;
  for (const std::string& name : flags.absent) {
    const auto before = key_of_server(chain.current(), name);
    const auto after = key_of_server(next, name);
    if (!before && !after) {
      const auto member = process::member_named(chain, name, "--absent");
      if (!member) return member.error();
      keys.insert(member->key);
      continue;
    }
    if (before && after && before != after) {
      return bad_input("--absent " + name +
                       ": the change gives that number to another server, so give a name");
    }
    keys.insert(before ? *before : *after);
  }
  return keys;
}

// The members of the current epoch that are silent, or that --absent names.
Result<std::set<Bytes>> members_away(const ChangeFlags& flags, const ChangeRun& run) {
  const auto named = named_absent(flags, run.chain(), run.chain().current());
  if (!named) return named.error();
  std::set<Bytes> away = run.silent();
  away.insert(named->begin(), named->end());
  return away;
}

std::set<Bytes> absent_members(const std::set<Bytes>& away, const wire::Configuration& next) {
  std::set<Bytes> absent;
  for (const wire::KeysOfSite& site : next.sites()) {
    for (const auto* keys : {&site.servers(), &site.executors()}) {
      for (const Bytes& key : *keys) {
        if (away.contains(key)) absent.insert(key);
      }
    }
  }
  return absent;
}

// An absent site gives up its state for that of the next epoch, which only an operator may decide.
Status check_forks(const ChangeFlags& flags, const ChangeRun& run, const std::set<Bytes>& absent) {
  const epochs::Epoch& now = run.chain().current();
  const auto is_absent = [&absent](const Bytes& key) { return absent.contains(key); };
  for (const Problem& fork : find_forks(now.config, run.statuses())) {
    for (const SiteId site : fork.subject.sites) {
      if (!flags.absent.empty() || has_lost_state(now.config, run.statuses(), site) ||
          !std::ranges::all_of(now.keys->sites[site].servers, is_absent)) {
        continue;
      }
      return bad_input(fmt::format(
          "site {} holds another state, which this change would discard: see \"Sites hold "
          "different states\" in docs/recovery.md, or name its servers with --absent",
          now.config.sites[site].name));
    }
  }
  return {};
}

Result<epochs::Proposal> draft_change(const ChangeFlags& flags, const Edit& edit,
                                      const ChangeRun& run, std::uint64_t last_serial,
                                      NewKeys& keys) {
  const epochs::Chain& chain = run.chain();
  epochs::Draft draft(chain.current());
  if (Status edited = edit(draft, keys); !edited) return edited.error();
  if (keys.has_unused_keys())
    return bad_input("--public-key is given more often than it is needed");
  if (Status set = apply_settings(flags.settings, draft); !set) return set.error();
  const auto away = members_away(flags, run);
  if (!away) return away.error();
  draft.set_absent(*away);
  for (SiteId site = 0; site < chain.current().config.sites.size(); ++site) {
    draft.set_shares(site, run.shares_of(site));
  }
  const auto next = draft.finish([&keys](const auto& config, SiteId site, const auto& servers) {
    return keys.site_key(config, site, servers);
  });
  if (!next) return with_remedy(next.error());
  const auto versioned = epochs::with_version(chain.current(), *next, Rules::newest());
  if (!versioned) return versioned.error();
  Bytes change =
      epochs::encode_change(chain, last_serial, &*versioned, absent_members(*away, *next));
  auto proposal = chain.read(epochs::sign_change(chain, std::move(change), *run.own().signer));
  if (!proposal) return proposal;
  if (Status safe = epochs::check_safety(chain, *proposal); !safe) return safe.error();
  if (Status kept = check_forks(flags, run, proposal->absent); !kept) return kept.error();
  if (!proposal->next->keys->is_operator(run.own().signer->public_key())) {
    return bad_input("an operator cannot disable its own key: run the command as another one");
  }
  return proposal;
}

// Signs the change, and returns it with the signatures that the cluster has for it.
Result<epochs::Proposal> approve(ChangeRun& run, const epochs::Proposal& change) {
  const auto page = run.propose(change.encoded());
  if (!page) return page.error();
  const std::vector<wire::SignedChange> changes = open_changes(*page);
  const auto same = std::ranges::find(changes, change.encoded(), &wire::SignedChange::change);
  if (same == changes.end()) return bad_input("the change has been withdrawn meanwhile");
  auto proposal = run.chain().read(*same);
  if (!proposal) return proposal;
  proposal->absent = change.absent;
  proposal->has_other_absent = change.has_other_absent;
  return proposal;
}

int follow_change(const ChangeFlags& flags, ChangeRun& run, const epochs::Proposal& change,
                  ChangeReport& report, const ChangeExtras& extras = {}) {
  const auto proposal = approve(run, change);
  if (!proposal) return report.fail(proposal.error());
  const std::uint32_t number = proposal->next->number;
  if (!proposal->is_approved) {
    return report.end("pending",
                      fmt::format("{} of {} operators have approved the change. The next one runs "
                                  "`steward cluster resume --approve {}`.",
                                  proposal->signed_change.signatures_size(),
                                  run.chain().current().keys->operators_needed,
                                  change_name(proposal->signed_change)));
  }
  if (flags.no_wait) {
    return report.end("pending", "The change is pending. `steward cluster resume` completes it.");
  }
  process::remark("the change is pending; after an interruption, run `steward cluster resume`\n");
  if (!proposal->next->keys->is_operator(run.own().signer->public_key())) {
    process::remark(
        "note: this change revokes your key, so another operator may have to do that\n");
  }
  std::optional<ChangeRun::Clock::time_point> deadline;
  if (flags.timeout_s > 0)
    deadline = ChangeRun::Clock::now() + std::chrono::seconds(flags.timeout_s);
  const Status done = run.bring_into_force(*proposal, deadline);
  for (const std::string& line : conclude_change(run.own(), number)) report.add_instruction(line);
  if (!done) return report.fail(done.error());
  const std::string in_force = fmt::format("Epoch {} is in force.", number);
  if (!extras.await) return report.end("in force", in_force);
  const auto outcome = extras.await(run, deadline);
  if (!outcome) return report.fail("in force", outcome.error());
  return report.end("in force", in_force + " " + *outcome);
}

void explain_new_keys(const ChangeRun& run, const epochs::Proposal& proposal) {
  const epochs::Epoch& now = run.chain().current();
  for (SiteId site = 0; site < now.config.sites.size(); ++site) {
    const std::string& name = now.config.sites[site].name;
    const auto reason = epochs::why_key_must_change(now, site, proposal.next->config.wide,
                                                    proposal.absent, run.shares_of(site));
    if (!reason || !epochs::find_site(proposal.next->config, name)) continue;
    process::remark("site {} needs a new key, because {}\n", name, *reason);
  }
}

void avoid_sites_left_out(const wire::ChangePage& page, ChangeRun& run) {
  const auto pending = run.chain().read(page.pending());
  if (pending) run.avoid_sites_left_out(*pending);
}

// The same for a change that is not drafted yet. Drafting it reports any mistake in the options.
void avoid_sites_left_out(const ChangeFlags& flags, const Edit& edit, ChangeRun& run) {
  epochs::Draft trial(run.chain().current());
  NewKeys unused(flags.public_keys, /*is_dry_run=*/true);
  const auto away = members_away(flags, run);
  if (away && edit(trial, unused)) run.choose_sites(trial.config(), *away);
}

// A dry run orders nothing.
Result<wire::ChangePage> read_page(const ChangeFlags& flags, ChangeRun& run) {
  auto page = run.look();
  if (page) avoid_sites_left_out(*page, run);
  return !page || flags.dry_run ? page : run.mark();
}

// An operator can replace its proposal at any time, so another names what it approves.
Status check_approval(const ChangeFlags& flags, const ChangeRun& run,
                      const epochs::Proposal& proposal) {
  const std::string name = change_name(proposal.signed_change);
  const bool is_own = has_signed(proposal.signed_change, run.own().signer->public_key());
  if (flags.approved == name || (is_own && flags.approved.empty())) return {};
  std::vector<std::string> signers;
  for (const wire::KeySignature& one : proposal.signed_change.signatures()) {
    signers.push_back(run.chain().current().keys->with_names(to_hex(one.key())));
  }
  const epochs::Epoch& now = run.chain().current();
  const auto is_new = [&now](const Bytes& key) {
    return !now.has_member(key) && !now.keys->is_client(key);
  };
  if (std::ranges::any_of(proposal.next->keys->clients, is_new) ||
      std::ranges::any_of(proposal.next->members(), is_new, &epochs::Member::key)) {
    process::remark(
        "warning: whoever has made a new key knows its secret: confirm each with its owner\n");
  }
  return bad_input(fmt::format("{}: to approve the one above, signed by {}, give --approve {}",
                               flags.approved.empty()
                                   ? "another operator has proposed this change"
                                   : "another change is pending than the one that you named",
                               fmt::join(signers, " and "), name));
}

// The proposals of other operators are no obstacle, or a stolen key could prevent every change.
Status check_none_pending(const wire::ChangePage& page, const ChangeRun& run) {
  const Bytes own = run.own().signer->public_key();
  const auto open = choose_change(page, own);
  if (!open) return {};
  if (page.has_pending() || has_signed(*open, own)) {
    return bad_input(
        "another change is pending: see `steward cluster show`, and resume or withdraw it");
  }
  process::remark("note: the proposals of other operators lapse when this change is approved\n");
  return {};
}

// Applies --absent to a change that is already signed.
Result<epochs::Proposal> with_named_absent(const ChangeFlags& flags, ChangeRun& run,
                                           const epochs::Proposal& proposal) {
  auto named = named_absent(flags, run.chain(), *proposal.next);
  if (!named) return named.error();
  std::erase_if(*named, [&proposal](const Bytes& key) { return !proposal.next->has_member(key); });
  if (std::ranges::includes(proposal.absent, *named)) return proposal;
  return run.with_absent(proposal, *named);
}

int propose_edit(const ChangeFlags& flags, const Edit& edit, const ChangeExtras& extras,
                 ChangeRun& run, ChangeReport& report) {
  if (const Status ready = extras.prepare ? extras.prepare(run) : Status(); !ready) {
    return report.fail(ready.error());
  }
  avoid_sites_left_out(flags, edit, run);
  const auto page = read_page(flags, run);
  if (!page) return report.fail(page.error());
  if (Status free = check_none_pending(*page, run); !free) return report.fail(free.error());
  NewKeys keys(flags.public_keys, flags.dry_run);
  const auto proposal = draft_change(flags, edit, run, page->serial(), keys);
  if (!proposal) return report.fail(proposal.error());
  const epochs::Epoch& now = run.chain().current();
  if (!extras.may_keep_configuration && differences(now, *proposal->next).empty()) {
    return report.fail(bad_input("the cluster has this configuration already"));
  }
  explain_new_keys(run, *proposal);
  report.describe(run.chain().current(), *proposal, run.silent());
  if (flags.dry_run) return report.end("dry run", "This was a dry run, and nothing has changed.");
  if (keys.has_files(run.chain(), *proposal) && flags.out.empty()) {
    return report.fail(bad_input("the change needs new keys: give --out DIRECTORY for them"));
  }
  const auto instructions = keys.write(flags.out, flags.connection.keys, run.own(), *proposal);
  if (!instructions) return report.fail(instructions.error());
  report.instruct(*instructions);
  return follow_change(flags, run, *proposal, report, extras);
}

int resume(const ChangeFlags& flags, ChangeRun& run, ChangeReport& report) {
  const auto page = read_page(flags, run);
  if (!page) return report.fail(page.error());
  const auto change = choose_change(*page, run.own().signer->public_key(), flags.approved);
  if (!change) return report.fail(change.error());
  if (open_changes(*page).size() > 1) {
    process::remark("note: several changes are proposed, and `steward cluster show` lists them\n");
  }
  auto proposal = run.chain().read(*change);
  // The error may quote what another operator has written.
  if (!proposal) return report.fail(bad_input(presentable(proposal.error().message)));
  if (Status safe = epochs::check_safety(run.chain(), *proposal); !safe)
    return report.fail(safe.error());
  proposal = with_named_absent(flags, run, *proposal);
  if (!proposal) return report.fail(proposal.error());
  run.avoid_sites_left_out(*proposal);
  report.describe(run.chain().current(), *proposal, run.silent());
  if (flags.dry_run) return report.end("dry run", "This was a dry run, and nothing has changed.");
  if (Status approves = check_approval(flags, run, *proposal); !approves) {
    return report.fail(approves.error());
  }
  return follow_change(flags, run, *proposal, report);
}

int withdraw(const ChangeFlags& flags, ChangeRun& run, ChangeReport& report) {
  const auto shown = run.look();
  if (shown) avoid_sites_left_out(*shown, run);
  const auto page = flags.dry_run ? shown : run.mark();
  if (!page) return report.fail(page.error());
  const auto change = choose_change(*page, run.own().signer->public_key());
  if (!change) return report.fail(change.error());
  if (const auto proposal = run.chain().read(*change)) {
    report.describe(run.chain().current(), *proposal, run.silent());
  }
  if (flags.dry_run) return report.end("dry run", "This was a dry run, and nothing has changed.");
  const auto after = run.withdraw(page->serial());
  if (!after) return report.fail(after.error());
  if (std::ranges::count(open_changes(*after), change->change(), &wire::SignedChange::change) > 0) {
    return report.end(
        "pending",
        fmt::format("Other operators have signed this change, so {} must run `steward cluster "
                    "withdraw`. Your request is recorded.",
                    run.chain().current().keys->operators_needed));
  }
  return report.end(
      "withdrawn", "The change is withdrawn. Stop and disable any server that was started for it.");
}

Status check_epoch(const ChangeFlags& flags, const epochs::Chain& chain) {
  if (!flags.if_epoch || *flags.if_epoch == chain.current().number) return {};
  return bad_input(fmt::format(
      "--if-epoch {}: the cluster is in epoch {}; `steward cluster history` shows what has changed",
      *flags.if_epoch, chain.current().number));
}

template <class Command>
int with_cluster(const ChangeFlags& flags, const Command& command) {
  ChangeReport report(flags.json);
  const auto run = ChangeRun::open(flags.connection, flags.via);
  if (!run) return report.fail(run.error());
  if (Status same = check_epoch(flags, (*run)->chain()); !same) return report.fail(same.error());
  return command(flags, **run, report);
}

}  // namespace

int make_change(const ChangeFlags& flags, const Edit& edit, const ChangeExtras& extras) {
  return with_cluster(flags, [&](const ChangeFlags& given, ChangeRun& run, ChangeReport& report) {
    return propose_edit(given, edit, extras, run, report);
  });
}

int resume_change(const ChangeFlags& flags) { return with_cluster(flags, resume); }

int withdraw_change(const ChangeFlags& flags) { return with_cluster(flags, withdraw); }

void add_report_options(process::Verb verb, ChangeFlags& flags) {
  add_operator_options(verb, flags.connection);
  verb.add_flag("--json", flags.json, "Print one JSON object instead of text");
  verb.add_flag("--dry-run", flags.dry_run,
                "Show the difference and the faults tolerated, and change nothing");
  verb.add_option("--if-epoch", flags.if_epoch,
                  "Do nothing, with exit code 3, unless the cluster is in this epoch. A\n"
                  "script can then repeat the command without making a second change");
  verb.add_option("--via", flags.via,
                  "Order the steps only through this site, given by name or number. By\n"
                  "default the command tries one site after the other")
      .not_empty();
}

void add_waiting_options(process::Verb verb, ChangeFlags& flags) {
  add_report_options(verb, flags);
  verb.add_flag("--no-wait", flags.no_wait,
                "Leave the change pending; `steward cluster resume` completes it");
  verb.add_option("--timeout", flags.timeout_s,
                  "Stop waiting after this many seconds, with exit code 5. By default\n"
                  "the command waits until the change is in force");
  verb.add_option("--absent", flags.absent,
                  "Do not wait for this server, given by name or as 1.2. It counts as a\n"
                  "fault. Servers that do not answer are absent without this option");
}

void add_change_options(process::Verb verb, ChangeFlags& flags) {
  add_waiting_options(verb, flags);
  verb.add_option("--set", flags.settings,
                  "Also change a setting, as KEY=VALUE (see `steward cluster set`)");
  // Scripts that follow the manual of release 0.5 may still pass it.
  verb.add_flag("--allow-long-hosts", flags.allows_long_hosts, "It has no effect").hidden();
  verb.add_option("--out", flags.out, "Directory for the archives and folders with new keys")
      .not_empty();
}

}  // namespace steward::cli
