// The verbs of `steward graph` that speak to a running cluster.

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <nlohmann/json.hpp>
#include <thread>

#include "cli/client/operator_client.h"
#include "cli/client/presentable.h"
#include "cli/client/witnesses.h"
#include "cli/graph/approved_marks.h"
#include "cli/graph/graph.h"
#include "cli/graph/graph_bad.h"
#include "cli/graph/graph_start.h"
#include "cli/graph/live_graph.h"
#include "cli/graph/user_marks.h"
#include "common/readable.h"
#include "process/exit_code.h"
#include "process/options.h"
#include "process/output.h"
#include "service/access/access_rule.h"
#include "service/audit/account.h"
#include "service/audit/views.h"

namespace steward::cli {
namespace {

using Json = nlohmann::json;

struct GraphLiveFlags {
  LiveOptions live;
  std::vector<std::string> what;
  std::string list;
  std::string user;
  std::string from;
  bool suspect = false;
  bool exposed = false;
  std::size_t limit = 50;
};
using FlagsPtr = std::shared_ptr<GraphLiveFlags>;

audit::View view_of(const GraphLiveFlags& flags) {
  if (flags.suspect) return audit::VIEW_CLEAN_AND_SUSPECT;
  return flags.exposed ? audit::VIEW_CLEAN_AND_EXPOSED : audit::VIEW_CLEAN;
}

const char* to_string(audit::UpdateLabel label) {
  return accountability::to_string(static_cast<accountability::Label>(label));
}

void print(const Json& json) {
  fmt::print("{}\n", json.dump(2, ' ', false, Json::error_handler_t::replace));
}

void print_counts(const audit::Overview& now) {
  fmt::print("{} of {} updates are corrupt, {} suspect; {} marks\n", now.corrupt(), now.updates(),
             now.suspect(), now.marks_size());
  print_start(now.start_epoch());
  if (now.exposed() > 0) {
    fmt::print("{} more are exposed: written by somebody who had seen taint\n", now.exposed());
  }
  if (now.unbounded()) {
    fmt::print(
        "a mark reaches back before update {}, the first that is not forgotten: whatever rests on "
        "older ones counts as suspect\n",
        now.first());
  }
}

int run_forgive(const GraphLiveFlags& flags) {
  auto live = LiveGraph::open(flags.live);
  if (!live) return process::report(live.error());
  audit::Order order;
  order.set_forgive(true);
  const auto answer = (*live)->order(order);
  if (!answer) return process::report(answer.error());
  print_counts(answer->overview());
  return process::kExitOk;
}

// Of any client: servers do not say of which.
Result<bool> are_names_used_up(const OperatorOptions& connection) {
  const auto config = current_config(connection);
  if (!config) return config.error();
  wire::ClientMessage request;
  request.mutable_status_request()->set_id(1);
  const auto heard =
      ask_servers(connection, *config, all_servers(*config), request,
                  [](const wire::ClientMessage& message) { return message.has_status_reply(); });
  if (!heard) return heard.error();
  Statuses statuses;
  for (const auto& [id, answer] : heard->answers) statuses[id] = answer.status_reply();
  const auto clients = [](const wire::StatusReply& one) {
    return one.graph().clients_out_of_names();
  };
  return reached(*config, statuses, clients) > 0;
}

// A mark on a user may find nobody. `told_apart`: the cluster has made sure that it would.
Status check_user(LiveGraph& live, const OperatorOptions& connection, const audit::GraphMark& mark,
                  bool told_apart) {
  if (mark.client().size() <= audit::kClientKeyBytes || mark.kind() == audit::MARK_RESTARTED) {
    return {};
  }
  audit::Question question;
  for (std::uint64_t from = mark.from();;) {
    question.set_affected_from(from);
    const auto answer = live.ask(question);
    if (!answer) return answer.error();
    if (std::count(answer->clients().begin(), answer->clients().end(), mark.client()) > 0)
      return {};
    if (answer->next() <= from) break;
    from = answer->next();
  }
  const std::string nothing =
      "the mark stands, and concerns no update of " + live.client_name(mark.client()) + " so far";
  if (!audit::is_user_name(mark.client().substr(audit::kClientKeyBytes))) {
    return bad_input(nothing + ": such a name is not told apart; mark the whole client");
  }
  const auto used_up = told_apart ? Result<bool>(false) : are_names_used_up(connection);
  if (!used_up) return used_up.error();
  if (*used_up) {
    return Error{ErrorCode::kNotFound, nothing +
                                           ": a client's names are used up, so the user may not be "
                                           "told apart; mark the whole client"};
  }
  process::remark("{}\n", nothing);
  return {};
}

void print_limit_of(const audit::GraphMark& mark, const audit::Overview& now,
                    const std::string& text) {
  const bool reaches_back = mark.kind() == audit::MARK_CLIENT_FROM && mark.from() <= now.start();
  if (!reaches_back || now.start_epoch() == 0) return;
  fmt::print("{} covers only the updates from {} on: what the client wrote earlier is unknown\n",
             escape_unreadable(text), now.start());
}

void print_after_marks(const audit::Overview& now) {
  print_counts(now);
  if (!now.no_clean_state().empty()) {
    fmt::print("the clean state cannot be regenerated: {}\n", presentable(now.no_clean_state()));
  }
}

// A key that has used up its names must not keep the user from being marked at the others.
int run_mark_user(LiveGraph& live, const GraphLiveFlags& flags, bool withdraw) {
  if (!audit::is_user_name(flags.user)) {
    return process::report(bad_input("a user's name has up to 64 printable characters"));
  }
  if (flags.user == kv::kDefaultUser) {
    return process::report(
        bad_input("the graph knows connections of the user 'default' by their CLIENT SETNAME: give "
                  "that name, or mark their gateway as client:NAME"));
  }
  const auto own = own_client(flags.live.connection);
  if (!own) return process::report(own.error());
  const auto from = live.find_update(flags.from.empty() ? "0" : flags.from);
  if (!from) return process::report(from.error());
  auto now = live.overview();
  if (!now) return process::report(now.error());
  const std::uint64_t corrupt_before = now->corrupt();
  const auto orders = withdraw ? orders_to_unmark_user(*now, flags.user)
                               : orders_to_mark_user((*own)->chain, flags.user, *from);
  const Status is_all = withdraw ? check_all_marks_listed(*now) : Status();
  int exit_code = is_all ? process::kExitOk : process::report(is_all.error());
  if (orders.empty()) return process::report(bad_input("no mark on this user is listed"));
  for (std::size_t i = 0; i < orders.size(); ++i) {
    const audit::Order& order = orders[i];
    if (live.needs_approval() && is_in_force(order, *now)) continue;
    const auto answer = live.order(order);
    if (answer) {
      *now = answer->overview();
      continue;
    }
    const std::string who = live.client_name((withdraw ? order.withdraw() : order.mark()).client());
    exit_code = process::report(
        at_mark({answer.error().code, who + ": " + answer.error().message}, i, orders.size()));
    if (answer.error().code != ErrorCode::kBadInput) return exit_code;
  }
  if (!withdraw && now->corrupt() == (live.needs_approval() ? 0 : corrupt_before)) {
    process::remark("no further update has become corrupt: check the user's name\n");
  }
  print_limit_of(orders.front().mark(), *now, flags.user);
  print_after_marks(*now);
  return exit_code;
}

int run_mark(const GraphLiveFlags& flags, bool withdraw) {
  auto live = LiveGraph::open(flags.live);
  if (!live) return process::report(live.error());
  if (!flags.user.empty()) return run_mark_user(**live, flags, withdraw);
  const auto listed = flags.list.empty() ? std::vector<std::string>() : read_list(flags.list);
  if (!listed) return process::report(listed.error());
  std::vector<std::string> all = flags.what;
  all.insert(all.end(), listed->begin(), listed->end());
  if (all.empty()) return process::report(bad_input("say what: by its name, or with --list FILE"));
  auto before = (*live)->overview();
  if (!before) return process::report(before.error());
  audit::Overview now = std::move(*before);
  int exit_code = process::kExitOk;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const std::string& text = all[i];
    auto mark = (*live)->find_mark(text);
    if (!mark && mark.error().code == ErrorCode::kNotFound && i >= flags.what.size()) {
      fmt::print("{}: {}\n", now.start_epoch() > 0 ? "absent or unknown" : "absent",
                 escape_unreadable(text));
      continue;
    }
    if (!mark) return process::report(mark.error());
    if (mark->kind() == audit::MARK_RESTARTED && text.find('@') == std::string::npos) {
      if (withdraw) return process::report(bad_input("give it as `mark` said it: " + text + "@N"));
      fmt::print("{}@{}\n", text, mark->from());
    }
    audit::Order order;
    *(withdraw ? order.mutable_withdraw() : order.mutable_mark()) = std::move(*mark);
    if ((*live)->needs_approval() && is_in_force(order, now) && check_all_marks_listed(now))
      continue;
    auto answer = (*live)->order(order);
    if (!answer) return process::report(at_mark(answer.error(), i, all.size()));
    now = answer->overview();
    print_limit_of(order.mark(), now, text);
    const Status found = check_user(**live, flags.live.connection, order.mark(), now.told_apart());
    if (!found) exit_code = process::report(found.error());
  }
  print_after_marks(now);
  return exit_code;
}

std::string client_of(const LiveGraph& live, const audit::Answer& answer,
                      const audit::UpdateInfo& update) {
  const auto index = static_cast<int>(update.client());
  if (update.gate() || index < 0 || index >= answer.clients_size()) return {};
  return live.client_name(answer.clients(index));
}

Json to_json(const LiveGraph& live, const audit::Answer& answer, const audit::UpdateInfo& update) {
  Json out = {{"update", update.update()},
              {"client", client_of(live, answer, update)},
              {"label", to_string(update.label())},
              {"what", escape_unreadable(update.title())}};
  if (update.has_because()) out["because"] = update.because();
  if (update.has_had_seen()) out["had_seen"] = update.had_seen();
  return out;
}

void print(const LiveGraph& live, const audit::Answer& answer, const audit::UpdateInfo& update) {
  const std::string what = update.gate()            ? "(a part of what the next one read)"
                           : update.title().empty() ? "(not kept any more)"
                                                    : escape_unreadable(update.title());
  std::string why;
  if (update.has_because()) why = fmt::format("  rests on {}", update.because());
  if (update.has_had_seen()) why = fmt::format("  had seen taint by {}", update.had_seen());
  fmt::print("{:>9}  {:<12}  {}  {}{}\n", update.update(), to_string(update.label()),
             client_of(live, answer, update), what, why);
}

int run_affected(const GraphLiveFlags& flags) {
  auto live = LiveGraph::open(flags.live);
  if (!live) return process::report(live.error());
  audit::Question question;
  question.set_overview(true);
  const auto overview = (*live)->ask(question);
  if (!overview) return process::report(overview.error());
  if (!flags.live.json) print_counts(overview->overview());
  Json list = Json::array();
  std::size_t left = flags.limit;
  for (std::uint64_t from = 0;;) {
    question.set_affected_from(from);
    const auto answer = (*live)->ask(question);
    if (!answer) return process::report(answer.error());
    for (const audit::UpdateInfo& update : answer->updates()) {
      if (left-- == 0) {
        if (!flags.live.json) fmt::print("… and more: see --limit\n");
        left = 0;
        break;
      }
      if (flags.live.json) {
        list.push_back(to_json(**live, *answer, update));
      } else {
        print(**live, *answer, update);
      }
    }
    from = answer->next();
    if (from == 0 || left == 0) break;
  }
  if (flags.live.json) {
    const audit::Overview& now = overview->overview();
    print({{"updates", now.updates()},
           {"corrupt", now.corrupt()},
           {"suspect", now.suspect()},
           {"exposed", now.exposed()},
           {"marks", now.marks_size()},
           {"first", now.first()},
           {"start_epoch", now.start_epoch()},
           {"start", now.start()},
           {"unbounded", now.unbounded()},
           {"affected", list}});
  }
  return process::kExitOk;
}

int run_explain(const GraphLiveFlags& flags) {
  auto live = LiveGraph::open(flags.live);
  if (!live) return process::report(live.error());
  const auto update = (*live)->find_update(flags.what.front());
  if (!update) return process::report(update.error());
  audit::Question question;
  question.set_explain(*update);
  const auto answer = (*live)->ask(question);
  if (!answer) return process::report(answer.error());
  const std::uint32_t start_epoch = answer->overview().start_epoch();
  // Once the graph is pruned, a key without a known writer names a gate for all that is gone.
  const bool is_of_gate = answer->updates_size() == 1 && answer->updates(0).gate() &&
                          answer->updates(0).label() == audit::LABEL_NOT_AFFECTED;
  if (start_epoch > 0 && is_of_gate && !process::whole_number(flags.what.front())) {
    return process::report(unknown_writer(flags.what.front(), start_epoch));
  }
  Json path = Json::array();
  for (const audit::UpdateInfo& one : answer->updates()) {
    if (flags.live.json) {
      path.push_back(to_json(**live, *answer, one));
    } else {
      print(**live, *answer, one);
    }
  }
  if (flags.live.json) print(path);
  print_start(start_epoch, flags.live.json);
  return process::kExitOk;
}

// Of one site's servers, which work on it whenever they are asked.
Result<audit::Regenerated> wait_for_view(LiveGraph& live, audit::View view) {
  using Clock = std::chrono::steady_clock;
  constexpr std::chrono::seconds kLongestAbsence(10);  // a site may lag behind
  audit::Question question;
  question.set_overview(true);
  for (auto last_seen = Clock::now(); Clock::now() < last_seen + kLongestAbsence;) {
    const auto answer = live.ask(question);
    if (!answer) return answer.error();
    for (const audit::Regenerated& one : answer->overview().regenerated()) {
      if (one.view() != view) continue;
      if (!one.digest().empty()) return one;
      last_seen = Clock::now();
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return Error{ErrorCode::kNotFound, "the state does not stand any more: marks have changed"};
}

// So that no site has to begin when the state is adopted. One that is cut off does so then.
void have_others_make_it(const GraphLiveFlags& flags, std::uint32_t sites) {
  for (std::uint32_t site = 0; site < sites; ++site) {
    if (site == flags.live.site) continue;
    LiveOptions other = flags.live;
    other.site = site;
    const auto live = LiveGraph::open(other);
    if (live && wait_for_view(**live, view_of(flags))) continue;
    process::remark("site {} has not made it yet\n", site);
  }
}

void print_made(const audit::Regenerated& made, std::uint64_t exposed,
                const GraphLiveFlags& flags) {
  const char* name = name_of(made.view());
  fmt::print("state '{}' as of update {}: {} updates executed again, {} left out\n", name,
             made.upto(), made.executed(), made.excluded());
  if (made.view() == audit::VIEW_CLEAN && exposed > 0) {
    fmt::print("{} exposed ones are among those left out; --exposed keeps them\n", exposed);
  }
  if (made.different() > 0) {
    fmt::print("{} of them end otherwise than before: they read what they had not declared\n",
               made.different());
    for (const std::uint64_t update : made.different_updates()) fmt::print("  {}\n", update);
  }
  if (made.from_reserve()) {
    fmt::print(
        "it reaches back before the history, which works once: after adopting it nothing else that "
        "old can be left out or brought back. Mark all that is bad first\n");
  }
  fmt::print(
      "read it at a gateway with: SELECT {}\n"
      "make it the live state with: steward graph adopt{} {}\n",
      name,
      flags.suspect   ? " --suspect"
      : flags.exposed ? " --exposed"
                      : "",
      to_hex(made.digest()));
}

int run_regenerate(const GraphLiveFlags& flags) {
  auto live = LiveGraph::open(flags.live);
  if (!live) return process::report(live.error());
  const auto before = (*live)->overview();
  if (!before) return process::report(before.error());
  audit::Order order;
  order.set_regenerate(view_of(flags));
  const bool is_approved =
      (*live)->needs_approval() &&
      std::ranges::contains(before->regenerated(), view_of(flags), &audit::Regenerated::view);
  if (const auto answer = is_approved ? audit::Answer() : (*live)->order(order); !answer) {
    return process::report(
        with_sequel(answer.error(), "Repeat this command then to see the digest"));
  }
  const auto made = wait_for_view(**live, view_of(flags));
  if (!made) return process::report(made.error());
  have_others_make_it(flags, (*live)->sites());
  if (flags.live.json) {
    print({{"view", name_of(made->view())},
           {"upto", made->upto()},
           {"start_epoch", before->start_epoch()},
           {"start", before->start()},
           {"digest", to_hex(made->digest())},
           {"executed", made->executed()},
           {"excluded", made->excluded()},
           {"from_reserve", made->from_reserve()},
           {"different", made->different()},
           {"different_updates", std::vector<std::uint64_t>(made->different_updates().begin(),
                                                            made->different_updates().end())}});
    return process::kExitOk;
  }
  print_start(before->start_epoch());
  if (before->start_epoch() > 0) fmt::print("this state keeps that data as it was at the start\n");
  print_made(*made, before->exposed(), flags);
  return process::kExitOk;
}

int run_adopt(const GraphLiveFlags& flags) {
  const std::string& digest = flags.what.front();
  if (digest.size() < 16)
    return process::report(bad_input("give at least 16 digits of the digest"));
  auto live = LiveGraph::open(flags.live);
  if (!live) return process::report(live.error());
  audit::Question question;
  question.set_overview(true);
  const auto answer = (*live)->ask(question);
  if (!answer) return process::report(answer.error());
  for (const audit::Regenerated& one : answer->overview().regenerated()) {
    if (one.view() != view_of(flags) || !to_hex(one.digest()).starts_with(digest)) continue;
    audit::Order order;
    order.mutable_adopt()->set_view(one.view());
    order.mutable_adopt()->set_upto(one.upto());
    order.mutable_adopt()->set_digest(one.digest());
    const auto done = (*live)->order(order);
    if (!done) return process::report(done.error());
    fmt::print("the state '{}' is live, with the untainted updates that came since\n",
               name_of(one.view()));
    print_start(done->overview().start_epoch());
    if (done->overview().suspect() > 0) {
      fmt::print(
          "who has seen taint goes on writing exposed updates: restart those programs, then say so "
          "with: steward graph mark restarted:NAME[/USER]\n");
    }
    return process::kExitOk;
  }
  return process::report(
      {ErrorCode::kNotFound,
       "no regenerated state has this digest: run `steward graph regenerate` again"});
}

process::Verb add_verb(process::Verb graph, const std::string& name, const std::string& help,
                       const FlagsPtr& flags) {
  const process::Verb verb = graph.add_subcommand(name, help);
  add_site_client_options(verb, flags->live);
  return verb;
}

process::Option add_user_option(process::Verb verb, std::string& user, const std::string& help) {
  return verb.add_option("--user", user, help)
      .not_empty()
      .excludes(verb.get_option("what"))
      .excludes(verb.get_option("--list"));
}

}  // namespace

void add_graph_mark(process::Verb graph, int& exit_code) {
  const char* const what =
      "The marks. N is an update number; KEY stands for the last update\n"
      "that wrote that key, or any of its members.\n"
      "N or KEY marks only that update.\n"
      "corrupt:N marks it and all later updates of its client.\n"
      "client:NAME[/USER][@N or KEY] marks all updates of a client or user,\n"
      "from that update on.\n"
      "cleared:N states that the update was inspected and is correct.\n"
      "restarted:NAME[/USER][@N] states that the client or user has\n"
      "forgotten what it read before N (default: before now).";
  const auto flags = std::make_shared<GraphLiveFlags>();
  const process::Verb mark =
      add_verb(graph, "mark",
               "Mark updates or clients of a running cluster as bad.\n"
               "Every server then labels the updates that depend on them as suspect. Marking\n"
               "does not change any key or value; use `regenerate` and `adopt` for that.",
               flags);
  const char* const list =
      "File with one mark per line. Keys and clients that do not exist are\n"
      "reported";
  mark.add_option("what", flags->what, what);
  mark.add_option("--list", flags->list, list).not_empty();
  const process::Option user =
      add_user_option(mark, flags->user,
                      "Mark the updates of this user at every client key that the cluster\n"
                      "has or has had. Updates from before a restore are of other keys:\n"
                      "mark those as client:HEX/USER");
  mark.add_option("--from", flags->from, "Mark the user only from this N or KEY on")
      .not_empty()
      .needs(user);
  mark.callback([flags, &exit_code] { exit_code = run_mark(*flags, false); });
  const auto others = std::make_shared<GraphLiveFlags>();
  const process::Verb unmark =
      add_verb(graph, "unmark", "Withdraw marks, and recompute the labels without them.", others);
  unmark.add_option("what", others->what, what);
  unmark.add_option("--list", others->list, list).not_empty();
  add_user_option(unmark, others->user, "Withdraw the marks on this user at every client key");
  unmark.callback([others, &exit_code] { exit_code = run_mark(*others, true); });
}

void add_graph_forgive(process::Verb graph, int& exit_code) {
  const auto flags = std::make_shared<GraphLiveFlags>();
  const process::Verb verb =
      add_verb(graph, "forgive",
               "Declare that the updates a running cluster has pruned are not tainted.\n"
               "Use this only after you have inspected the state and repaired what those updates\n"
               "damaged.",
               flags);
  verb.callback([flags, &exit_code] { exit_code = run_forgive(*flags); });
}

void add_graph_affected(process::Verb graph, int& exit_code) {
  const auto flags = std::make_shared<GraphLiveFlags>();
  const process::Verb verb =
      add_verb(graph, "affected",
               "List the affected updates of a running cluster, in order.\n"
               "An update is corrupt if it is marked, suspect if it depends on a tainted update,\n"
               "and exposed if its user had read tainted data earlier. Each entry names the\n"
               "update through which it was affected.",
               flags);
  verb.add_option("--limit", flags->limit, "Maximum number of updates to list").show_default();
  verb.add_flag("--json", flags->live.json, "Print the result as JSON");
  verb.callback([flags, &exit_code] { exit_code = run_affected(*flags); });
}

void add_graph_explain(process::Verb graph, int& exit_code) {
  const auto flags = std::make_shared<GraphLiveFlags>();
  const process::Verb verb = add_verb(
      graph, "explain",
      "Show the shortest path by which an update of a running cluster was tainted.", flags);
  verb.add_option("what", flags->what,
                  "An update number, or a key to select the last update that wrote it")
      .required()
      .expected(1);
  verb.add_flag("--json", flags->live.json, "Print the result as JSON");
  verb.callback([flags, &exit_code] { exit_code = run_explain(*flags); });
}

void add_graph_regenerate(process::Verb graph, int& exit_code) {
  const auto flags = std::make_shared<GraphLiveFlags>();
  const process::Verb verb =
      add_verb(graph, "regenerate",
               "Compute the state of a running cluster without the tainted updates.\n"
               "The servers build this state next to the live one and keep serving clients. The\n"
               "command prints the digest that `steward graph adopt` needs.",
               flags);
  verb.add_flag("--exposed", flags->exposed,
                "Keep exposed updates, and leave out only corrupt and suspect ones")
      .excludes(verb.add_flag("--suspect", flags->suspect,
                              "Keep suspect and exposed updates, and leave out only corrupt ones"));
  verb.add_flag("--json", flags->live.json, "Print the result as JSON");
  verb.callback([flags, &exit_code] { exit_code = run_regenerate(*flags); });
}

void add_graph_adopt(process::Verb graph, int& exit_code) {
  const auto flags = std::make_shared<GraphLiveFlags>();
  const process::Verb verb =
      add_verb(graph, "adopt",
               "Replace the live state with a regenerated state.\n"
               "Updates that arrived after the regeneration are kept unless they are tainted. If\n"
               "the state leaves out updates older than the retained history, no other update\n"
               "that old can be left out afterwards, so mark everything bad first.",
               flags);
  verb.add_option("digest", flags->what, "The digest that `steward graph regenerate` printed")
      .required()
      .expected(1);
  verb.add_flag("--exposed", flags->exposed, "Adopt the state that was regenerated with --exposed")
      .excludes(verb.add_flag("--suspect", flags->suspect,
                              "Adopt the state that was regenerated with --suspect"));
  verb.callback([flags, &exit_code] { exit_code = run_adopt(*flags); });
}

}  // namespace steward::cli
