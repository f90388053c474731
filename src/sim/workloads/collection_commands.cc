#include "sim/workloads/collection_commands.h"

#include <array>
#include <sstream>
#include <string>

#include "service/built_in.h"

namespace steward::sim {
namespace {

constexpr std::uint64_t kMemberNumbers = 300;
constexpr std::uint64_t kPopularMembers = 6;
constexpr std::uint64_t kStepOfLongMembers = 16;

// Words in lower case are drawn. A key is of the type that its letter names, or of any type with
// "k". "other" is the second key of that type.
constexpr std::array kCollectionReads = {"HGET h member",
                                         "HGET h member",
                                         "HLEN h",
                                         "HGETALL h",
                                         "SISMEMBER s member",
                                         "SISMEMBER s member",
                                         "SCARD s",
                                         "SMEMBERS s",
                                         "LLEN l",
                                         "LLEN k",
                                         "LRANGE l rank rank",
                                         "ZSCORE z member",
                                         "ZRANK z member",
                                         "ZCARD z",
                                         "ZRANGE z rank rank WITHSCORES"};
constexpr std::array kCollectionWrites = {"HSET h member member",
                                          "HSET h member few member few",
                                          "HDEL h member member",
                                          "SADD s member",
                                          "SADD s member member",
                                          "SREM s member",
                                          "SREM k member",
                                          "SPOP s few",
                                          "ZADD z few member",
                                          "ZADD z rank member few member",
                                          "ZREM z member",
                                          "ZPOPMIN z few",
                                          "ZREMRANGEBYRANK z rank rank",
                                          "LPUSH l member member",
                                          "LPOP l few",
                                          "RPOP l many",
                                          "LSET l few member",
                                          "LREM l 0 member",
                                          "LINSERT l BEFORE member member",
                                          "LTRIM l few rank",
                                          "LMOVE l other LEFT RIGHT",
                                          "DEL k",
                                          "PEXPIRE k many",
                                          "RENAME k other",
                                          "COPY k other REPLACE"};
constexpr std::array kStreamReads = {"XLEN x", "XLEN k", "XRANGE x id + COUNT few",
                                     "XPENDING x group"};
constexpr std::array kStreamWrites = {"XADD x 1-* member member",
                                      "XADD x 1-* member member few member",
                                      "XADD x 1-* few few",
                                      "XADD x MAXLEN few 1-* member few",
                                      "XADD #events MAXLEN 60 * from writer",
                                      "XTRIM x MAXLEN few",
                                      "XDEL x id",
                                      "XGROUP CREATE x group 0 MKSTREAM",
                                      "XGROUP CREATE x group id MKSTREAM",
                                      "XGROUP DESTROY x group",
                                      "XGROUP DELCONSUMER x group consumer",
                                      "XREADGROUP GROUP group consumer COUNT few STREAMS x >",
                                      "XREADGROUP GROUP group consumer COUNT 2 STREAMS x >",
                                      "XREADGROUP GROUP group consumer COUNT few STREAMS x 0",
                                      "XACK x group id id",
                                      "XAUTOCLAIM x group consumer many 0 COUNT few",
                                      "XAUTOCLAIM #events all consumer many 0 COUNT few"};
constexpr std::array kWritesOfWholeStreams = {"DEL x", "PEXPIRE x many", "RENAME x other",
                                              "COPY x other REPLACE", "SADD x member"};
constexpr std::array kBulkWrites = {"h HSET", "h HDEL", "s SADD",  "s SREM",
                                    "z ZADD", "z ZREM", "l RPUSH", "l LPUSH"};
constexpr std::array kBlockingPops = {"BLPOP #queue 0", "BLMOVE #queue #l0 LEFT RIGHT 0",
                                      "BZPOPMIN #ranked 0"};
constexpr std::array kRemovalsOfBurst = {"DEL #burst", "PEXPIRE #burst many",
                                         "LTRIM #burst few 20"};

// kBulkScript makes the same ones.
Bytes member_numbered(std::uint64_t number) {
  return std::to_string(number) +
         Bytes(number % kStepOfLongMembers == 0 ? 400 : number % 4 * 36, 'x');
}

Bytes draw_argument(Random& random, const Bytes& word) {
  if (word == "member") {
    return member_numbered(random.below(random.below(2) == 0 ? kPopularMembers : kMemberNumbers));
  }
  if (word == "id") return "1-" + std::to_string(random.below(8));
  if (word == "group") return random.below(4) == 0 ? "g1" : "g0";
  if (word == "consumer") return member_numbered(random.below(3));
  if (word == "few") return std::to_string(1 + random.below(12));
  if (word == "many") return std::to_string(1 + random.below(kMemberNumbers));
  if (word == "rank") return std::to_string(static_cast<int>(random.below(160)) - 80);
  if (word.size() > 1 || word[0] < 'a') return word;
  return {'#', word == "k" ? "hslz"[random.below(4)] : word[0], random.below(4) == 0 ? '1' : '0'};
}

CommandWords draw_one_of(Random& random, const auto& patterns) {
  std::istringstream pattern(patterns.at(random.below(patterns.size())));
  CommandWords command;
  for (Bytes word; pattern >> word;) {
    if (word == "other") word = {'#', command[1][1], command[1][2] == '0' ? '1' : '0'};
    command.push_back(draw_argument(random, word));
  }
  return command;
}

CommandWords bulk_script(const Bytes& key, const Bytes& name, std::uint64_t first,
                         std::uint64_t last, std::uint64_t step) {
  return {"EVAL",
          kBulkScript,
          "1",
          key,
          name,
          std::to_string(first),
          std::to_string(last),
          std::to_string(step)};
}

}  // namespace

CommandWords command_of_bulk_script(const CommandWords& eval) {
  if (eval[4] == "ZREMRANGEBYRANK") return {eval[4], eval[3], eval[5], eval[6]};
  CommandWords command{eval[4], eval[3]};
  for (auto i = std::stoul(eval[5]); i <= std::stoul(eval[6]); i += std::stoul(eval[7])) {
    if (command[0] == "ZADD") command.push_back(std::to_string(i % 7));
    command.push_back(member_numbered(i));
    if (command[0] == "HSET") command.push_back(std::to_string(i));
  }
  return command;
}

CommandWords draw_collection_read(Random& random) { return draw_one_of(random, kCollectionReads); }

CommandWords draw_collection_write(Random& random) {
  if (random.below(8) != 0) return draw_one_of(random, kCollectionWrites);
  const CommandWords words = draw_one_of(random, kBulkWrites);
  const std::uint64_t first = random.below(kPopularMembers);
  return bulk_script(words[0], words[1], first, first + random.below(kMemberNumbers), 1);
}

CommandWords draw_stream_read(Random& random) { return draw_one_of(random, kStreamReads); }

CommandWords draw_stream_write(Random& random) {
  return random.below(20) == 0 ? draw_one_of(random, kWritesOfWholeStreams)
                               : draw_one_of(random, kStreamWrites);
}

std::vector<CommandWords> draw_enqueuing(Random& random, std::uint64_t job) {
  const Bytes name = "job" + std::to_string(job);
  const std::uint64_t choice = random.below(6);
  if (choice < 2) return {{"ZADD", "#ranked", draw_argument(random, "few"), name}};
  if (choice < 4) return {{"RPUSH", "#queue", name}};
  if (choice == 4) return {{"RPUSH", "#new", name}, {"RENAME", "#new", "#queue"}};
  return {{"RPUSH", "#new", name}, {"LMOVE", "#new", "#queue", "LEFT", "RIGHT"}};
}

Transactions draw_late_cleanup(Random& random) {
  const std::uint64_t last = 2000 + random.below(500);
  const CommandWords fill = bulk_script("#z0", "ZADD", 0, 2500, 1);
  CommandWords removal = bulk_script("#z0", "ZREMRANGEBYRANK", 1, last, 1);
  if (last % 3 != 0) return Transactions(1, {fill, removal});
  // Only two long members and a short one are left, whose new names outweigh what is freed. The
  // removal travels alone, so that the checker sees by how much it changes the store.
  removal[6] = "-3";
  const CommandWords add = {"ZADD", "#z0", "1000", Bytes(7000, 'a'), "1000", Bytes(7000, 'b')};
  return {{add, fill}, {removal}};
}

CommandWords draw_blocking_pop(Random& random) { return draw_one_of(random, kBlockingPops); }

std::vector<CommandWords> draw_burst_of_garbage(Random& random) {
  const std::uint64_t last = kStepOfLongMembers * (kRemovedEachBatch + 100);
  return {bulk_script("#burst", "RPUSH", 0, last, kStepOfLongMembers),
          draw_one_of(random, kRemovalsOfBurst)};
}

std::vector<CommandWords> deletions_of_collections() {
  std::vector<CommandWords> commands;
  std::istringstream keys(
      "#h0 #h1 #s0 #s1 #l0 #l1 #z0 #z1 #x0 #x1 #new #queue #ranked #burst #events");
  for (Bytes key; keys >> key;) commands.push_back({"DEL", key});
  return commands;
}

}  // namespace steward::sim
