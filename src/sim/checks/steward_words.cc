#include "sim/checks/steward_words.h"

#include <fmt/format.h>

#include "protocol/steward/context.h"
#include "protocol/steward/rounds.h"
#include "server/step/store_layout.h"
#include "sim/checks/durability.h"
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
// The root of an aggregated round can be compared only while all of its votes are still there.
template <class Vote>
std::optional<std::string> missing_for_vote(const Disk& disk, const Vote& vote) {
  const auto stable = read<wire::SiteData>(disk, 0, hierarchy::kStableRecord);
  std::vector<crypto::Digest> digests;
  for (Sequence n = vote.sequence(); n <= hierarchy::last_of(vote); ++n) {
    if (stable && stable->batch() >= n) continue;
    // A server that executes its backlog discards its log below its own snapshot.
    if (snapshot_on(disk) >= n) continue;
    const auto record = read<proto::VoteRecord>(disk, n, kVoteRecord);
    if (!record || view_pair(*record) < view_pair(vote)) {
      if (is_reserved(disk, hierarchy::reservation_key(hierarchy::view_of(vote)), n)) continue;
      return "the vote";
    }
    if (view_pair(*record) > view_pair(vote)) continue;
    digests.push_back(crypto::Digest::from(record->digest()).value_or(crypto::Digest()));
  }
  if (digests.size() <= vote.following()) return std::nullopt;
  const crypto::Digest stored =
      vote.following() == 0 ? digests.front() : hierarchy::round_tree(digests).root();
  if (stored.view() != vote.digest()) return "the vote";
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
  const std::string more =
      vote.following() > 0 ? fmt::format(" and {} more", vote.following()) : "";
  return fmt::format("sequence {}{} in views {}/{}", vote.sequence(), more, vote.global_view(),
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

std::vector<wire::BatchPtr> aggregated_round_in(const step::Outgoing& outgoing) {
  const auto body = outgoing.attachment ? hierarchy_in(outgoing) : std::nullopt;
  if (!body || body->pre_prepare().following() == 0) return {};
  auto batches = hierarchy::decode_round(body->pre_prepare(), outgoing.attachment->encoded);
  if (!batches) return {};
  return std::move(*batches);
}

void put_round(const std::vector<wire::BatchPtr>& batches, Sequence first,
               step::Outgoing& pre_prepare) {
  proto::ServerMessage body = hierarchy_in(pre_prepare).value_or(proto::ServerMessage());
  body.mutable_pre_prepare()->set_sequence(first);
  pre_prepare.attachment = hierarchy::encode_round(batches, *body.mutable_pre_prepare());
  pre_prepare.body = body.SerializeAsString();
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
