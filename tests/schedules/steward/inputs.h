// Everything that can happen to a site in the search over the Steward protocol. Messages pass
// through the product's decoder, and a refusal is thrown as a Violation. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "../search.h"
#include "protocol/steward/core.h"

namespace steward::schedules::global {

namespace proto = hierarchy::proto;

inline constexpr SiteId kSites = 3;
inline constexpr Quorums kOneServer{.peers = 1, .faults = 0, .byzantine = true};

enum class Kind {
  // Sites sign these messages.
  kProposal,
  kAccept,
  kOrdered,
  kAru,
  kConstraint,
  kNewLocalView,
  // The search creates these inputs.
  kElection,
  kLocalTimeout,
  kReportRequest,
  kBatch,
  kOtherBatch,
  kRestart,
};

struct Input {
  Kind kind = Kind::kRestart;
  SiteId signer = 0;
  View view = 0;  // This is the global view.
  Sequence sequence = 0;
  std::string text;
  std::optional<hierarchy::Event> event = {};  // The site builds the event if there is none.
  std::string batch = {};                      // This names the batch of a vote.
};

// A batch is named after the global view and the number for which it was first proposed.
std::string batch_name(View view, Sequence n);
inline constexpr const char* kEmptyBatch = "empty";

hierarchy::SiteWordPtr sign_as(SiteId site, const proto::SiteMessage& body,
                               const wire::BatchPtr& batch = nullptr);
hierarchy::Received message_from(SiteId site, const proto::ServerMessage& body,
                                 const wire::BatchPtr& batch = nullptr);
// All sites have this size.
hierarchy::Received message_from(ServerId from, const Quorums& size,
                                 const proto::ServerMessage& body, const wire::BatchPtr& batch);

// Gives each distinct input a number.
class Inputs {
 public:
  const Input& operator[](Id id) const { return inputs_[id]; }

  Id action(Kind kind, const std::string& text);
  // Proves that a majority of sites has asked for this global view.
  Id election(View view);
  // Returns nothing for a message that neither votes nor promises.
  std::optional<Id> site_message(const hierarchy::SiteWordPtr& word);
  Id ordered(const hierarchy::SiteWord& proposal, const hierarchy::SiteWord& accept);
  Id new_local_view(SiteId site, const proto::ServerMessage& body);

  wire::BatchPtr make_batch(const std::string& name);
  wire::BatchPtr batch(const Bytes& digest) const;
  std::string name_of(const Bytes& digest) const;

 private:
  template <class Vote>
  Input vote(Kind kind, const std::string& name, SiteId site, const Vote& said) const;

  Numbering<Input> inputs_;
  std::map<Bytes, wire::BatchPtr> batches_;
};

}  // namespace steward::schedules::global
