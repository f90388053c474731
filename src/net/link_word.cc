#include "net/link_word.h"

#include <algorithm>
#include <map>

#include "common/text.h"

namespace steward::net {
namespace {

// A cluster of as many sites as there may be has some kilobytes of settings.
constexpr std::size_t kMaxWordBytes = 64 << 10;

}  // namespace

std::shared_ptr<const Bytes> make_frame(const wire::LinkWord& word) {
  return std::make_shared<const Bytes>(Bytes(1, '\0') + word.SerializeAsString());
}

std::optional<wire::LinkWord> read_link_word(BytesView frame) {
  wire::LinkWord word;
  if (!is_link_word(frame) || frame.size() > kMaxWordBytes) return std::nullopt;
  if (!word.ParseFromArray(frame.data() + 1, static_cast<int>(frame.size() - 1))) {
    return std::nullopt;
  }
  return word;
}

void add_settings(const Settings& settings, wire::LinkWord& word) {
  for (const auto& [name, value] : settings) {
    wire::LinkWord::Setting* setting = word.add_settings();
    setting->set_name(name);
    setting->set_value(value);
  }
}

std::vector<Difference> compare(const Settings& ours, const wire::LinkWord& theirs) {
  std::map<std::string, std::string> others;
  for (const wire::LinkWord::Setting& one : theirs.settings()) others[one.name()] = one.value();
  std::vector<Difference> differences;
  for (const auto& [name, value] : ours) {
    const auto other = others.find(name);
    if (other == others.end()) {
      differences.push_back({name, value, "not there"});
    } else if (other->second != value) {
      differences.push_back({name, value, printable(other->second)});
    }
    if (other != others.end()) others.erase(other);
  }
  // A known setting that differs usually explains the unknown ones.
  if (differences.empty() && !others.empty()) {
    differences.push_back({"a setting that is not known here", "not there",
                           printable(others.begin()->first + " = " + others.begin()->second)});
  }
  return differences;
}

std::string printable(const std::string& text, std::size_t most) {
  const auto inside_character = [&text](std::size_t at) {  // of UTF-8
    return at < text.size() && (static_cast<unsigned char>(text[at]) & 0xc0U) == 0x80U;
  };
  std::size_t end = std::min(text.size(), most);
  while (end > 0 && inside_character(end)) --end;
  const std::string out = only_characters(text.substr(0, end));
  return end < text.size() ? out + "..." : out;
}

}  // namespace steward::net
