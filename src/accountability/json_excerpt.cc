#include "accountability/json_excerpt.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace steward::accountability {
namespace {

using nlohmann::json;

// The library's own filter takes quadratic time over a list of objects.
class Excerpt final : public json::json_sax_t {
 public:
  Excerpt(std::span<const std::string_view> members, json& root)
      : members_(members), next_(&root) {}

  bool is_too_deep() const { return open_.size() > kMaxJsonDepth; }

  bool null() override { return put(nullptr); }
  bool boolean(bool value) override { return put(value); }
  bool number_integer(number_integer_t value) override { return put(value); }
  bool number_unsigned(number_unsigned_t value) override { return put(value); }
  bool number_float(number_float_t value, const string_t&) override { return put(value); }
  bool string(string_t& value) override { return put(value); }
  bool binary(binary_t&) override { return false; }
  bool start_object(std::size_t) override { return enter(json::value_t::object); }
  bool start_array(std::size_t) override { return enter(json::value_t::array); }
  bool end_object() override { return leave(); }
  bool end_array() override { return leave(); }
  bool parse_error(std::size_t, const std::string&, const json::exception&) override {
    return false;
  }

  bool key(string_t& name) override {
    if (open_.back() != nullptr && std::ranges::find(members_, name) != members_.end()) {
      next_ = &(*open_.back())[name];
    }
    return true;
  }

 private:
  // Of the value that comes now; null if it is left out.
  json* take_place() {
    const bool is_listed = !open_.empty() && open_.back() != nullptr && open_.back()->is_array();
    return is_listed ? &open_.back()->emplace_back() : std::exchange(next_, nullptr);
  }

  template <class Value>
  bool put(const Value& value) {
    if (json* place = take_place()) *place = value;
    return true;
  }

  bool enter(json::value_t kind) {
    json* place = take_place();
    if (place != nullptr) *place = json(kind);
    open_.push_back(place);
    return !is_too_deep();
  }

  bool leave() {
    open_.pop_back();
    return true;
  }

  std::span<const std::string_view> members_;
  json* next_;
  std::vector<json*> open_;  // the outermost first
};

}  // namespace

Result<json> json_excerpt(std::string_view text, std::span<const std::string_view> members) {
  json root;
  Excerpt excerpt(members, root);
  if (json::sax_parse(text, &excerpt)) return root;
  if (!excerpt.is_too_deep()) return json(json::value_t::discarded);
  return Error{ErrorCode::kTooLarge,
               fmt::format("is nested more than {} deep; is it the right file?", kMaxJsonDepth)};
}

}  // namespace steward::accountability
