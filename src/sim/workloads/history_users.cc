#include "sim/workloads/history_users.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "sim/cluster/wall_clocks.h"

namespace steward::sim {
namespace {

constexpr std::array<std::uint64_t, 5> kDrawnRetentionsMs = {0, 1000, 4000, 4000, 3'600'000};
constexpr std::array<std::uint64_t, 3> kDrawnQuotas = {400, 2000, 1 << 30};
// The index of so many keys takes more than one step.
constexpr std::uint64_t kKeysOfCrowd = 1200;
constexpr std::uint64_t kKeysOfCrowdAtOnce = 300;

}  // namespace

HistoryUsers::HistoryUsers(const Environment& environment, Random random)
    : env_(environment),
      random_(random),
      wants_crowd_(random_.below(4) == 0),
      check_([this](std::string what) { env_.checker.violation(std::move(what)); },
             [this] { return WallClocks::kStart + static_cast<UnixMs>(env_.events.now() / 1ms); }) {
  env_.checker.compare_with(check_);
}

void HistoryUsers::add(GatewayProcess& gateway, const CollectionSite& site) {
  pause(writers_.emplace_back(Writer{site}));
  watchers_.emplace_back(gateway, "watcher " + std::to_string(watchers_.size()), random_.fork(),
                         site, check_, [this] { return are_writers_quiet(); });
}

bool HistoryUsers::are_writers_quiet() const {
  return std::ranges::none_of(writers_, &Writer::is_waiting);
}

bool HistoryUsers::are_idle() const {
  return are_writers_quiet() && std::ranges::none_of(watchers_, &HistoryWatcher::is_connected);
}

void HistoryUsers::pause(Writer& writer) {
  writer.is_waiting = false;
  env_.events.after(writer.site.draw_pause(random_), [this, &writer] { act(writer); });
}

void HistoryUsers::act(Writer& writer) {
  if (!writer.site.is_active() || !writer.site.has_history()) return pause(writer);
  writer.is_waiting = true;
  if (wants_crowd_ && crowd_ < kKeysOfCrowd) return enlarge_crowd(writer);
  const bool lacks_history = check_.model().prefix_of(HistoryWatcher::kPrefix) == nullptr;
  if (random_.below(lacks_history ? 2 : 6) == 0) return give_order(writer);
  random_.below(4) == 0 ? query(writer) : update(writer);
}

// --- commands

// The keys that begin with "%c" never have a history.
Bytes HistoryUsers::draw_key() {
  return {'%', "aaaabbc"[random_.below(7)], static_cast<char>('0' + random_.below(3))};
}

// It is the present one, that of a missing key, or any that the key has had.
Bytes HistoryUsers::draw_revision(const Bytes& key) {
  const NaiveHistory::Prefix* const prefix = check_.model().prefix_of(key);
  if (prefix == nullptr || random_.below(6) == 0) return "0-0";
  if (prefix->entries.empty() || random_.below(2) == 0) {
    return check_.model().read({"REVISION", key}).front();
  }
  const std::size_t back = random_.below(std::min<std::size_t>(prefix->entries.size(), 8));
  return NaiveHistory::text_of(prefix->entries.rbegin()[static_cast<std::ptrdiff_t>(back)].id);
}

CommandWords HistoryUsers::draw_write() {
  const bool joins_crowd = wants_crowd_ && random_.below(4) == 0;
  const Bytes key =
      joins_crowd ? "%d" + std::to_string(random_.below(2 * kKeysOfCrowd)) : draw_key();
  Bytes other = draw_key();
  other += other == key ? "x" : "";
  // A long value is stored outside its node.
  const Bytes value = "v" + std::to_string(++values_) + Bytes(random_.below(8) == 0 ? 300 : 0, 'x');
  const Bytes lifetime = std::to_string(1 + random_.below(3000));
  const Bytes revision = draw_revision(key);
  const std::vector<CommandWords> writes = {{"SET", key, value},
                                            {"SET", key, value, "IFREV", revision},
                                            {"DELIFREV", key, revision},
                                            {"MSET", key, value, other, "v"},
                                            {"APPEND", key, "+"},
                                            {"PSETEX", key, lifetime, value},
                                            {"PEXPIRE", key, lifetime},
                                            {"RENAME", key, other},
                                            {"GETDEL", key}};
  return writes[random_.below(writes.size())];
}

void HistoryUsers::enlarge_crowd(Writer& writer) {
  CommandWords command{"MSET"};
  for (std::uint64_t i = 0; i < kKeysOfCrowdAtOnce; ++i) {
    command.insert(command.end(), {"%d" + std::to_string(crowd_++), "v"});
  }
  writer.site.send({command}, CollectionSite::Form::kPipeline,
                   [this, &writer](const auto& /*reply*/) { pause(writer); });
}

void HistoryUsers::update(Writer& writer) {
  std::vector<CommandWords> commands;
  for (std::uint64_t left = 1 + random_.below(4); left > 0; --left) {
    const bool repeats = !commands.empty() && random_.below(6) == 0;
    commands.push_back(repeats ? commands.back() : draw_write());
  }
  using Form = CollectionSite::Form;
  writer.site.send(commands, random_.below(3) == 0 ? Form::kTransaction : Form::kPipeline,
                   [this, &writer](const auto& /*reply*/) { pause(writer); });
}

void HistoryUsers::query(Writer& writer) {
  const Bytes key = draw_key();
  const std::vector<CommandWords> reads = {{"HISTORY", key, "COUNT", "6"},
                                           {"REVISION", key},
                                           {"KEYRANGE", key.substr(0, 2)},
                                           {"KEYS", key.substr(0, 2) + "*"}};
  const auto asked = check_.begin_query(reads[random_.below(reads.size())]);
  const auto answered = [this, &writer, asked](const std::optional<kv::Value>& reply) {
    pause(writer);
    if (!reply || says_nothing_was_done(reply->error())) return;
    FlatReply told = flatten(*reply);
    if (asked->command[0] == "KEYS") std::ranges::sort(told);
    if (!asked->replies.contains(told)) {
      check_.violation("no state since a query explains its reply to " + asked->command[0]);
    }
  };
  writer.site.send({asked->command}, CollectionSite::Form::kQuery, answered);
}

// --- operators' commands

// The users of collections expect no full share.
kv::HistoryOrder HistoryUsers::draw_order() {
  kv::HistoryOrder order;
  order.set_name(std::array{"%a", wants_crowd_ ? "%d" : "%a", "%b", "#"}.at(random_.below(4)));
  const NaiveHistory::Prefix* const known = check_.model().prefix_of(order.name());
  const std::uint64_t choice = random_.below(8);
  if (choice == 0) {
    order.set_remove(true);
  } else if (choice < 4 && known != nullptr && !known->entries.empty()) {
    const NaiveHistory::Entry& entry = known->entries[random_.below(known->entries.size())];
    order.set_name(entry.find("key").value_or(order.name()));
    kv::Redaction::Part& part = *order.mutable_redact()->add_parts();
    part.set_revision(NaiveHistory::text_of(entry.id));
    part.set_of_old(choice != 1);
    part.set_of_new(choice != 2);
  } else {
    kv::Retention& retention = known != nullptr ? *order.mutable_set() : *order.mutable_add();
    retention.set_keep_ms(kDrawnRetentionsMs.at(random_.below(kDrawnRetentionsMs.size())));
    retention.set_quota(order.name() == "#" ? kDrawnQuotas.back()
                                            : kDrawnQuotas.at(random_.below(kDrawnQuotas.size())));
  }
  return order;
}

void HistoryUsers::give_order(Writer& writer) {
  kv::Request request;
  request.set_history_order(draw_order().SerializeAsString());
  writer.site.clients.submit(request.SerializeAsString(),
                             [this, &writer](const Result<Bytes>& /*result*/) { pause(writer); });
}

}  // namespace steward::sim
