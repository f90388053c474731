#include <fmt/core.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <memory>
#include <thread>

#include "cli/graph/archived_graph.h"
#include "cli/graph/graph.h"
#include "cli/graph/graph_start.h"
#include "cli/graph/live_graph.h"
#include "cli/out_file.h"
#include "process/daemon.h"
#include "process/exit_code.h"
#include "process/output.h"

namespace steward::cli {
namespace {

constexpr std::chrono::seconds kPause(5);

struct GraphArchiveFlags {
  LiveOptions live;
  std::string folder;
  bool follow = false;
};

// Who follows goes on when nobody listens any more.
void say(const GraphArchiveFlags& flags, const std::string& text) {
  std::fputs(text.c_str(), stdout);
  if (!flags.follow) return process::flush_answer();
  std::fflush(stdout);
  std::clearerr(stdout);
}

// What the cluster has beyond the archive.
Status copy_new(const GraphArchiveFlags& flags, LiveGraph& live, ArchivedGraph& archive,
                bool say_nothing_new) {
  audit::Question question;
  question.set_overview(true);
  const auto overview = live.ask(question);
  if (!overview) return overview.error();
  if (Status same = archive.check_same_graph(overview->overview()); !same) return same;
  if (say_nothing_new) remark_on_start(overview->overview().start_epoch());
  const std::uint64_t start = overview->overview().start();
  const std::uint64_t begin = std::max(archive.next(), start);
  const std::uint64_t end = overview->overview().end();
  if (end < begin) {
    return bad_input(fmt::format(
        "the cluster has {} updates and the archive {}: its data were made anew. Archive them into "
        "another folder",
        end, begin));
  }
  const std::size_t gaps = archive.missing().size();
  const auto show = show_graph_progress("archiving");
  const Status copied = live.export_from(begin, [&](const auto& piece, const auto& names) {
    const Status added = archive.add(piece, names);
    if (show) show(std::min(archive.next(), end) - begin, end - begin);
    return added;
  });
  for (std::size_t i = gaps; i < archive.missing().size(); ++i) {
    const auto& gap = archive.missing()[i];
    process::remark(
        "steward: the cluster had forgotten updates {} to {} before they were archived, and "
        "they are missing: archive more often\n",
        gap.first, gap.end - 1);
  }
  if (!copied) return copied;
  if (archive.next() > begin || say_nothing_new) {
    say(flags, fmt::format("{} new updates archived, {} in all\n", archive.next() - begin,
                           archive.next() - start));
  }
  return {};
}

int run(const GraphArchiveFlags& flags) {
  if (flags.follow) process::outlive_signals();
  ::umask(077);  // The archive holds clients' data, and its folder may exist with a looser mode.
  if (Status plain = check_no_link(flags.folder); !plain) return process::report(plain.error());
  const auto live = LiveGraph::open(flags.live);
  if (!live) return process::report(live.error());
  const auto archive = ArchivedGraph::open(flags.folder, ArchivedGraph::Use::kArchive,
                                           show_graph_progress("reading " + flags.folder));
  if (!archive) return process::report(archive.error());
  if (Status claimed = (*archive)->claim((*live)->cluster_id()); !claimed) {
    return process::report(claimed.error());
  }
  for (bool first = true;; first = false) {
    const Status copied = copy_new(flags, **live, **archive, first);
    if (!flags.follow) return copied ? process::kExitOk : process::report(copied.error());
    if (!copied) {
      const int code = process::report(copied.error());
      if (copied.error().code != ErrorCode::kUnavailable) return code;
    }
    std::this_thread::sleep_for(kPause);
  }
}

}  // namespace

void add_graph_archive(process::Verb graph, int& exit_code) {
  const auto flags = std::make_shared<GraphArchiveFlags>();
  const process::Verb verb = graph.add_subcommand(
      "archive",
      "Copy the graph of a running cluster to a folder before the cluster prunes it.\n"
      "Each run continues where the previous one stopped, even if that one was killed.\n"
      "To query the archive, pass the folder to an offline subcommand with --graph.");
  add_site_client_options(verb, flags->live);
  verb.add_option("--out", flags->folder, "The archive folder. It is created if it does not exist")
      .required();
  verb.add_flag("--follow", flags->follow, "Keep copying new updates until the command is stopped");
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
