// The replicated side of share recovery: which servers have asked for a share of the current epoch,
// and what the other servers have contributed. docs/protocols/site-keys.md#share-recovery describes
// the protocol. recovery_tasks.h has each server's side. Not thread-safe.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <vector>

#include "common/features.h"
#include "common/quorum.h"
#include "crypto/share_renewal.h"
#include "protocol/signing/counters.h"
#include "steward/state_machine.h"
#include "wire/site.pb.h"

namespace steward::site {

// Why an event does not fit the state, or null if it fits.
using Refusal = const metrics::Counter*;

class ShareRecovery {
 public:
  struct Request {
    crypto::Recovery recovery;      // with the first f+1 deals that no complaint has excluded
    std::vector<Bytes> recipients;  // the servers' spare keys; the asker's is `recovery.key`
    crypto::RecoveryParts parts;    // made from these deals
    std::set<ServerIndex> faulty;   // for a wrong deal or a false complaint
    bool ended = false;             // the asker has confirmed its share
  };

  explicit ShareRecovery(Quorums site) : site_(site) {}

  // Drops all requests. `key` is a RenewableSiteKey, and `context` names the site and the epoch.
  void begin_epoch(const crypto::SitePublicKeyPtr& key, BytesView context);

  // Is there still a place for this message? Does no arithmetic on curves.
  bool awaits(ServerIndex from, const wire::RecoveryMessage& message) const;
  // Why the message cannot be taken, or null.
  Refusal refuse(ServerIndex from, const wire::RecoveryMessage& message) const;
  // These take a message that is not refused. `spares` has a key for each server. A request that
  // changes a spare key restarts the open requests of other servers.
  void on_request(const wire::RecoveryMessage& message, std::vector<Bytes> spares);
  void on_help(ServerIndex from, const wire::RecoveryMessage& message);
  void on_confirmed(ServerIndex asker);

  const std::map<ServerIndex, Request>& requests() const { return requests_; }  // by asker
  bool has_enough_deals(const Request& request) const;
  static crypto::Deal blank_deal(const Request& request, ServerIndex dealer);

  // The `basis` of each kind of message. That of a complaint is the digest of its deal.
  const Bytes& request_basis() const { return key_digest_; }
  // For a part, and for the next deal. It covers the deals so far, so that a restored site cannot
  // be made to combine old deals in a way that removes the blinding.
  static Bytes help_basis(const Request& request);
  // The digest in a RefreshDone for the current epoch. It covers the server's request, if any, so
  // that a confirmation from before the loss of the share cannot end that request.
  Bytes confirmation_basis(ServerIndex server) const;

  // One snapshot page for each server, from `base` on. Call begin_epoch before `load`.
  void collect(PageChanges& changes, PageKey base) const;
  bool load(const std::map<PageKey, Bytes>& pages, PageKey base);

 private:
  // If the request exists, it loses its deals and parts and keeps its faulty servers.
  Request& start_request(ServerIndex asker, std::vector<Bytes> recipients);
  bool load_request(ServerIndex asker, const wire::RecoveryPage& page);

  Quorums site_;
  std::shared_ptr<const crypto::RenewableSiteKey> key_;
  Bytes key_digest_;
  Bytes context_;
  std::map<ServerIndex, Request> requests_;
};

}  // namespace steward::site
