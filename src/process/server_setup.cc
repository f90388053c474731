#include "process/server_setup.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>

#include "common/log.h"
#include "config/address.h"
#include "config/rules.h"
#include "config/units.h"
#include "process/cluster_keys.h"
#include "process/exit_code.h"
#include "process/monitoring.h"
#include "process/options.h"
#include "process/store_kind.h"
#include "runtime/server_host.h"
#include "runtime/store_claim.h"
#include "steward/cluster_config.h"
#include "storage/file_tape.h"
#include "storage/rocks_store.h"
#include "storage/set_aside.h"
#include "storage/store_marker.h"

namespace steward::process {
namespace {

// A disk that damages everything must not make the server spin.
constexpr Duration kShortestRun = 1s;

Result<ServerId> check_id(const ClusterConfig& config, const ServerFlags& flags, const Role& role) {
  if (Status site = check_site(config, flags.site); !site) return site.error();
  const std::size_t servers = config.sites[flags.site].members();
  if (flags.server >= servers) {
    return bad_input(fmt::format("--server {}: site {} has servers 0 to {}", flags.server,
                                 config.sites[flags.site].name, servers - 1));
  }
  const ServerId id{flags.site, flags.server};
  if (config.sites[id.site].is_trusted_node(id.server) == role.is_trusted_node) return id;
  return bad_input(
      role.is_trusted_node
          ? fmt::format("server {} is no trusted node: start it with `steward server`",
                        to_string(id))
          : fmt::format(
                "server {} is a trusted node: start it with `steward-trusted` and the same options",
                to_string(id)));
}

// Somebody else's lock is kUnavailable to the store, but no connection that could not be made.
Result<std::unique_ptr<storage::RocksStore>> open_store(const std::string& path) {
  auto store = storage::RocksStore::open(path);
  if (!store && store.error().code == ErrorCode::kUnavailable) {
    return Error{ErrorCode::kIo, store.error().message};
  }
  return store;
}

Result<ServerConfig> parse_listen(const std::string& text, std::uint16_t own_port) {
  const ServerConfig address = config::parse_endpoint(text).value_or(
      config::parse_endpoint(text + ":" + std::to_string(own_port))
          .value_or(ServerConfig{text, own_port}));
  if (address.port == 0) return bad_input("--listen " + text + ": give a port from 1 to 65535");
  if (const auto reason = config::why_malformed(address.host))
    return bad_input("--listen: " + *reason);
  return address;
}

Result<runtime::ServerHostOptions> prepare(const ServerFlags& flags, const ClusterConfig& config,
                                           const crypto::Unlock& unlock, const Role& role) {
  runtime::ServerHostOptions options;
  const auto cache = config::parse_size(flags.cache);
  if (!cache) return bad_input("--cache " + flags.cache + " is no size: write 256MiB, or 2GiB");
  options.records.cache_bytes = *cache;
  const auto scrub_interval = config::parse_duration(flags.scrub_interval);
  if (!scrub_interval || *scrub_interval < 1s || *scrub_interval > std::chrono::hours(8760)) {
    return bad_input("--scrub-interval " + flags.scrub_interval +
                     " is no time from 1s to 8760h: write 30min, or 24h");
  }
  options.records.scrub_interval = *scrub_interval;
  const auto id = check_id(config, flags, role);
  if (!id) return id.error();
  if (!flags.listen.empty()) {
    const auto listen = parse_listen(flags.listen, config.sites[id->site].member(id->server).port);
    if (!listen) return listen.error();
    options.listen = *listen;
  }
  auto own = load_server_of(config, flags.keys, *id, unlock);
  if (!own) return own.error();
  options.config = config;
  options.self = *id;
  options.seed = Bytes(own->keys.signer->copy_secret_seed().view());
  options.signer = std::move(own->keys.signer);
  options.site_key_share = std::move(own->keys.site_share);
  options.replace_share = [file = own->keys.share_file](const crypto::SecretBytes& share) {
    return file->replace(share);
  };
  options.directory = std::make_shared<crypto::KeyDirectory>(std::move(own->cluster.directory));
  role.equip(options);
  options.restored = flags.restored;
  options.verify_threads = flags.threads;
  return options;
}

// How many members of its site hold what this one holds, including itself.
std::size_t copies_in_site(const ClusterConfig& config, const ServerFlags& flags) {
  const SiteConfig& site = config.sites[flags.site];
  return site.is_executor(flags.server) ? site.executors.size() : site.servers.size();
}

// Damaged data ends with what to do about it, in the same line.
Error with_advice(Error error, std::size_t servers) {
  if (error.code != ErrorCode::kCorrupt) return error;
  error.message += servers == 1
                       ? "; its site has no other server that could give it back, so that it "
                         "cannot be repaired: see docs/recovery.md"
                       : "; look after the disk, then start the server with --repair: that moves "
                         "its files aside and fetches everything from the site's other servers";
  return error;
}

// All but the records is read and checked before the server says anything else, which may take a
// while.
void announce_reading(const std::string& data) {
  constexpr std::uintmax_t kMuch = 256 << 20;
  std::error_code none;
  if (!std::filesystem::exists(data + "/" + storage::StoreMarker::kName, none)) return;
  std::uintmax_t bytes = 0;
  std::error_code failed;
  std::filesystem::directory_iterator file(data, failed);
  for (; !failed && file != std::filesystem::directory_iterator(); file.increment(failed)) {
    if (file->path().extension() == storage::FileTape::kSuffix) continue;
    std::error_code gone;
    if (const auto size = file->file_size(gone); !gone) bytes += size;
  }
  if (bytes > kMuch) log::info("reading {} MiB of data in {}", bytes >> 20, data);
}

using Host = std::unique_ptr<runtime::ServerHost>;

Result<Host> start_host(const ServerFlags& flags, runtime::ServerHostOptions options) {
  const std::size_t servers = copies_in_site(options.config, flags);
  announce_reading(flags.data);
  auto store = open_store(flags.data);
  if (!store) return with_advice(store.error(), servers);
  const auto archive = (*store)->scan(kArchiveRecord);
  if (!archive) return with_advice(archive.error(), servers);
  if (!archive->empty()) {
    return bad_input(flags.data + " is an archive of `steward graph`, and no server's data");
  }
  const crypto::Digest cluster = options.directory->cluster_id();
  const ServerId self = options.self;
  const Status ours =
      runtime::claim_store(**store, flags.data, options.config, cluster.view(), self);
  if (!ours) return ours.error();
  options.store = std::move(*store);
  options.folder = flags.data;
  auto host = runtime::ServerHost::start(std::move(options));
  if (!host) return with_advice(host.error(), servers);
  return host;
}

// In a directory without the damaged files the server knows that it has forgotten
// what it promised, and does not vote until the others have readmitted it.
Status put_aside(const ServerFlags& flags, const Error& why) {
  const auto aside = storage::set_aside(flags.data);
  if (!aside) return aside.error();
  log::warning("{}", why.message);
  log::warning("repairing: the damaged data is now in {}; remove it when nobody needs it any more",
               *aside);
  return {};
}

// One run of the server, from opening its store until it stops or has to open the store again.
class Run {
 public:
  Run(const ServerFlags& flags, const ClusterConfig& config, const crypto::Unlock& unlock,
      const Role& role, monitor::Endpoint* endpoint)
      : flags_(flags), config_(config), unlock_(unlock), role_(role), endpoint_(endpoint) {}

