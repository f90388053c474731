#include "cli/graph/live_graph.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>

#include "cli/actions/action_steps.h"
#include "cli/client/presentable.h"
#include "cli/graph/exported_updates.h"
#include "cli/graph/graph.h"
#include "cli/graph/graph_start.h"
#include "process/cluster_keys.h"
#include "process/options.h"
#include "service/access/rule_table.h"
#include "service/audit/account.h"
#include "service/exchange/exchange.h"
#include "service/request/kv.pb.h"
#include "service/request/shown_key.h"

namespace steward::cli {
namespace {

bool take_prefix(std::string& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.erase(0, prefix.size());
  return true;
}

}  // namespace

class LiveGraph::Impl {
 public:
  Impl(std::unique_ptr<SiteClient> client, crypto::ClusterKeys keys)
      : client_(std::move(client)), keys_(std::move(keys)) {}

  Result<Bytes> order(const Bytes& payload) {
    return client_->needs_approval() ? propose_payload(*client_, payload)
                                     : client_->submit(payload);
  }

  Result<audit::Response> exchange(const audit::Request& request, bool update) {
    const Bytes payload = request.SerializeAsString();
    const auto answer = update ? order(payload) : client_->query(payload);
    if (!answer) return answer.error();
    audit::Response response;
    if (!response.ParseFromString(*answer)) {
      return bad_input("the answer makes no sense: is accountability on in this cluster?");
    }
    if (response.has_error()) {
      const std::string& text = response.error();  // code, blank, sentence
      return bad_input(presentable(text.substr(std::min(text.size(), text.find(' ') + 1))));
    }
    return response;
  }

  Result<audit::Response> read(const std::string& key) {
    kv::Request get;
    get.set_login(kv::key_only_login());
    kv::Command& command = *get.add_commands();
    command.add_args("GET");
    command.add_args(key);
    audit::Request request;
    request.set_service(get.SerializeAsString());
    return exchange(request, false);
  }

