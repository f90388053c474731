#include "accountability/import/json_excerpt.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "accountability/import/plain_text.h"

namespace steward::accountability {
namespace {

using nlohmann::json;

// The library's own filter takes quadratic time over a list of objects.
class Excerpt : public json::json_sax_t {
 public:
  Excerpt(std::span<const std::string_view> members, const JsonLists& lists, json* root)
      : members_(members), lists_(lists), next_(root) {}

  const Status& status() const { return status_; }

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
  bool parse_error(std::size_t at, const std::string&, const json::exception&) override {
    status_ = bad_input(fmt::format("is damaged, or not JSON (at byte {})", at));
    return false;
  }

  bool key(string_t& name) override {
    if (open_.back() == nullptr) return true;
    if (!members_.empty() && std::ranges::find(members_, name) == members_.end()) return true;
    next_ = &(*open_.back())[name];
    if (list_depth_ == 0) {
      const auto known = std::ranges::find(lists_.names, name);
      list_ = is_outer() && known != lists_.names.end() ? *known : "";
    }
    return true;
  }

 protected:
  bool is_outer() const { return open_.size() <= 2; }

 private:
  // Of the value that comes now; null if it is left out.
  json* take_place() {
    const bool is_listed = !open_.empty() && open_.back() != nullptr && open_.back()->is_array();
    return is_listed ? &open_.back()->emplace_back() : std::exchange(next_, nullptr);
  }

  template <class Value>
  bool put(const Value& value) {
    if (json* place = take_place()) *place = value;
    return hand_over();
  }

  bool enter(json::value_t kind) {
    json* place = take_place();
    if (place != nullptr) *place = json(kind);
    open_.push_back(place);
    if (kind == json::value_t::array && place != nullptr && list_depth_ == 0 && !list_.empty()) {
      list_depth_ = open_.size();
    }
    if (open_.size() <= kMaxJsonDepth) return true;
    status_ =
        Error{ErrorCode::kTooLarge,
              fmt::format("is nested more than {} deep; is it the right file?", kMaxJsonDepth)};
    return false;
  }

  bool leave() {
    if (open_.size() == list_depth_) {
      list_depth_ = 0;
      list_ = {};
    }
    open_.pop_back();
    return hand_over();
  }

  // After each value.
  bool hand_over() {
    if (list_depth_ == 0 || open_.size() != list_depth_) return true;
    status_ = lists_.take(list_, open_.back()->back());
    open_.back()->clear();
    return status_.ok();
  }

  std::span<const std::string_view> members_;
  const JsonLists lists_;
  json* next_;
  std::vector<json*> open_;  // the outermost first
  std::string_view list_;
  std::size_t list_depth_ = 0;  // while it is open
  Status status_;
};

// Keeps nothing.
class FirstMember final : public Excerpt {
 public:
  explicit FirstMember(std::span<const std::string_view> names)
      : Excerpt({}, {}, nullptr), names_(names) {}

  bool key(string_t& name) override {
    const auto known = std::ranges::find(names_, name);
    if (is_outer() && known != names_.end()) found = *known;
    return found.empty();
  }

  std::string_view found;

 private:
  std::span<const std::string_view> names_;
};

}  // namespace

Result<json> json_excerpt(std::string_view text, std::span<const std::string_view> members,
                          const JsonLists& lists) {
  json root;
  Excerpt excerpt(members, lists, &root);
  if (json::sax_parse(text, &excerpt)) return root;
  return excerpt.status().error();
}

std::string_view first_member(std::string_view text, std::span<const std::string_view> names) {
  FirstMember first(names);
  json::sax_parse(text, static_cast<Excerpt*>(&first));
  return first.found;
}

const json& member(const json& object, std::string_view name) {
  static const json kNothing;
  const auto found = object.find(name);
  return found == object.end() ? kNothing : *found;
}

// A list of one is written without its brackets, too.
std::span<const json> list_at(const json& object, std::string_view name) {
  const json& value = member(object, name);
  if (value.is_array()) return value.get_ref<const json::array_t&>();
  return {&value, value.is_null() ? 0U : 1U};
}

std::string text_at(const json& object, std::string_view name) {
  const json& value = member(object, name);
  if (value.is_number()) return value.dump();
  return value.is_string() ? std::string(trim(value.get_ref<const std::string&>())) : std::string();
}

}  // namespace steward::accountability