  // The exit code, or nullopt if the server has met damage that another run may repair.
  std::optional<int> go() {
    auto host = start();
    const bool damaged = !host && host.error().code == ErrorCode::kCorrupt;
    if (damaged && flags_.repair && copies_in_site(config_, flags_) > 1) {
      if (Status aside = put_aside(flags_, host.error()); !aside) return report(aside.error());
      host = start();
    }
    if (!host) return exit_code_after(host.error().code, report(host.error()));
    log::info("steward {} of cluster {} is listening on {}, data in {}", STEWARD_VERSION,
              config_.name, (*host)->addresses(), flags_.data);
    // Only a new cluster is refused for this: an existing one may work on a single machine.
    if (const auto bad = config::find_bad_address(config_)) {
      log::warning("{}: key '{}': {}", flags_.cluster, bad->key, bad->reason);
    }
    say_ready();
    const bool told_to_stop = wait_for_stop_signal();
    if (endpoint_ != nullptr) endpoint_->pages().announce_stop(monitor::Pages::Clock::now());
    host->reset();
    if (!told_to_stop && failure_ == ErrorCode::kCorrupt) {
      if (config_.sites.size() > 1 || copies_in_site(config_, flags_) > 1) {
        log::warning("loading the state again");
        if (endpoint_ != nullptr) endpoint_->pages().withdraw();
        return std::nullopt;
      }
      log::error(
          "no other server could give the records back: restore a backup (docs/recovery.md)");
    }
    log::info("stopped");
    return failure_ ? exit_code_after(*failure_, kExitError) : kExitOk;
  }

