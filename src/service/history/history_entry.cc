#include "service/history/history_entry.h"

#include <cstddef>

#include "common/varint.h"

namespace steward::kv {
namespace {

BytesView take_word_of_entry(BytesView& fields) {
  const std::size_t length = take_number(fields);
  const BytesView word = fields.substr(0, length);
  fields.remove_prefix(word.size());
  return word;
}

}  // namespace

HistoryEntry::HistoryEntry(BytesView event, const Writer& writer) {
  add(entry_field::kEvent, event);
  if (!writer.client.empty()) add(entry_field::kClient, writer.client);
  if (!writer.user.empty()) add(entry_field::kUser, writer.user);
  if (!writer.script.empty()) add(entry_field::kScript, writer.script);
}

void HistoryEntry::add(BytesView name, BytesView value) {
  for (const BytesView word : {name, value}) {
    append_number(encoded_, word.size());
    encoded_ += word;
  }
}

std::vector<HistoryEntry::Field> HistoryEntry::fields() const {
  std::vector<Field> all;
  for (BytesView rest = encoded_; !rest.empty();) {
    const BytesView name = take_word_of_entry(rest);
    all.emplace_back(name, take_word_of_entry(rest));
  }
  return all;
}

std::optional<BytesView> HistoryEntry::find(BytesView name) const {
  for (BytesView rest = encoded_; !rest.empty();) {
    const bool is_wanted = take_word_of_entry(rest) == name;
    const BytesView value = take_word_of_entry(rest);
    if (is_wanted) return value;
  }
  return std::nullopt;
}

StreamId HistoryEntry::previous() const {
  return find(entry_field::kPrevious)
      .and_then([](BytesView text) { return StreamId::parse(text); })
      .value_or(StreamId());
}

}  // namespace steward::kv
