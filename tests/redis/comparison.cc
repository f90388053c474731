#include "comparison.h"

#include <bit>
#include <cstdlib>

#include "common/wall_clock.h"
#include "service/commands/command_table.h"

namespace steward::test {
namespace {

bool is_among(BytesView name, std::initializer_list<BytesView> names) {
  return std::ranges::find(names, name) != names.end();
}

bool may_write(const Words& command) {
  const kv::CommandSpec* spec = kv::find_command(command[0]);
  return spec != nullptr && spec->writes();
}

bool has_lexical_range(const Words& command) {
  return std::ranges::any_of(
      command, [](const Bytes& word) { return kv::lower_case(word).find("lex") != Bytes::npos; });
}

void drop_signs_of_zero(ParsedReply& reply) {
  if (reply.head == ",-0") reply.head = ",0";
  if (reply.text == "-0") reply = {"$1", "0", {}};
  for (ParsedReply& item : reply.items) drop_signs_of_zero(item);
}

// Each entry consists of `width` items.
std::multiset<Bytes> entries_of(const ParsedReply& reply, std::size_t width) {
  std::multiset<Bytes> entries;
  Bytes entry;
  for (std::size_t i = 1; i <= reply.items.size(); ++i) {
    entry += " " + reply.items[i - 1].shown();
    if (i % width == 0 || i == reply.items.size()) entries.insert(std::exchange(entry, {}));
  }
  return entries;
}

// The clocks differ by a little, so it keeps only whether a time is about an hour ago.
void blur_times(ParsedReply& reply) {
  constexpr std::int64_t kHalfAnHour = 1'800'000;
  for (std::size_t i = 0; i < reply.items.size(); ++i) {
    ParsedReply& item = reply.items[i];
    blur_times(item);
    if (!item.head.starts_with(':')) continue;
    const Bytes label = i > 0 ? reply.items[i - 1].text : "";
    const std::int64_t number = std::stoll(item.head.substr(1));
    const auto age = static_cast<std::int64_t>(wall_clock() - static_cast<UnixMs>(number));
    const bool is_idle_time = label == "idle" || (i == 2 && reply.items.size() == 4);
    if (label.starts_with("radix-tree")) {
      item.head = "a count of nodes";
    } else if (age > -kHalfAnHour && age < 3 * kHalfAnHour) {
      item.head = age > kHalfAnHour ? "an hour ago" : "now";
    } else if (is_idle_time) {
      item.head = number > kHalfAnHour ? "long" : "briefly";
    }
  }
}

Bytes specified_part(BytesView name, ParsedReply reply) {
  if (name == "xinfo" || name == "xpending") blur_times(reply);
  if (name == "memory" && reply.head.starts_with(':')) return "a size";
  if (!is_among(name,
                {"hgetall", "hkeys", "hvals", "smembers", "sinter", "sunion", "sdiff", "keys"})) {
    return reply.shown();
  }
  Bytes all = reply.head;
  for (const Bytes& entry : entries_of(reply, name == "hgetall" ? 2 : 1)) all += entry;
  return all;
}

// Replaces each string and score by its type, and returns them.
void take_leaves(ParsedReply& reply, std::vector<ParsedReply>& leaves) {
  if (reply.is_bulk() || reply.head.starts_with(',')) {
    leaves.push_back(reply);
    reply = {reply.is_bulk() ? "bulk" : "double", "", {}};
  }
  for (ParsedReply& item : reply.items) take_leaves(item, leaves);
}

Words with_members(Words command, const std::vector<ParsedReply>& leaves, std::size_t width) {
  for (std::size_t i = 0; i < leaves.size(); i += width) command.push_back(leaves[i].text);
  return command;
}

void spell_scores_alike(ParsedReply& page) {
  for (std::size_t i = 1; i < page.items.size(); i += 2) {
    ParsedReply& score = page.items[i];
    const double value = std::strtod(score.text.c_str(), nullptr);
    score = {score.head.substr(0, 1), std::to_string(std::bit_cast<std::uint64_t>(value)), {}};
  }
}

}  // namespace

Words keys_in(const Words& command) {
  kv::Command call;
  for (const Bytes& word : command) call.add_args(word);
  const kv::CommandSpec* spec = kv::find_command(command[0]);
  Words keys;
  if (spec != nullptr && spec->accepts(call.args_size())) {
    kv::CheckedCommand(*spec, call).for_each_key([&keys](const Bytes& key, const kv::Use& /*use*/) {
      keys.push_back(key);
    });
  }
  return keys;
}

Bytes encode_within(Within within, const Words& command) {
  if (within == Within::kNothing) return encode(command);
  if (within == Within::kTransaction) return "MULTI\r\n" + encode(command) + "EXEC\r\n";
  Words script = {"eval", "return redis.pcall(unpack(ARGV))", "0"};
  script.insert(script.end(), command.begin(), command.end());
  return encode(script);
}

Comparison::Comparison(const std::string& protocol) {
  for (const Side side : {Side::kOurs, Side::kRedis}) {
    EXPECT_EQ(ask(side, {"hello", protocol}).head, protocol == "3" ? "%7" : "*14");
  }
}

ParsedReply Comparison::ask(Side side, const Words& command, Within within) {
  const Bytes bytes = encode_within(within, command);
  const Bytes replies = side == Side::kOurs ? pair_.ours(bytes) : pair_.redis(bytes);
  BytesView rest = replies;
  ParsedReply reply = ParsedReply::take(rest);
  if (within == Within::kTransaction) {
    reply = ParsedReply::take(rest);
    const ParsedReply executed = ParsedReply::take(rest);
    if (!reply.is_error()) reply = executed.head == "*1" ? executed.items[0] : executed;
  }
  differences_.check(command, "after the reply", Bytes(rest), "");
  if (command[0].starts_with('z') || command[0].starts_with("bz")) drop_signs_of_zero(reply);
  return reply;
}

void Comparison::compare_reply(const Words& command, Within within) {
  const Bytes& name = command[0];
  if (has_lexical_range(command) && !keys_in(command).empty())
    level_scores(keys_in(command).back());
  const bool may_block =
      (name.starts_with('b') || name.starts_with("xread")) && within == Within::kNothing;
  const ParsedReply redis = ask(Side::kRedis, command, may_block ? Within::kTransaction : within);
  // If only Steward accepted a bad timeout, it would wait and answer nothing more.
  if (may_block && (redis.is_null() || redis.is_error())) within = Within::kTransaction;
  const ParsedReply ours = ask(Side::kOurs, command, within);
  const bool failed = redis.is_error() || ours.is_error();
  changed_ |= may_write(command) && !(redis.is_error() && ours.is_error());
  if (!failed && !redis.is_null()) used_.insert(name);
  if (!failed && is_among(name, {"spop", "srandmember", "hrandfield", "zrandmember"})) {
    compare_choice(command, ours, redis);
  } else if (name == "randomkey" && ours.is_bulk()) {
    differences_.check(command, ours.text, ":1", ask(Side::kRedis, {"exists", ours.text}).head);
  } else if (!failed && name.ends_with("scan")) {
    differences_.check(command, "all pages", finish_scan(Side::kOurs, command, ours),
                       finish_scan(Side::kRedis, command, redis));
  } else {
    differences_.check(command, within == Within::kScript ? "reply in a script" : "reply",
                       specified_part(name, ours), specified_part(name, redis));
  }
}

// A lexical range is specified only if all scores are equal.
void Comparison::level_scores(const Bytes& key) {
  const Words is_mixed = {"eval",
                          "local function at(i) return redis.pcall('zrange', KEYS[1], i, i, "
                          "'withscores')[2] end return at(0) ~= at(-1) and 1 or 0",
                          "1", key};
  if (ask(Side::kRedis, is_mixed).head == ":1") {
    compare_reply({"zunionstore", key, "1", key, "weights", "0"});
  }
}

Bytes Comparison::finish_scan(Side side, Words command, ParsedReply page) {
  Bytes& cursor = command[command[0] == "scan" ? 1 : 2];
  if (cursor != "0") return page.head;  // The other side has not issued this cursor.
  std::set<Bytes> entries;
  for (int pages = 0; pages < 10'000 && page.head == "*2"; ++pages) {
    ParsedReply& found = page.items[1];
    if (!found.head.starts_with('*') || found.is_null()) break;
    if (command[0] == "zscan") spell_scores_alike(found);
    entries.merge(entries_of(found, is_among(command[0], {"hscan", "zscan"}) ? 2 : 1));
    cursor = page.items[0].text;
    if (cursor == "0") {
      Bytes all;
      for (const Bytes& entry : entries) all += entry;
      return all;
    }
    page = ask(side, command);
  }
  return "The scan does not end: " + page.shown();
}

void Comparison::compare_choice(const Words& command, ParsedReply ours, ParsedReply redis) {
  std::vector<ParsedReply> chosen;
  std::vector<ParsedReply> theirs;
  take_leaves(ours, chosen);
  take_leaves(redis, theirs);
  if (!differences_.check(command, "shape", ours.shown(), redis.shown()) || chosen.empty()) return;
  const Bytes& key = command[1];
  if (command[0] == "spop") {  // Redis takes its choice back, and follows ours.
    ask(Side::kRedis, with_members({"sadd", key}, theirs, 1));
    differences_.check(command, "distinct members", ":" + std::to_string(chosen.size()),
                       ask(Side::kRedis, with_members({"srem", key}, chosen, 1)).head);
    return;
  }
  static const std::map<char, Bytes> lookups = {
      {'h', "hmget"}, {'s', "smismember"}, {'z', "zmscore"}};
  const std::size_t width = command.size() == 4 ? 2 : 1;
  const ParsedReply values =
      ask(Side::kRedis, with_members({lookups.at(command[0][0]), key}, chosen, width));
  const bool may_repeat = command.size() > 2 && command[2].starts_with('-');
  const auto content = [](const ParsedReply& leaf) {
    return leaf.is_bulk() ? leaf.text : leaf.head.substr(1);
  };
  std::set<Bytes> seen;
  for (std::size_t i = 0; i < chosen.size(); i += width) {
    const ParsedReply& value = values.items.at(i / width);
    const bool is_allowed = seen.insert(chosen[i].text).second || may_repeat;
    if (!is_allowed || value.is_null() || value.head == ":0") {
      differences_.check(command, "repeated or missing member", chosen[i].shown(), "");
    }
    if (width == 2) differences_.check(command, "value", content(chosen[i + 1]), content(value));
  }
}

Bytes Comparison::describe_key(Side side, const Bytes& key) {
  const Bytes type = ask(side, {"type", key}).head;
  if (type == "+none") return "none";
  Bytes deadline = ask(side, {"pexpiretime", key}).head;
  // The two clocks differ. The forms' absolute deadlines have more digits than a relative one.
  if (deadline.size() == 14) deadline = ":relative";
  Words read = {"get", key};
  if (type == "+hash") read = {"hgetall", key};
  if (type == "+set") read = {"smembers", key};
  if (type == "+list") read = {"lrange", key, "0", "-1"};
  if (type == "+zset") read = {"zrange", key, "0", "-1", "withscores"};
  if (type == "+stream") read = {"xinfo", "stream", key, "full", "count", "0"};
  return type + deadline + " " + specified_part(read[0], ask(side, read));
}

void Comparison::compare_keys(const Words& command) {
  if (!may_write(command)) return;
  for (const Bytes& key : keys_in(command)) {
    if (!differences_.check(command, "key " + key, describe_key(Side::kOurs, key),
                            describe_key(Side::kRedis, key))) {
      for (const Side side : {Side::kOurs, Side::kRedis}) ask(side, {"del", key});
      changed_ = true;
    }
  }
}

void Comparison::restart_with(const std::vector<Words>& commands) {
  if (!std::exchange(changed_, false)) return;
  Bytes bytes = "FLUSHDB\r\n";
  for (const Words& command : commands) bytes += encode(command);
  differences_.check({"flushdb"}, "and what follows", pair_.ours(bytes), pair_.redis(bytes));
}

void Comparison::expect_all_commands_used(Subjects subjects) const {
  for (const kv::CommandSpec& spec : kv::commands()) {
    const bool is_on_streams = spec.type == kv::KeyType::kStream;
    if (is_on_streams != (subjects == Subjects::kStreams) || !spec.stands_for.empty()) continue;
    if (spec.feature == Feature::kKeyHistory) continue;  // Redis has no such commands.
    EXPECT_TRUE(!spec.is_on_collections() || used_.contains(Bytes(spec.name)))
        << spec.name << " has never succeeded. Add it to tests/redis/forms.";
  }
}

}  // namespace steward::test
