#include "process/server_setup.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <thread>

#include "common/log.h"
#include "config/address.h"
#include "config/cluster_file.h"
#include "config/rules.h"
#include "config/units.h"
#include "crypto/fingerprint.h"
#include "process/chain_file.h"
#include "process/exit_code.h"
#include "process/handover.h"
#include "process/monitor/status_counters.h"
#include "process/monitoring.h"
#include "process/options.h"
#include "process/own_server.h"
#include "process/own_store.h"
#include "process/server_names.h"
#include "process/server_number.h"
#include "process/server_pools.h"
#include "process/stop_deadline.h"
#include "process/supervised_server.h"
#include "server/replica/epoch/store_admission.h"
#include "server/replica/process_memory.h"
#include "server/runtime/server_host.h"
#include "steward/cluster_config.h"

namespace steward::process {
namespace {

// A disk that damages everything must not make the server spin.
constexpr Duration kShortestRun = 1s;
// Opening or closing the store and writing to the log can hang, and nothing else watches them.
constexpr Duration kLongestStop = 60s;
constexpr Duration kInvitationPause = 1s;
// The watch over stuck work needs this long to see that the disk works again.
constexpr Duration kPauseAfterRepair = 2s;
constexpr const char* kUnsavedSteps = "the disk has not confirmed this server's last steps";

Status check_role(const std::string& server, bool is_trusted_node, const Role& role) {
  if (is_trusted_node == role.is_trusted_node) return {};
  return bad_input(
      role.is_trusted_node
          ? fmt::format("server {} is no trusted node: start it with `steward server`", server)
          : fmt::format(
                "server {} is a trusted node: start it with `steward-trusted` and the same options",
                server));
}

// Whether this program and its options are meant for the server whose key it has.
Status check_self(const ServerFlags& flags, const OwnServer& own, const Role& role) {
  const std::optional<epochs::Seat> seat = own.seat();
  Status named = check_own_name(flags.typed, own.key(), own.identity.id, seat);
  if (!named || !seat) return named;
  const epochs::Member self = seat->epoch->member(seat->id);
  return check_role(self.label(), self.role == epochs::Role::kTrustedNode, role);
}

// Returns nullopt if --server is a permanent name.
std::optional<ServerId> typed_id(const ServerFlags& flags) {
  if (flags.typed.is_name) return server_number(flags.typed.server);
  return ServerId{flags.site, flags.server};
}

// A new key does not tell the name of its site, which the server learns when a change adds it.
std::string name_in_log(const ServerFlags& flags, const OwnServer& own) {
  if (const auto seat = own.seat()) return "server " + seat->epoch->member(seat->id).name();
  return "server " + (typed_id(flags) ? crypto::server_name("?", own.key()) : flags.typed.server);
}

Status check_id(const ClusterConfig& config, const ServerFolder& folder, const Role& role) {
  if (has_joining_key(folder.path, folder.id)) return {};
  if (Status known = check_site(config, folder.id.site); !known) return known;
  const SiteConfig& site = config.sites[folder.id.site];
  if (folder.id.server >= site.members()) {
    return bad_input(fmt::format("--server {}: site {} has servers 0 to {}", folder.id.server,
                                 site.name, site.members() - 1));
  }
  return check_role(to_string(folder.id), site.is_trusted_node(folder.id.server), role);
}

Result<ServerFolder> find_own_keys(const ClusterConfig& config, const ServerFlags& flags,
                                   const Role& role, const crypto::Unlock& unlock) {
  const std::optional<ServerId> id = typed_id(flags);
  if (!id) {
    auto folder = find_named_folder(flags.keys, flags.typed.server, unlock);
    return folder ? folder : advise_on_installed_keys(folder.error(), flags.keys);
  }
  ServerFolder folder{flags.keys, *id};
  if (Status known = check_id(config, folder, role); !known) return known.error();
  return folder;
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

Result<runtime::ServerHostOptions> read_flags(const ServerFlags& flags) {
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
  // A mistake in it is reported before the data is opened.
  if (const auto listen = parse_listen(flags.listen, 1); !flags.listen.empty() && !listen) {
    return listen.error();
  }
  size_pools(flags.threads, options);
  options.is_frozen = flags.frozen;
  return options;
}

Status take_seat(const ServerFlags& flags, const OwnServer& own, const crypto::Unlock& unlock,
                 runtime::ServerHostOptions& options) {
  const epochs::Seat seat = own.seat().value();
  options.config = seat.epoch->config;
  options.self = seat.id;
  options.directory = seat.epoch->keys;
  options.chain = own.chain;
  if (own.invitation) options.invitation = own.invitation->signed_change;
  options.seed = Bytes(own.identity.signer->copy_secret_seed().view());
  options.signer = crypto::Ed25519Signer::from_seed(options.seed).value();
  if (!flags.listen.empty()) {
    options.listen = parse_listen(flags.listen, seat.epoch->member(seat.id).address.port).value();
  }
  if (!seat.is_current) return {};
  auto share = load_share(own, *seat.epoch, unlock);
  if (!share && seat.epoch->number > 0) {
    return Error{share.error().code,
                 share.error().message +
                     "; a change that gives a site a new key writes the shares to --out"};
  }
  if (!share) return share.error();
  options.site_key_share = std::move(share->share);
  options.replace_share = [file = share->file](const crypto::SecretBytes& renewed) {
    return file->replace(renewed);
  };
  return {};
}

// Whether this process would have its key share and its address in the next epoch.
Status check_next(const ServerFlags& flags, const OwnServer& own, const epochs::Epoch& next,
                  const crypto::Unlock& unlock) {
  const auto id = next.keys->find_server(own.key());
  if (!id) return bad_input("is no member after this change");
  const auto share = load_share(own, next, unlock);
  if (!share) return bad_input("lacks its share of the site's new key: " + share.error().message);
  const auto listens_at = [&flags](const ServerConfig& listed) {
    return flags.listen.empty() ? listed : parse_listen(flags.listen, listed.port).value();
  };
  const epochs::Seat seat = own.seat().value();
  const ServerConfig now = listens_at(seat.epoch->member(seat.id).address);
  const ServerConfig then = listens_at(next.member(*id).address);
  if (then.host == now.host && then.port == now.port) return {};
  // On its present port it could be in its own way.
  const Status possible = net::can_listen(then.host, then.port == now.port ? 0 : then.port);
  if (possible) return {};
  return bad_input(
      fmt::format("cannot listen on {}:{}: {}", then.host, then.port, possible.error().message));
}

// How many members of its site hold what this one holds, including itself.
std::size_t copies_in_site(const epochs::Seat& seat) {
  const SiteConfig& site = seat.epoch->config.sites[seat.id.site];
  return site.is_executor(seat.id.server) ? site.executors.size() : site.servers.size();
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

using Host = std::unique_ptr<runtime::ServerHost>;

// Returns false if the process is told to stop while no change adds this server.
Result<bool> find_seat(storage::Store& store, replica::ProcessMemory& memory, OwnServer& own) {
  own.invitation.reset();
  for (std::uint64_t attempts = 0;; ++attempts) {
    auto chain = replica::prepare_store(store, own.chain, own.key(), runtime::draw_nonce(), memory);
    if (!chain) return chain.error();
    if (chain->current().number > own.chain.current().number) own.invitation.reset();
    own.chain = std::move(*chain);
    if (own.seat()) return true;
    if (attempts == 1) {
      log::warning(
          "no member that answers knows this server's key; waiting for a change that adds it");
      say_ready();
    }
    if (attempts > 0 && wait_for_stop_signal(kInvitationPause)) return false;
    ask_for_invitation(own);
  }
}

// A server's process. Each of its runs lasts from opening the store until the server stops, meets
// damage, or has stored a new epoch.
class Process {
 public:
  Process(const ServerFlags& flags, const Role& role, Supervisor& supervisor,
          StopDeadline& deadline, crypto::Unlock unlock, OwnServer own, config::LocalSettings local)
      : flags_(flags),
        role_(role),
        supervisor_(supervisor),
        deadline_(deadline),
        unlock_(std::move(unlock)),
        local_(local),
        own_(std::move(own)) {
    memory_->is_restored = flags.restored;
    if (!flags.restored) return;
    log::warning(
        "remove --restored from the options now, because each start with it costs this server its "
        "vote");
  }

  int go() {
    // It outlasts the runs, and answers probes while they read their data.
    if (const Status opened = open_endpoint(); !opened) return report(opened.error());
    while (true) {
      const auto begun = std::chrono::steady_clock::now();
      failure_.reset();
      deadline_.clear_failure();
      end_ = step::Then::kGoOn;
      if (const auto exit_code = run()) return *exit_code;
      if (endpoint_) endpoint_->pages().withdraw();
      supervisor_.pages().withdraw();
      // The failure and the end of a run may both have asked to stop waiting.
      if (wait_for_stop_signal(Duration(0))) return finish_between_runs();
      if (failure_) std::this_thread::sleep_until(begun + kShortestRun);
    }
  }

 private:
  // The exit code, or nullopt if there has to be another run.
  std::optional<int> run() {
    auto host = start();
    const bool damaged = !host && host.error().code == ErrorCode::kCorrupt;
    if (damaged && flags_.repair && copies() > 1) {
      if (Status aside = put_aside(flags_.data, with_advice(host.error(), copies())); !aside) {
        return report(aside.error());
      }
      host = start();
    }
    if (!host) {
      deadline_.set_failure(exit_code_after(host.error().code, kExitError));
      return exit_code_after(host.error().code, report(with_advice(host.error(), copies())));
    }
    if (*host == nullptr) return finish_between_runs();
    deadline_.set_has_saved_steps(false);
    announce(**host);
    bool told_to_stop = wait_for_stop_signal();
    if (endpoint_) endpoint_->pages().announce_stop(monitor::Pages::Clock::now());
    supervisor_.pages().announce_stop(monitor::Pages::Clock::now());
    while (!told_to_stop && !(*host)->stop_unless_stuck()) told_to_stop = wait_for_stop_signal(1s);
    std::string handover;
    if (told_to_stop) {
      limit_stop();
      handover = hand_over(**host, own_.chain.current().config.timeouts.view_change);
      if (!stop_after_repair(**host)) give_up_on_work((*host)->has_saved_steps());
    }
    deadline_.set_has_saved_steps((*host)->has_saved_steps());
    host->reset();
    if (!handover.empty()) log::info("{}", handover);
    if (!told_to_stop && needs_another_run()) return std::nullopt;
    return finish();
  }

  // A disk that is busy with lost files looks stuck, but an exit would lose them for good.
  bool stop_after_repair(runtime::ServerHost& host) const {
    while (!host.stop_unless_stuck()) {
      if (!deadline_.losses()->is_repairing()) return false;
      log::warning("the server stops only when its lost files have been written again");
      deadline_.await_repair();
      std::this_thread::sleep_for(kPauseAfterRepair);
    }
    return true;
  }

  // It also logs what becomes of damaged records.
  bool needs_another_run() const {
    if (!failure_) return end_ == step::Then::kReopen;
    if (failure_->code != ErrorCode::kCorrupt) return false;
    if (own_.chain.current().config.sites.size() > 1 || copies() > 1) {
      log::warning("loading the state again");
      return true;
    }
    log::error("no other server could give the records back: restore a backup (docs/recovery.md)");
    return false;
  }

  // Says why the last run has ended, and returns the exit code.
  int finish() const {
    const bool is_removed = end_ == step::Then::kRetire;
    if (is_removed) {
      const std::string advice =
          fmt::format("this server has been removed from the cluster; erase {} and {}", own_.folder,
                      flags_.data);
      log::info("{}", advice);
      say_exit_reason(advice);
    }
    log::info("stopped");
    if (!failure_) return is_removed ? static_cast<int>(flags_.removed_exit_code) : kExitOk;
    say_exit_reason(failure_->message);
    return exit_code_after(failure_->code, kExitError);
  }

  int finish_between_runs() const {
    if (deadline_.has_saved_steps()) return kExitOk;
    log::warning("{}", kUnsavedSteps);
    return kExitError;
  }

  void limit_stop() const {
    if (flags_.may_end_process) deadline_.begin();
  }

  // A thread cannot be ended inside a task, and no destructor may run beside it. An exit without
  // destructors is like a crash, which is safe at any moment.
  void give_up_on_work(bool has_saved_steps) const {
    deadline_.set_has_saved_steps(has_saved_steps);
    const int code = deadline_.exit_code();
    if (flags_.may_end_process) exit_soon(code);
    if (!has_saved_steps) log::warning("{}", kUnsavedSteps);
    if (flags_.may_end_process) {
      log::warning("stopped inside work that is stuck");
      std::_Exit(code);
    }
    log::warning("waiting for work that is stuck; it is safe to end this process with SIGKILL");
  }

  void announce(const runtime::ServerHost& host) const {
    const epochs::Seat seat = own_.seat().value();
    const epochs::Epoch& epoch = *seat.epoch;
    log::info("steward {} of cluster {} is listening on {}, data in {}", STEWARD_VERSION,
              epoch.config.name, host.addresses(), flags_.data);
    log::info("{}", describe_pools(flags_.threads));
    if (own_.invitation && !seat.is_current) {
      log::info("fetching the state, to join site {}", epoch.config.sites[seat.id.site].name);
    } else if (epoch.number > 0 && seat.is_current) {
      log::info("this is server {} in epoch {}, whose settings replace those in {}",
                to_string(seat.id), epoch.number, flags_.cluster);
    }
    // The cluster may still work on a single machine.
    if (const auto bad = config::find_bad_address(epoch.config)) {
      log::warning("{}: key '{}': {}", flags_.cluster, bad->key, bad->reason);
    }
    say_ready();
  }

  // A server without a seat has only fetched what others hold.
  std::size_t copies() const { return own_.seat() ? copies_in_site(*own_.seat()) : SIZE_MAX; }

  int exit_code_after(ErrorCode failure, int usual) const {
    if (failure == ErrorCode::kBadInput) return kExitBadInput;  // A restart would not help.
    return failure == ErrorCode::kCorrupt ? static_cast<int>(flags_.damage_exit_code) : usual;
  }

  Status open_endpoint() {
    const auto seat = own_.seat();
    if (endpoint_ || !seat) return {};
    auto opened = process::open_endpoint(flags_.http, *seat);
    if (!opened) return opened.error();
    endpoint_ = std::move(*opened);
    return {};
  }

  // The host is null if the process has been told to stop.
  Result<Host> start() {
    auto options = read_flags(flags_);
    if (!options) return options.error();
    supervisor_.describe(subject_of(own_));
    auto store = open_own_store(flags_.data, own_, deadline_.losses());
    if (!store) return store.error();
    const auto has_seat = find_seat(**store, *memory_, own_);
    if (!has_seat) return has_seat.error();
    if (!*has_seat) {
      limit_stop();
      return Host();
    }
    supervisor_.describe(subject_of(own_));
    if (Status fits = check_self(flags_, own_, role_); !fits) return fits.error();
    // Before the first seat, no other thread writes to the log.
    if (!std::exchange(has_had_seat_, true)) {
      if (Status named = open_log(flags_.log, name_in_log(flags_, own_)); !named)
        return named.error();
    }
    // After the loss of its data, it could otherwise ask only the members of an old epoch.
    if (const Status saved = ChainFiles{flags_.cluster, own_.folder}.save(own_.chain); !saved) {
      log::warning("{}; copy that file here from an operator's machine", saved.error().message);
    }
    // A backup of the key folder then contains the chain. The folder may be read-only.
    (void)save_in_key_folder(own_.folder, own_.chain);
    if (Status taken = take_seat(flags_, own_, unlock_, *options); !taken) return taken.error();
    if (Status opened = open_endpoint(); !opened) return opened.error();
    role_.equip(*options);
    options->store = std::move(*store);
    options->folder = flags_.data;
    options->compresses = local_.compresses();
    options->memory = memory_;
    options->measurements = measurements_;
    options->hears_convicted = flags_.hear_convicted;
    options->on_fatal = [this](const Error& error) {
      failure_ = error;
      deadline_.set_failure(exit_code_after(error.code, kExitError));
      stop_waiting();
    };
    options->on_end = [this](step::Then end) {
      end_ = end;
      stop_waiting();
    };
    options->check_next = [this](const epochs::Epoch& next) {
      return check_next(flags_, own_, next, unlock_);
    };
    if (endpoint_) publish_on(*endpoint_, own_.seat().value(), *options);
    publish_to(supervisor_, *options);
    return runtime::ServerHost::start(std::move(*options));
  }

  const ServerFlags& flags_;
  const Role& role_;
  Supervisor& supervisor_;
  StopDeadline& deadline_;
  const crypto::Unlock unlock_;
  const config::LocalSettings local_;
  const std::shared_ptr<replica::ProcessMemory> memory_ =
      std::make_shared<replica::ProcessMemory>();
  const std::shared_ptr<runtime::Telemetry::Lasting> measurements_ =
      std::make_shared<runtime::Telemetry::Lasting>(monitor::is_status_counter, deadline_.losses());
  OwnServer own_;  // It changes only while no host runs.
  bool has_had_seat_ = own_.seat().has_value();
  std::unique_ptr<monitor::Endpoint> endpoint_;  // null without --http
  // A thread of the host sets these two, and they are read when the host has ended.
  std::optional<Error> failure_;
  step::Then end_ = step::Then::kGoOn;
};

}  // namespace

void add_node_options(Verb verb, ServerFlags& flags, bool is_trusted_node) {
  add_cluster_option(verb, flags.cluster);
  add_site_option(verb, flags.cluster, flags.site, "The server's site", Numbering::kClusterFile);
  add_server_option(verb, flags.cluster, flags.site, flags.server, flags.typed, "The server to run",
                    Numbering::kClusterFile)
      .required();
  require_site_unless_named(verb);
  add_keys_option(verb, flags.keys, [&flags, is_trusted_node] {
    const std::optional<ServerId> id = typed_id(flags);
    return id ? installed_server_keys(*id, is_trusted_node) : std::string(kServiceFolders);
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
  verb.add_option("--removed-exit-code", flags.removed_exit_code,
                  "Exit code of a server that has been removed from the cluster. With a\n"
                  "code of its own, a supervisor can tell that from an ordinary stop")
      .envname("STEWARD_REMOVED_EXIT_CODE")
      .between(0, 125)
      .show_default();
  verb.add_flag("--restored", flags.restored,
                "Declare that the data directory is a copy from an earlier time. The\n"
                "server stays in quarantine until it can recover from a quorum of its\n"
                "site, or until `steward cluster readmit` admits it. Give it for one\n"
                "start only, and not for a complete copy of a stopped server");
  verb.add_option("--threads", flags.threads, kThreadsHelp).between(1, 64);
  add_http_option(verb, flags.http);
  add_log_options(verb, flags.log);
}

void add_server_options(Verb verb, ServerFlags& flags) {
  add_node_options(verb, flags, /*is_trusted_node=*/false);
  verb.add_flag("--hear-convicted", flags.hear_convicted,
                "Accept the messages of peers that this server has proof against. Use\n"
                "it when the site has no quorum without them");
  verb.add_option("--scrub-interval", flags.scrub_interval,
                  "Pause between two checks of all stored records. The first check\n"
                  "begins when the server starts")
      .show_default();
  verb.add_option("--cache", flags.cache,
                  "Size of the memory cache for keys and values, which are all stored\n"
                  "on disk")
      .show_default();
  verb.add_flag("--frozen", flags.frozen,
                "Replay the log, but execute nothing new. This lets you take a snapshot\n"
                "of servers that get stuck in an update (docs/recovery.md)");
}

int run_host(const ServerFlags& flags, const Role& role) {
  outlive_signals();
  block_stop_signals();
  StopDeadline deadline(kLongestStop);
  if (flags.may_end_process) deadline.begin_at_unheard_signal();
  // All runs share these, so that none asks for a passphrase again or meets an edited cluster file.
  const auto file = config::load_cluster_file(flags.cluster);
  if (!file) return report(file.error());
  crypto::Unlock unlock = make_unlock(flags.unlock);
  const auto keys = find_own_keys(file->config, flags, role, unlock);
  if (!keys) return report(keys.error());
  if (const auto options = read_flags(flags); !options) return report(options.error());
  auto own = load_server(file->config, flags.cluster, keys->path, keys->id, unlock);
  if (!own) return report(own.error());
  if (const Status fits = check_self(flags, *own, role); !fits) return report(fits.error());
  const Status logging = open_log(flags.log, name_in_log(flags, *own));
  if (!logging) return report(logging.error());
  if (file->local.compression == config::Compression::kIgnored) {
    log::warning("{}: {}", flags.cluster, config::kIgnoredCompression);
  }
  Supervisor supervisor(subject_of(*own), deadline.losses());
  if (const Status usable = check_data_link(flags.data); !usable) return report(usable.error());
  return Process(flags, role, supervisor, deadline, std::move(unlock), std::move(*own), file->local)
      .go();
}

}  // namespace steward::process
