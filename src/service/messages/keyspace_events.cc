#include "service/messages/keyspace_events.h"

namespace steward::kv {
namespace {

// Each has the bit of its index. "A" stands for those before "n".
constexpr std::string_view kEventLetters = "g$lshzxetdnKE";
constexpr std::uint32_t kAllEventClasses = (1U << kEventLetters.find('n')) - 1;

}  // namespace

std::optional<KeyspaceEvents> KeyspaceEvents::parse(std::string_view letters) {
  KeyspaceEvents events;
  for (const char letter : letters) {
    const std::size_t index = kEventLetters.find(letter);
    if (letter != 'A' && index == std::string_view::npos) return std::nullopt;
    events.bits |= letter == 'A' ? kAllEventClasses : 1U << index;
  }
  return events;
}

std::string KeyspaceEvents::letters() const {
  const bool has_all = (bits & kAllEventClasses) == kAllEventClasses;
  std::string text = has_all ? "A" : "";
  for (const char letter : kEventLetters.substr(has_all ? kEventLetters.find('n') : 0)) {
    if (has(letter)) text += letter;
  }
  return text;
}

bool KeyspaceEvents::has(char letter) const {
  return bits != 0 && (bits >> kEventLetters.find(letter) & 1U) != 0;
}

}  // namespace steward::kv
