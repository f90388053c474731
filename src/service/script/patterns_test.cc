// The metered pattern functions against Lua's own, on random patterns.

#include "service/script/patterns.h"

#include <gtest/gtest.h>

#include "service/script/interpreter.h"
#include "service/script/meter.h"

namespace steward::script {
namespace {

constexpr const char* kComparison = R"(
  local pieces = {'a', 'b', '.', '%a', '%D', '%p', '%s', '%x', '%z', '%', '[', ']', '[^', '[a-c]',
                  '^', '$', '(', ')', '()', '*', '+', '-', '?', '%1', '%2', '%b()', '%baa', '%f',
                  '%f[a]', '\0', '(a*)', '(.)'}
  local bytes = {'a', 'a', 'b', 'c', '1', ' ', '(', ')', '-', ']', '^', '%', '\0', '\200'}
  local replacements = {'x', '%0%0', '<%1>', '%2', '%%', '%', {a = 'A', b = false, c = {}},
                        function(first, second) return second or first .. '!' end}
  local function draw(from, most)
    local text = ''
    for _ = 1, math.random(0, most) do text = text .. from[math.random(#from)] end
    return text
  end
  local function show(...)
    local parts = {...}
    for i = 1, select('#', ...) do parts[i] = tostring(parts[i]) end
    return table.concat(parts, '|')
  end
  local function all(gmatch)
    return function(subject, pattern)
      local found = ''
      for first, second in gmatch(subject, pattern) do found = found .. show(first, second) end
      return found
    end
  end
  local function outcome(f, ...)
    local text = show(pcall(f, ...))
    return text:sub(1, 5) == 'false' and 'an error' or text
  end
  local function compare(ours, theirs, ...)
    local got, wanted = outcome(ours, ...), outcome(theirs, ...)
    if got ~= wanted then error(show(...) .. ' gives ' .. got .. ' in place of ' .. wanted) end
  end
  for _ = 1, 300 do
    local subject, pattern = draw(bytes, 8), draw(pieces, 5)
    compare(find, string.find, subject, pattern, math.random(-10, 10), math.random(8) == 1)
    compare(match, string.match, subject, pattern, math.random(-2, 2))
    compare(all(gmatch), all(string.gmatch), subject, pattern)
    compare(gsub, string.gsub, subject, pattern, replacements[math.random(#replacements)],
            math.random(-1, 12))
  end
)";

TEST(Patterns, MatchAsInLua) {
  Arena arena(kMaxMemoryBytes);
  for (int round = 0; round < 50; ++round) {
    Meter meter(arena.memory(), 1000 * kMaxWork, Rules::newest());
    lua_State* lua = meter.new_state();
    for (const lua_CFunction open : {luaopen_base, luaopen_math, luaopen_string, luaopen_table}) {
      ASSERT_EQ(lua_cpcall(lua, open, nullptr), 0);
    }
    lua_register(lua, "find", string_find);
    lua_register(lua, "match", string_match);
    lua_register(lua, "gmatch", string_gmatch);
    lua_register(lua, "gsub", string_gsub);
    ASSERT_EQ(luaL_loadstring(lua, kComparison), 0);
    ASSERT_EQ(lua_pcall(lua, 0, 0, 0), 0) << luaL_optstring(lua, -1, "a limit");
  }
}

}  // namespace
}  // namespace steward::script
