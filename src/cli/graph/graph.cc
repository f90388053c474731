#include "cli/graph/graph.h"

#include <fmt/core.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "accountability/image.h"
#include "accountability/unknown_past.h"
#include "cli/commands.h"
#include "cli/graph/archived_graph.h"
#include "cli/graph/graph_start.h"
#include "cli/out_file.h"
#include "cli/reconfigure/graph_changes.h"
#include "process/exit_code.h"
#include "process/output.h"

namespace steward::cli {

using namespace accountability;

namespace {

constexpr const char* kGraphFile = "graph.bin";
constexpr const char* kItemsFile = "items.tsv";
constexpr const char* kClientsFile = "clients.txt";

Result<Bytes> read_file(const std::filesystem::path& path) {
  if (std::error_code ignored; std::filesystem::is_other(path, ignored)) {
    return bad_input(path.string() + " is not a regular file: import again, into another folder");
  }
  std::ifstream in(path, std::ios::binary);
  if (!in) {
    return Error{ErrorCode::kNotFound,
                 "cannot read " + path.string() + ": " + std::generic_category().message(errno) +
                     "; is this a folder made by `steward graph import` or `archive`?"};
  }
  Bytes content;
  Bytes part(1 << 20, '\0');
  while (in.read(part.data(), std::ssize(part)), in.gcount() > 0) {
    // A hole, which takes no room on a disk and may be of any size.
    if (in.good() && part.find_first_not_of('\0') == Bytes::npos) {
      return Error{ErrorCode::kCorrupt, path.string() + " is full of zeros: import again"};
    }
    content.append(part, 0, static_cast<std::size_t>(in.gcount()));
  }
  if (in.bad()) return Error{ErrorCode::kIo, "cannot read " + path.string()};
  return content;
}

// Until all three files are whole.
std::filesystem::path unfinished(const std::filesystem::path& path) {
  return path.string() + ".new";
}

bool holds_graph(const std::filesystem::path& path) {
  if (std::error_code ignored; !std::filesystem::is_regular_file(path, ignored)) return false;
  std::string start(32, '\0');
  std::ifstream(path, std::ios::binary).read(start.data(), 32);
  return begins_graph(start);
}

// Nobody's files are written over, and none are put beside another kind of data.
Status check_free(const std::filesystem::path& folder) {
  if (ArchivedGraph::is_at(folder)) {
    return bad_input(folder.string() +
                     " holds an archive, or a server's data: name another folder");
  }
  // The lists have no mark of their own: the graph beside them speaks for them.
  const std::filesystem::path graph = folder / kGraphFile;
  std::error_code failed;
  const bool was_interrupted = holds_graph(unfinished(graph));
  const bool is_ours =
      std::filesystem::exists(graph, failed) ? holds_graph(graph) : was_interrupted;
  for (const char* name : {kGraphFile, kItemsFile, kClientsFile}) {
    for (const auto& [path, is_own] : {std::pair(folder / name, is_ours),
                                       std::pair(unfinished(folder / name), was_interrupted)}) {
      if (Status plain = check_no_link(path); !plain) return plain;
      if (!std::filesystem::exists(path, failed)) continue;
      if (std::filesystem::is_regular_file(path, failed) &&
          (is_own || std::filesystem::is_empty(path, failed))) {
        continue;
      }
      return bad_input(path.string() +
                       " would be written over, and is not of `steward graph`: remove it, or name "
                       "another folder");
    }
  }
  return {};
}

}  // namespace

Status save_catalogue(const CatalogueImage& image, const std::string& folder) {
  if (Status plain = check_no_link(folder); !plain) return plain;
  std::error_code failed;
  std::filesystem::create_directories(folder, failed);
  if (failed) return Error{ErrorCode::kIo, "cannot make " + folder + ": " + failed.message()};
  const std::filesystem::path path = folder;
  if (Status free = check_free(path); !free) return free;
  // The graph is begun first, for check_free(), and put in place last: without it the folder is
  // none.
  const std::pair<std::filesystem::path, const Bytes&> files[] = {
      {path / kItemsFile, image.items},
      {path / kClientsFile, image.clients},
      {path / kGraphFile, image.graph}};
  for (const auto& [file, content] : files) std::filesystem::remove(unfinished(file), failed);
  Status written;
  for (auto file = std::rbegin(files); written && file != std::rend(files); ++file) {
    written = write_file(unfinished(file->first), begins_graph, file->second);
  }
  if (written) std::filesystem::remove(path / kGraphFile, failed);
  for (const auto& [file, content] : files) {
    if (written) std::filesystem::rename(unfinished(file), file, failed);
    if (written && failed) written = process::cannot_write(file, failed.value());
    if (!written) std::filesystem::remove(unfinished(file), failed);
  }
  return written;
}

Result<std::unique_ptr<ArchivedGraph>> open_archive(const std::string& folder) {
  auto archive = ArchivedGraph::open(folder, ArchivedGraph::Use::kAsk,
                                     show_graph_progress("reading " + folder));
  if (!archive) return archive;
  remark_on_start((*archive)->start_epoch());
  for (const auto& gap : (*archive)->missing()) {
    process::remark(
        "steward: updates {0} to {1} were never archived. What rests on them is found when "
        "missing={0}-{1} is given as bad, too\n",
        gap.first, gap.end - 1);
  }
  return archive;
}

Result<Catalogue> load_catalogue(const std::string& folder) {
  if (ArchivedGraph::is_at(folder)) {
    const auto archive = open_archive(folder);
    if (!archive) return archive.error();
    return (*archive)->catalogue(show_graph_progress("reading " + folder));
  }
  const std::filesystem::path path = folder;
  auto graph = read_file(path / kGraphFile);
  if (!graph) return graph.error();
  auto items = read_file(path / kItemsFile);
  if (!items) return items.error();
  auto clients = read_file(path / kClientsFile);
  if (!clients) return clients.error();
  auto catalogue = from_image({std::move(*graph), std::move(*items), std::move(*clients)},
                              show_graph_progress("reading " + folder));
  if (!catalogue) return Error{catalogue.error().code, folder + ": " + catalogue.error().message};
  remark_on_start(start_epoch_of(*catalogue));
  return catalogue;
}

void add_graph_folder_option(process::Verb verb, std::string& folder) {
  verb.add_option("--graph", folder, "Graph folder written by `steward graph import` or `archive`")
      .envname("STEWARD_GRAPH")
      .required();
}

void add_graph(process::Verb app, int& exit_code) {
  const process::Verb graph = app.add_subcommand(
      "graph",
      "Trace what a bad package, update or client has affected.\n"
      "The Accountability Graph records who made each item and what it depends on. An\n"
      "item is tainted if it is bad or depends on something that is. To analyse\n"
      "software packages offline:\n"
      "  steward graph import sboms/*.json --out g\n"
      "  steward graph impact --graph g log4j-core\n"
      "To analyse and repair a running cluster:\n"
      "  steward graph start      # unless it has 'accountability = true'\n"
      "  steward graph wrote gateway-boston --from 09:00 --to 10:30\n"
      "  steward graph mark client:gateway-boston@17\n"
      "  steward graph affected\n"
      "  steward graph regenerate\n"
      "docs/accountability.md explains the subcommands and their output.");
  graph.require_subcommand();
  add_graph_import(graph, exit_code);
  add_graph_impact(graph, exit_code);
  add_graph_blast(graph, exit_code);
  add_graph_why(graph, exit_code);
  add_graph_path(graph, exit_code);
  add_graph_what_if(graph, exit_code);
  add_graph_rank(graph, exit_code);
  add_graph_cdf(graph, exit_code);
  add_graph_export(graph, exit_code);
  add_graph_start_and_stop(graph, exit_code);
  add_graph_mark(graph, exit_code);
  add_graph_affected(graph, exit_code);
  add_graph_explain(graph, exit_code);
  add_graph_wrote(graph, exit_code);
  add_graph_forgive(graph, exit_code);
  add_graph_regenerate(graph, exit_code);
  add_graph_adopt(graph, exit_code);
  add_graph_archive(graph, exit_code);
}

}  // namespace steward::cli
