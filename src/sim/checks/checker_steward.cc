// What the checker listens to where sites run Steward, with each word that leaves a server: one
// vote of a server for each slot and none below the views that it has reported in; one state at a
// checkpoint; and the two invariants that the journal paper's proof rests on:
//   8.1  one batch for a sequence in a global view, in all Proposals and Accepts
//   8.2  once a Proposal and enough Accepts of a global view have ordered a batch, none but it is
//        proposed at its sequence, there or in any higher one; and it is what is executed

#include <algorithm>

#include "protocol/steward/rounds.h"
#include "sim/checks/checker.h"
#include "sim/checks/steward_words.h"

namespace steward::sim {
namespace {

constexpr std::size_t kMaxWords = 64 << 10;

}  // namespace

void Checker::learn_round(const step::Outgoing& outgoing) {
  const std::vector<wire::BatchPtr> batches = aggregated_round_in(outgoing);
  if (batches.empty()) return;
  const wire::hierarchy::PrePrepare said = hierarchy_in(outgoing)->pre_prepare();
  rounds_[{said.sequence(), said.digest()}] = hierarchy::digests_of(batches);
  if (rounds_.size() > kMaxWords) rounds_.erase(rounds_.begin());
}

void Checker::server_said(ServerId server, const wire::hierarchy::ServerMessage& body,
                          const Bytes& encoded) {
  const auto voted = [&](const auto& vote) {
    Slot slot{vote.sequence(), body.message_case(), view_pair(vote)};
    if (vote.following() == 0) return server_voted(server, slot, vote.digest(), encoded);
    const auto round = rounds_.find({vote.sequence(), vote.digest()});
    if (round == rounds_.end() || round->second.size() != vote.following() + 1) {
      return violation("one word: server " + to_string(server) + " votes for an unknown round");
    }
    for (const crypto::Digest& digest : round->second) {
      server_voted(server, slot, digest.str(), encoded);
      ++slot.sequence;
    }
  };
  if (body.has_pre_prepare()) voted(body.pre_prepare());
  if (body.has_prepare()) voted(body.prepare());
  View& promised = spoken_[server].promised;
  if (body.has_local_state()) promised = std::max(promised, view_pair(body.local_state()));
  if (body.has_global_state()) promised = std::max(promised, view_pair(body.global_state()));
}

void Checker::count_wide(ServerId server, const step::Outgoing& outgoing,
                         const wire::hierarchy::SiteMessage& body) {
  const auto crossings = std::count_if(outgoing.to.begin(), outgoing.to.end(),
                                       [&](const ServerId& to) { return to.site != server.site; });
  if (body.has_proposal()) wide_proposals_ += static_cast<std::uint64_t>(crossings);
  if (body.has_accept()) wide_accepts_ += static_cast<std::uint64_t>(crossings);
}

void Checker::site_said(SiteId site, const wire::hierarchy::SiteMessage& body) {
  const auto votes = [&](const auto& one) {
    site_voted(site, one.sequence(), one.global_view(), one.digest());
  };
  if (body.has_proposal()) votes(body.proposal());
  if (body.has_accept()) votes(body.accept());
  const auto says = [&](Sequence sequence, View view, const Bytes& digest, const char* what) {
    const auto [known, first] =
        words_.emplace(std::tuple(sequence, view, std::string(what)), digest);
    if (!first && known->second != digest) {
      violation("one word: site " + std::to_string(site) + " signs another " + what +
                " for sequence " + std::to_string(sequence) + " in global view " +
                std::to_string(view));
    }
    if (words_.size() > kMaxWords) words_.erase(words_.begin());
  };
  if (body.has_proposal()) {
    const wire::hierarchy::Proposal& one = body.proposal();
    says(one.sequence(), one.global_view(), one.digest(), "proposal");
  } else if (body.has_accept()) {
    says(body.accept().sequence(), body.accept().global_view(), body.accept().digest(), "proposal");
  } else if (body.has_site_checkpoint()) {
    says(body.site_checkpoint().sequence(), 0, body.site_checkpoint().digest(), "state");
  }
}

// A Proposal is the leader site's vote, an Accept another one's.
void Checker::site_voted(SiteId site, Sequence sequence, View view, const Bytes& digest) {
  const std::string where =
      " at sequence " + std::to_string(sequence) + " in global view " + std::to_string(view);
  const auto ordered = ordered_.find(sequence);
  if (ordered != ordered_.end() && view >= ordered->second.first &&
      digest != ordered->second.second) {
    violation("ordered: site " + std::to_string(site) + " votes for another batch" + where);
  }
  if (voters_.size() > kMaxWords) voters_.erase(voters_.begin());
  std::set<SiteId>& voters = voters_[{sequence, view, digest}];
  voters.insert(site);
  if (voters.size() <= keys_->sites.size() / 2 || ordered != ordered_.end()) return;
  ordered_.emplace(sequence, std::pair(view, digest));
  if (ordered_.size() > kMaxWords) ordered_.erase(ordered_.begin());
  const auto executed = batches_.find(sequence);
  if (executed != batches_.end() && executed->second.view() != digest) {
    violation("ordered: another batch is executed" + where);
  }
  for (auto later = voters_.lower_bound({sequence, view, {}});
       later != voters_.end() && std::get<0>(later->first) == sequence; ++later) {
    if (std::get<2>(later->first) != digest)
      violation("ordered: another batch is voted for" + where);
  }
}

}  // namespace steward::sim
