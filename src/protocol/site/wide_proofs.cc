#include "protocol/site/wide_proofs.h"

#include <algorithm>
#include <set>
#include <utility>

#include "wire/site.pb.h"
#include "wire/wide_limits.h"

namespace steward::site {
namespace {

google::protobuf::RepeatedPtrField<Bytes>* proofs_in(wire::AgreementMessage& body) {
  if (body.has_committed()) return body.mutable_committed()->mutable_proofs();
  if (body.has_stable_checkpoint()) return body.mutable_stable_checkpoint()->mutable_proofs();
  return nullptr;
}

}  // namespace

bool unwrap_evidence(agreement::Message& message) {
  if (!message.body.has_evidence()) return true;
  message.header = message.body.evidence().header();
  wire::SiteData shown;
  if (!shown.ParseFromString(message.header) || shown.leaves_size() != 1) return false;
  message.from = shown.site();
  return message.body.ParseFromString(Bytes(shown.leaves(0).body()));
}

bool add_senders_proof(const ClusterConfig& config, Rules rules, SiteId from,
                       agreement::Message& message) {
  google::protobuf::RepeatedPtrField<Bytes>* proofs = proofs_in(message.body);
  if (proofs == nullptr) return true;
  std::set<SiteId> voters;
  for (const Bytes& proof : *proofs) {
    wire::SiteData vote;
    if (vote.ParseFromString(proof)) voters.insert(vote.site());
  }
  if (voters.size() < config.quorums().quorum() && !voters.contains(from)) {
    *proofs->Add() = message.header;
  }
  return !rules.has(Feature::kBoundedSiteOutput) ||
         message.body.ByteSizeLong() <= limits::max_wide_certificate_bytes(config);
}

bool make_transferable(const ClusterConfig& config, Rules rules, SiteId self,
                       wire::AgreementMessage& body) {
  if (config.wide != WideProtocol::kPbft) return true;
  google::protobuf::RepeatedPtrField<Bytes>* proofs = proofs_in(body);
  if (proofs == nullptr) return true;
  std::set<SiteId> voters;
  if (!rules.has(Feature::kBoundedSiteOutput)) voters.insert(self);
  google::protobuf::RepeatedPtrField<Bytes> others;
  for (Bytes& proof : *proofs) {
    wire::SiteData vote;
    const bool known = !proof.empty() && vote.ParseFromString(proof);
    if (known && voters.insert(vote.site()).second) *others.Add() = std::move(proof);
  }
  proofs->Swap(&others);
  voters.insert(self);
  return voters.size() >= config.quorums().quorum();
}

bool shows_view(const wire::AgreementMessage& body) {
  return body.has_view_change() || body.has_new_view() || body.has_evidence();
}

bool has_view_changes(const wire::NewView& new_view, const std::map<SiteId, View>& seen,
                      SiteId self) {
  return std::ranges::all_of(new_view.view_changes(), [&](const wire::ViewChangeRef& ref) {
    const auto change = seen.find(ref.peer());
    return ref.peer() == self || (change != seen.end() && change->second >= new_view.view());
  });
}

}  // namespace steward::site
