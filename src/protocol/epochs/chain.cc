#include "protocol/epochs/chain.h"

#include <utility>

#include "common/rules_field.h"
#include "crypto/site_scheme.h"
#include "protocol/epochs/later_settings.h"
#include "protocol/epochs/link_version.h"
#include "wire/limits.h"
#include "wire/schema.h"
#include "wire/signing.h"

namespace steward::epochs {
namespace {

constexpr std::string_view kChainFormat = "steward-chain-1";
constexpr std::size_t kEnoughLinkBytes = 256 << 10;  // in one answer

using Signatures = google::protobuf::RepeatedPtrField<wire::KeySignature>;

// It stops at the first wrong signature, so a forgery costs one verification.
Result<std::set<Bytes>> signers_of(const Signatures& signatures, const Bytes& statement,
                                   const crypto::SignatureVerifier& verifier,
                                   const std::function<bool(const Bytes&)>& may_sign) {
  std::set<Bytes> signers;
  for (const wire::KeySignature& one : signatures) {
    if (!may_sign(one.key()) || !signers.insert(one.key()).second ||
        !verifier.verify(one.key(), statement, one.signature())) {
      return bad_input("a change of the configuration carries a signature that does not hold");
    }
  }
  return signers;
}

std::optional<wire::EpochChain> parse_chain_file(BytesView content) {
  wire::EpochChain file;
  const bool is_parsed = file.ParseFromArray(content.data(), static_cast<int>(content.size()));
  if (!is_parsed || file.format() != kChainFormat) return std::nullopt;
  return file;
}

}  // namespace

Chain::Chain(ClusterConfig first, std::shared_ptr<const crypto::KeyDirectory> keys,
             DecodeKey decode_key)
    : decode_key_(decode_key ? std::move(decode_key) : crypto::decode_site_key),
      cluster_id_(keys->cluster_id().str()) {
  wire::Configuration listed = configuration_of(first, *keys);
  epochs_.push_back(
      std::make_shared<Epoch>(Epoch{0, std::move(first), std::move(keys), std::move(listed)}));
}

std::set<Bytes> Chain::all_members() const {
  std::set<Bytes> keys;
  for (const EpochPtr& epoch : epochs_) {
    for (const Member& member : epoch->members()) keys.insert(member.key);
  }
  return keys;
}

std::optional<Seat> Chain::seat_of(BytesView key, const std::optional<Proposal>& proposal) const {
  for (auto epoch = epochs_.rbegin(); epoch != epochs_.rend(); ++epoch) {
    const auto id = (*epoch)->keys->find_server(key);
    if (id) return Seat{*epoch, *id, epoch == epochs_.rbegin()};
  }
  const auto id = proposal ? proposal->next->keys->find_server(key) : std::nullopt;
  if (!id) return std::nullopt;
  return Seat{proposal->next, *id, false};
}

Result<crypto::SiteKeys> Chain::decode(const wire::KeysOfSite& listed,
                                       const SiteConfig& site) const {
  auto key = decode_key_(listed.scheme(), listed.key());
  if (!key) return key.error();
  crypto::SiteKeys keys{{listed.servers().begin(), listed.servers().end()}, std::move(*key)};
  keys.executors.assign(listed.executors().begin(), listed.executors().end());
  const std::uint32_t holders = keys.site->servers();
  if (keys.servers.size() != site.servers.size() || keys.members() != site.members() ||
      (holders != 0 && holders != site.servers.size())) {
    return bad_input("the keys of site '" + site.name + "' are for another number of servers");
  }
  return keys;
}

Result<Epoch> Chain::decode(const wire::Configuration& listed) const {
  auto config = read_signed_cluster_file(listed.cluster_file());
  if (!config) return config.error();
  if (std::cmp_not_equal(listed.sites_size(), config->sites.size())) {
    return bad_input("the new configuration has keys for another number of sites");
  }
  auto keys = std::make_shared<crypto::KeyDirectory>();
  keys->signatures = current().keys->signatures;
  keys->first_id = crypto::Digest::from(cluster_id_);
  keys->rules = version_after(current(), listed).number();
  keys->operators_needed = listed.operators_needed();
  for (const wire::KeysOfSite& one : listed.sites()) {
    auto site = decode(one, config->sites[keys->sites.size()]);
    if (!site) return site.error();
    keys->sites.push_back(std::move(*site));
  }
  for (const wire::ListedClient& client : listed.clients()) {
    if (client.role() == wire::ROLE_DISABLED) continue;
    keys->clients.push_back(client.key());
    keys->client_names.push_back(client.name());
    if (client.role() == wire::ROLE_OPERATOR) keys->operators.push_back(client.key());
    if (client.role() == wire::ROLE_READER) keys->readers.push_back(client.key());
    if (client.role() == wire::ROLE_AUDITOR) keys->auditors.push_back(client.key());
  }
  return Epoch{current().number + 1, std::move(*config), std::move(keys), listed};
}

Result<Proposal> Chain::read(const wire::SignedChange& signed_change) const {
  const crypto::KeyDirectory& keys = *current().keys;
  const Bytes& encoded = signed_change.change();
  if (encoded.size() > limits::kMaxChangeBytes) return bad_input("the change is too large");
  const auto operators =
      signers_of(signed_change.signatures(), wire::change_statement(cluster_id_, encoded),
                 *keys.signatures, [&keys](const Bytes& key) { return keys.is_operator(key); });
  if (!operators) return operators.error();
  if (operators->empty()) return bad_input("no operator has signed the change");
  const auto change = wire::read<wire::Change>(encoded, "change");
  if (!change) return change.error();
  if (change->epoch_id() != current().id()) return bad_input("the change is of another epoch");
  auto next = decode(change->next());
  if (!next) return next.error();
  return Proposal{signed_change,
                  change->serial(),
                  std::make_shared<Epoch>(std::move(*next)),
                  {change->absent().begin(), change->absent().end()},
                  operators->size() >= keys.operators_needed};
}

Status Chain::append(const wire::EpochLink& link) {
  const wire::EpochEnd& end = link.end();
  const bool fits = end.epoch_id() == current().id() &&
                    end.change_digest() == crypto::sha256(link.change().change()).view() &&
                    end.state().position() > current().initial_state().position() &&
                    crypto::Digest::from(end.state().digest()) &&
                    end.tickets_digest() == wire::digest_of(link.tickets()) &&
                    Rules(end.rules()).is(kRulesFieldLimit);
  if (!fits) return bad_input("a link does not lead on from the epoch before it");
  const auto proposal = read(link.change());
  if (!proposal) return proposal.error();
  const Epoch& proposed = *proposal->next;
  const Bytes statement = wire::end_statement(cluster_id_, end);
  const auto may_vote = [&](const Bytes& key) {
    return current().has_member(key) || proposed.has_member(key);
  };
  const auto voters = signers_of(link.votes(), statement, *proposed.keys->signatures, may_vote);
  if (!voters) return voters.error();
  if (!proposal->is_approved || !current().is_quorum_with_state(*voters) ||
      !proposed.is_quorum_with_state(*voters)) {
    return bad_input("too few operators or members have signed a change of the configuration");
  }
  auto keys = std::make_shared<crypto::KeyDirectory>(*proposed.keys);
  keys->epoch_id = crypto::sha256(statement).str();
  auto next = std::make_shared<Epoch>(proposed);
  next->keys = std::move(keys);
  next->link = link;
  epochs_.push_back(std::move(next));
  return {};
}

wire::EpochRequest Chain::request() const {
  wire::EpochRequest request;
  request.set_epoch(current().number);
  return request;
}

wire::EpochReply Chain::answer(const wire::EpochRequest& request) const {
  wire::EpochReply reply;
  reply.set_epoch(current().number);
  reply.set_first_link(request.epoch());
  std::size_t bytes = 0;
  for (std::size_t number = std::size_t{request.epoch()} + 1; number < epochs_.size(); ++number) {
    bytes += epochs_[number]->link.ByteSizeLong();
    if (bytes > kEnoughLinkBytes && !reply.links().empty()) break;
    *reply.add_links() = epochs_[number]->link;
  }
  return reply;
}

// Fields that nobody has signed must not be stored and passed on.
bool Chain::take(const wire::EpochReply& reply) {
  const std::uint32_t before = current().number;
  std::uint64_t from = reply.first_link();
  for (const wire::EpochLink& link : reply.links()) {
    if (from++ < before) continue;
    const bool is_plain =
        wire::is_ours(wire::schema_of<wire::EpochLink>(), link.SerializeAsString());
    if (!is_plain || !append(link)) break;
  }
  return current().number > before;
}

Bytes Chain::to_file() const {
  wire::EpochChain file;
  file.set_format(Bytes(kChainFormat));
  for (std::size_t number = 1; number < epochs_.size(); ++number) {
    *file.add_links() = epochs_[number]->link;
  }
  return file.SerializeAsString();
}

Status Chain::take_file(BytesView content) {
  const auto file = parse_chain_file(content);
  if (!file) return bad_input("it is not in the format " + std::string(kChainFormat));
  for (int i = static_cast<int>(current().number); i < file->links_size(); ++i) {
    if (Status appended = append(file->links(i)); !appended) return appended;
  }
  return {};
}

std::optional<ClusterConfig> peek_at_config(BytesView chain_file) {
  const auto file = parse_chain_file(chain_file);
  wire::Change change;
  if (!file || file->links().empty() ||
      !change.ParseFromString(file->links().rbegin()->change().change())) {
    return std::nullopt;
  }
  auto config = read_signed_cluster_file(change.next().cluster_file());
  if (!config) return std::nullopt;
  return std::move(*config);
}

}  // namespace steward::epochs
