#include "sim/cluster/keys.h"

#include "common/check.h"
#include "crypto/bls.h"
#include "crypto/ed25519_multi.h"
#include "crypto/ideal.h"
#include "crypto/plain_site_key.h"
#include "crypto/rsa_shoup_dealer.h"
#include "crypto/site_scheme.h"
#include "crypto/testing/test_primes.h"

namespace steward::sim {

struct SiteKey {
  crypto::SitePublicKeyPtr key;
  std::vector<crypto::SiteKeySharePtr> shares;
};

// Makes all keys of one kind.
class KeyMaker {
 public:
  virtual ~KeyMaker() = default;
  virtual std::shared_ptr<const crypto::Signer> signer(const std::string& name) = 0;
  virtual Result<SiteKey> site(const std::string& name, const SiteConfig& config,
                               const std::string& scheme) = 0;
  virtual std::shared_ptr<const crypto::SignatureVerifier> verifier() = 0;

  std::map<Bytes, SiteKey> dealt;  // by the key's encoding
  std::uint64_t added = 0;         // keys, for changes of the configuration
};

namespace {

std::uint32_t server_count(const SiteConfig& site) {
  return static_cast<std::uint32_t>(site.servers.size());
}

std::uint32_t threshold_of(const SiteConfig& site) {
  if (site.protocol != LocalProtocol::kPbft) return 1;
  return site.quorums().quorum();
}

class IdealMaker final : public KeyMaker {
 public:
  IdealMaker(std::uint64_t seed, std::uint32_t rsa_bits) : authority_(seed), rsa_bits_(rsa_bits) {}

  std::shared_ptr<const crypto::Signer> signer(const std::string& name) override {
    return authority_.signer(name);
  }
  Result<SiteKey> site(const std::string& name, const SiteConfig& config,
                       const std::string& scheme) override {
    std::size_t bytes = crypto::kEd25519SignatureBytes;
    if (scheme == crypto::kRsaShoupScheme) bytes = rsa_bits_ / 8;
    if (scheme == crypto::kBlsScheme) bytes = 48;
    if (scheme == crypto::kEd25519MultiScheme) bytes *= threshold_of(config);
    auto made = authority_.site(name, threshold_of(config), server_count(config), bytes);
    return SiteKey{std::move(made.key), std::move(made.servers)};
  }
  std::shared_ptr<const crypto::SignatureVerifier> verifier() override {
    return authority_.verifier();
  }

 private:
  crypto::IdealAuthority authority_;
  std::uint32_t rsa_bits_;
};

class RealMaker final : public KeyMaker {
 public:
  explicit RealMaker(std::uint64_t seed) { append_u64(seed_, seed); }

  std::shared_ptr<const crypto::Signer> signer(const std::string& name) override {
    auto signer = crypto::Ed25519Signer::from_seed(key_seed(name).view());
    return std::move(*signer);
  }
  Result<SiteKey> site(const std::string& name, const SiteConfig& config,
                       const std::string& scheme) override {
    if (scheme == crypto::kRsaShoupScheme) return rsa_site(config);
    if (scheme == crypto::kPlainScheme) return plain_site(name, config);
    crypto::SiteKeySpec spec;
    spec.scheme = scheme;
    spec.servers = server_count(config);
    spec.threshold = threshold_of(config);
    auto deal = crypto::deal_site_key(spec);
    if (!deal) return deal.error();
    return SiteKey{deal->key, std::move(deal->shares)};
  }
  std::shared_ptr<const crypto::SignatureVerifier> verifier() override {
    return std::make_shared<crypto::Ed25519Verifier>();
  }

 private:
  crypto::Digest key_seed(const std::string& name) const {
    return crypto::sha256_parts({"steward/simulated key", seed_, name});
  }

  static Result<SiteKey> rsa_site(const SiteConfig& config) {
    auto deal = crypto::deal_rsa_shoup(crypto::testing::primes_for_2048_bits(),
                                       threshold_of(config), server_count(config));
    if (!deal) return deal.error();
    SiteKey out{deal->public_key, {}};
    for (const auto& share : deal->shares) {
      auto decoded = crypto::RsaShoupKeyShare::decode(deal->public_key, share.view());
      if (!decoded) return decoded.error();
      out.shares.push_back(std::move(*decoded));
    }
    return out;
  }

  Result<SiteKey> plain_site(const std::string& name, const SiteConfig& config) const {
    const crypto::Digest seed = key_seed(name);
    const auto signer = crypto::Ed25519Signer::from_seed(seed.view());
    if (!signer) return signer.error();
    auto key = crypto::PlainSitePublicKey::decode((*signer)->public_key());
    if (!key) return key.error();
    auto share = crypto::PlainSiteKeyShare::decode(**key, seed.view());
    if (!share) return share.error();
    return SiteKey{*key, std::vector<crypto::SiteKeySharePtr>(config.servers.size(), *share)};
  }

