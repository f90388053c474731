// Runs single commands on Steward and on Redis, and compares replies and keys. It ignores only what
// Redis leaves open or decides by its encoding: the order of hashes and sets, random choices, the
// pages of a scan, the notation of scores in ZSCAN, the sign of a score of zero, and the times and
// nodes of a stream.
#pragma once

#include <set>

#include "differences.h"
#include "differential_pair.h"
#include "parsed_reply.h"

namespace steward::test {

enum class Within { kNothing, kTransaction, kScript };
enum class Subjects { kStreams, kOtherCollections };

// The keys of a command, or none if the table does not accept it.
Words keys_in(const Words& command);
Bytes encode_within(Within within, const Words& command);

class Comparison {
 public:
  explicit Comparison(const std::string& protocol);

  // The command's name is in lower case. A pop that would block runs within a transaction.
  void compare_reply(const Words& command, Within within = Within::kNothing);
  // Compares the types, deadlines and contents of the keys that the command may have written. It
  // deletes a key that differs, so that one fault does not fail the commands after it.
  void compare_keys(const Words& command);
  // Makes these commands the only ones that have run, unless they still are.
  void restart_with(const std::vector<Words>& commands);
  // Every such command must have had a reply other than an error or a null.
  void expect_all_commands_used(Subjects subjects = Subjects::kOtherCollections) const;

 private:
  enum class Side { kOurs, kRedis };

  ParsedReply ask(Side side, const Words& command, Within within = Within::kNothing);
  Bytes describe_key(Side side, const Bytes& key);
  Bytes finish_scan(Side side, Words command, ParsedReply page);
  void compare_choice(const Words& command, ParsedReply ours, ParsedReply redis);
  void level_scores(const Bytes& key);

  Pair pair_;
  Differences differences_;
  std::set<Bytes> used_;
  bool changed_ = true;
};

}  // namespace steward::test
