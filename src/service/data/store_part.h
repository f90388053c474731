// What each part of the store's replicated state provides, and where its pages are.
#pragma once

#include <concepts>
#include <cstddef>
#include <map>
#include <optional>
#include <utility>

#include "service/built_in.h"

namespace steward::kv {

inline constexpr PageKey kScriptsPage = 4098;  // The pages before it are those of the Keyspace.
inline constexpr PageKey kSendersPage = kScriptsPage + 1;
inline constexpr PageKey kAccessPage = kSendersPage + 1;
inline constexpr PageKey kBrokerPage = kAccessPage + 1;  // One page for each follower comes next.
inline constexpr PageKey kHistoryPage = 300'000;
// These two are in records_of_state().
inline constexpr std::size_t kRecordsOfMembers = 6;
inline constexpr std::size_t kRecordsOfHistory = 7;

// clang-format off
template <class Part>
concept StorePart = requires(Part part, std::map<PageKey, Bytes> pages, PageChanges changes) {
  // These are as in StateMachine. A part ignores the pages of the others.
  { part.collect() } -> std::same_as<PageChanges>;
  { part.load(pages) } -> std::same_as<bool>;
  { part.load_changes(changes) } -> std::same_as<bool>;
  // The next collect() gives every page that there may be, even those without content.
  part.mark_all_changed();
  // These say what outlasts a restore, as in BuiltInService.
  part.continue_after_restore(part.lasting_state(), RulesOf::kCluster);
  // In an adoption, the regenerated part takes from the live one what the history does not hold.
  part.continue_from(part);
};
// clang-format on

// The base of a part that has one page, and outlasts an adoption as a whole. The part provides
// page() and load_page(), which returns false if the page is malformed.
template <class Part, PageKey kPage>
class OnePagePart {
 public:
  PageChanges collect() {
    if (!std::exchange(has_changed_, false)) return {};
    return {{kPage, self().page()}};
  }
  bool load(const std::map<PageKey, Bytes>& pages) {
    return pages.contains(kPage) ? replace(pages.at(kPage)) : replace(std::nullopt);
  }
  bool load_changes(const PageChanges& pages) {
    return !pages.contains(kPage) || replace(pages.at(kPage));
  }
  void mark_all_changed() { has_changed_ = true; }
  void continue_from(const Part& live) {
    self() = live;
    mark_all_changed();
  }

 private:
  Part& self() { return static_cast<Part&>(*this); }
  bool replace(std::optional<BytesView> page) {
    has_changed_ = false;
    return self().load_page(page);
  }

  bool has_changed_ = false;
};

}  // namespace steward::kv
