#include "accountability/import/import_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>

#include "accountability/import/json_excerpt.h"
#include "accountability/import/name_limit.h"
#include "accountability/import/plain_text.h"

namespace steward::accountability {
namespace {

using nlohmann::json;

struct Line {
  std::string id;
  std::string client;
  std::optional<Timestamp> time;
  std::vector<std::vector<std::string>> cells;
};

// Room for the most dependencies with the longest names.
constexpr std::size_t kMaxLineBytes = 2 * kMaxDependencies * kMaxNameBytes;

// Spreadsheets put a title above the names.
constexpr std::uint64_t kMostLinesAboveHeader = 20;

std::optional<Timestamp> parse_time(std::string_view text) {
  if (text.ends_with(".0")) text.remove_suffix(2);  // as a column with gaps is written
  Timestamp out = 0;
  const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), out);
  if (failed != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return out;
}

Status read_cells(std::string_view text, Line& out) {
  if (text.empty()) return {};
  for (bool goes_on = true; goes_on;) {
    goes_on = text.find('|') != std::string_view::npos;
    const std::vector<std::string_view> ids = parts_of(take_until(text, '|'), " \t\n");
    if (ids.empty()) return bad_input("an alternative is empty");
    out.cells.emplace_back(ids.begin(), ids.end());
  }
  return {};
}

// The columns of a CSV file, by their names.
struct Columns {
  std::optional<std::size_t> id, client, time, dependencies;
  std::size_t count = 0;
  char separator = ',';

  static std::optional<Columns> parse(std::string_view header) {
    constexpr std::size_t kMaxHeaderBytes = 64 << 10;
    for (const char separator : {',', ';', '\t', '|'}) {
      const auto names = fields_of(header.substr(0, kMaxHeaderBytes), separator);
      Columns out;
      out.separator = separator;
      for (; names && out.count < names->size(); ++out.count) {
        std::string_view words = (*names)[out.count];
        const std::string name = lower(take_until(words, ' '));
        if (name == "id") out.id = out.count;
        if (name == "client") out.client = out.count;
        if (name == "time") out.time = out.count;
        if (name == "dependencies") out.dependencies = out.count;
      }
      if (out.id && out.client && out.dependencies) return out;
    }
    return std::nullopt;
  }

  // nullopt: it has nothing but separators, or is the names once more.
  Result<std::optional<Line>> read(std::string_view text) const {
    auto fields = fields_of(text, separator);
    if (!fields) return fields.error();
    // Between bars, further fields are further alternatives.
    const bool may_go_on = separator == '|' && *dependencies + 1 == count;
    for (std::size_t i = count; i < fields->size(); ++i) {
      if ((*fields)[i].empty()) continue;
      if (!may_go_on) {
        return bad_input(fmt::format(
            "has more fields than there are names, from \"{}\" on: put blanks between dependencies",
            clean_name((*fields)[i].substr(0, 60))));
      }
      (*fields)[count - 1] += "|" + (*fields)[i];
    }
    fields->resize(count);
    const auto at = [&](std::optional<std::size_t> column) {
      return column ? (*fields)[*column] : "";
    };
    const bool is_header =
        is_same_word(at(id), "id") && is_same_word(at(dependencies), "dependencies");
    if (is_header || std::ranges::all_of(*fields, &std::string::empty))
      return std::optional<Line>();
    Line out{at(id), at(client), parse_time(at(time)), {}};
    if (!at(time).empty() && !out.time) {
      return bad_input("the time \"" + clean_name(at(time)) + "\" is no number: write a whole one");
    }
    if (Status status = read_cells(at(dependencies), out); !status) return status.error();
    return std::optional(std::move(out));
  }
};

Result<std::optional<Line>> read_json(std::string_view text) {
  constexpr std::string_view kMembers[] = {"id", "client", "time", "cells", "dependencies"};
  const auto excerpt = json_excerpt(text, kMembers);
  if (!excerpt) return excerpt.error();
  const json& value = *excerpt;
  if (!value.is_object()) return bad_input("is damaged, or no JSON object");
  const auto name_at = [&value](const char* name) {
    return member(value, name).is_string() ? member(value, name).get<std::string>() : "";
  };
  Line out{name_at("id"), name_at("client"), std::nullopt, {}};
  if (const json& time = member(value, "time"); !time.is_null()) {
    if (!time.is_number_unsigned()) return bad_input("\"time\" is no number from 0 on");
    out.time = time.get<Timestamp>();
  }
  // As the column of CSV, or as one cell.
  const json& plain = member(value, "dependencies");
  const json cells = value.contains("cells") ? member(value, "cells")
                     : plain.is_array()      ? json::array({plain})
                                             : json::array();
  if (!value.contains("cells")) {
    if (Status status = read_cells(trim(name_at("dependencies")), out); !status)
      return status.error();
  }
  if (!cells.is_array()) return bad_input("\"cells\" is no list of lists of ids");
  for (const json& cell : cells) {
    if (!cell.is_array()) return bad_input("\"cells\" is no list of lists of ids");
    std::vector<std::string>& ids = out.cells.emplace_back();
    for (const json& id : cell) {
      if (!id.is_string()) return bad_input("\"cells\" holds what is no id");
      ids.push_back(id.get<std::string>());
    }
  }
  return std::optional(std::move(out));
}

// A quoted field may go on over lines.
std::string_view take_row(std::string_view& text) {
  const std::string_view all = text;
  std::ptrdiff_t quotes = 0;
  do {
    quotes += std::ranges::count(take_until(text, '\n'), '"');
  } while (quotes % 2 != 0 && !text.empty() && all.size() - text.size() <= kMaxLineBytes);
  return all.substr(0, all.size() - text.size());
}

class Reader {
 public:
  Status add(const Line& line) {
    if (line.id.empty() || line.client.empty()) return bad_input("id or client is missing");
    if (Status fits = check_name_length(line.id); !fits) return fits;
    if (Status fits = check_name_length(line.client); !fits) return fits;
    if (out_.items.size() >= kMaxItems) {
      return Error{ErrorCode::kTooLarge, fmt::format("more than {} updates", kMaxItems)};
    }
    if (nodes_.contains(line.id)) {
      return bad_input("the id " + clean_name(line.id) + " was there before");
    }
    auto cells = resolve(line);
    if (!cells) return cells.error();
    auto client = client_named(line.client);
    if (!client) return client.error();
    const Timestamp time = line.time.value_or(last_times_[*client] + 1);
    const auto node = out_.graph.append(*client, time, *cells);
    if (!node) return {Error{node.error().code, clean_name(line.id) + ": " + node.error().message}};
    last_times_[*client] = time;
    nodes_.emplace(line.id, *node);
    out_.items.push_back({clean_name(line.id), *node, *node});
    for (const Cell& cell : *cells) links_ += cell.size();
    return {};
  }

