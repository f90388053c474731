#include "steward/client.h"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <future>
#include <thread>
#include <utility>

#include "crypto/group_keys.h"
#include "gateway/connection/packer.h"
#include "gateway/resp.h"
#include "gateway/socket/asio_host.h"
#include "library/watches.h"
#include "process/backend.h"
#include "service/commands/command_table.h"
#include "service/exchange/exchange.h"

namespace steward {
namespace {

constexpr std::size_t kMostPackedBytes = 8 << 10;

// It returns null for a value that is no list.
const kv::Values* elements_of(const kv::Value& value) {
  if (value.has_map()) return &value.map();
  if (value.has_set()) return &value.set();
  if (value.has_pairs()) return &value.pairs();
  if (value.has_listed_map()) return &value.listed_map();
  return value.has_array() ? &value.array() : nullptr;
}

CommandReply reply_of(const kv::Value& value) {
  using Kind = CommandReply::Kind;
  if (value.has_simple()) return {.kind = Kind::kText, .text = value.simple()};
  if (value.has_bulk()) return {.kind = Kind::kText, .text = value.bulk()};
  if (value.has_real()) return {.kind = Kind::kText, .text = value.real()};
  if (value.has_integer()) return {.kind = Kind::kInteger, .integer = value.integer()};
  const kv::Values* const elements = elements_of(value);
  if (elements == nullptr) return {};
  CommandReply reply{.kind = Kind::kList};
  for (const kv::Value& one : elements->values()) reply.list.push_back(reply_of(one));
  return reply;
}

Result<CommandReply> decode_reply(const kv::Response& response) {
  if (response.values_size() != 1) {
    return bad_input("ERR this cluster runs another service than the key-value store");
  }
  if (response.values(0).has_error()) return bad_input(response.values(0).error());
  return reply_of(response.values(0));
}

crypto::Unlock unlock_with(const std::string& file) {
  return [file](const std::string& path, crypto::SecretKind kind) -> Result<crypto::FileSecretPtr> {
    if (file.empty())
      return Error{ErrorCode::kPermission, path + " is protected: name a secret_file"};
    return kind == crypto::SecretKind::kKeyfile ? crypto::read_keyfile(file)
                                                : crypto::read_passphrase_file(file);
  };
}

}  // namespace

// All but post() and wait_for() on its own thread.
class Client::Impl {
 public:
  explicit Impl(bool local_reads) : local_reads_(local_reads) {}

  Status start(connect::ClusterBackendOptions options) {
    deadline_ = options.deadline;
    auto backend = connect::ClusterBackend::open(context_, std::move(options));
    if (!backend) return backend.error();
    backend_ = std::move(*backend);
    packer_ = std::make_shared<gateway::Packer>(host_, *backend_, seen_);
    watches_ = std::make_unique<Watches>(host_, *backend_, seen_, provenance_);
    thread_ = std::thread([this] {
      const auto work = boost::asio::make_work_guard(context_);
      while (open_ > 0) context_.run_one();
    });
    return {};
  }

  ~Impl() {
    if (!thread_.joinable()) return;
    boost::asio::post(context_, [this] {
      watches_->cancel_all();
      --open_;
    });
    thread_.join();
  }

  template <class Work>
  void post(Work work) {
    ++open_;
    boost::asio::post(context_, [this, work = std::move(work)]() mutable {
      work(*this);
      --open_;
    });
  }

  template <class Value, class Begin>
  Result<Value> wait_for(const Begin& begin) {
    if (context_.get_executor().running_in_this_thread()) {
      return bad_input("a callback cannot wait for a request: give that a callback, too");
    }
    const auto promise = std::make_shared<std::promise<Result<Value>>>();
    auto future = promise->get_future();
    begin([promise](Result<Value> result) { promise->set_value(std::move(result)); });
    return future.get();
  }

  void ask(gateway::Packer::Kind kind, Bytes payload, Done<Bytes> done) {
    if (payload.size() > gateway::kMaxRequestCost) {
      return done(Error{ErrorCode::kTooLarge, "a request has at most 1,984 KiB"});
    }
    kind.is_linearizable = !kind.update && !local_reads_;
    ++open_;
    auto answered = [this, done = std::move(done)](Result<connect::Answer> answer) {
      if (answer) seen_ = std::max(seen_, answer->sequence);
      done(answer ? Result<Bytes>(std::move(answer->result)) : answer.error());
      --open_;
    };
    if (payload.size() > kMostPackedBytes)
      return packer_->send_alone(kind, std::move(payload), std::move(answered));
    packer_->add(kind, std::move(payload), std::move(answered));
  }

  // A user's service would give such a key an empty result, which could pass for its answer.
  void ask_service(gateway::Packer::Kind kind, Bytes payload, Done<Bytes> done) {
    const connect::ClusterBackendOptions& own = backend_->options();
    if (!own.directory->needs_approval(own.signer->public_key())) {
      return ask(kind, std::move(payload), std::move(done));
    }
    done(Error{ErrorCode::kPermission,
               "this key is one of several required operators, and has no right to data: use a "
               "client's key, or `steward run --payload`"});
  }

  void command(std::vector<Bytes> words, Done<CommandReply> done) {
    kv::Command command;
    for (Bytes& word : words) command.add_args(std::move(word));
    const kv::CheckedCommand checked = kv::check(command);
    if (!checked.is_valid()) return done(bad_input(checked.error()));
    const auto pending = std::make_shared<PendingCommand>(*this, std::move(done));
    pending->exchange.add(checked.spec(), std::move(command));
    attempt(pending);
  }

  Watches& watches() { return *watches_; }

