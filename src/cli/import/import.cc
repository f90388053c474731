// `steward import`: copies the keys of a running Redis, or of a file of commands, into the cluster.
#include <fmt/core.h>

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "cli/acl/typed_rule.h"
#include "cli/client/site_client.h"
#include "cli/commands.h"
#include "cli/import/check.h"
#include "cli/import/comparison.h"
#include "cli/import/copy.h"
#include "cli/import/file_source.h"
#include "cli/import/redis_source.h"
#include "config/units.h"
#include "process/exit_code.h"
#include "process/output.h"

namespace steward::cli {
namespace {

using importing::Source;
using importing::Tally;
using importing::Target;

constexpr const char* kImportHelp =
    "Copy the keys of a Redis server, or of a backup, into the cluster.\n"
    "  steward import redis://10.0.0.5:6379       a running Redis or Valkey\n"
    "  steward import rediss://USER@HOST:PORT --password-file FILE\n"
    "  steward import backup.resp                 a file of `steward backup --out`\n"
    "  steward import appendonlydir               a rewritten append-only file\n"
    "Stop the source's writers first. The command checks the whole source, and names\n"
    "what cannot be imported before it copies anything. It then copies strings,\n"
    "hashes, sets, lists and sorted sets with their deadlines. At the end it compares\n"
    "both sides, and fails if the source has changed or evicted keys. It refuses a\n"
    "backup that is cut or damaged, and a server so full that reading could make it\n"
    "evict keys. It replaces keys of the same names, each only by a complete copy,\n"
    "and leaves other keys alone. Repeat it after an error or interruption. For an\n"
    "RDB file, it says how to serve that with redis-server. `steward acl load`\n"
    "imports users.";

struct ImportFlags {
  SiteClientOptions client;
  std::string source;
  std::optional<std::uint64_t> database;
  std::string password_file;
  importing::RedisOptions redis;
  std::string timeout = "60s";
  bool only_checks = false;
  bool allows_incomplete = false;
};

Result<std::optional<Bytes>> source_password(const ImportFlags& flags) {
  if (flags.password_file.empty()) {
    const char* const password = ::secure_getenv("REDISCLI_AUTH");
    return password != nullptr && *password != '\0' ? std::optional<Bytes>(password) : std::nullopt;
  }
  const auto password = read_user_password(flags.password_file);
  if (!password) return password.error();
  return std::optional<Bytes>(*password);
}

// A mistyped address must not be quoted as the name of a file, because it may hold a password.
bool is_address(const std::string& source) {
  std::error_code ignored;
  return source.find("://") != std::string::npos ||
         (source.find(':') < source.find('/') && !std::filesystem::exists(source, ignored));
}

Result<std::unique_ptr<Source>> open_source(const ImportFlags& flags, Duration timeout) {
  if (!is_address(flags.source)) {
    return importing::open_file_source(flags.source, {flags.database}, flags.allows_incomplete);
  }
  const auto password = source_password(flags);
  if (!password) return password.error();
  const auto address = importing::parse_redis_address(flags.source, *password);
  if (!address) return address.error();
  importing::RedisOptions options = flags.redis;
  if (!address->uses_tls && !(options.authority.empty() && options.certificate.empty())) {
    return bad_input("--tls-ca and --tls-cert need an address that begins with rediss://");
  }
  if (flags.database && address->database && flags.database != address->database) {
    return bad_input("the address and --database name different databases: omit one of them");
  }
  options.address = *address;
  if (flags.database) options.address.database = flags.database;
  options.timeout = timeout;
  return importing::open_redis_source(options, flags.allows_incomplete);
}

class Stopwatch {
 public:
  void report(const char* step, const Tally& tally) {
    const auto now = std::chrono::steady_clock::now();
    const std::chrono::duration<double> taken = now - std::exchange(begun_, now);
    process::remark("{} {} keys ({:.1f} MB) in {:.2f} s\n", step, tally.keys(),
                    static_cast<double>(tally.bytes()) / 1e6, taken.count());
  }

