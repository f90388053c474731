#include "cli/history/history_client.h"

#include <optional>
#include <string>
#include <utility>

#include "service/request/history_limits.h"
#include "service/request/shown_key.h"
#include "wire/limits.h"

namespace steward::cli {
namespace {

constexpr int kChangesPerPage = 32;
static_assert(std::size_t{3} * kChangesPerPage * kv::kMaxKeptValueBytes <
              limits::kMaxServiceResultBytes);

std::optional<KeyChange> change_in(const kv::Value& reply) {
  if (reply.array().values_size() != 2) return std::nullopt;
  const auto revision = kv::StreamId::parse(reply.array().values(0).bulk());
  if (!revision) return std::nullopt;
  KeyChange change{*revision, {}};
  const auto& words = reply.array().values(1).array().values();
  for (int i = 1; i < words.size(); i += 2) change.entry.add(words[i - 1].bulk(), words[i].bulk());
  return change;
}

}  // namespace

Result<kv::HistoryReport> order_history(StoreClient& store, const kv::HistoryOrder& order) {
  kv::Request request;
  request.set_history_order(order.SerializeAsString());
  const auto response = store.order(std::move(request));
  if (!response) return response.error();
  kv::HistoryReport report;
  if (!response->has_history() || !report.ParseFromString(response->history())) {
    return unanswered_order();
  }
  return report;
}

Result<kv::StreamId> ask_revision(StoreClient& store, const Bytes& key) {
  const auto reply = store.order({"REVISION", key});
  if (!reply) return reply.error();
  const auto revision = kv::StreamId::parse(reply->bulk());
  if (!revision) return unanswered_order();
  return *revision;
}

Status read_changes(StoreClient& store, const Bytes& key, kv::StreamId before,
                    const std::function<bool(const KeyChange&)>& visit) {
  while (true) {
    const auto page = store.query(
        {"HISTORY", key, "BEFORE", before.text(), "COUNT", std::to_string(kChangesPerPage)});
    if (!page) return page.error();
    for (const kv::Value& one : page->array().values()) {
      const auto change = change_in(one);
      if (!change || change->revision >= before) return unanswered_order();
      if (!visit(*change)) return {};
      before = change->revision;
    }
    if (page->array().values_size() < kChangesPerPage) return {};
  }
}

Result<KeyChange> find_change(StoreClient& store, const Bytes& key, const std::string& revision) {
  const auto wanted = parse_revision(revision);
  if (!wanted) return wanted.error();
  std::optional<KeyChange> found;
  const auto take = [&](const KeyChange& newest) {
    if (newest.revision == *wanted && newest.entry.find(kv::entry_field::kKey)) found = newest;
    return false;
  };
  const Status read = read_changes(store, key, wanted->next().value_or(*wanted), take);
  if (!read) return read.error();
  if (found) return *std::move(found);
  return bad_input("the history of " + kv::shown_key(key) + " holds no change with the revision " +
                   wanted->text() + ": `steward history show` lists those that it holds");
}

Result<kv::StreamId> parse_revision(const std::string& text) {
  if (const auto revision = kv::StreamId::parse(text)) return *revision;
  return bad_input(
      kv::shown_key(text) +
      " is no revision: copy one, such as 1799546012000-7, from `steward history show`");
}

}  // namespace steward::cli
