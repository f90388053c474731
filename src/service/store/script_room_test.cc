// A tighter limit breaks programs, so ordinary scripts have to keep running at the sizes that
// earlier cluster versions allowed. Add a column to the table when a version is released.

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string>

#include "service/commands/command_table.h"
#include "service/commands/request_trace.h"
#include "service/commands/script_store.h"
#include "service/data/keyspace.h"
#include "service/store/request_runner.h"

namespace steward::kv {
namespace {

// The sizes are the largest `n` with which the script runs.
struct OrdinaryScript {
  const char* name;
  BytesView source;
  int in_version_7;
  int in_version_8;
  // It is given only where the newest version has less room than version 7. The table in
  // docs/redis.md#how-much-a-script-can-do must have each such size.
  std::optional<int> reduced_to = std::nullopt;
};

constexpr auto kOrdinaryScripts = std::to_array<OrdinaryScript>({
    {"DeleteByPattern",
     "t = redis.call('keys', 'cache:*') for i = 1, #t, 1000 do redis.call('del', unpack(t, i, "
     "math.min(i + 999, #t))) end",
     21'447, 9053},
    {"DeleteOneByOne",
     "t = redis.call('keys', 'cache:*') for _, key in ipairs(t) do redis.call('del', key) end",
     8853, 11'228},
    {"DeleteByScan",
     "repeat t = redis.call('scan', r, 'match', 'cache:*', 'count', 500) r = t[1] if #t[2] > 0 "
     "then redis.call('unlink', unpack(t[2])) end until r == '0'",
     21'555, 9032},
    {"DeleteAbsentKeys",
     "for i = 1, 1000 do t[i] = 'k' .. i end for i = 1, n do redis.call('del', unpack(t)) end", 195,
     13},
    {"ReadByPattern",
     "t = redis.call('keys', 'cache:*') for i = 1, #t, 1000 do redis.call('mget', unpack(t, i, "
     "math.min(i + 999, #t))) end",
     48'000, 11'755},
    {"ReadSameKeys",
     "for i = 1, 100 do t[i] = 'k' .. i redis.call('set', t[i], i) end for i = 1, n do "
     "redis.call('mget', unpack(t)) end",
     1049, 134},
    {"SetPairs", "for i = 1, n do redis.call('mset', 'a' .. i, i, 'b' .. i, i) end", 5264, 4746},
    {"Rename", "for i = 1, n do redis.call('rename', 'cache:' .. i, 'old:' .. i) end", 5613, 5012},
    {"Get", "for i = 1, n do redis.call('get', 'cache:' .. i) end", 10'874, 17'231},
    {"GetLongValue",
     "redis.call('set', 'k', ('x'):rep(4000)) for i = 1, n do redis.call('get', 'k') end", 5123,
     4528},
    {"SetWithDeadline", "for i = 1, n do redis.call('set', 'k' .. i, i, 'ex', 60) end", 5939, 7170},
    {"SetFraction", "for i = 1, n do redis.call('set', 'k', i / 7) end", 11'706, 9953},
    {"Increment", "for i = 1, n do redis.call('incrby', 'k', i) end", 11'954, 11'707},
    {"AppendLines", "for i = 1, n do redis.call('append', 'log', string.rep('x', 39)) end", 10'634,
     1728},
    {"AppendNumberedLines", "for i = 1, n do redis.call('append', 'log', 'line ' .. i .. ';') end",
     7981, 2052},
    {"AppendLongLines",
     "for i = 1, n do redis.call('append', 'log' .. i % 10, string.rep('x', 200)) end", 8160, 1712},
    {"Decay", "for i = 1, n do r = r + 0.5 ^ (i / 3600) end", 614'556, 1940, 199'787},
    {"Interest", "for i = 1, n do r = r + math.pow(1.0001, i) end", 46'246, 1934},
    {"Squares", "for i = 1, n do r = r + i ^ 2 end", 819'409, 363'252, 363'252},
    {"Arithmetic", "for i = 1, n do r = (r * 31 + i) % 65537 end", 614'556, 998'932},
    {"Round", "for i = 1, n do r = r + math.floor(i / 7) end", 202'256, 208'920},
    {"Calls", "local function f(x) return x + 1 end for i = 1, n do r = f(r) end", 351'161,
     420'578},
    {"Fields", "t.count = 0 for i = 1, n do t.count = t.count + 1 end", 614'548, 799'132},
    {"Insert", "for i = 1, n do table.insert(t, i) end", 195'621, 110'367, 110'367},
    {"SmallTables", "for i = 1, n do r = {id = i, score = i} end", 116'247, 116'240, 116'240},
    {"Iterate",
     "for i = 1, 100 do t[i] = i end for i = 1, n do for _, v in ipairs(t) do r = r + v end end",
     11'931, 9159, 9159},
    {"Sort", "for i = 1, n do t[i] = i * 7919 % 65537 end table.sort(t)", 25'343, 22'606, 22'606},
    {"Join", "for i = 1, n do t[i] = i end r = table.concat(t, ',')", 130'763, 130'760, 130'760},
    {"JoinFractions", "for i = 1, n do t[i] = i / 7 end r = table.concat(t, ',')", 74'461, 54'097,
     54'097},
    {"Concatenate", "for i = 1, n do r = 'user:' .. i % 100 end", 499'292, 181'355, 181'355},
    {"Format", "for i = 1, n do r = string.format('%d:%.2f', i, i / 7) end", 15'310, 42'988},
    {"ParseNumbers", "for i = 1, n do r = r + tonumber('12.5') end", 214'474, 117'091, 117'091},
    {"Coerce", "for i = 1, n do r = r + ARGV[1] end", 614'556, 295'983, 295'983},
    {"FractionsToText", "for i = 1, n do r = i % 100 / 7 .. '' end", 426'071, 66'492, 66'492},
    {"Split", "for i = 1, n do for word in ('one two three'):gmatch('%S+') do r = word end end",
     70'231, 32'351, 32'351},
    {"Replace", "r = ('some text '):rep(n):gsub(' ', '_')", 208'295, 81'659, 81'659},
    {"Upper", "local s = ('x'):rep(1000) for i = 1, n do r = s:upper() end", 14'188, 12'387,
     12'387},
    {"Repeat", "for i = 1, n do r = string.rep('x', 1000) end", 9426, 6942, 6942},
    {"Substring", "local s = ('x'):rep(40) for i = 1, n do r = s:sub(2, 9) end", 175'581, 149'363,
     149'363},
    {"Find", "for i = 1, n do r = ('user:1234:name'):match(':(%d+):') end", 112'125, 62'922,
     62'922},
    {"Hash", "for i = 1, n do r = redis.sha1hex('text') end", 28'789, 26'997, 26'997},
    {"CatchErrors", "for i = 1, n do pcall(error, 'no') end", 3791, 3721, 3721},
});

// Returns the script's error, if any. A script that mentions "cache:" finds `n` such keys.
Bytes error_of(BytesView source, int n, Rules rules) {
  ScriptStore scripts;
  scripts.use_records(Records::in_memory());
  ScriptOrder order;
  order.mutable_allow()->set_all(true);
  EXPECT_TRUE(scripts.follow(order, Rules::newest()));
  Keyspace keys(HashKey{});
  keys.use_records(Records::in_memory());
  const int stored = source.find("cache:") == BytesView::npos ? 0 : n;
  for (int i = 1; i <= stored; ++i) {
    const Bytes key = "cache:" + std::to_string(i);
    const Keyspace::Pair pair{key, key};
    EXPECT_TRUE(keys.put({&pair, 1}));
  }
  Request request;
  Command& eval = *request.add_commands();
  eval.add_args("eval");
  eval.add_args("local n, t, r = tonumber(ARGV[1]), {}, 0 " + Bytes(source));
  eval.add_args("0");
  eval.add_args(std::to_string(n));
  RequestTrace trace;
  const Setting setting{
      .rules = rules, .client_time = 1'700'000'000'000, .scripts = &scripts, .trace = &trace};
  Response response;
  run_update(keys, check(request, setting.rules), setting, 0, response, Access::kReadWrite);
  return response.values_size() == 1 ? response.values(0).error() : "no reply";
}

void expect_room(BytesView source, int n, Rules rules) {
  SCOPED_TRACE("version " + std::to_string(rules.number()));
  EXPECT_EQ(error_of(source, n, rules), "");
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "exceeds its limit", error_of(source, n + 1, rules));
}

class ScriptRoom : public testing::TestWithParam<OrdinaryScript> {};

TEST_P(ScriptRoom, IsKeptInTheNewestVersion) {
  const OrdinaryScript& script = GetParam();
  const int n = std::max(script.reduced_to.value_or(script.in_version_7), script.in_version_8);
  EXPECT_EQ(error_of(script.source, n, Rules::newest()), "");
}

TEST_P(ScriptRoom, IsAsRecordedInVersions7And8) {
  expect_room(GetParam().source, GetParam().in_version_7, Rules(7));
  expect_room(GetParam().source, GetParam().in_version_8, Rules(8));
}

INSTANTIATE_TEST_SUITE_P(Ordinary, ScriptRoom, testing::ValuesIn(kOrdinaryScripts),
                         [](const auto& row) { return std::string(row.param.name); });

}  // namespace
}  // namespace steward::kv
