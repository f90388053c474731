// `steward backup`: everything that the key-value service holds, as Redis commands. Snapshots are
// in cli/snapshot/.
#include <fmt/core.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <system_error>

#include "cli/client/own_rule.h"
#include "cli/client/presentable.h"
#include "cli/client/site_client.h"
#include "cli/cluster/key_copier.h"
#include "cli/cluster/stopped_server.h"
#include "cli/commands.h"
#include "cli/import/file_source.h"
#include "cli/out_file.h"
#include "cli/snapshot/certificate.h"
#include "cli/snapshot/fetched_store.h"
#include "cli/snapshot/site_choice.h"
#include "cli/snapshot/snapshot.h"
#include "process/exit_code.h"
#include "process/output.h"
#include "service/access/rule_table.h"
#include "service/exchange/exchange.h"
#include "service/request/kv.pb.h"

namespace steward::cli {
namespace {

constexpr int kKeysAtOnce = 1000;
// Longer than a cluster takes to replace a leader, or a leader site.
constexpr Duration kPatienceWithOrdering = 20s;
constexpr Duration kPauseBetweenCounts = 5s;

class Backup {
 public:
  using Source = std::function<Result<Bytes>(const Bytes& payload, bool ordered)>;

  Backup(Source source, bool accountability, std::FILE* out)
      : source_(std::move(source)), accountability_(accountability), out_(out) {}

  // If it is ordered with all updates, what was acknowledged before is in what is read after it.
  Result<std::int64_t> count_keys(bool ordered) {
    kv::Request request;
    add_command(request, {"DBSIZE"});
    const auto response = ask_one(request, ordered);
    if (response) return response->values(0).integer();
    const Status allowed = response.error().message.contains("NOPERM") ? check_rule() : Status();
    return allowed ? response.error() : allowed.error();
  }

  // How many keys were written.
  Result<std::uint64_t> copy() {
    if (Status allowed = check_rule(); !allowed) return allowed.error();
    CommandFile file(out_);
    KeyCopier copier([this](const kv::Request& request) { return ask(request, false); }, file);
    Bytes cursor = "0";
    auto shown_at = std::chrono::steady_clock::now();
    do {
      const auto response = scan(cursor);
      if (!response) return response.error();
      const kv::Values& parts = response->values(0).array();
      if (parts.values_size() != 2) return senseless_answer();
      cursor = parts.values(0).bulk();
      if (Status status = copier.copy(parts.values(1).array()); !status) return status.error();
      if (const auto now = std::chrono::steady_clock::now(); now - shown_at > kPauseBetweenCounts) {
        process::remark("written so far: {} keys\n", file.keys());
        shown_at = now;
      }
    } while (cursor != "0");
    file.finish();
    if (out_ == stdout) process::flush_answer();
    return file.keys();
  }

  Status check_rule() {
    const auto own = OwnRule::ask([this](const Bytes& payload) { return source_(payload, false); },
                                  accountability_);
    if (!own) return own.error();
    acl_changes_ = own->version();
    return own->check_reads_everything();
  }

 private:
  // The other commands fail if the rule forbids them, but SCAN silently omits keys. Its answer
  // therefore counts only if no rule has changed between the checks before and after it.
  Result<kv::Response> scan(const Bytes& cursor) {
    kv::Request request;
    add_command(request, {"SCAN", cursor, "COUNT", std::to_string(kKeysAtOnce)});
    while (true) {
      const std::uint64_t before = acl_changes_;
      auto response = ask_one(request, false);
      if (!response) return response;
      if (Status allowed = check_rule(); !allowed) return allowed.error();
      if (acl_changes_ == before) return response;
    }
  }

  // The response has at least one value.
  Result<kv::Response> ask(kv::Request request, bool ordered) {
    request.set_login(kv::key_only_login());
    const Bytes payload = kv::payload_of(request, {ordered, accountability_});
    auto response = kv::response_in(source_(payload, ordered), accountability_);
    if (!response) return Error{response.error().code, presentable(response.error().message)};
    if (response->values().empty() || response->values_size() > request.commands_size()) {
      return senseless_answer();
    }
    return response;
  }