 private:
  int exit_code_after(ErrorCode failure, int usual) const {
    return failure == ErrorCode::kCorrupt ? static_cast<int>(flags_.damage_exit_code) : usual;
  }

  Result<Host> start() {
    auto options = prepare(flags_, config_, unlock_, role_);
    if (!options) return options.error();
    options->on_fatal = [this](const Error& error) {
      failure_ = error.code;
      stop_waiting();
    };
    if (endpoint_ != nullptr) publish_on(endpoint_->pages(), flags_.data, *options);
    return start_host(flags_, std::move(*options));
  }

  const ServerFlags& flags_;
  const ClusterConfig& config_;
  const crypto::Unlock& unlock_;
  const Role& role_;
  monitor::Endpoint* const endpoint_;  // null without --http
  std::optional<ErrorCode> failure_;   // set by a thread of the host, and read when that has ended
};

}  // namespace

void add_node_options(Verb verb, ServerFlags& flags, bool is_trusted_node) {
  add_cluster_option(verb, flags.cluster);
  add_site_option(verb, flags.cluster, flags.site, "The server's site").required();
  add_server_option(verb, flags.cluster, flags.site, flags.server, "The server to run").required();
  add_keys_option(verb, flags.keys, [&flags, is_trusted_node] {
    return installed_server_keys({flags.site, flags.server}, is_trusted_node);
  });
  add_unlock_options(verb, flags.unlock);
  verb.add_option("--listen", flags.listen,
                  "Listen on this HOST or HOST:PORT, such as 0.0.0.0, instead of the\n"
                  "server's address in the cluster file. Others still connect to that one")
      .not_empty();
  verb.add_option("--data", flags.data,
                  "Directory for the server's write-ahead log and state. It is created\n"
                  "if it does not exist")
      .envname("STEWARD_DATA")
      .required();
  verb.add_flag("--repair", flags.repair,
                "If the write-ahead log is damaged, move the files into a folder inside\n"
                "the data directory and fetch the state from the other servers of the\n"
                "site. Damaged records are repaired without this option");
  verb.add_option("--damage-exit-code", flags.damage_exit_code,
                  "Exit code for damaged data, which a restart does not repair. With a\n"
                  "code of its own, a supervisor can leave the server stopped")
      .envname("STEWARD_DAMAGE_EXIT_CODE")
      .between(1, 125)
      .show_default();
  verb.add_flag("--restored", flags.restored,
                "Declare that the data directory is a copy from an earlier time. The\n"
                "server does not vote until the peers that could know what it has\n"
                "forgotten have answered, or have been declared gone (steward gone)");
  verb.add_option("--threads", flags.threads, "Number of threads that verify signatures")
      .between(1, 64)
      .show_default();
  add_http_option(verb, flags.http);
  add_log_options(verb, flags.log);
}

void add_server_options(Verb verb, ServerFlags& flags) {
  add_node_options(verb, flags, /*is_trusted_node=*/false);
  verb.add_option("--scrub-interval", flags.scrub_interval,
                  "Pause between two checks of all stored records. The first check\n"
                  "begins when the server starts")
      .show_default();
  verb.add_option("--cache", flags.cache,
                  "Size of the memory cache for keys and values, which are all stored\n"
                  "on disk")
      .show_default();
}

int run_host(const ServerFlags& flags, const Role& role) {
  outlive_signals();
  block_stop_signals();
  const ServerId id{flags.site, flags.server};
  const Status logging = open_log(flags.log, "server " + to_string(id));
  if (!logging) return report(logging.error());
  // All runs share these, so that none asks for a passphrase again or meets an edited cluster file.
  const auto config = load_cluster_config(flags.cluster);
  if (!config) return report(config.error());
  const crypto::Unlock unlock = make_unlock(flags.unlock);
  if (const auto known = check_id(*config, flags, role); !known) return report(known.error());
  // It outlasts the runs, and answers probes while they read their data.
  const auto endpoint = open_endpoint(flags.http, *config, id);
  if (!endpoint) return report(endpoint.error());
  while (true) {
    const auto begun = std::chrono::steady_clock::now();
    const auto exit_code = Run(flags, *config, unlock, role, endpoint->get()).go();
    if (exit_code) return *exit_code;
    std::this_thread::sleep_until(begun + kShortestRun);
  }
}

}  // namespace steward::process
