// `steward graph wrote`: what one client did between two times.

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <ctime>
#include <limits>
#include <memory>
#include <nlohmann/json.hpp>

#include "cli/commands.h"
#include "cli/graph/graph.h"
#include "cli/graph/graph_start.h"
#include "cli/graph/live_graph.h"
#include "cli/graph/time_of_day.h"
#include "common/readable.h"
#include "process/exit_code.h"
#include "process/options.h"
#include "process/output.h"
#include "process/server_names.h"
#include "service/audit/account.h"
#include "wire/limits.h"

namespace steward::cli {
namespace {

// A server that lies could go on for ever; a correct one has 14.
constexpr int kMostPassageAnswers = 64;

struct GraphWroteFlags {
  std::string folder;
  LiveOptions live;
  std::string client;
  std::string from;
  std::string to;
  std::uint32_t server = 0;
  process::TypedServer typed;
};

using Passed = std::vector<wire::Passage>;

// The server whose clock gives the times.
Result<epochs::Member> find_timekeeper(const GraphWroteFlags& flags) {
  const auto own = own_client(flags.live.connection);
  if (!own) return own.error();
  const epochs::Epoch& now = (*own)->chain.current();
  ServerId server{flags.live.site, flags.server};
  if (flags.typed.is_name) {
    auto member = process::member_named((*own)->chain, flags.typed);
    if (!member) return member;
    server = member->id;
  } else if (const auto same = config_as_named(flags.live.connection); !same) {
    return same.error();
  }
  if (std::ranges::count(all_servers(now.config), server) == 0) {
    return bad_input("there is no server " + to_string(server));
  }
  // A trusted node does not execute, so the first executor answers for it.
  server.server = std::max(server.server, now.config.sites[server.site].first_holder());
  return now.member(server);
}

Result<Passed> ask_passages(const GraphWroteFlags& flags, TimeSpan span) {
  const OperatorOptions& connection = flags.live.connection;
  const auto config = current_config(connection);
  if (!config) return config.error();
  if (Status status = check_operator_or_auditor(connection); !status) return status.error();
  const auto member = find_timekeeper(flags);
  if (!member) return member.error();
  const ServerId server = member->id;
  wire::ClientMessage request;
  request.mutable_passages_request()->set_from_second(span.from);
  request.mutable_passages_request()->set_to_second(span.to);
  Passed out;
  for (int i = 0; i < kMostPassageAnswers; ++i) {
    const auto heard = ask_servers(connection, *config, {server}, request,
                                   [](const auto& one) { return one.has_passages_reply(); });
    if (!heard) return heard.error();
    if (heard->answers.empty()) {
      return Error{ErrorCode::kUnavailable,
                   fmt::format("server {} does not say when updates passed: {}. Ask another with "
                               "--server",
                               member->label(), heard->failures.at(server))};
    }
    const wire::PassagesReply& reply = heard->answers.at(server).passages_reply();
    if (i == 0 && span.from > 0 && reply.started_second() > span.from) {
      process::remark(
          "server {} runs since {}: what it had missed counts as of when it caught up\n",
          member->label(), local_time(reply.started_second()));
    }
    std::ranges::copy(reply.passages(), std::back_inserter(out));
    if (!std::ranges::is_sorted(out, {}, &wire::Passage::end)) break;
    if (!reply.more() || out.empty()) return out;
    request.mutable_passages_request()->set_from_update(out.back().end());
  }
  return bad_input("the times of server " + member->label() + " make no sense: ask another");
}

// A line each, or as JSON.
class WroteList {
 public:
  explicit WroteList(bool json) : json_(json) {}

  void add(const nlohmann::json& one, const std::string& line) {
    const auto text = one.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
    fmt::print("{}", !json_ ? line + "\n" : (count_ == 0 ? "[\n" : ",\n") + text);
    ++count_;
  }

  bool empty() const { return count_ == 0; }

  int finish(const std::string& client) const {
    if (json_) fmt::print("{}\n", count_ == 0 ? "[]" : "\n]");
    if (!json_) fmt::print("{} by {}\n", count_, client);
    return process::kExitOk;
  }

