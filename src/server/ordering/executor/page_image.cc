#include "server/ordering/executor/page_image.h"

#include <utility>

#include "wire/limits.h"

namespace steward::delivery {
namespace {

constexpr std::size_t kFullAnswerBytes = 256 << 10;
constexpr std::uint64_t kCostOfPage = 128;

}  // namespace

PageImage::PageImage(const std::map<PageKey, Bytes>& contents) {
  for (const auto& [key, content] : contents) put(key, content);
}

void PageImage::put(PageKey key, Bytes content) {
  const auto old = pages_.find(key);
  if (old != pages_.end() && *old->second.content == content) return;
  const crypto::Digest digest = crypto::sha256_parts({"steward/page", content});
  pages_[key] = {std::make_shared<const Bytes>(std::move(content)), digest};
}

void PageImage::apply(const PageChanges& changes, PageKey base) {
  for (const auto& [key, content] : changes) {
    if (content) {
      put(base + key, *content);
    } else {
      pages_.erase(base + key);
    }
  }
}

const Bytes* PageImage::find(PageKey key) const {
  const auto page = pages_.find(key);
  return page == pages_.end() ? nullptr : page->second.content.get();
}

crypto::Digest PageImage::digest() const {
  Bytes list;
  for (const auto& [key, page] : pages_) {
    append_u32(list, key);
    list.append(page.digest.view());
  }
  return crypto::sha256_parts({"steward/page image", list});
}

std::uint64_t PageImage::bytes() const {
  std::uint64_t bytes = 0;
  for (const auto& [key, page] : pages_) bytes += kCostOfPage + page.content->size();
  return bytes;
}

std::map<PageKey, Bytes> PageImage::contents(PageKey first, PageKey end, PageKey base) const {
  std::map<PageKey, Bytes> contents;
  const auto last = end == 0 ? pages_.end() : pages_.lower_bound(end);
  for (auto page = pages_.lower_bound(first); page != last; ++page) {
    contents.emplace(page->first - base, *page->second.content);
  }
  return contents;
}

PageChanges PageImage::changes_since(const PageImage& before) const {
  PageChanges changes;
  for (const auto& [key, page] : before.pages_) {
    if (!pages_.contains(key)) changes[key] = std::nullopt;
  }
  for (const auto& [key, page] : pages_) {
    const auto old = before.pages_.find(key);
    if (old == before.pages_.end() || old->second.digest != page.digest) {
      changes[key] = *page.content;
    }
  }
  return changes;
}

wire::PagesAnswer PageImage::answer(const wire::PagesRequest& request) const {
  wire::PagesAnswer answer;
  answer.set_number(request.number());
  auto page = pages_.lower_bound(request.first());
  for (; page != pages_.end() && !is_full(answer); ++page) {
    wire::KeyedPage& added = *answer.add_pages();
    added.set_key(page->first);
    added.set_content(*page->second.content);
  }
  answer.set_more(page != pages_.end());
  return answer;
}

bool PageImage::is_full(const wire::PagesAnswer& answer) {
  std::size_t bytes = 0;
  for (const wire::KeyedPage& page : answer.pages()) bytes += page.content().size();
  return bytes >= kFullAnswerBytes ||
         static_cast<std::size_t>(answer.pages_size()) >= limits::kMaxPagesPerMessage;
}

}  // namespace steward::delivery