  const std::unique_ptr<SiteClient> client_;
  const crypto::ClusterKeys keys_;
};

LiveGraph::LiveGraph(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
LiveGraph::~LiveGraph() = default;

Result<std::unique_ptr<LiveGraph>> LiveGraph::open(const LiveOptions& options) {
  const OperatorOptions& connection = options.connection;
  if (connection.cluster.empty() || connection.keys.empty()) {
    return bad_input("name a folder with --graph, or a running cluster with --cluster and --keys");
  }
  auto config = current_config(connection);
  if (!config) return config.error();
  if (!config->accountability.enabled) {
    return bad_input(connection.cluster +
                     ": this cluster keeps no graph; `steward graph start` begins one");
  }
  auto backend = backend_of(options);
  if (!backend) return backend.error();
  backend->deadline = options.deadline;
  return open(*backend);
}

Result<std::unique_ptr<LiveGraph>> LiveGraph::open(const connect::ClusterBackendOptions& options) {
  auto client = SiteClient::open(options);
  if (!client) return client.error();
  crypto::ClusterKeys keys{options.config.name, *options.directory};
  return std::unique_ptr<LiveGraph>(
      new LiveGraph(std::make_unique<Impl>(std::move(*client), std::move(keys))));
}

Result<audit::Answer> LiveGraph::ask(const audit::Question& question) {
  audit::Request request;
  *request.mutable_question() = question;
  auto response = impl_->exchange(request, false);
  if (!response) return response.error();
  return std::move(*response->mutable_answer());
}

Result<audit::Overview> LiveGraph::overview() {
  audit::Question question;
  question.set_overview(true);
  auto answer = ask(question);
  if (!answer) return answer.error();
  return std::move(*answer->mutable_overview());
}

Result<audit::Answer> LiveGraph::order(const audit::Order& order) {
  audit::Request request;
  *request.mutable_order() = order;
  auto response = impl_->exchange(request, true);
  if (response) return std::move(*response->mutable_answer());
  Error error = response.error();
  kv::correct_advice(error.message);
  return error;
}

bool LiveGraph::needs_approval() const { return impl_->client_->needs_approval(); }

// The answer to every read has this count, whatever the key.
Result<std::uint64_t> LiveGraph::adoptions() {
  const auto response = impl_->read("");
  if (!response) return response.error();
  return response->adoptions();
}

Result<std::uint64_t> LiveGraph::writer_of(const std::string& key) {
  const auto response = impl_->read(key);
  if (!response) return response.error();
  kv::Response read;
  if (read.ParseFromString(response->service()) && !read.refusals().empty()) {
    return bad_input("this client may not read the key " + kv::shown_key(key) +
                     ": see `steward acl list`");
  }
  // GET fails on a collection, but names the writers of all its members in ascending order. Among
  // them may be a gate, which stands for the pruned updates.
  for (int i = response->read_size() - 1; i > 0; --i) {
    audit::Question question;
    question.set_explain(response->read(i).update());
    const auto path = ask(question);
    if (!path && path.error().message.find("is forgotten") != std::string::npos) {
      return question.explain();
    }
    if (!path) return path.error();
    const bool is_gate = std::ranges::any_of(path->updates(), [&](const audit::UpdateInfo& one) {
      return one.update() == question.explain() && one.gate();
    });
    if (!is_gate) return question.explain();
  }
  if (!response->read().empty()) return response->read(0).update();
  const auto now = overview();
  if (!now) return now.error();
  if (now->start_epoch() > 0) return unknown_writer(key, now->start_epoch());
  return Error{ErrorCode::kNotFound, "nobody has written the key " + kv::shown_key(key)};
}

std::uint32_t LiveGraph::sites() const {
  return static_cast<std::uint32_t>(impl_->keys_.directory.sites.size());
}

std::string LiveGraph::client_name(const Bytes& client) const {
  const Bytes key = client.substr(0, audit::kClientKeyBytes);
  const std::string user = client.size() > key.size() ? "/" + client.substr(key.size()) : "";
  const std::vector<Bytes>& keys = impl_->keys_.directory.clients;
  const std::vector<std::string>& names = impl_->keys_.directory.client_names;
  const auto found = std::find(keys.begin(), keys.end(), key);
  const auto place = static_cast<std::size_t>(found - keys.begin());
  return (place < names.size() ? names[place] : to_hex(key)) + presentable(user);
}

Result<Bytes> LiveGraph::find_client(const std::string& name) const {
  const std::size_t slash = std::min(name.size(), name.find('/'));
  const std::string key = name.substr(0, slash);
  const std::vector<std::string>& names = impl_->keys_.directory.client_names;
  const auto found = std::find(names.begin(), names.end(), key);
  const std::string user = name.substr(std::min(name.size(), slash + 1));
  const std::vector<Bytes>& clients = impl_->keys_.directory.clients;
  if (found != names.end()) return clients[static_cast<std::size_t>(found - names.begin())] + user;
  // The clients of a cluster from which this one was restored are known only by their keys.
  const std::optional<Bytes> bytes = from_hex(key);
  if (bytes && bytes->size() == clients.front().size()) return *bytes + user;
  return Error{ErrorCode::kNotFound,
               fmt::format("there is no client '{}'; there are {}", key, fmt::join(names, ", "))};
}

Result<std::uint64_t> LiveGraph::find_update(const std::string& text) {
  std::string key = text;
  if (!take_prefix(key, "key:")) {
    if (const auto update = process::whole_number(text)) return *update;
  }
  return writer_of(key);
}

Result<audit::GraphMark> LiveGraph::find_mark(const std::string& text) {
  audit::GraphMark mark;
  std::string rest = text;
  const bool restarted = take_prefix(rest, "restarted:");
  if (restarted) {
    const auto now = overview();
    if (!now) return now.error();
    mark.set_from(now->end());
  }
  if (restarted || take_prefix(rest, "client:")) {
    mark.set_kind(restarted ? audit::MARK_RESTARTED : audit::MARK_CLIENT_FROM);
    if (const std::size_t at = rest.find('@'); at != std::string::npos) {
      const auto from = find_update(rest.substr(at + 1));
      if (!from) return from.error();
      mark.set_from(*from);
      rest.resize(at);
    }
    const auto client = find_client(rest);
    if (!client) return client.error();
    mark.set_client(*client);
    return mark;
  }
  mark.set_kind(take_prefix(rest, "corrupt:")   ? audit::MARK_CORRUPT_UPDATE
                : take_prefix(rest, "cleared:") ? audit::MARK_CLEARED
                                                : audit::MARK_HONEST_BAD);
  const auto update = find_update(rest);
  if (!update) return update.error();
  mark.set_update(*update);
  return mark;
}

void add_graph_source_options(process::Verb verb, LiveOptions& live, std::string& folder) {
  add_site_client_options(verb, live);
  add_graph_folder_option(verb, folder);
  for (const char* option : {"--cluster", "--keys", "--graph"}) {
    verb.get_option(option).required(false);
  }
}

Error unknown_writer(const std::string& key, std::uint32_t start_epoch) {
  return {ErrorCode::kNotFound,
          fmt::format("the writer of the key {} is unknown: the graph was started in epoch {}, "
                      "and holds no update that wrote it",
                      kv::shown_key(key), start_epoch)};
}

Bytes LiveGraph::cluster_id() const { return impl_->keys_.directory.cluster_id().str(); }

Status LiveGraph::export_from(std::uint64_t first, const TakeExported& take, std::uint64_t end) {
  audit::Question question;
  question.set_export_from(first);
  while (true) {
    const auto answer = ask(question);
    if (!answer) return answer.error();
    std::vector<std::string> names;
    for (const Bytes& client : answer->clients()) names.push_back(client_name(client));
    if (Status status = take(*answer, names); !status) return status;
    if (answer->next() == 0 || answer->next() >= end) return {};
    question.set_export_from(answer->next());
  }
}

Result<accountability::Catalogue> fetch_catalogue(const LiveOptions& options) {
  auto live = LiveGraph::open(options);
  if (!live) return live.error();
  accountability::Catalogue out;
  ExportedUpdates updates;
  const Status fetched = (*live)->export_from(0, [&](const auto& answer, const auto& names) {
    auto nodes = updates.take(answer, names);
    if (!nodes) return Status(nodes.error());
    for (ExportedNode& node : *nodes) {
      if (Status status = add_to(out, std::move(node)); !status) return status;
    }
    return Status();
  });
  if (!fetched) return fetched.error();
  remark_on_start(updates.start().epoch);
  out.clients = updates.clients();
  out.origin = accountability::Origin::kCluster;
  out.graph.amend(updates.amendments_for(out.graph));
  return out;
}

}  // namespace steward::cli