 private:
  bool json_;
  std::uint64_t count_ = 0;
};

void add_update(const audit::UpdateInfo& update, const std::string& client,
                const wire::Passage& passage, WroteList& list) {
  const char* label = to_string(static_cast<accountability::Label>(update.label()));
  const std::string what = escape_unreadable(update.title());
  nlohmann::json one = {{"update", update.update()},
                        {"client", client},
                        {"label", label},
                        {"what", what},
                        {"time", local_time(passage.last_second())}};
  std::string when = local_time(passage.last_second());
  if (passage.first_second() != passage.last_second()) {
    one["earliest"] = local_time(passage.first_second());
    when += " or before";
  }
  list.add(one, fmt::format("{}  {:>9}  {:<12}  {}  {}", when, update.update(), label, client,
                            what.empty() ? "(not kept any more)" : what));
}

int wrote_to_cluster(GraphWroteFlags& flags) {
  const auto span =
      parse_time_span(flags.from, flags.to, static_cast<std::uint64_t>(std::time(nullptr)));
  if (!span) return process::report(span.error());
  if (flags.typed.is_name) {
    const auto member = find_timekeeper(flags);
    if (!member) return process::report(member.error());
    flags.live.site = member->id.site;
  }
  const auto live = LiveGraph::open(flags.live);
  if (!live) return process::report(live.error());
  const auto client = (*live)->find_client(flags.client);
  if (!client) return process::report(client.error());
  const BytesView user = BytesView(*client).substr(audit::kClientKeyBytes);
  if (!audit::is_user_name(user)) {
    return process::report(bad_input("such a name is not told apart: ask for the whole client"));
  }
  const auto passed = ask_passages(flags, *span);
  if (!passed) return process::report(passed.error());
  const auto now = (*live)->overview();
  if (!now) return process::report(now.error());
  print_start(now->start_epoch(), flags.live.json);
  WroteList list(flags.live.json);
  if (passed->empty()) return list.finish(flags.client);
  std::uint64_t next = std::max(passed->front().begin(), now->start());
  const std::uint64_t end = passed->back().end();
  const auto take = [&](const audit::Answer& piece, const std::vector<std::string>& names) {
    for (const audit::UpdateInfo& update : piece.updates()) {
      if (update.update() > next && next < end) {
        process::remark(
            "updates {} to {} are of that time, and forgotten: see `steward graph archive`\n", next,
            std::min(end, update.update()) - 1);
      }
      next = update.update() + 1;
      if (next > end || update.gate() || update.client() >= names.size()) continue;
      const Bytes& author = piece.clients(static_cast<int>(update.client()));
      if (author != *client && author.substr(0, audit::kClientKeyBytes) != *client) continue;
      const auto passage =
          std::ranges::upper_bound(*passed, update.update(), {}, &wire::Passage::end);
      if (passage->begin() <= update.update())
        add_update(update, names[update.client()], *passage, list);
    }
    return Status();
  };
  const Status listed = (*live)->export_from(next, take, end);
  if (listed && next < end)
    process::remark("the site has no updates from {} on yet, as that server says\n", next);
  if (listed && list.empty() && !user.empty()) {
    process::remark(
        "users beyond a client's first {} are not told apart: ask for the whole client, too\n",
        limits::kMaxUsersPerClient);
  }
  return listed ? list.finish(flags.client) : process::report(listed.error());
}

Result<std::uint64_t> time_of_folder(const std::string& text, std::uint64_t otherwise) {
  const char* const end = text.data() + text.size();
  const auto [stop, failed] = std::from_chars(text.data(), end, otherwise);
  if (text.empty() || (failed == std::errc() && stop == end)) return otherwise;
  return bad_input("\"" + text +
                   "\" is no number. A folder has the times of its log, or the numbers of a "
                   "cluster's updates; only servers know the time of day");
}

int wrote_to_folder(const GraphWroteFlags& flags) {
  const auto from = time_of_folder(flags.from, 0);
  const auto to = time_of_folder(flags.to, std::numeric_limits<std::uint64_t>::max());
  if (!from || !to) return process::report((from ? to : from).error());
  const auto catalogue = load_catalogue(flags.folder);
  if (!catalogue) return process::report(catalogue.error());
  const auto marks = ItemNames(*catalogue).find_marks({"client:" + flags.client});
  if (!marks) return process::report(marks.error());
  accountability::Classification labels(catalogue->graph);
  if (Status status = labels.mark_all(*marks); !status) return process::report(status.error());
  WroteList list(flags.live.json);
  for (const accountability::Item& item : catalogue->items) {
    if (labels.label(item.own) != accountability::Label::kCorrupt) continue;
    const std::uint64_t time = catalogue->graph.time_of(item.own);
    if (time < *from || time > *to) continue;
    list.add({{"item", item.name}, {"time", time}}, fmt::format("{:>9}  {}", time, item.name));
  }
  return list.finish(flags.client);
}

}  // namespace

void add_graph_wrote(process::Verb graph, int& exit_code) {
  const auto flags = std::make_shared<GraphWroteFlags>();
  const process::Verb verb = graph.add_subcommand(
      "wrote",
      "List the updates that a client wrote between two times.\n"
      "The times are those at which one server executed the updates. Example:\n"
      "  steward graph wrote gateway-boston/alice --from 09:00 --to 10:30\n"
      "With --graph, the command lists the client's items in that folder, and the times\n"
      "are the numeric timestamps of the items.");
  add_graph_source_options(verb, flags->live, flags->folder);
  verb.add_option("CLIENT", flags->client,
                  "NAME for a client with all its users, or NAME/USER for one user")
      .required();
  verb.add_option("--from", flags->from,
                  "Start time, such as 09:00, 2026-03-29 or 2026-03-29T09:00:00Z");
  verb.add_option("--to", flags->to, "End time, inclusive, in the same form as --from");
  process::add_server_option(verb, flags->live.connection.cluster, flags->live.site, flags->server,
                             flags->typed, "The server whose clock gives the times")
      .show_default();
  verb.add_flag("--json", flags->live.json, "Print the result as JSON");
  verb.callback([flags, &exit_code] {
    exit_code = flags->folder.empty() ? wrote_to_cluster(*flags) : wrote_to_folder(*flags);
  });
}

}  // namespace steward::cli
