// Compilers evaluate operands and arguments in different orders, so no expression here may contain
// two draws unless the language orders them.
#include "systems/awkward_commands.h"

#include <algorithm>
#include <array>
#include <string>

#include "common/split_mix.h"

namespace steward::systems {
namespace {

using std::string_view_literals::operator""sv;

// A capital stands for a drawn argument. K, H, S, L and Z are the keys of a string, hash, set, list
// and sorted set, and A is any key. B stands for bytes, R for a real number, N for a small integer,
// W for a wide one, T for milliseconds, and P for a pattern.
constexpr std::string_view kCommandForms =
    "set K B,set K R,set K W,set K B px T,mset K R K W,append K B,getrange K N W,setrange K N B,"
    "incrby K W,decrby K N,incrbyfloat K R,mget K K,pexpire A T,pttl A,persist A,del A,type A,"
    "rename L L,copy H H replace,copy Z Z replace,keys P,scan 0 match P,publish B B,"
    "hset H B B B R,hset H n W r R,hincrby H n W,hincrbyfloat H r R,hincrbyfloat H B R,hdel H B B,"
    "hgetall H,hrandfield H N withvalues,hscan H 0 match P,"
    "sadd S B B B,sadd S N W B,srem S B N,spop S,spop S N,srandmember S N,smove S S B,smembers S,"
    "sunionstore S S S,sinterstore S S S,sdiffstore S S S,"
    "rpush L B B B,lpush L B N,lpop L N,lrange L W W,ltrim L N W,lrem L N B,lset L N B,"
    "linsert L after B B,lmove L L right left,lpos L B rank N,"
    "zadd Z R B R B,zadd Z N B N B N B,zadd Z R x R y,zincrby Z R x,zrange Z 0 -1 withscores,"
    "zcount Z R R,zrank Z B,zremrangebyscore Z R R,zpopmax Z N,zrangestore Z Z N W,"
    "zmpop 2 Z Z min count N,zunionstore Z 3 Z Z Z weights R R R,zinterstore Z 2 Z Z weights R R,"
    "zunionstore Z 2 Z S weights R R aggregate min";

// Each is a list of Lua expressions over the numbers x and y and the string s.
constexpr auto kExpressions = std::to_array<std::string_view>({
    "x + y, x - y, x * y + x, x / y, -x",
    "x % y, math.fmod(x, y), math.modf(x)",
    "x ^ y, x ^ 2, 2 ^ y, math.sqrt(x)",
    "math.sin(x), math.tan(y), math.atan2(x, y), math.deg(x), math.rad(y)",
    "math.exp(x), math.log(y), math.log10(x), math.tanh(y)",
    "math.floor(x), math.ceil(y), math.min(x, y), math.max(x, y)",
    "math.ldexp(x, y), math.frexp(x)",
    "bit.tobit(x), bit.bxor(x, y), bit.arshift(x, y), bit.rol(x, y), bit.tohex(x, y)",
    "('%d %x %u %c'):format(x, y, x, y)",
    "('%.17g %e %8.3f %q'):format(x, y, x, s)",
    "s:format(x)",
    "s:sub(x, y), s:byte(x)",
    "s:upper(), s:lower(), s:reverse(), s < ARGV[1], s <= s:reverse()",
    R"(s:match('[a-\255]+'), s:match('%c'), s:gsub('%W', '%%'))",
    "s:find(s:sub(1, 4), x)",
    "tonumber(ARGV[1]), tonumber(ARGV[2], 16), tonumber(ARGV[1], 36), tonumber(s)",
    "cjson.encode({x, y, s})",
    "cjson.encode({[x] = y, [s] = s})",
    "cjson.decode(ARGV[1])",
    R"(cjson.decode('"\\u00e9' .. s .. '"'))",
    "next({[x] = 1, [y] = 2, [s] = 3, [true] = 4})",
    "select(x, 1, 2, 3)",
    "unpack({1, 2, 3}, x, y)",
    "(function(t) table.sort(t) return unpack(t) end)({x, y, 0, -x, x * y})",
    "redis.sha1hex(s), redis.call('zincrby', KEYS[1], x * y, s)",
    "redis.pcall('zrangebyscore', KEYS[1], x, y, 'withscores')[2]",
});

constexpr auto kInspectionForms =
    std::to_array<std::string_view>({"randomkey", "touch A A", "memory usage A samples N"});

constexpr auto kMessagePackExpressions = std::to_array<std::string_view>({
    "cmsgpack.pack(x, -y, x / y, x % y, x * 2^63, s)",
    "cmsgpack.pack({[x] = y, [s] = s, [{}] = 1}, {[y] = 1})",
    "cmsgpack.unpack(cmsgpack.pack(x, y, math.floor(x)))",
    "cmsgpack.unpack_limit(s, x, y)",
    "cmsgpack.unpack_one(string.char(202 + #ARGV[1] % 10) .. s:rep(8))",
});

// A reply cuts a number down to an integer, so the script also returns all of its digits.
Bytes script_of(std::string_view expressions) {
  return "local x, y, s = tonumber(ARGV[1]) or 0, tonumber(ARGV[2]) or 1, ARGV[3] local all = {" +
         Bytes(expressions) +
         "} local out = {} for _, v in pairs(all) do out[#out + 1] = "
         "{v, tostring(v), type(v) == 'number' and ('%.17g'):format(v)} end return out";
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (std::size_t start = 0; start < text.size();) {
    const std::size_t end = std::min(text.find(separator, start), text.size());
    parts.push_back(text.substr(start, end - start));
    start = end + 1;
  }
  return parts;
}

}  // namespace

std::vector<Bytes> AwkwardCommands::next() {
  if (below(1500) == 0) return {"flushall"};
  std::vector<Bytes> words;
  std::string_view form = "1 Z R R B";
  if (rules_.has(Feature::kMessagePack) && below(24) == 0) {
    words = {"eval", script_of(kMessagePackExpressions.at(below(kMessagePackExpressions.size())))};
  } else if (rules_.has(Feature::kInspectionCommands) && below(32) == 0) {
    form = kInspectionForms.at(below(kInspectionForms.size()));
  } else if (below(4) == 0) {
    words = {"eval", script_of(kExpressions.at(below(kExpressions.size())))};
  } else {
    const auto forms = split(kCommandForms, ',');
    form = forms[below(forms.size())];
  }
  for (const std::string_view word : split(form, ' ')) words.push_back(argument(word));
  return words;
}

std::size_t AwkwardCommands::below(std::size_t limit) { return split_mix(state_) % limit; }

Bytes AwkwardCommands::one_of(std::string_view words) {
  const auto choices = split(words, ' ');
  return Bytes(choices[below(choices.size())]);
}

Bytes AwkwardCommands::run_of(std::string_view letters, std::size_t longest) {
  Bytes text(1 + below(longest), ' ');
  for (char& letter : text) letter = letters[below(letters.size())];
  return text;
}

// Long members make the nodes of a collection split.
Bytes AwkwardCommands::stretched(const Bytes& text) {
  Bytes result = text;
  for (std::size_t more = below(4) == 0 ? below(400) : 0; more > 0; --more) result += text;
  return result;
}

Bytes AwkwardCommands::real() {
  constexpr std::string_view kDigits = "0123456789";
  Bytes text = below(3) == 0 ? "-" : "";
  const std::size_t shape = below(7);
  if (shape == 0) return text + run_of(kDigits, 2);
  if (shape == 1) {
    return text + one_of(
                      "0 inf nan nan(7) .5 5. 1e 007.50 2e-324 5e-324 2.2250738585072011e-308 "
                      "1.7976931348623157e308 1e4932 2147483648 4294967296 9007199254740993 "
                      "9223372036854775808 18446744073709551616");
  }
  if (shape == 2) {
    text += "0x" + run_of("018f", 2);
    text += "." + run_of("0018f", 17);
    return text + "p" + one_of("0 4 63 1023 -1022 -1074 -1075 +-1");
  }
  text += run_of(kDigits, shape == 3 ? 24 : 2);
  text += "." + run_of(kDigits, 24);
  if (shape == 4) text += "e" + std::to_string(static_cast<int>(below(640)) - 330);
  return text;
}

Bytes AwkwardCommands::argument(std::string_view word) {
  if (word == "R") return real();
  if (word == "B") return stretched(run_of("aZ%[\0\x7f\x80\xe9\xff"sv, 2));
  if (word == "N") return std::to_string(static_cast<int>(below(9)) - 3);
  if (word == "T") return std::to_string(below(300));
  if (word == "P") return one_of("* ?[01] [a-\xff]* [\x80-Z]* *[^\xe9] \\[*");
  if (word == "W") {
    return one_of(
        "0 1 -1 -2 40 +1 2147483648 -2147483649 4294967297 9223372036854775807 "
        "-9223372036854775808 9223372036854775808");
  }
  if (word.find_first_of("AKHSLZ") != 0) return Bytes(word);
  const Bytes type = word == "A" || below(200) == 0 ? run_of("KHSLZ", 1) : Bytes(word);
  return type + run_of("01\xfe", 1);
}

}  // namespace steward::systems
