#include "sim/checks/steward_words.h"

#include <fmt/format.h>

#include "protocol/steward/context.h"
#include "server/step/store_layout.h"
#include "wire/site.pb.h"

namespace steward::sim {
namespace {

namespace proto = wire::hierarchy;

constexpr std::uint8_t kVoteRecord = 1;  // protocol/steward/history.cc

template <class Record>
std::optional<Record> read(const Disk& disk, Sequence sequence, std::uint8_t kind) {
  const Bytes* found = disk.find(step::layout::record_key(sequence, kind));
  Record record;
  if (found == nullptr || !record.ParseFromString(*found)) return std::nullopt;
  return record;
}

// Below a certified checkpoint nothing has to be remembered; a later vote replaces an earlier one.
template <class Vote>
std::optional<std::string> missing_for_vote(const Disk& disk, const Vote& vote) {
  const auto stable = read<wire::SiteData>(disk, 0, hierarchy::kStableRecord);
  if (stable && stable->batch() >= vote.sequence()) return std::nullopt;
  const auto record = read<proto::VoteRecord>(disk, vote.sequence(), kVoteRecord);
  if (!record || view_pair(*record) < view_pair(vote)) return "the vote";
  if (view_pair(*record) == view_pair(vote) && record->digest() != vote.digest()) return "the vote";
  return std::nullopt;
}

template <class Report>
std::optional<std::string> missing_for_report(const Disk& disk, const Report& report) {
  const auto views = read<proto::ViewsRecord>(disk, 0, hierarchy::kViewsRecord);
  if (!views || view_pair(*views) < view_pair(report)) return "the views";
  return std::nullopt;
}

template <class Vote>
std::string at(const Vote& vote) {
  return fmt::format("sequence {} in views {}/{}", vote.sequence(), vote.global_view(),
                     vote.local_view());
}

}  // namespace

std::optional<proto::ServerMessage> hierarchy_in(const step::Outgoing& outgoing) {
  proto::ServerMessage body;
  if (outgoing.kind != wire::KIND_HIERARCHY || !body.ParseFromString(outgoing.body)) {
    return std::nullopt;
  }
  return body;
}

std::optional<SiteSaid> site_word_in(const step::Outgoing& outgoing) {
  wire::SiteData data;
  SiteSaid said;
  const bool word = outgoing.kind == wire::KIND_SITE_WORD && data.ParseFromString(outgoing.body) &&
                    data.leaves_size() == 1 && said.body.ParseFromString(data.leaves(0).body());
  if (!word) return std::nullopt;
  said.site = data.site();
  return said;
}

std::optional<std::string> not_durable_in_hierarchy(const proto::ServerMessage& body,
                                                    const Disk& disk) {
  if (body.has_pre_prepare()) return missing_for_vote(disk, body.pre_prepare());
  if (body.has_prepare()) return missing_for_vote(disk, body.prepare());
  if (body.has_local_state()) return missing_for_report(disk, body.local_state());
  if (body.has_global_state()) return missing_for_report(disk, body.global_state());
  return std::nullopt;
}

std::optional<std::string> told_in_hierarchy(const proto::ServerMessage& body) {
  if (body.has_pre_prepare()) return "gives out " + at(body.pre_prepare());
  if (body.has_new_rep()) {
    return fmt::format("waits for local view {}", body.new_rep().local_view());
  }
  if (body.has_new_local_view()) {
    const proto::NewLocalView& view = body.new_local_view();
    return fmt::format("opens views {}/{} from sequence {}", view.global_view(), view.local_view(),
                       view.base());
  }
  return std::nullopt;
}

}  // namespace steward::sim
