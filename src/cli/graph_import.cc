#include <fmt/core.h>
#include <lz4frame.h>
#include <zlib.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <optional>

#include "accountability/import_debian.h"
#include "accountability/import_log.h"
#include "accountability/import_sbom.h"
#include "cli/exit_code.h"
#include "cli/graph.h"
#include "cli/memory_limit.h"
#include "config/units.h"

namespace steward::cli {

using namespace accountability;

namespace {

constexpr std::size_t kChunkBytes = 1 << 20;

struct GraphImportFlags {
  std::string format;
  std::vector<std::string> files;
  std::string out;
  std::string memory = "1GiB";
};

constexpr const char* kAllowMore = "if that is as it should be, allow more with --memory";

// Is given a file piece by piece; false: enough.
using TakePiece = std::function<bool(BytesView)>;

Error damaged(const std::string& path) {
  return {ErrorCode::kCorrupt, path + " is damaged: it cannot be decompressed"};
}

// zlib reads plain files as they are, too.
Status read_plain_or_gzip(const std::string& path, const TakePiece& take) {
  const std::unique_ptr<gzFile_s, int (*)(gzFile)> file(gzopen(path.c_str(), "rb"), &gzclose);
  if (file == nullptr) return Error{ErrorCode::kIo, "cannot read " + path};
  Bytes out(kChunkBytes, '\0');
  while (true) {
    const int got = gzread(file.get(), out.data(), kChunkBytes);
    if (got < 0) return damaged(path);
    if (!take({out.data(), static_cast<std::size_t>(got)})) return {};
    if (got > 0) continue;
    // A file that is cut off reads like one that ends, and says so here only.
    int state = Z_OK;
    gzerror(file.get(), &state);
    if (state != Z_OK && state != Z_STREAM_END) return damaged(path);
    return {};
  }
}

Status read_lz4(const std::string& path, const TakePiece& take) {
  std::ifstream in(path, std::ios::binary);
  LZ4F_dctx* raw = nullptr;
  if (LZ4F_isError(LZ4F_createDecompressionContext(&raw, LZ4F_VERSION)) != 0U) {
    return Error{ErrorCode::kIo, "no memory to decompress " + path};
  }
  const std::unique_ptr<LZ4F_dctx, size_t (*)(LZ4F_dctx*)> context(raw,
                                                                   &LZ4F_freeDecompressionContext);
  Bytes out(kChunkBytes, '\0');
  Bytes input(kChunkBytes, '\0');
  std::size_t wanted = 1;  // 0: at the end of a frame
  while (in.read(input.data(), kChunkBytes), in.gcount() > 0) {
    const auto size = static_cast<std::size_t>(in.gcount());
    for (std::size_t used = 0; used < size;) {
      std::size_t made = kChunkBytes;
      std::size_t taken = size - used;
      wanted =
          LZ4F_decompress(context.get(), out.data(), &made, input.data() + used, &taken, nullptr);
      if (LZ4F_isError(wanted) != 0U || (made == 0 && taken == 0)) return damaged(path);
      if (!take({out.data(), made})) return {};
      used += taken;
    }
  }
  if (in.bad()) return Error{ErrorCode::kIo, "cannot read " + path};
  if (wanted != 0) return damaged(path);
  return {};
}

// Takes its size, decompressed, from `room`.
Result<Bytes> read_input(const std::string& path, std::uint64_t& room) {
  std::error_code failed;
  if (!std::filesystem::is_regular_file(path, failed)) {
    return Error{ErrorCode::kNotFound, path + " is not there, or is no file"};
  }
  for (const char* suffix : {".xz", ".bz2", ".zst"}) {
    if (path.ends_with(suffix)) {
      return bad_input(
          fmt::format("{} is compressed in a way that is not read here: decompress "
                      "it first (.gz and .lz4 need not be)",
                      path));
    }
  }
  const auto read = path.ends_with(".lz4") ? read_lz4 : read_plain_or_gzip;
  // Measured first: what is too large takes no memory, and the rest no more than its size.
  std::uint64_t size = 0;
  Status status = read(path, [&](BytesView piece) { return (size += piece.size()) <= room; });
  if (!status) return status.error();
  if (size > room) {
    return Error{ErrorCode::kTooLarge,
                 fmt::format("{} holds more text than the {} MiB that there is room for; {}", path,
                             room >> 20, kAllowMore)};
  }
  room -= size;
  Bytes text;
  text.reserve(size);
  status = read(path, [&](BytesView piece) {
    text += piece.substr(0, size - text.size());
    return text.size() < size;
  });
  if (!status) return status.error();
  return text;
}

// A release each, its files with commas between.
std::vector<std::string> split_at_commas(const std::string& text) {
  std::vector<std::string> parts;
  std::size_t begin = 0;
  for (std::size_t comma = 0; comma != std::string::npos; begin = comma + 1) {
    comma = text.find(',', begin);
    parts.push_back(text.substr(begin, comma - begin));
  }
  return parts;
}

Result<Catalogue> import_debian(const GraphImportFlags& flags, std::uint64_t room) {
  std::vector<DebianFile> files;
  std::uint32_t release = 0;
  for (const std::string& group : flags.files) {
    for (const std::string& path : split_at_commas(group)) {
      auto text = read_input(path, room);
      if (!text) return text.error();
      files.push_back({path, release, std::move(*text)});
    }
    ++release;
  }
  auto draft = read_debian(files);
  if (!draft) return draft.error();
  return build_catalogue(std::move(*draft), show_graph_progress("building"));
}

Result<Catalogue> import_sbom(const GraphImportFlags& flags, std::uint64_t room) {
  std::vector<SbomFile> files;
  for (const std::string& path : flags.files) {
    auto text = read_input(path, room);
    if (!text) return text.error();
    files.push_back({path, std::move(*text)});
  }
  auto draft = flags.format == "spdx" ? read_spdx(files) : read_cyclonedx(files);
  if (!draft) return draft.error();
  return build_catalogue(std::move(*draft), show_graph_progress("building"));
}

Result<Catalogue> import_csv(const GraphImportFlags& flags, std::uint64_t room) {
  if (flags.files.size() != 1) return bad_input("a log is one file: its order matters");
  auto text = read_input(flags.files.front(), room);
  if (!text) return text.error();
  return read_log({flags.files.front(), std::move(*text)}, show_graph_progress("reading"));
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
    fmt::print("{} needs are met by nothing in the files and left out; the first: {}\n",
               notes.unresolved, notes.unresolved_example);
  }
  if (notes.duplicates > 0) {
    fmt::print("{} items were there before and count once\n", notes.duplicates);
  }
}

int run(const GraphImportFlags& flags) {
  const auto memory = config::parse_size(flags.memory);
  if (!memory) return report(bad_input("--memory needs a size with its unit, such as 4GiB"));
  const Error too_much{
      ErrorCode::kTooLarge,
      fmt::format("importing {}{} takes more than {} of memory; {}", flags.files.front(),
                  flags.files.size() > 1 ? " and the others" : "", flags.memory, kAllowMore)};
  std::optional<MemoryLimit> limit(std::in_place, *memory, too_much);
  const std::uint64_t room = *memory / 2;  // for the text of all files
  auto catalogue = flags.format == "debian" ? import_debian(flags, room)
                   : flags.format == "csv"  ? import_csv(flags, room)
                                            : import_sbom(flags, room);
  if (!catalogue) return report(catalogue.error());
  if (catalogue->items.empty()) {
    return report(bad_input(flags.files.front() + " holds nothing: is it " + flags.format + "?"));
  }
  const CatalogueImage image = to_image(*catalogue, show_graph_progress("writing"));
  limit.reset();
  if (Status status = save_catalogue(image, flags.out); !status) {
    return report(status.error());
  }
  print_notes(*catalogue, flags.out);
  return kExitOk;
}

}  // namespace

void add_graph_import(Verb graph, int& exit_code) {
  auto flags = std::make_shared<GraphImportFlags>();
  const Verb verb = graph.add_subcommand(
      "import",
      "Read files into a folder that the other verbs ask. Plain, .gz or .lz4.\n"
      "  debian      Packages indices, a release each, the oldest first; the files of one release\n"
      "              with commas between: old/Packages new/Packages,new-security/Packages\n"
      "  cyclonedx   SBOMs in JSON, a release each, the oldest first\n"
      "  spdx        SBOMs in SPDX 2 JSON, likewise\n"
      "  csv         a log of updates, CSV or JSON lines, in their order");
  verb.add_option("--format", flags->format, "debian, cyclonedx, spdx or csv")
      .one_of({"debian", "cyclonedx", "spdx", "csv"})
      .required();
  verb.add_option("FILES", flags->files, "What to read").required();
  verb.add_option("--out", flags->out, "The folder; what it held of an earlier import is replaced")
      .required();
  verb.add_option("--memory", flags->memory,
                  "Give up before taking so much; the files, decompressed, may be half of it")
      .show_default();
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
