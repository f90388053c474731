#include "protocol/signing/jobs.h"

#include "common/check.h"
#include "wire/site.pb.h"

namespace steward::site {
namespace {

const crypto::RenewableSiteKey& renewable(const crypto::SitePublicKeyPtr& key) {
  const auto* found = dynamic_cast<const crypto::RenewableSiteKey*>(key.get());
  STEWARD_CHECK(found != nullptr);
  return *found;
}

SigningResult run(const ShareJob& job, BytesView /*entropy*/) {
  const crypto::SiteKeyShare& share = *job.keys->share;
  ShareMade made{job.keys->epoch(), job.id, share.share(job.statement), {}};
  if (job.with_proof) made.proof = share.prove(job.statement, made.share);
  return made;
}

SigningResult run(const CombineJob& job, BytesView /*entropy*/) {
  const crypto::SitePublicKey& key = *job.keys->key;
  auto signature = key.combine(job.statement, job.shares);
  if (!signature || !key.verify(job.statement, *signature)) {
    return Combined{key.epoch(), job.id, {}};
  }
  return Combined{key.epoch(), job.id, std::move(*signature)};
}

SigningResult run(const CheckSharesJob& job, BytesView /*entropy*/) {
  return SharesChecked{job.keys->epoch(), job.id,
                       job.keys->key->wrong_shares(job.statement, job.shares)};
}

SigningResult run(const OfferJob& job, BytesView entropy) {
  return OfferMade{job.round, renewable(job.key).make_offer(job.own, job.round, entropy)};
}

SigningResult run(const DealJob& job, BytesView entropy) {
  return DealMade{job.epoch, renewable(job.keys->key).make_deal(job.deal, entropy)};
}

SigningResult run(const RenewJob& job, BytesView /*entropy*/) {
  auto outcome = renewable(job.next).renew_share(*job.own, job.next, job.deals);
  if (auto* share = std::get_if<crypto::SiteKeySharePtr>(&outcome)) {
    return Renewed{job.next, std::move(*share), {}};
  }
  return Renewed{job.next, nullptr, std::get<std::vector<std::size_t>>(std::move(outcome))};
}

SigningResult run(const ComplainJob& job, BytesView entropy) {
  return Complained{job.epoch, job.deal.dealer,
                    renewable(job.key).make_complaint(*job.own, job.deal, entropy),
                    crypto::sha256(job.deal.deal)};
}

wire::RecoveryMessage recovery_message(ServerIndex asker, const Bytes& basis) {
  wire::RecoveryMessage message;
  message.set_asker(asker);
  message.set_basis(basis);
  return message;
}

SigningResult run(const BlindJob& job, BytesView entropy) {
  STEWARD_CHECK(job.deal.asker.has_value());
  wire::RecoveryMessage message = recovery_message(*job.deal.asker, job.basis);
  message.set_deal(renewable(job.key).make_deal(job.deal, entropy));
  return Helped{{message.SerializeAsString()}};
}

SigningResult run(const PartJob& job, BytesView entropy) {
  const crypto::RenewableSiteKey& key = renewable(job.keys.key);
  const auto outcome = key.make_part(*job.keys.share, job.recovery, entropy);
  wire::RecoveryMessage message = recovery_message(job.recovery.asker, job.basis);
  if (const auto* part = std::get_if<Bytes>(&outcome)) {
    message.set_part(*part);
    return Helped{{message.SerializeAsString()}};
  }
  Helped complaints;
  for (const std::size_t place : std::get<std::vector<std::size_t>>(outcome)) {
    const crypto::Deal& deal = job.recovery.deals.at(place);
    message.set_basis(crypto::sha256(deal.deal).str());
    message.mutable_complaint()->set_dealer(deal.dealer);
    message.mutable_complaint()->set_proof(key.make_complaint(*job.keys.share, deal, entropy));
    complaints.messages.push_back(message.SerializeAsString());
  }
  return complaints;
}

SigningResult run(const RecoverJob& job, BytesView /*entropy*/) {
  return Recovered{job.key, renewable(job.key).recover_share(*job.own, job.recovery, job.parts)};
}

SigningResult run(const JudgeJob& job, BytesView /*entropy*/) {
  const bool guilty = !job.keys->key->verify_share(job.statement, job.share);
  return Judged{job.accuser, job.share.signer, guilty, job.header};
}

}  // namespace

SigningResult run_signing_job(const SigningJob& job, BytesView entropy) {
  return std::visit([&](const auto& one) { return run(one, entropy); }, job);
}

}  // namespace steward::site