  // The request has one command, which must succeed.
  Result<kv::Response> ask_one(const kv::Request& request, bool ordered) {
    auto response = ask(request, ordered);
    if (response && response->values(0).has_error()) return error_in_answer(response->values(0));
    return response;
  }

  const Source source_;
  const bool accountability_;
  std::FILE* const out_;
  std::uint64_t acl_changes_ = 0;
};

struct BackupFlags {
  SiteClientOptions client;
  std::string data;
  std::string out;
  std::string snapshot;
  std::string verify;
  bool never_stale = false;
  bool allow_stale = false;
  bool key_by_key = false;
};

Result<std::uint64_t> copy_all(Backup& backup, Result<std::int64_t> keys) {
  if (!keys) return keys.error();
  process::remark("copying {} keys\n", *keys);
  return backup.copy();
}

// `store` is a StoppedServer or a FetchedStore, so it does not change.
template <class Store>
Result<std::uint64_t> copy_local(const Store& store, bool accountability, std::FILE* out) {
  const auto ask = [&store](const Bytes& payload, bool /*ordered*/) {
    return store.query(payload);
  };
  Backup backup(ask, accountability, out);
  return copy_all(backup, backup.count_keys(false));
}

// /tmp comes last, because it often lies in memory.
std::optional<std::string> folder_for_state(const BackupFlags& flags) {
  if (!flags.out.empty()) return std::filesystem::path(flags.out).replace_filename(".").string();
  const char* const named = ::secure_getenv("TMPDIR");
  for (const char* folder : {named, "/var/tmp", "/tmp"}) {
    if (folder != nullptr && ::access(folder, W_OK | X_OK) == 0) return folder;
  }
  return std::nullopt;
}

SiteClientOptions client_of(const BackupFlags& flags) {
  SiteClientOptions options = flags.client;
  if (!flags.never_stale) options.deadline = kPatienceWithOrdering;
  return options;
}

// Refuses to read the keys one after the other, which the operator has not asked for.
Error no_single_moment(const char* cause, const char* remedy) {
  return bad_input(fmt::format(
      "a copy of one moment {}: {}. With --key-by-key, the backup reads the keys one after the "
      "other instead, which can lose or repeat elements that clients move meanwhile",
      cause, remedy));
}

// Copies a running cluster, through another site than the one that was named if it has to.
class ClusterBackup {
 public:
  // All three outlive it.
  ClusterBackup(const ClusterConfig& config, const BackupFlags& flags, std::FILE* out)
      : config_(config), flags_(flags), named_(flags.client.site), out_(out) {}

  Result<std::uint64_t> run() {
    const Status begun =
        begin_at_best_site(config_, flags_.client, flags_.allow_stale,
                           [this](SiteId site, bool is_recent) { return begin(site, is_recent); });
    if (!begun) return is_stale() ? with_remedy_for_stale(begun.error()) : begun.error();
    if (is_stale()) {
      process::remark(
          "warning: the cluster cannot order updates. Enough servers confirm each value, but the "
          "copy may be stale: it may lack the newest writes\n");
    }
    return copy();
  }

 private:
  bool is_stale() const { return hold_.age == HeldState::Age::kPresent; }

  Error with_remedy_for_stale(Error error) const {
    error.message +=
        config_.cross_site_answers
            ? "; to trust one site alone, remove cross_site_answers from a copy of the cluster file"
            : "; too few servers of any site agree: start more of them";
    error.message += ", or stop a server and use --data with its directory";
    return error;
  }

  // Connects to the site, and counts the keys. Where sites may lie, only the named one is trusted.
  Status begin(SiteId site, bool ordered) {
    SiteClientOptions options = client_of(flags_);
    options.site = site;
    auto backend = backend_of(options);
    if (!backend) return backend.error();
    backend->deadline = options.deadline;
    backend->needs_several_sites = site != named_ && needs_several_sites(config_);
    auto client = SiteClient::open(*std::move(backend));
    if (!client) return client.error();
    client_ = std::move(*client);
    hold_ = {.site = site,
             .deadline = options.deadline,
             .age = ordered ? HeldState::Age::kRecent : HeldState::Age::kPresent,
             .trusts_site = site == named_ && !config_.cross_site_answers};
    const auto keys = backup_.count_keys(ordered);
    if (!keys) return keys.error();
    keys_ = *keys;
    return {};
  }

