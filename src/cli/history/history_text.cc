#include "cli/history/history_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>

#include "cli/client/value_text.h"
#include "cli/graph/time_of_day.h"
#include "config/units.h"
#include "process/options.h"
#include "service/data/history_store.h"
#include "service/request/shown_key.h"

namespace steward::cli {
namespace {

constexpr std::size_t kShownValueBytes = 200;

std::string quoted_value(BytesView value, bool is_full) {
  const BytesView shown = is_full ? value : value.substr(0, kShownValueBytes);
  std::string text = in_quotes(shown);
  if (shown.size() == value.size()) return text;
  return fmt::format("{}... ({} bytes, which --full shows)", text, value.size());
}

std::string describe_writer(BytesView client, BytesView user) {
  if (client.empty()) return "the servers";
  const std::string key = "client " + kv::shown_key(client);
  return user.empty() ? key : "user " + kv::shown_key(user) + " of " + key;
}

std::string field_text(const kv::HistoryEntry& entry, BytesView name) {
  return escape_unreadable(entry.find(name).value_or(""));
}

std::string describe_side(const kv::HistoryEntry& entry, const kv::entry_field::Side& side,
                          bool is_full) {
  std::string text = "no key";
  const bool is_removed = side.value == kv::entry_field::kNew.value &&
                          entry.find(kv::entry_field::kEvent) == kv::entry_event::kDeletion;
  if (is_removed) return text;
  if (const auto value = entry.find(side.value)) {
    text = quoted_value(*value, is_full);
  } else if (entry.find(side.type)) {
    text = "a " + field_text(entry, side.type);
  } else if (entry.find(side.redacted)) {
    text = "a value that was redacted at " + field_text(entry, side.redacted);
  } else if (entry.find(side.length)) {
    text = "a string of length " + field_text(entry, side.length);
  }
  const auto deadline = process::whole_number(field_text(entry, side.deadline));
  return deadline ? text + ", with the deadline " + describe_time(*deadline) : text;
}

// The result is empty, or a whole line.
std::string describe_arguments(const kv::HistoryEntry& entry, bool is_full) {
  using namespace kv::entry_field;
  std::string text;
  for (const auto& [name, value] : entry.fields()) {
    if (name.starts_with(kArgument)) text += " " + quoted_value(value, is_full);
  }
  if (entry.find(kNew.redacted) && !entry.find(kNew.length) &&
      (entry.find(kNew.type) || entry.find(kOld.type))) {
    text += " redacted at " + field_text(entry, kNew.redacted);
  }
  if (entry.find(kOmittedArguments)) {
    text += " (" + field_text(entry, kOmittedArguments) + " more are not kept)";
  }
  return text.empty() ? text : "  arguments:" + text + "\n";
}

std::string describe_cause(const kv::HistoryEntry& entry) {
  using namespace kv::entry_field;
  const auto event = entry.find(kEvent);
  if (event == kv::entry_event::kExpiry) return "the key has expired";
  if (event == kv::entry_event::kRestore) return "a snapshot was restored";
  if (event == kv::entry_event::kAdoption) {
    return "a regenerated state was adopted, which may have changed any key";
  }
  std::string command = field_text(entry, kCommand);
  std::ranges::transform(command, command.begin(), [](char letter) {
    return letter >= 'a' && letter <= 'z' ? static_cast<char>(letter - 'a' + 'A') : letter;
  });
  return command + (entry.find(kScript) ? " in the script " + field_text(entry, kScript) : "") +
         " by " + describe_writer(entry.find(kClient).value_or(""), entry.find(kUser).value_or(""));
}

}  // namespace

std::string describe_time(UnixMs time) { return local_time(time / 1000); }

std::string describe_change(const KeyChange& change, bool is_full) {
  const auto& [revision, entry] = change;
  const auto latest = process::whole_number(field_text(entry, kv::entry_field::kLatest));
  const std::string time =
      describe_time(revision.ms) + (latest ? " to " + describe_time(*latest) : "");
  std::string head = fmt::format("{}  {}  {}\n", revision.text(), time, describe_cause(entry));
  if (!entry.find(kv::entry_field::kKey)) return head;
  return fmt::format("{}{}  before: {}\n  after:  {}\n", head, describe_arguments(entry, is_full),
                     describe_side(entry, kv::entry_field::kOld, is_full),
                     describe_side(entry, kv::entry_field::kNew, is_full));
}

std::string describe_retention(const kv::KeptPrefix& kept) {
  if (kept.keep_ms() == 0) return "only revisions and names are kept";
  return fmt::format("changes are kept for {}, and up to {} of them for each user",
                     config::format_retention(kept.keep_ms()), config::format_size(kept.quota()));
}

std::string describe_prefix(const kv::PrefixReport& report) {
  const kv::KeptPrefix& kept = report.kept();
  std::string text =
      fmt::format("{}: {}\n  keys: {}{}, entries: {}, bytes in all shares: {}\n",
                  kv::shown_key(kept.prefix()), describe_retention(kept), report.keys(),
                  kv::is_indexed(kept) ? "" : " indexed so far", report.entries(), report.bytes());
  for (const kv::HistoryShare& share : report.shares()) {
    const bool is_full = !share.client().empty() && share.bytes() >= kept.quota();
    text += fmt::format("  {:>12} bytes by {}{}\n", share.bytes(),
                        describe_writer(share.client(), share.user()),
                        is_full ? ", which fills its quota" : "");
  }
  return text;
}

}  // namespace steward::cli