 private:
  // A command that may have to be repeated because servers stop before it.
  struct PendingCommand {
    PendingCommand(Impl& client, Done<CommandReply> then)
        : exchange(kv::Exchange::Style::kLibrary, client.clock_, client.provenance_),
          done(std::move(then)) {}
    kv::Exchange exchange;
    gateway::Host::Timer timer;
    Done<CommandReply> done;
    std::chrono::steady_clock::time_point begun = std::chrono::steady_clock::now();
  };

  void attempt(const std::shared_ptr<PendingCommand>& pending) {
    const kv::Route route{pending->exchange.writes(), backend_->keeps_graph().value_or(false)};
    kv::Exchange::Attempt next = pending->exchange.next(route, host_.wall_clock());
    if (next.pause == 0ms) return send(pending, std::move(next));
    ++open_;
    pending->timer = host_.after(next.pause, [this, pending, next] {
      send(pending, next);
      --open_;
    });
  }

  void send(const std::shared_ptr<PendingCommand>& pending, kv::Exchange::Attempt next) {
    // A script that may only read is ordered too, but must not displace the results of writes.
    const bool only_reads = pending->exchange.spec_of(0).flags.has(kv::Flag::kReadOnly);
    const gateway::Packer::Kind kind{.update = next.update,
                                     .is_ordered_read = next.update && only_reads};
    ask(kind, std::move(next.payload), [this, pending](const Result<Bytes>& result) {
      result ? take(pending, *result) : pending->done(result.error());
    });
  }

  void take(const std::shared_ptr<PendingCommand>& pending, const Bytes& result) {
    using Progress = kv::Exchange::Progress;
    kv::Response response;
    const auto progress = pending->exchange.take(result, host_.wall_clock(), response);
    if (!progress) return pending->done(progress.error());
    if (*progress == Progress::kSenseless) return pending->done(decode_reply({}));
    if (*progress == Progress::kDone) return pending->done(decode_reply(response));
    if (const kv::RequestTiming& timing = pending->exchange.timing(); timing.has_given_up()) {
      return pending->done(Error{ErrorCode::kUnavailable, timing.why("client")});
    }
    const bool is_late = std::chrono::steady_clock::now() - pending->begun >= deadline_;
    if (*progress != Progress::kAwaitsBudget || !is_late) return attempt(pending);
    pending->done(
        Error{ErrorCode::kUnavailable,
              "nothing was done, because other requests of this client's key used up its "
              "budget of work until the deadline: send fewer at once, or use another key"});
  }

  const bool local_reads_;
  boost::asio::io_context context_{1};
  gateway::AsioHost host_{context_};
  std::unique_ptr<connect::ClusterBackend> backend_;
  Sequence seen_ = 0;
  Duration deadline_{};
  std::shared_ptr<gateway::Packer> packer_;
  audit::Provenance provenance_;
  std::unique_ptr<Watches> watches_;
  kv::SenderClock clock_{host_.random()};
  std::atomic<std::size_t> open_ = 1;  // requests, and the owner
  std::thread thread_;
};

Result<Client> Client::open(const ClientOptions& options) {
  const crypto::GroupKeysScope group_keys(options.group_keys);
  const auto own = process::load_client(options.cluster, options.keys, options.name,
                                        unlock_with(options.secret_file));
  if (!own) return own.error();
  const auto site = process::find_client_site(own->chain, std::to_string(options.site));
  if (!site) return bad_input(options.cluster + " has no site " + std::to_string(options.site));
  auto backend = process::backend_of(*own, site->id);
  backend.deadline = options.deadline;
  auto impl = std::make_unique<Impl>(options.local_reads);
  if (Status started = impl->start(std::move(backend)); !started) return started.error();
  return Client(std::move(impl));
}

Client::Client(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Client::Client(Client&&) noexcept = default;
Client& Client::operator=(Client&&) noexcept = default;
Client::~Client() = default;

void Client::submit(Bytes payload, Done<Bytes> done) {
  impl_->post([payload = std::move(payload), done = std::move(done)](Impl& impl) mutable {
    impl.ask_service({.update = true}, std::move(payload), std::move(done));
  });
}

void Client::query(Bytes payload, Done<Bytes> done) {
  impl_->post([payload = std::move(payload), done = std::move(done)](Impl& impl) mutable {
    impl.ask_service({.update = false}, std::move(payload), std::move(done));
  });
}

void Client::command(std::vector<Bytes> words, Done<CommandReply> done) {
  impl_->post([words = std::move(words), done = std::move(done)](Impl& impl) mutable {
    impl.command(std::move(words), std::move(done));
  });
}

Result<Bytes> Client::submit(Bytes payload) {
  return impl_->wait_for<Bytes>([&](auto done) { submit(std::move(payload), done); });
}

Result<Bytes> Client::query(Bytes payload) {
  return impl_->wait_for<Bytes>([&](auto done) { query(std::move(payload), done); });
}

Result<CommandReply> Client::command(std::vector<Bytes> words) {
  return impl_->wait_for<CommandReply>([&](auto done) { command(std::move(words), done); });
}

Result<Watch> Client::watch(Bytes prefix, Watch::Callback callback,
                            std::optional<std::uint64_t> from) {
  if (!callback) return bad_input("a watch needs a callback");
  auto state = impl_->wait_for<std::shared_ptr<WatchState>>([&](auto done) {
    impl_->post([&, done](Impl& impl) {
      impl.watches().add(std::move(prefix), std::move(callback), from, done);
    });
  });
  if (!state) return state.error();
  return Watch(std::move(*state));
}

}  // namespace steward