  Result<std::uint64_t> copy() {
    if (Status allowed = backup_.check_rule(); !allowed) return allowed.error();
    if (flags_.key_by_key) {
      process::remark(
          "warning: the keys are read one after the other. If clients write meanwhile, the copy "
          "may lack or repeat elements that move, such as jobs\n");
      return copy_all(backup_, keys_);
    }
    if (!check_operator_or_auditor(flags_.client.connection)) {
      return no_single_moment("needs an operator's key or an auditor's", "name one with --client");
    }
    const auto folder = folder_for_state(flags_);
    if (!folder) {
      return no_single_moment("needs a temporary file",
                              "use --out, or set TMPDIR to a writable folder");
    }
    return copy_one_state(*folder);
  }

  Result<std::uint64_t> copy_one_state(const std::string& folder) {
    const auto own = own_client(flags_.client.connection);
    if (!own) return own.error();
    const auto store = FetchedStore::fetch(**own, hold_, folder);
    if (store) return copy_local(*store, /*accountability=*/false, out_);
    // Even the survivors of a broken cluster, which may certify no state, can agree on each value.
    return Error{
        store.error().code,
        store.error().message +
            ". While nobody writes, --key-by-key makes the same copy without fetching a state"};
  }

  const ClusterConfig& config_;
  const BackupFlags& flags_;
  const SiteId named_;
  std::FILE* const out_;
  std::unique_ptr<SiteClient> client_;
  HeldState::Options hold_;  // for the site of `client_`
  std::int64_t keys_ = 0;
  Backup backup_{[this](const Bytes& payload, bool ordered) {
                   return ordered ? client_->submit(payload) : client_->query(payload);
                 },
                 config_.accountability.enabled, out_};
};

Result<std::uint64_t> back_up_directory(const ClusterConfig& config, const BackupFlags& flags,
                                        std::FILE* out) {
  const auto server = StoppedServer::open(config, flags.client.connection.keys, flags.data);
  if (!server) return server.error();
  process::remark(
      "warning: this is one server's state at sequence {}, which no other server confirms. The "
      "copy may be stale: it may lack the newest writes\n",
      server->executed());
  return copy_local(*server, server->keeps_graph(), out);
}

bool verifies_file(const BackupFlags& flags) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(flags.verify, ignored);
}

Status verify_backup(const BackupFlags& flags) {
  if (!verifies_file(flags)) return verify_snapshot(flags.client.connection, flags.verify);
  Status intact = importing::verify_backup_file(flags.verify);
  if (intact)
    fmt::print("{} is intact. It is complete, and its checksum is right.\n", flags.verify);
  return intact;
}

Status write_commands(const BackupFlags& flags) {
  if (flags.out.empty() && isatty(STDOUT_FILENO) != 0) {
    return bad_input(
        "the backup goes to standard output: add --out FILE, '> FILE', or --snapshot DIRECTORY");
  }
  const OperatorOptions& connection = flags.client.connection;
  const auto config =
      flags.data.empty() ? current_config(connection) : load_cluster_config(connection.cluster);
  if (!config) return config.error();
  std::uint64_t keys = 0;
  const auto write = [&](std::FILE* out) -> Status {
    const auto copied = flags.data.empty() ? ClusterBackup(*config, flags, out).run()
                                           : back_up_directory(*config, flags, out);
    if (copied) keys = *copied;
    if (!copied && out != stdout) process::remark("{} is not written\n", flags.out);
    return copied ? Status() : copied.error();
  };
  if (flags.out.empty()) make_private_if_new(STDOUT_FILENO);
  Status written = flags.out.empty()
                       ? write(stdout)
                       : write_whole_file(flags.out, CommandFile::can_begin_with, write);
  if (!written) return written;
  process::remark(
      "the copy leaves out access rules, users and the history of keys; only --snapshot saves "
      "them\n");
  process::remark("`steward import FILE` loads the copy into a cluster\n");
  process::remark("{} keys are copied\n", keys);
  return {};
}

Status back_up(const BackupFlags& flags) {
  if (flags.snapshot.empty()) return write_commands(flags);
  return take_snapshot(client_of(flags), flags.snapshot, flags.allow_stale);
}

int run(const BackupFlags& flags) {
  const OperatorOptions& connection = flags.client.connection;
  if (!verifies_file(flags) && (connection.cluster.empty() || connection.keys.empty())) {
    process::remark("{} is required, unless --verify names an existing file\n",
                    connection.cluster.empty() ? "--cluster" : "--keys");
    return process::kExitBadArguments;
  }
  const Status done = flags.verify.empty() ? back_up(flags) : verify_backup(flags);
  return done ? process::kExitOk : process::report(done.error());
}

constexpr const char* kBackupHelp =
    "Save the cluster's data, as a snapshot or as Redis commands.\n"
    "  steward backup --snapshot DIR   saves the state at one position, for any\n"
    "                                  service, with the servers' signatures\n"
    "  steward backup --out FILE       writes all keys and values as Redis commands;\n"
    "                                  without --out, to standard output\n"
    "  steward backup --verify PATH    checks either kind offline\n"
    "`steward restore` puts a snapshot into an empty store. `steward import FILE` loads\n"
    "the Redis commands into any cluster, and `redis-cli --pipe` into Redis.\n"
    "Both kinds are of one moment, are confirmed by enough servers to be trusted, and\n"
    "have every write that was acknowledged before the start. Otherwise the command\n"
    "fails, unless you ask for less with --allow-stale, --key-by-key or --data. If a\n"
    "site orders nothing for 20 s, it tries the other sites.\n"
    "One moment needs the key of an auditor, or of an operator who may read the data.\n"
    "For Redis commands, the command first fetches one state into a temporary file\n"
    "beside FILE, or without --out in $TMPDIR or /var/tmp.\n"
    "If the client's key has a rule (`steward acl`), that must let it read\n"
    "all keys. Only a snapshot includes the rules and the history of keys.";

}  // namespace

