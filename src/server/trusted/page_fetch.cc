#include "server/trusted/page_fetch.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "common/probe.h"

namespace steward::trusted {

void PageFetch::start(Target target, const std::vector<ServerIndex>& sources) {
  stop();
  target_ = std::move(target);
  sources_.assign(sources.begin(), sources.end());
  ask();
}

void PageFetch::stop() {
  sources_.clear();
  pages_ = {};
  next_key_ = 0;
  has_asked_again_ = false;
}

// A repeated request keeps its number, so that a late answer to the first copy still counts.
void PageFetch::ask() {
  wire::TrustedSiteMessage message;
  wire::PagesRequest& request = *message.mutable_pages_request();
  request.set_sequence(target_.sequence);
  request.set_number(has_asked_again_ ? number_ : ++number_);
  request.set_first(static_cast<PageKey>(next_key_));
  box_.send({box_.in_site(sources_.front())}, wire::KIND_TRUSTED_SITE, message);
  box_.set_timer(timer_, patience_);
}

PageFetch::Outcome PageFetch::on_answer(ServerIndex from, const wire::PagesAnswer& answer) {
  if (!is_active() || from != sources_.front() || answer.number() != number_) return {};
  has_asked_again_ = false;
  if (!take(answer)) return try_next_source();
  if (answer.more()) {
    ask();
    return {};
  }
  if (pages_.digest().view() != target_.digest) return try_next_source();
  Outcome outcome{std::move(pages_)};
  patience_ = kLeastPatience;
  stop();
  return outcome;
}

// Returns false if the source lacks the pages, or is faulty.
bool PageFetch::take(const wire::PagesAnswer& answer) {
  for (const wire::KeyedPage& page : answer.pages()) {
    if (page.key() < next_key_) return false;
    next_key_ = std::uint64_t{page.key()} + 1;
    pages_.put(page.key(), page.content());
  }
  if (answer.pages().empty() || pages_.bytes() > target_.most_bytes) return false;
  return !answer.more() ||
         (delivery::PageImage::is_full(answer) && next_key_ <= std::numeric_limits<PageKey>::max());
}

PageFetch::Outcome PageFetch::on_timer() {
  if (!is_active()) return {};
  if (std::exchange(has_asked_again_, true)) {
    patience_ = std::min(2 * patience_, kMostPatience);
    return try_next_source();
  }
  ask();
  return {};
}

PageFetch::Outcome PageFetch::try_next_source() {
  probe<"trusted node turns to another source of pages">();
  const std::vector<ServerIndex> rest(std::next(sources_.begin()), sources_.end());
  stop();
  if (rest.empty()) return {std::nullopt, true};
  start(target_, rest);
  return {};
}

}  // namespace steward::trusted
