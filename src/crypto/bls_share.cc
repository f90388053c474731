// The secret side: one server's share, and the dealer who makes them all.
#include "common/byte_reader.h"
#include "crypto/bls.h"

namespace steward::crypto {
namespace {

constexpr std::string_view kBlsShareTag = "steward/bls12-381/share/1";
// With a note, and with offered secrets and subshares after the first two secrets.
constexpr std::string_view kBlsOfferedShareTag = "steward/bls12-381/share/2";

bool has_labels(const BlsShareSecrets& secrets) {
  return !secrets.offered.empty() || !secrets.note.empty();
}

// What the secrets after the first two are for; they follow in this order.
void append_labels(Bytes& out, const BlsShareSecrets& secrets) {
  append_u32(out, static_cast<std::uint32_t>(secrets.offered.size()));
  for (const BlsOfferedSecret& one : secrets.offered) {
    append_u64(out, one.round);
    append_framed(out, one.key);
  }
  append_u32(out, static_cast<std::uint32_t>(secrets.subshares.size()));
  for (const auto& [deal, subshare] : secrets.subshares) append_framed(out, deal.view());
  append_framed(out, secrets.note);
}

void read_labels(ByteReader& reader, BlsShareSecrets& secrets) {
  for (std::uint32_t left = reader.u32(); left > 0 && reader.ok(); --left) {
    secrets.offered.push_back({reader.u64(), Bytes(reader.framed()), {}});
  }
  for (std::uint32_t left = reader.u32(); left > 0 && reader.ok(); --left) {
    const std::optional<Digest> deal = Digest::from(reader.framed());
    if (!deal || secrets.subshares.lower_bound(*deal) != secrets.subshares.end())
      return reader.fail();
    secrets.subshares[*deal] = {};
  }
  secrets.note = reader.framed();
  if (!has_labels(secrets)) reader.fail();
}

// In the order of the encoding; const as `secrets` is.
template <typename Secrets>
auto scalars_of(Secrets& secrets) {
  std::vector out = {&secrets.signing, &secrets.decryption};
  for (auto& one : secrets.offered) out.push_back(&one.secret);
  for (auto& [deal, subshare] : secrets.subshares) out.push_back(&subshare);
  return out;
}

bool read_scalars(BytesView bytes, BlsShareSecrets& secrets) {
  for (Scalar* place : scalars_of(secrets)) {
    const std::optional<Scalar> scalar = Scalar::decode(bytes.substr(0, kScalarBytes));
    if (!scalar) return false;
    *place = *scalar;
    bytes.remove_prefix(kScalarBytes);
  }
  return true;
}

// Are the secrets that open deals those of their keys?
bool openers_fit(const BlsShareSecrets& secrets, const G1& of_ceremony) {
  for (const BlsOfferedSecret& one : secrets.offered) {
    if (encode(multiple(generator_g1(), one.secret)) != one.key) return false;
  }
  const G1 first = multiple(generator_g1(), secrets.decryption);
  return equal(first, of_ceremony) || (is_infinity(first) && !secrets.offered.empty());
}

}  // namespace

SecretBytes BlsKeyShare::encoded() const {
  const auto scalars = scalars_of(secrets_);
  Bytes header;
  append_framed(header, has_labels(secrets_) ? kBlsOfferedShareTag : kBlsShareTag);
  append_framed(header, key_id_.view());
  append_u32(header, server_);
  append_u64(header, epoch_);
  if (has_labels(secrets_)) append_labels(header, secrets_);
  append_u32(header, static_cast<std::uint32_t>(scalars.size() * kScalarBytes));
  SecretBytes out = SecretBytes::zeros(header.size() + scalars.size() * kScalarBytes);
  header.copy(out.data(), header.size());
  for (std::size_t i = 0; i < scalars.size(); ++i) {
    scalars[i]->write(out.data() + header.size() + i * kScalarBytes);
  }
  return out;
}

SiteKeySharePtr BlsKeyShare::with(BlsShareSecrets secrets) const {
  return SiteKeySharePtr(new BlsKeyShare(key_id_, server_, epoch_, std::move(secrets)));
}

Result<std::shared_ptr<const BlsKeyShare>> BlsKeyShare::decode_any_epoch(const BlsPublicKeyPtr& key,
                                                                         ServerIndex server,
                                                                         BytesView encoded) {
  ByteReader reader(encoded);
  const BytesView tag = reader.framed();
  const BytesView key_id = reader.framed();
  const ServerIndex holder = reader.u32();
  const ShareEpoch epoch = reader.u64();
  BlsShareSecrets secrets;
  if (tag == kBlsOfferedShareTag) read_labels(reader, secrets);
  const BytesView scalars = reader.framed();
  if (!reader.at_end() || (tag != kBlsShareTag && tag != kBlsOfferedShareTag) ||
      scalars.size() != scalars_of(secrets).size() * kScalarBytes) {
    return bad_input("this is not the encoding of a threshold BLS key share");
  }
  if (key_id != key->id().view() || server >= key->servers()) {
    return bad_input("the key share belongs to another site key than the one in use");
  }
  if (holder != server) {
    return bad_input("the key share is that of server " + std::to_string(holder) + ", not " +
                     std::to_string(server));
  }
  if (!read_scalars(scalars, secrets) ||
      !openers_fit(secrets, key->parts().encryption_keys[server])) {
    return bad_input("the key share of server " + std::to_string(server) +
                     " does not match the site's public key");
  }
  return std::shared_ptr<const BlsKeyShare>(
      new BlsKeyShare(key->id(), server, epoch, std::move(secrets)));
}

Result<std::shared_ptr<const BlsKeyShare>> BlsKeyShare::decode(const BlsPublicKeyPtr& key,
                                                               ServerIndex server,
                                                               BytesView encoded) {
  Result<std::shared_ptr<const BlsKeyShare>> share = decode_any_epoch(key, server, encoded);
  if (!share) return share;
  if ((*share)->epoch() != key->epoch()) {
    return bad_input("the key share of server " + std::to_string(server) + " is of epoch " +
                     std::to_string((*share)->epoch()) + ", the site key of epoch " +
                     std::to_string(key->epoch()));
  }
  if (!(*share)->belongs_to(*key)) {
    return bad_input("the key share of server " + std::to_string(server) +
                     " does not match the site's public key");
  }
  return share;
}

bool BlsKeyShare::belongs_to(const BlsPublicKey& key) const {
  return key_id_ == key.id() && epoch_ == key.epoch() &&
         equal(multiple(generator_g2(), secrets_.signing), key.parts().share_keys[server_]) &&
         openers_fit(secrets_, key.parts().encryption_keys[server_]);
}

std::shared_ptr<const BlsKeyShare> BlsKeyShare::from_secrets(const BlsPublicKey& key,
                                                             ServerIndex server,
                                                             BlsShareSecrets secrets) {
  if (server >= key.servers()) return nullptr;
  const std::shared_ptr<const BlsKeyShare> share(
      new BlsKeyShare(key.id(), server, key.epoch(), std::move(secrets)));
  return share->belongs_to(key) ? share : nullptr;
}

Bytes BlsKeyShare::share(BytesView message) const {
  return encode(multiple(bls_message_point(message), secrets_.signing));
}

Result<BlsKeyDeal> deal_bls(std::uint32_t threshold, std::uint32_t servers) {
  if (servers == 0 || servers > kMaxBlsServers || threshold == 0 || threshold > servers) {
    return bad_input("a threshold key needs 1 to 64 servers and a threshold among them");
  }
  std::vector<Scalar> polynomial(threshold);
  for (Scalar& coefficient : polynomial) coefficient = Scalar::random();

  BlsParts parts;
  parts.threshold = threshold;
  parts.group_key = multiple(generator_g2(), polynomial[0]);
  std::vector<BlsShareSecrets> secrets(servers);
  for (ServerIndex server = 0; server < servers; ++server) {
    secrets[server] = {evaluate(polynomial, server + 1), Scalar::random()};
    parts.share_keys.push_back(multiple(generator_g2(), secrets[server].signing));
    parts.encryption_keys.push_back(multiple(generator_g1(), secrets[server].decryption));
  }
  Result<BlsPublicKeyPtr> key = BlsPublicKey::from_parts(std::move(parts));
  if (!key) return key.error();

  BlsKeyDeal deal{*key, {}};
  for (ServerIndex server = 0; server < servers; ++server) {
    deal.shares.push_back(BlsKeyShare::from_secrets(**key, server, secrets[server]));
    STEWARD_CHECK(deal.shares.back() != nullptr);
  }
  return deal;
}

SitePublicKeyPtr BlsPublicKey::decode_epoch(BytesView encoded) const {
  const auto key = decode(encoded);
  return key && (*key)->id_ == id_ ? *key : nullptr;
}

SiteKeySharePtr BlsPublicKey::decode_share(ServerIndex holder, BytesView encoded) const {
  const BlsPublicKeyPtr self(BlsPublicKeyPtr(), this);  // for the call; nothing keeps it
  const auto share = BlsKeyShare::decode_any_epoch(self, holder, encoded);
  if (!share || ((*share)->epoch() == epoch() && !(*share)->belongs_to(*this))) return nullptr;
  return *share;
}

}  // namespace steward::crypto
