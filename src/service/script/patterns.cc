#include "service/script/patterns.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "service/script/lua_hooks.h"
#include "service/script/matcher.h"
#include "service/script/meter.h"
#include "service/script/stack.h"

namespace steward::script {
namespace {

constexpr std::uint64_t kPricePerStep = Matcher::kPricePerStep;

// Looks for one pattern in one subject, and hands captures to Lua.
class Search {
 public:
  Search(lua_State* lua, BytesView subject, BytesView pattern)
      : lua_(lua), subject_(subject), matcher_(subject, pattern) {
    Meter::of(lua).charge(lua, pattern.size());
    hooks::count(4 * hooks::kCall);
  }

  // The first match that begins between these two places.
  bool find(std::size_t first, std::size_t last) {
    Meter& meter = Meter::of(lua_);
    for (begin_ = first; begin_ <= last; ++begin_) {
      const auto end = matcher_.match_at(begin_, meter.work_left() / kPricePerStep);
      meter.charge(lua_, kPricePerStep * matcher_.steps());
      if (matcher_.error() != nullptr) raise(lua_, matcher_.error());
      end_ = end.value_or(0);
      if (end) return true;
    }
    return false;
  }

  std::size_t begin() const { return begin_; }
  std::size_t end() const { return end_; }
  BytesView whole() const { return subject_.substr(begin_, end_ - begin_); }

  // In a pattern without captures, the whole match counts as the first.
  void push_capture(std::size_t index) const {
    const auto captures = matcher_.captures();
    if (index > 0 && index >= captures.size()) raise(lua_, "invalid capture index");
    const auto capture = captures.empty()
                             ? Matcher::Capture{Matcher::Capture::Kind::kText, begin_, end_}
                             : captures[index];
    if (capture.kind == Matcher::Capture::Kind::kOpen) raise(lua_, "unfinished capture");
    if (capture.kind == Matcher::Capture::Kind::kPosition) {
      return lua_pushinteger(lua_, static_cast<lua_Integer>(capture.begin + 1));
    }
    Meter::of(lua_).charge(lua_, capture.end - capture.begin);
    push_text(lua_, subject_.substr(capture.begin, capture.end - capture.begin));
  }

  int push_captures(std::size_t at_least) const {
    const std::size_t count = std::max(matcher_.captures().size(), at_least);
    luaL_checkstack(lua_, static_cast<int>(count), "too many captures");
    for (std::size_t i = 0; i < count; ++i) push_capture(i);
    return static_cast<int>(count);
  }

 private:
  lua_State* const lua_;
  const BytesView subject_;
  Matcher matcher_;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
};

bool take_anchor(BytesView& pattern) {
  const bool is_anchored = pattern.starts_with('^');
  if (is_anchored) pattern.remove_prefix(1);
  return is_anchored;
}

// The third argument counts from 1, or from the end if it is negative.
std::size_t first_place(lua_State* lua, BytesView subject) {
  const lua_Integer size = std::ssize(subject);
  const lua_Integer given = std::clamp(luaL_optinteger(lua, 3, 1), -size - 1, size + 1);
  return static_cast<std::size_t>(std::max<lua_Integer>(given < 0 ? size + given : given - 1, 0));
}

int push_range(lua_State* lua, std::size_t begin, std::size_t end) {
  lua_pushinteger(lua, static_cast<lua_Integer>(begin + 1));
  lua_pushinteger(lua, static_cast<lua_Integer>(end));
  return 2;
}

int push_no_match(lua_State* lua) {
  lua_pushnil(lua);
  return 1;
}

int find_plain(lua_State* lua, BytesView subject, BytesView text) {
  Meter& meter = Meter::of(lua);
  for (std::size_t at = first_place(lua, subject); at + text.size() <= subject.size(); ++at) {
    const auto same = std::ranges::mismatch(text, subject.substr(at)).in1 - text.begin();
    meter.charge(lua, kPricePerStep + static_cast<std::uint64_t>(same));
    if (same == std::ssize(text)) return push_range(lua, at, at + text.size());
  }
  return push_no_match(lua);
}

// Its upvalues are the subject, the pattern and the next place.
int next_match(lua_State* lua) {
  const BytesView subject = text_at(lua, lua_upvalueindex(1));
  Search search(lua, subject, text_at(lua, lua_upvalueindex(2)));
  const auto first = static_cast<std::size_t>(lua_tointeger(lua, lua_upvalueindex(3)));
  if (!search.find(first, subject.size())) return 0;
  lua_pushinteger(lua, static_cast<lua_Integer>(std::max(search.end(), search.begin() + 1)));
  lua_replace(lua, lua_upvalueindex(3));
  return search.push_captures(1);
}

void append_metered(lua_State* lua, BytesView text, Bytes& out) {
  Meter::of(lua).charge(lua, kPricePerStep + text.size());
  hooks::count(hooks::kColdLink);
  out += text;
}

void append_template(lua_State* lua, const Search& search, Bytes& out) {
  const BytesView text = text_at(lua, 3);
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool is_escape = text[i] == '%';
    if (is_escape) ++i;
    const char byte = i < text.size() ? text[i] : '\0';
    if (!is_escape || byte < '0' || byte > '9') {
      append_metered(lua, {&byte, 1}, out);
    } else if (byte == '0') {
      append_metered(lua, search.whole(), out);
    } else {
      search.push_capture(static_cast<std::size_t>(byte - '1'));
      append_metered(lua, text_at(lua, -1), out);
      lua_pop(lua, 1);
    }
  }
}

void append_replacement(lua_State* lua, const Search& search, Bytes& out) {
  hooks::count(hooks::kCall);
  if (lua_isstring(lua, 3) != 0) return append_template(lua, search, out);
  Meter& meter = Meter::of(lua);
  meter.charge(lua, 4 * meter.instruction_price());
  if (lua_isfunction(lua, 3)) {
    lua_pushvalue(lua, 3);
    lua_call(lua, search.push_captures(1), 1);
  } else {
    search.push_capture(0);
    lua_gettable(lua, 3);
  }
  const bool keeps = lua_toboolean(lua, -1) == 0;
  if (!keeps && lua_isstring(lua, -1) == 0) {
    raise(lua, Bytes("invalid replacement value (a ") + luaL_typename(lua, -1) + ")");
  }
  append_metered(lua, keeps ? search.whole() : text_at(lua, -1), out);
  lua_pop(lua, 1);
}

}  // namespace

