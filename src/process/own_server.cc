#include "process/own_server.h"

#include <algorithm>
#include <fstream>
#include <iterator>
#include <utility>
#include <vector>

#include "client/connect/server_poll.h"
#include "crypto/ed25519_multi.h"
#include "process/chain_file.h"

namespace steward::process {
namespace {

constexpr Duration kPatienceWithMembers = 2s;

std::vector<epochs::Member> members_to_ask(const OwnServer& server) {
  wire::SignedChange change;
  std::ifstream file(invitation_path(server.folder), std::ios::binary);
  change.ParseFromString(Bytes(std::istreambuf_iterator<char>(file), {}));
  const auto proposal = server.chain.read(change);
  const auto id = proposal ? proposal->next->keys->find_server(server.key()) : std::nullopt;
  std::vector<epochs::Member> members = server.chain.current().members();
  if (!id) return members;
  const epochs::Member self = proposal->next->member(*id);
  for (const epochs::Member& member : proposal->next->members()) {
    if (!server.chain.current().has_member(member.key) && member.key != self.key)
      members.push_back(member);
  }
  std::erase_if(members, [&self](const auto& one) { return !self.is_linked_with(one); });
  return members;
}

}  // namespace

Result<OwnServer> load_server(const ClusterConfig& first, const std::string& cluster_file,
                              const std::string& keys, ServerId id, const crypto::Unlock& unlock) {
  auto chain = load_first_epoch(first, keys);
  if (!chain) return chain.error();
  const auto folder = crypto::find_server_folder(keys, id);
  if (!folder) return folder.error();
  auto identity =
      crypto::load_server_identity(*folder, {first.name, *chain->current().keys}, unlock);
  if (!identity) return identity.error();
  if (identity->id != id) {
    return bad_input(crypto::server_key_path(*folder) + " is the key of server " +
                     to_string(identity->id) + ", not of server " + to_string(id));
  }
  if (Status extended = ChainFiles{cluster_file, *folder}.extend(*chain); !extended)
    return extended.error();
  return OwnServer{*folder, std::move(*identity), std::move(*chain)};
}

bool has_joining_key(const std::string& keys, ServerId id) {
  const auto folder = crypto::find_server_folder(keys, id);
  return folder && crypto::is_joining_key(crypto::server_key_path(*folder));
}

std::string invitation_path(const std::string& folder) { return folder + "/invitation"; }

// The members refuse its key until the change is approved.
void ask_for_invitation(OwnServer& server) {
  connect::ServerPoll poll(*server.identity.signer, {.is_guest = true});
  for (bool has_grown = true; std::exchange(has_grown, false);) {
    wire::EpochRequest request = server.chain.request();
    request.set_wants_page(true);
    const auto replies = poll.ask(members_to_ask(server), request, kPatienceWithMembers);
    for (const auto& [member, reply] : replies) has_grown = server.chain.take(reply) || has_grown;
    server.invitation.reset();
    for (const auto& [member, reply] : replies) {
      auto proposal = server.chain.read(reply.page().pending());
      const bool is_newer = proposal && proposal->is_approved &&
                            proposal->next->has_member(server.key()) &&
                            (!server.invitation || proposal->serial > server.invitation->serial);
      if (is_newer) server.invitation = std::move(*proposal);
    }
  }
}

Result<OwnShare> load_share(const OwnServer& server, const epochs::Epoch& epoch,
                            const crypto::Unlock& unlock) {
  const ServerId id = epoch.keys->find_server(server.key()).value();
  if (epoch.config.sites[id.site].is_executor(id.server)) return OwnShare{};
  const crypto::SitePublicKeyPtr& key = epoch.keys->sites[id.site].site;
  const auto list = std::dynamic_pointer_cast<const crypto::Ed25519MultiPublicKey>(key);
  if (list && list->server_key(id.server) == server.key()) {
    auto signer =
        crypto::Ed25519Signer::from_seed(server.identity.signer->copy_secret_seed().view());
    return OwnShare{
        std::make_shared<crypto::Ed25519MultiKeyShare>(list, id.server, std::move(*signer)), {}};
  }
  const auto is_same = [&key](const crypto::SiteKeys& site) {
    return site.site->identity() == key->identity();
  };
  const bool is_first = std::ranges::any_of(server.chain.epochs().front()->keys->sites, is_same);
  const std::string path =
      is_first ? crypto::share_path(server.folder) : crypto::share_path(server.folder, *key);
  auto file = crypto::ShareFile::open(path, {epoch.config.name, *epoch.keys}, unlock,
                                      epoch.number > 0 ? std::optional(id) : std::nullopt);
  if (!file) return file.error();
  if ((*file)->server() != id) {
    return bad_input(path + ": it is the share of server " + to_string((*file)->server()) +
                     ", and the key " + crypto::server_key_path(server.folder) +
                     " that of server " + to_string(id));
  }
  return OwnShare{(*file)->share(), *file};
}

}  // namespace steward::process
