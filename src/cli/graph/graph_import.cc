#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>

#include "accountability/import/foreign_format.h"
#include "accountability/import/import_debian.h"
#include "accountability/import/import_log.h"
#include "accountability/import/import_sbom.h"
#include "accountability/import/json_excerpt.h"
#include "accountability/import/plain_text.h"
#include "cli/graph/graph.h"
#include "cli/graph/graph_input.h"
#include "cli/graph/memory_limit.h"
#include "config/units.h"
#include "process/exit_code.h"

namespace steward::cli {

using namespace accountability;

namespace {

struct GraphImportFlags {
  std::string format;
  std::vector<std::string> files;
  std::string out;
  std::string memory = "1GiB";
  bool releases = false;
  bool json = false;
};

constexpr const char* kAllowMore = "if that is as it should be, allow more with --memory";

struct InputFile : SbomFile {
  std::uint32_t group = 0;  // of the arguments
};

// An attestation holds its SBOM in a statement, which may itself be encoded in an envelope.
std::optional<std::string> command_to_unpack(std::string_view text) {
  constexpr std::string_view kTelling[] = {"dsseEnvelope", "payloadType", "predicateType"};
  const std::string predicate = "jq -r '.predicate.Data // .predicate'";
  const std::string_view found = trim(text).starts_with('{') ? first_member(text, kTelling) : "";
  if (found.empty()) return std::nullopt;
  if (found == "predicateType") return predicate + " FILE";
  return "jq -r '(.dsseEnvelope // .).payload' FILE | base64 -d | " + predicate;
}

// What --format says counts where the file does not tell, so that its reader says what is wrong.
Result<Format> format_for(const std::string& path, std::string_view text, const std::string& said) {
  if (const auto advice = advice_on_foreign_format(path, text)) return bad_input(*advice);
  if (said == "debian") return Format::kDebian;
  if (said == "csv") return Format::kLog;
  const Format found = format_of(text);
  if (found != Format::kUnknown) return found;
  if (const auto command = command_to_unpack(text)) {
    return bad_input(
        fmt::format("{} is an attestation envelope: unpack the SBOM with `{}`, and import that",
                    path, *command));
  }
  if (said == "cyclonedx") return Format::kCycloneDxJson;
  if (said == "spdx") return Format::kSpdxJson;
  if (said == "npm") return Format::kNpmLock;
  if (trim(text).starts_with('{')) {
    constexpr std::string_view kNothing[] = {""};
    const auto read = json_excerpt(text, kNothing);
    if (!read) return Error{read.error().code, path + ": " + read.error().message};
  }
  if (trim(text).empty()) {
    return bad_input(path + " holds nothing: check that it is the right file, or leave it out");
  }
  return bad_input(path +
                   " is in no format that is known: name one of those in `steward graph import "
                   "--help` with --format, or make an SBOM of the project and import that");
}

Result<std::vector<InputFile>> read_files(const GraphImportFlags& flags, std::uint64_t room) {
  std::vector<InputFile> files;
  for (std::uint32_t group = 0; group < flags.files.size(); ++group) {
    const std::string& given = flags.files[group];
    std::error_code none;
    const bool is_one =
        given.find(',') == std::string::npos || std::filesystem::exists(given, none);
    for (const std::string_view part :
         is_one ? std::vector<std::string_view>{given} : parts_of(given, ",")) {
      const std::string path(part);
      auto text = read_input(path, room);
      if (!text && text.error().code == ErrorCode::kTooLarge) {
        return Error{ErrorCode::kTooLarge, text.error().message + "; " + kAllowMore};
      }
      if (!text) return text.error();
      const auto format = format_for(path, *text, flags.format);
      if (!format) return format.error();
      files.push_back({{path, *format, std::move(*text)}, group});
    }
  }
  if (files.empty()) return bad_input("no file is named");
  return files;
}

Result<Draft> draft_of(std::vector<InputFile> files, const GraphImportFlags& flags) {
  if (files[0].format != Format::kDebian) {
    return read_sboms({std::move_iterator(files.begin()), std::move_iterator(files.end())},
                      flags.releases);
  }
  const bool are_releases = flags.releases || flags.format == "debian";
  std::vector<DebianFile> lists;
  for (InputFile& file : files) {
    lists.push_back({file.name, are_releases ? file.group : 0, std::move(file.text)});
  }
  return read_debian(lists);
}

Result<Catalogue> import_files(const GraphImportFlags& flags, std::uint64_t room) {
  auto files = read_files(flags, room);
  if (!files) return files.error();
  InputFile& first = files->front();
  for (const InputFile& file : *files) {
    if (file.format == Format::kLog && files->size() > 1) {
      return bad_input("a log is one file: its order matters");
    }
    if ((file.format == Format::kDebian) != (first.format == Format::kDebian)) {
      return bad_input(
          fmt::format("of {} and {} one is a Debian index and one an SBOM: import each "
                      "into a folder of its own",
                      first.name, file.name));
    }
  }
  if (first.format == Format::kLog) {
    return read_log({first.name, std::move(first.text)}, show_graph_progress("reading"));
  }
  auto draft = draft_of(std::move(*files), flags);
  if (!draft) return draft.error();
  return build_catalogue(std::move(*draft), show_graph_progress("building"));
}

using LinksByKind = std::map<std::string, std::uint64_t>;

std::uint64_t sum_of(const LinksByKind& links) {
  std::uint64_t sum = 0;
  for (const auto& [kind, count] : links) sum += count;
  return sum;
}

void print_kinds(const char* what, const LinksByKind& links) {
  std::vector<std::string> kinds;
  for (const auto& [kind, count] : links) kinds.push_back(fmt::format("{} {}", count, kind));
  if (!kinds.empty()) fmt::print("  {}: {}\n", what, fmt::join(kinds, ", "));
}

void print_file(const FileNotes& file, const std::string& number) {
  fmt::print("{}{}: {}, {} items; links: {} followed, {} skipped, {} unknown\n", number,
             clean_name(file.name), file.format.empty() ? "empty" : file.format, file.items,
             file.followed, sum_of(file.skipped), sum_of(file.unknown));
  if (file.listed > 0) fmt::print("  {} are only listed, and taken as contained\n", file.listed);
  print_kinds("skipped", file.skipped);
  print_kinds("unknown", file.unknown);
}

void print_notes(const Catalogue& catalogue, const std::string& folder) {
  const ImportNotes& notes = catalogue.notes;
  fmt::print("{}: {} items of {} clients, {} nodes, {} dependencies, {:.1f} MB in memory\n", folder,
             catalogue.items.size(), catalogue.clients.size(), catalogue.graph.end(),
             catalogue.graph.dependencies(),
             static_cast<double>(catalogue.graph.memory_bytes()) / 1e6);
  if (notes.circles > 0) {
    fmt::print(
        "{} circles of {} items, the largest of {}, are condensed: each falls as a whole, and {} "
        "needs with an\nalternative within their circle count as met there\n",
        notes.circles, notes.in_circles, notes.largest_circle, notes.dropped_alternatives);
  }
  if (notes.unresolved > 0) {
    fmt::print(
        "{} needs are met by nothing in the files, so what has them is \"unknown\"; the first: "
        "{}\n",
        notes.unresolved, notes.unresolved_example);
  }
  if (notes.duplicates > 0) {
    fmt::print("{} items were there before and count once\n", notes.duplicates);
  }
  // As the names of their items end.
  const bool are_numbered = notes.are_files_numbered;
  for (std::size_t i = 0; i < notes.files.size(); ++i) {
    print_file(notes.files[i], are_numbered ? fmt::format("@{} ", i + 1) : "");
  }
}

void print_notes_as_json(const Catalogue& catalogue) {
  nlohmann::json files = nlohmann::json::array();
  for (const FileNotes& file : catalogue.notes.files) {
    files.push_back({{"file", clean_name(file.name)},
                     {"format", file.format},
                     {"items", file.items},
                     {"followed", file.followed},
                     {"only_listed", file.listed},
                     {"skipped", file.skipped},
                     {"unknown", file.unknown}});
  }
  const nlohmann::json all = {{"items", catalogue.items.size()},
                              {"clients", catalogue.clients.size()},
                              {"circles", catalogue.notes.circles},
                              {"files", files}};
  fmt::print("{}\n", all.dump(2));
}

int run(const GraphImportFlags& flags) {
  const auto memory = config::parse_size(flags.memory);
  if (!memory)
    return process::report(bad_input("--memory needs a size with its unit, such as 4GiB"));
  const Error too_much{
      ErrorCode::kTooLarge,
      fmt::format("importing {}{} takes more than {} of memory; {}", flags.files.front(),
                  flags.files.size() > 1 ? " and the others" : "", flags.memory, kAllowMore)};
  std::optional<MemoryLimit> limit(std::in_place, *memory, too_much);
  auto catalogue = import_files(flags, *memory / 2);
  if (!catalogue) return process::report(catalogue.error());
  if (catalogue->items.empty()) {
    return process::report(
        bad_input(flags.files.front() + " holds nothing: is it the right file?"));
  }
  const CatalogueImage image = to_image(*catalogue, show_graph_progress("writing"));
  limit.reset();
  if (Status status = save_catalogue(image, flags.out); !status) {
    return process::report(status.error());
  }
  flags.json ? print_notes_as_json(*catalogue) : print_notes(*catalogue, flags.out);
  return process::kExitOk;
}

}  // namespace

void add_graph_import(process::Verb graph, int& exit_code) {
  auto flags = std::make_shared<GraphImportFlags>();
  const process::Verb verb = graph.add_subcommand(
      "import",
      "Build a graph folder from SBOMs, package lists or an update log.\n"
      "For each file, the command reports how many links it followed, skipped and could\n"
      "not resolve. An input can be a plain, .gz or .lz4 file, a pipe, or - for\n"
      "standard input. These formats are detected automatically:\n"
      "  cyclonedx   CycloneDX SBOMs in JSON or XML\n"
      "  spdx        SPDX 2 in JSON or tag-value form, SPDX 3, and GitHub's export\n"
      "  npm         package-lock.json\n"
      "  debian      Packages and Sources lists, and dpkg's status file\n"
      "  csv         an ordered log of updates, as CSV or JSON lines\n"
      "One import can mix files of the first three formats. For any other lock file,\n"
      "make an SBOM first. An SBOM that yields no item is refused.");
  verb.add_option("--format", flags->format,
                  "Format of files that are not detected. 'debian' implies --release")
      .one_of({"debian", "cyclonedx", "spdx", "npm", "csv"});
  verb.add_option("FILES", flags->files, "The files to import").required();
  verb.add_option("--out", flags->out,
                  "The graph folder to write. An earlier import in it is replaced")
      .required();
  verb.add_flag("--release", flags->releases,
                "Treat the arguments as successive releases, oldest first, in which a\n"
                "package depends on its previous version. Join the Debian files of\n"
                "one release with commas: old/Packages new/A,new/B");
  verb.add_option("--memory", flags->memory,
                  "Stop with an error before using this much memory. The decompressed\n"
                  "input may be up to half of this size")
      .show_default();
  verb.add_flag("--json", flags->json, "Print the counts as JSON");
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