int string_find(lua_State* lua) {
  const BytesView subject = text_at(lua, 1);
  BytesView pattern = text_at(lua, 2);
  hooks::count(hooks::kLink * std::ssize(pattern));
  const BytesView before_nul = pattern.substr(0, pattern.find('\0'));
  if (lua_toboolean(lua, 4) != 0 || before_nul.find_first_of("^$*+?.([%-") == BytesView::npos) {
    return find_plain(lua, subject, pattern);
  }
  const std::size_t first = first_place(lua, subject);
  const bool is_anchored = take_anchor(pattern);
  Search search(lua, subject, pattern);
  if (!search.find(first, is_anchored ? first : subject.size())) return push_no_match(lua);
  const int bounds = push_range(lua, search.begin(), search.end());
  return bounds + search.push_captures(0);
}

int string_match(lua_State* lua) {
  const BytesView subject = text_at(lua, 1);
  BytesView pattern = text_at(lua, 2);
  const std::size_t first = first_place(lua, subject);
  const bool is_anchored = take_anchor(pattern);
  Search search(lua, subject, pattern);
  if (!search.find(first, is_anchored ? first : subject.size())) return push_no_match(lua);
  return search.push_captures(1);
}

int string_gmatch(lua_State* lua) {
  text_at(lua, 1);
  text_at(lua, 2);
  lua_settop(lua, 2);
  lua_pushinteger(lua, 0);
  lua_pushcclosure(lua, next_match, 3);
  return 1;
}

int string_gsub(lua_State* lua) {
  const BytesView subject = text_at(lua, 1);
  BytesView pattern = text_at(lua, 2);
  const lua_Integer most = luaL_optinteger(lua, 4, std::ssize(subject) + 1);
  if (lua_isstring(lua, 3) == 0 && !lua_isfunction(lua, 3) && !lua_istable(lua, 3)) {
    luaL_argerror(lua, 3, "string/function/table expected");
  }
  const std::size_t last = take_anchor(pattern) ? 0 : subject.size();
  Search search(lua, subject, pattern);
  Bytes out;
  std::size_t copied = 0;
  lua_Integer count = 0;
  for (std::size_t first = 0; count < most && search.find(first, last); ++count) {
    append_metered(lua, subject.substr(copied, search.begin() - copied), out);
    append_replacement(lua, search, out);
    copied = search.end();
    first = std::max(search.end(), search.begin() + 1);
  }
  append_metered(lua, subject.substr(copied), out);
  push_text(lua, out);
  lua_pushinteger(lua, count);
  return 2;
}

}  // namespace steward::script