  Bytes seed_;
};

}  // namespace

std::shared_ptr<const crypto::Signer> ClusterKeys::new_signer() const {
  return maker->signer("added " + std::to_string(++maker->added));
}

Result<crypto::SitePublicKeyPtr> ClusterKeys::new_site_key(const ClusterConfig& config,
                                                           SiteId site) const {
  const auto made = maker->site("added " + std::to_string(++maker->added), config.sites[site],
                                site_scheme(config, site));
  if (!made) return made.error();
  return (maker->dealt[made->key->encoded()] = *made).key;
}

epochs::Chain ClusterKeys::first_epoch(const ClusterConfig& config) const {
  const auto decode = [maker = maker](const std::string& /*scheme*/,
                                      BytesView key) -> Result<crypto::SitePublicKeyPtr> {
    const auto found = maker->dealt.find(Bytes(key));
    if (found == maker->dealt.end()) return bad_input("a site key that nobody has dealt");
    return found->second.key;
  };
  return {config, directory, decode};
}

crypto::SiteKeySharePtr ClusterKeys::dealt_share(const crypto::SitePublicKey& key,
                                                 ServerIndex server) const {
  return maker->dealt.at(key.encoded()).shares.at(server);
}

crypto::SiteKeySharePtr ClusterKeys::load_share(const crypto::SitePublicKey& key,
                                                ServerIndex server,
                                                const crypto::SecretBytes& encoded) const {
  crypto::SiteKeySharePtr dealt = dealt_share(key, server);
  if (dealt->encoded().view() == encoded.view()) return dealt;
  return dynamic_cast<const crypto::RenewableSiteKey&>(key).decode_share(server, encoded.view());
}

crypto::SecretBytes ClusterKeys::stray_share(const crypto::SitePublicKey& site_key,
                                             ServerIndex server) const {
  constexpr crypto::ShareEpoch kFarEpoch = 1'000'000;
  const auto& key = dynamic_cast<const crypto::RenewableSiteKey&>(site_key);
  std::vector<crypto::Deal> deals = {{server, "stray", {}}};
  deals[0].deal = key.make_deal(deals[0], Bytes(32, 's'));
  const auto share =
      key.renew_share(*dealt_share(key, server), key.renewed(kFarEpoch, deals), deals);
  return std::get<crypto::SiteKeySharePtr>(share)->encoded();
}

Result<ClusterKeys> make_keys(const ClusterConfig& config, Crypto crypto, std::uint64_t seed,
                              std::size_t bad_clients, std::uint32_t rules) {
  std::shared_ptr<KeyMaker> maker;
  if (crypto == Crypto::kIdeal) {
    maker = std::make_unique<IdealMaker>(seed, config.crypto.rsa_bits);
  } else {
    maker = std::make_unique<RealMaker>(seed);
  }
  ClusterKeys out;
  out.maker = maker;
  auto directory = std::make_shared<crypto::KeyDirectory>();
  directory->signatures = maker->verifier();
  directory->rules = rules;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    const std::string name = "site " + std::to_string(site);
    auto made = maker->site(name, config.sites[site], site_scheme(config, site));
    if (!made) return made.error();
    crypto::SiteKeys& keys = directory->sites.emplace_back();
    keys.site = made->key;
    maker->dealt[made->key->encoded()] = *made;
    for (ServerIndex server = 0; server < config.sites[site].servers.size(); ++server) {
      const ServerId id{site, server};
      out.servers[id] = maker->signer("server " + to_string(id));
      out.shares[id] = made->shares[server];
      keys.servers.push_back(out.servers[id]->public_key());
    }
    for (ServerIndex index = keys.members(); index < config.sites[site].members(); ++index) {
      const ServerId id{site, index};
      out.servers[id] = maker->signer("server " + to_string(id));
      keys.executors.push_back(out.servers[id]->public_key());
    }
    out.clients.push_back(maker->signer("client " + std::to_string(site)));
    directory->clients.push_back(out.clients.back()->public_key());
    directory->operators.push_back(directory->clients.back());
  }
  for (std::size_t number = 0; number < bad_clients; ++number) {
    out.bad_clients.push_back(maker->signer("bad client " + std::to_string(number)));
    directory->clients.push_back(out.bad_clients.back()->public_key());
  }
  out.directory = std::move(directory);
  return out;
}

}  // namespace steward::sim