  Catalogue take(const std::string& file, const char* format) {
    out_.notes.files.push_back({file, format, out_.items.size(), links_, 0, {}, {}});
    return std::move(out_);
  }

 private:
  Result<Cells> resolve(const Line& line) const {
    Cells cells;
    for (const auto& ids : line.cells) {
      Cell& cell = cells.emplace_back();
      for (const std::string& id : ids) {
        const auto found = nodes_.find(id);
        if (found == nodes_.end()) {
          return bad_input(fmt::format("{} depends on {}, which is on no earlier line",
                                       clean_name(line.id), clean_name(id)));
        }
        cell.push_back(found->second);
      }
    }
    return cells;
  }

  Result<Client> client_named(const std::string& name) {
    const auto found = clients_.find(name);
    if (found != clients_.end()) return found->second;
    auto client = out_.graph.add_client();
    if (!client) return client;
    clients_.emplace(name, *client);
    out_.clients.push_back(clean_name(name));
    last_times_.push_back(0);
    return client;
  }

  Catalogue out_;
  std::map<std::string, Node> nodes_;
  std::map<std::string, Client> clients_;
  std::vector<Timestamp> last_times_;
  std::uint64_t links_ = 0;
};

}  // namespace

bool is_log_header(std::string_view line) { return Columns::parse(line).has_value(); }

Result<Catalogue> read_log(const LogFile& file, const ImportProgress& progress) {
  const bool is_json = trim(file.text).starts_with('{');
  Reader reader;
  std::optional<Columns> columns;
  std::uint64_t number = 1;
  const auto wrong = [&](const Error& error) {
    return Error{error.code, fmt::format("{}, line {}: {}", file.name, number, error.message)};
  };
  for (std::string_view text = file.text, row; !text.empty();
       number +=
       static_cast<std::uint64_t>(std::max<std::ptrdiff_t>(1, std::ranges::count(row, '\n')))) {
    row = columns ? take_row(text) : take_until(text, '\n');
    if (row.size() > kMaxLineBytes) {
      return wrong(
          {ErrorCode::kTooLarge,
           fmt::format("is longer than {} MiB; a log has one update a line", kMaxLineBytes >> 20)});
    }
    if (trim(row).empty()) continue;
    if (!is_json && !columns) {
      columns = Columns::parse(row);
      if (!columns && number > kMostLinesAboveHeader) break;
      continue;
    }
    const auto line = is_json ? read_json(row) : columns->read(row);
    if (!line) return wrong(line.error());
    if (Status status = *line ? reader.add(**line) : Status(); !status)
      return wrong(status.error());
    if (progress && number % 4096 == 0) progress(file.text.size() - text.size(), file.text.size());
  }
  if (is_json || columns || trim(file.text).empty()) {
    return reader.take(file.name, is_json ? "log in JSON lines" : "log in CSV");
  }
  number = 1;
  return wrong(bad_input(
      "the first line has to name the columns id, client and dependencies (and may name time)"));
}

}  // namespace steward::accountability