void add_backup(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<BackupFlags>();
  const process::Verb verb = app.add_subcommand("backup", kBackupHelp);
  add_site_client_options(verb, flags->client);
  for (const char* option : {"--cluster", "--keys"}) verb.get_option(option).required(false);
  const process::Option never_stale =
      verb.add_flag("--never-stale", flags->never_stale,
                    "Fail if no site orders updates, which is the default, but wait 60 s\n"
                    "for each site");
  verb.add_flag("--allow-stale", flags->allow_stale,
                "If no site orders updates, copy what f+1 servers of the most advanced\n"
                "site agree on. The copy may lack acknowledged writes")
      .excludes(never_stale);
  const process::Option data =
      verb.add_option("--data", flags->data,
                      "Copy from the data directory of a stopped server instead. The copy may\n"
                      "be stale, and rests on that server alone")
          .not_empty()
          .excludes(never_stale);
  const process::Option snapshot =
      verb.add_option("--snapshot", flags->snapshot, "Directory to create for a snapshot")
          .not_empty()
          .excludes(data);
  const process::Option out =
      verb.add_option("--out", flags->out,
                      "File for the Redis commands, which only you can read. It appears, or\n"
                      "replaces an earlier backup, only if the backup succeeds")
          .not_empty()
          .excludes(snapshot);
  const process::Option key_by_key =
      verb.add_flag("--key-by-key", flags->key_by_key,
                    "Read the keys one after the other, which needs neither an operator's key\n"
                    "nor a temporary file. If clients write meanwhile, the copy may lack or\n"
                    "repeat elements that move, and it fails if the elements of a long list\n"
                    "keep moving")
          .excludes(data)
          .excludes(snapshot);
  verb.add_option("--verify", flags->verify,
                  "Check the snapshot in this directory against the cluster file, its chain\n"
                  "file and the public keys, or check the end mark and checksum of this file\n"
                  "of Redis commands. It needs no server and no secret key")
      .not_empty()
      .excludes(data)
      .excludes(snapshot)
      .excludes(out)
      .excludes(key_by_key)
      .excludes(never_stale);
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
