// A small state as pages with one digest over all of them: the snapshot of a trusted node, or the
// sessions that it takes from executors. A copy shares the contents. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "crypto/sha256.h"
#include "steward/state_machine.h"
#include "wire/trusted.pb.h"

namespace steward::delivery {

class PageImage {
 public:
  PageImage() = default;
  explicit PageImage(const std::map<PageKey, Bytes>& contents);

  void put(PageKey key, Bytes content);
  // The keys of `changes` are relative to `base`.
  void apply(const PageChanges& changes, PageKey base);
  // Takes the pages of `other` as well, whose keys must all be new.
  void add(const PageImage& other) { pages_.insert(other.pages_.begin(), other.pages_.end()); }

  const Bytes* find(PageKey key) const;  // It is null if there is no such page.
  crypto::Digest digest() const;
  std::uint64_t bytes() const;  // including a fixed cost for each page
  // The contents from `first` up to `end`, or to the last if that is 0, with keys relative to
  // `base`.
  std::map<PageKey, Bytes> contents(PageKey first, PageKey end, PageKey base = 0) const;
  PageChanges changes_since(const PageImage& before) const;

  // The next pages in order of their keys.
  wire::PagesAnswer answer(const wire::PagesRequest& request) const;
  // Whether a correct source could have ended an answer here although it has more pages.
  static bool is_full(const wire::PagesAnswer& answer);

 private:
  struct Page {
    std::shared_ptr<const Bytes> content;
    crypto::Digest digest;
  };

  std::map<PageKey, Page> pages_;
};

}  // namespace steward::delivery
