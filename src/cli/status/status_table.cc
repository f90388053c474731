#include "cli/status/status_table.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <vector>

#include "common/bytes.h"
#include "config/address.h"

namespace steward::cli {
namespace {

// The columns from `view` to `mem MB` hold what a server reports, each with its fixed width.
struct StatusRow {
  std::string site, server, view, led, wide, events, sequence, digest, keys, peers, queued, out_kib,
      wan_in, wan_out, memory, name, address, release;
  std::string failure;  // It takes the place of the report.
};

struct StatusColumn {
  std::string StatusRow::*cell;
  const char* title;
  std::size_t width;  // 0 stands for that of the longest cell.
  bool is_text = false;
};

constexpr auto kStatusColumns = std::to_array<StatusColumn>({
    {&StatusRow::site, "site", 12, true},
    {&StatusRow::server, "server ", 7},
    {&StatusRow::view, "view", 5},
    {&StatusRow::led, "led", 5},
    {&StatusRow::wide, "wide", 5},
    {&StatusRow::events, "events", 9},
    {&StatusRow::sequence, "sequence", 9},
    {&StatusRow::digest, "digest", 8, true},
    {&StatusRow::keys, "keys", 8},
    {&StatusRow::peers, "peers ", 8},
    {&StatusRow::queued, "queued", 6},
    {&StatusRow::out_kib, "out KiB", 7},
    {&StatusRow::wan_in, "WAN in", 8},
    {&StatusRow::wan_out, "WAN out", 8},
    {&StatusRow::memory, "mem MB", 7},
    {&StatusRow::name, "name", 0, true},
    {&StatusRow::address, "address", 0, true},
    {&StatusRow::release, "release", 0, true},
});

using StatusCells = std::vector<std::string StatusRow::*>;

void fill_traffic(const wire::StatusReply& status, StatusRow& row) {
  std::uint64_t heard = 0;
  std::uint64_t queued = 0;
  std::uint64_t wide_in = 0;
  std::uint64_t wide_out = 0;
  for (const wire::PeerStatus& peer : status.peers()) {
    if (peer.connected() && peer.hears()) ++heard;
    queued += peer.queue_bytes();
    if (peer.site() == status.site()) continue;
    wide_in += peer.bytes_in();
    wide_out += peer.bytes_out();
  }
  row.peers = fmt::format("{:>4}/{:<3}", heard, status.peers_size());
  row.out_kib = fmt::format("{:.1f}", static_cast<double>(queued) / 1024.0);
  row.wan_in = fmt::format("{:.2f}", static_cast<double>(wide_in) / 1e6);
  row.wan_out = fmt::format("{:.2f}", static_cast<double>(wide_out) / 1e6);
}

void fill_report(const epochs::Epoch& epoch, epochs::Role role, const wire::StatusReply& status,
                 StatusRow& row) {
  const bool is_executor = role == epochs::Role::kExecutor;
  const bool is_node = role == epochs::Role::kTrustedNode;
  const auto unless = [](bool is_absent, std::uint64_t number) {
    return is_absent ? "-" : std::to_string(number);
  };
  row.view = unless(is_executor, status.local_view());
  row.led = status.local_changing()
                ? "none"
                : unless(is_executor || status.epoch() != epoch.number, status.local_leader());
  row.wide = unless(is_executor, status.wide_view());
  row.events = unless(is_executor, status.local_committed());
  row.sequence = std::to_string(status.sequence());
  row.digest = is_node ? "trusted" : to_hex(status.state_digest()).substr(0, 8);
  row.keys = unless(is_node, status.keys());
  row.queued = std::to_string(status.queued_events());
  row.memory = fmt::format("{:.1f}", static_cast<double>(status.resident_bytes()) / 1e6);
  row.release = status.release();
  fill_traffic(status, row);
}

// The first row has the titles.
std::vector<StatusRow> status_rows(const epochs::Epoch& epoch, const Statuses& statuses,
                                   const std::map<ServerId, std::string>& failures) {
  std::vector<StatusRow> rows(1);
  for (const StatusColumn& column : kStatusColumns) rows.front().*column.cell = column.title;
  for (const epochs::Member& member : epoch.members()) {
    StatusRow& row = rows.emplace_back();
    row.site = member.site;
    row.server = fmt::format("{:>4}.{:<2}", member.id.site, member.id.server);
    row.name = member.name();
    row.address = config::address_text(member.address);
    if (statuses.contains(member.id)) {
      fill_report(epoch, member.role, statuses.at(member.id), row);
    } else {
      row.failure = "does not answer: " + failures.at(member.id);
    }
  }
  return rows;
}

std::vector<StatusColumn> fit_columns(std::span<const StatusRow> rows, const StatusCells& cells) {
  std::vector<StatusColumn> columns;
  for (const auto cell : cells) {
    StatusColumn& column =
        columns.emplace_back(*std::ranges::find(kStatusColumns, cell, &StatusColumn::cell));
    if (column.width != 0) continue;
    for (const StatusRow& row : rows) column.width = std::max(column.width, (row.*cell).size());
  }
  return columns;
}

std::string status_line(const StatusRow& row, std::span<const StatusColumn> columns) {
  std::string line;
  std::size_t start = 0;  // of the next column, if no cell is too long
  for (const StatusColumn& column : columns) {
    const std::size_t gap = start == 0 ? 0 : 1 + static_cast<std::size_t>(column.is_text);
    const std::string& cell = row.*column.cell;
    if (!row.failure.empty() && column.cell == &StatusRow::view) line += " " + row.failure;
    if (row.failure.empty() || !cell.empty()) {
      line.resize(std::max(line.size(), start) + gap, ' ');
      line += column.is_text ? fmt::format("{:<{}}", cell, column.width)
                             : fmt::format("{:>{}}", cell, column.width);
    }
    start += gap + column.width;
  }
  line.erase(line.find_last_not_of(' ') + 1);
  return line + "\n";
}

std::string status_lines(std::span<const StatusRow> rows, const StatusCells& cells) {
  const std::vector<StatusColumn> columns = fit_columns(rows, cells);
  std::string lines;
  for (const StatusRow& row : rows) lines += status_line(row, columns);
  return lines;
}

}  // namespace

std::string status_table(const epochs::Epoch& epoch, const Statuses& statuses,
                         const std::map<ServerId, std::string>& failures,
                         std::optional<std::size_t> terminal_width) {
  using Row = StatusRow;
  std::vector<Row> rows = status_rows(epoch, statuses, failures);
  StatusCells all;
  for (const StatusColumn& column : kStatusColumns) all.push_back(column.cell);
  std::string whole = status_lines(rows, all);
  if (!terminal_width || whole.find('\n') <= *terminal_width) return whole;
  std::string first =
      status_lines(rows, {&Row::server, &Row::name, &Row::address, &Row::view, &Row::led,
                          &Row::wide, &Row::sequence, &Row::digest, &Row::peers});
  if (statuses.empty()) return first;
  std::erase_if(rows, [](const Row& row) { return !row.failure.empty(); });
  return first + "\n" +
         status_lines(
             rows, {&Row::server, &Row::name, &Row::events, &Row::keys, &Row::queued, &Row::out_kib,
                    &Row::wan_in, &Row::wan_out, &Row::memory, &Row::release});
}

}  // namespace steward::cli