 private:
  std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
};

Status import_keys(Source& source, Target& target, bool only_checks) {
  if (Status usable = importing::check_target(target); !usable) return usable;
  Stopwatch stopwatch;
  const auto list = [only_checks](const Bytes& name) {
    if (only_checks) fmt::print("would replace {}\n", importing::in_quotes(name));
  };
  const auto checked = importing::check_source(source, target, list);
  if (!checked) return checked.error();
  stopwatch.report("checked", *checked);
  if (only_checks) {
    Status room = importing::check_room(source, target, *checked);
    if (room) fmt::print("{} keys can be imported. Nothing was written.\n", checked->keys());
    return room;
  }
  std::uint64_t matching = 0;
  const auto compare = [&](const Tally& written) -> Status {
    stopwatch.report("copied", written);
    const auto compared = importing::compare_sides(source, target, written);
    if (!compared) return compared.error();
    stopwatch.report("compared", *compared);
    matching = compared->keys();
    return {};
  };
  const auto copied = importing::copy_source(source, target, *checked, compare);
  if (!copied) {
    if (importing::is_unanswered(copied.error())) {
      process::remark("the import is incomplete, and it is safe to repeat it\n");
    }
    return copied.error();
  }
  // A confined client may not count the keys.
  const auto all = target.run({importing::command_of({"DBSIZE"})});
  if (all && std::cmp_greater(all->values(0).integer(), copied->keys())) {
    process::remark("the cluster also holds {} keys that the source does not have\n",
                    static_cast<std::uint64_t>(all->values(0).integer()) - copied->keys());
  }
  fmt::print("{} keys are imported, {}.\n", matching,
             source.is_verified() ? "and match the source"
                                  : "but the import cannot verify that nothing is missing");
  return {};
}

Status run_import(const ImportFlags& flags) {
  const auto timeout = config::parse_duration(flags.timeout);
  if (!timeout || *timeout < 1s || *timeout > std::chrono::hours(24)) {
    return bad_input("--timeout needs a duration from 1s to 24h, such as 90s or 5min");
  }
  auto options = backend_of(flags.client);
  if (!options) return options.error();
  options->deadline = *timeout;
  (void)std::signal(SIGPIPE, SIG_IGN);
  const auto source = open_source(flags, *timeout);
  if (!source) return source.error();
  boost::asio::io_context context;
  const auto backend = connect::ClusterBackend::open(context, *std::move(options));
  if (!backend) return backend.error();
  Target target(**backend, [&context](bool waits) {
    context.restart();
    waits ? context.run_one() : context.poll();
  });
  return import_keys(**source, target, flags.only_checks);
}

}  // namespace

void add_import(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<ImportFlags>();
  const process::Verb verb = app.add_subcommand("import", kImportHelp);
  add_site_client_options(verb, flags->client);
  verb.add_option("source", flags->source,
                  "redis[s]://[USER@]HOST[:PORT][/DATABASE], a file of commands, or the\n"
                  "folder or manifest of an append-only file")
      .required()
      .not_empty();
  verb.add_option("--database", flags->database,
                  "Import this database of the source, and leave out the others. Without\n"
                  "it, only database 0 may have keys");
  verb.add_flag("--check", flags->only_checks,
                "Only check the source and the room, and list the keys that an import\n"
                "would replace. It writes nothing, and the source's writers may keep\n"
                "running");
  verb.add_flag("--allow-incomplete", flags->allows_incomplete,
                "Accept a copy that may lack keys or writes: from a backup that is cut or\n"
                "damaged, from a replica without its primary, or from a server whose\n"
                "INFO cannot show that it is unchanged");
  verb.add_flag("--risk-evictions", flags->redis.risks_evictions,
                "Read a collection in small pages although it may not fit into the free\n"
                "memory of a source that evicts keys. A huge member can then cost the\n"
                "source keys, even with --check, and the command fails. It is safer to\n"
                "set the source's maxmemory-policy to noeviction");
  verb.add_option("--password-file", flags->password_file,
                  "File whose only line is the source's password. Without it, the\n"
                  "variable REDISCLI_AUTH applies")
      .not_empty();
  verb.add_option("--tls-ca", flags->redis.authority,
                  "File with the authority of the source's certificate (PEM). Without it,\n"
                  "the system's authorities apply")
      .not_empty();
  const process::Option certificate =
      verb.add_option("--tls-cert", flags->redis.certificate,
                      "File with a client certificate for the source (PEM)")
          .not_empty();
  certificate.needs(verb.add_option("--tls-key", flags->redis.key,
                                    "File with the private key for --tls-cert (PEM)")
                        .not_empty()
                        .needs(certificate));
  verb.add_flag("--shard", flags->redis.is_shard,
                "Accept a primary node of a Redis Cluster, and import only its keys");
  verb.add_option("--timeout", flags->timeout,
                  "How long to wait for each answer of the source or the cluster")
      .show_default();
  verb.callback([flags, &exit_code] {
    const Status done = run_import(*flags);
    exit_code = done ? process::kExitOk : process::report(done.error());
  });
}

}  // namespace steward::cli
