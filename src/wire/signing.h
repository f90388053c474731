// The byte strings that signatures cover. Each starts with a domain tag, the cluster's id and its
// configuration epoch, so that nothing signed in one role, cluster or epoch serves in another
// (PROTOCOLS, ground rule 3). Only a client's update stays valid when the configuration changes.
#pragma once

#include <cstdint>

#include "common/bytes.h"
#include "common/ids.h"
#include "crypto/key_directory.h"
#include "crypto/sha256.h"
#include "wire/action.pb.h"
#include "wire/client.pb.h"
#include "wire/envelope.pb.h"
#include "wire/site.pb.h"

namespace steward::wire {

struct Domain {
  Bytes cluster_id;         // digest of the cluster's public keys
  std::uint64_t epoch = 0;  // of the cluster file, which no change of the configuration alters
  Bytes epoch_id = {};      // empty until the first such change
};

Domain domain_of(const crypto::KeyDirectory& keys, std::uint64_t epoch);
// Tells the envelopes of different epochs apart.
std::uint64_t epoch_tag(const Domain& domain);

Bytes server_statement(const Domain& domain, Kind kind, ServerId sender, BytesView body);
// It has the update's digest, because Ed25519 would hash a large update more slowly, and twice to
// sign it.
Bytes client_statement(const Domain& domain, BytesView update);
// It has the whole update. Servers sign their own updates so, and clients did before version 10.
Bytes whole_update_statement(const Domain& domain, BytesView update);
Bytes site_statement(const Domain& domain, SiteId site, std::uint64_t batch,
                     std::uint32_t leaf_count, const crypto::Digest& root);

// What an operator signs to have the key shares of a site renewed.
Bytes refresh_statement(const Domain& domain, SiteId site, std::uint64_t share_epoch);
// What an operator signs to end a wait for a site or server; all of `request` but id and signature.
Bytes gone_statement(const Domain& domain, const GoneRequest& request);
// What a server signs to say that this was the replicated state after that sequence number.
Bytes snapshot_statement(const Domain& domain, Sequence sequence, BytesView digest);
// What deals and complaints of the renewal that leads to `share_epoch` are bound to.
Bytes renewal_context(const Domain& domain, SiteId site, std::uint64_t share_epoch);

// The next three name their epoch by its id, so they need no domain.
// What operators sign of an encoded Change.
Bytes change_statement(BytesView cluster_id, BytesView change);
// What a member signs when it could take part after that change, and holds this state.
// `absent` is null unless other members are absent than the change lists. `ticket` is null for an
// executor, and below cluster version 10.
Bytes ready_statement(BytesView cluster_id, BytesView change, const SharedState& state,
                      const Absentees* absent = nullptr, const Ticket* ticket = nullptr);
// What a member signs when it has stored the final state of an epoch.
Bytes end_statement(BytesView cluster_id, const EpochEnd& end);

// What an operator signs of an encoded Action, which names its epoch too.
Bytes action_statement(BytesView cluster_id, BytesView action);
// What the signatures of an entry cover. It needs only the entry's kind and digest.
Bytes logged_statement(const Domain& domain, const LogEntry& entry);
// What a server signs to say that it has given this answer at that position.
Bytes claim_statement(const crypto::KeyDirectory& epoch, Sequence position, BytesView claim);

using Tickets = google::protobuf::RepeatedPtrField<Ticket>;
// It is empty if there are no tickets.
Bytes digest_of(const Tickets& tickets);
// What every voter of epoch 0 signs, once in the life of its store.
Bytes founding_statement(BytesView cluster_id, const Tickets& tickets);

// What a leaf's hash covers; `leaf.path` and `leaf.attachment` are not part of it.
Bytes leaf_statement(const Domain& domain, SiteId site, const Leaf& leaf);

}  // namespace steward::wire
