#include "sim/cluster/costs.h"

#include <algorithm>

#include "config/units.h"

namespace steward::sim {
namespace {

// Shoup's proofs, too, are powers to full-sized exponents: all grows with the cube of the size.
// Combining takes one short power for each share.
SiteKeyCosts rsa_costs(std::int64_t bits, std::int64_t shares) {
  const auto scaled = [&](std::int64_t at_2048_bits) {
    return Duration(at_2048_bits * (bits * bits * bits) / (2048LL * 2048 * 2048));
  };
  SiteKeyCosts costs;
  costs.share = scaled(2500);
  costs.proof = costs.check = scaled(6000);
  costs.combine = scaled(150 * shares);
  costs.verify = scaled(30);
  return costs;
}

// The costs of signing are those of docs/experiments/signatures.csv.
SiteKeyCosts bls_costs(std::int64_t shares) {
  SiteKeyCosts costs;
  costs.share = Duration(230);
  costs.check = Duration(1340);
  costs.combine = Duration(300 + 60 * shares);
  costs.verify = Duration(1280);
  costs.deal = Duration(400 * shares);
  costs.renew = Duration(1000 * shares);
  return costs;
}

// Of one ordinary signature, or of a list of them.
SiteKeyCosts list_costs(const Costs& ordinary, std::int64_t signatures) {
  SiteKeyCosts costs;
  costs.share = ordinary.sign;
  costs.check = ordinary.verify;
  costs.verify = ordinary.verify * signatures;
  return costs;
}

}  // namespace

Costs costs_of_papers() {
  Costs costs;
  costs.sign = costs.read = 1300us;
  costs.verify = 70us;
  costs.share = 3900us;    // with its proof
  costs.combine = 5600us;  // eleven shares
  costs.site_verify = 70us;
  return costs;
}

Status set_cost(Costs& costs, std::string_view setting) {
  const std::size_t equals = std::min(setting.find('='), setting.size());
  const std::string_view name = setting.substr(0, equals);
  const auto time = config::parse_duration(setting.substr(std::min(equals + 1, setting.size())));
  if (!time || *time > 1s) {
    return bad_input("'" + std::string(setting) +
                     "' is not a cost: write a name and a time of at most 1s, as in sign=1.3ms");
  }
  const auto set = [&](std::string_view known, auto& field) {
    if (name == known) field = *time;
    return name == known;
  };
  if (set("sign", costs.sign) || set("verify", costs.verify) || set("share", costs.share) ||
      set("combine", costs.combine) || set("site_verify", costs.site_verify) ||
      set("message", costs.message) || set("send", costs.send) || set("execute", costs.execute) ||
      set("read", costs.read)) {
    return {};
  }
  return bad_input("no cost is called '" + std::string(name) +
                   "'; there are sign, verify, share, combine, site_verify, message, send, "
                   "execute and read");
}

SiteKeyCosts site_key_costs(const Costs& costs, const std::string& scheme, std::uint32_t rsa_bits,
                            std::uint32_t threshold) {
  SiteKeyCosts key = list_costs(costs, threshold);
  if (scheme == "plain") return key;
  if (scheme == "rsa-shoup") key = rsa_costs(rsa_bits, threshold);
  if (scheme == "bls12-381") key = bls_costs(threshold);
  key.share = costs.share.value_or(key.share);
  key.combine = costs.combine.value_or(key.combine);
  key.verify = costs.site_verify.value_or(key.verify);
  return key;
}

Duration cost_of_job(const SiteKeyCosts& costs, const site::SigningJob& job) {
  if (const auto* share = std::get_if<site::ShareJob>(&job)) {
    return costs.share + (share->with_proof ? costs.proof : 0us);
  }
  if (const auto* check = std::get_if<site::CheckSharesJob>(&job)) {
    return costs.check * static_cast<std::int64_t>(check->shares.size());
  }
  if (std::holds_alternative<site::CombineJob>(job)) return costs.combine + costs.verify;
  if (std::holds_alternative<site::DealJob>(job)) return costs.deal;
  if (std::holds_alternative<site::BlindJob>(job)) return costs.deal;
  if (std::holds_alternative<site::PartJob>(job)) return costs.renew;
  if (std::holds_alternative<site::RecoverJob>(job)) return costs.renew;
  if (std::holds_alternative<site::RenewJob>(job)) return costs.renew;
  return costs.check;
}

}  // namespace steward::sim
