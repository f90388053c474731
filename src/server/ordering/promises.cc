#include "server/ordering/promises.h"

namespace steward::ordering {

Binding binding(wire::Kind kind) {
  switch (static_cast<int>(kind)) {
    case wire::KIND_AGREEMENT:
    case wire::KIND_VIEW_CHANGE:
    case wire::KIND_INTRODUCTION:
    case wire::KIND_HIERARCHY:
    case wire::KIND_PACE:          // An agreement to replace a leader does.
    case wire::KIND_DETOUR:        // It binds if the message inside does.
    case wire::KIND_SITE_WORD:     // that of the own site, which may rest on the own share
    case wire::KIND_TRUSTED_SITE:  // An executor's report says that its checkpoints are durable.
      return Binding::kByContent;
    case wire::KIND_ACCUSATION:
      return Binding::kAlways;
    // Functions of the log that the site has committed, which a quorum holds.
    case wire::KIND_SHARE:
    case wire::KIND_SITE_DATA:
    case wire::KIND_DELIVERY:
    // Counted only while the log says that they may be; the first word in the log decides.
    case wire::KIND_TIMER_EXPIRED:
    case wire::KIND_REFRESH:
    // Questions, and what shows itself to be right.
    case wire::KIND_SHARE_REQUEST:
    case wire::KIND_FORWARD:
    case wire::KIND_LINK_NAMES:
    case wire::KIND_STATE_REQUEST:
    case wire::KIND_STATE:
    case wire::KIND_PROPOSALS:
    case wire::KIND_RENEWAL_EVENT:
    case wire::KIND_DETOURED:
      return Binding::kNever;
    default:
      return Binding::kAlways;  // nobody has decided
  }
}

bool binds(const wire::AgreementMessage& body) {
  switch (body.message_case()) {
    case wire::AgreementMessage::kPrePrepare:
    case wire::AgreementMessage::kPrepare:
    case wire::AgreementMessage::kCommit:
    case wire::AgreementMessage::kCheckpoint:
    case wire::AgreementMessage::kProposal:
    case wire::AgreementMessage::kAccept:
    case wire::AgreementMessage::kViewChange:
    case wire::AgreementMessage::kNewView:
      return true;
    case wire::AgreementMessage::kStatus:
    case wire::AgreementMessage::kCommitted:
    case wire::AgreementMessage::kStableCheckpoint:
    case wire::AgreementMessage::kEvidence:
    case wire::AgreementMessage::kFetchBatch:
    case wire::AgreementMessage::kBatchShown:
    case wire::AgreementMessage::MESSAGE_NOT_SET:
      return false;
  }
  return true;
}

bool binds(const wire::Introduction& body) {
  switch (body.message_case()) {
    case wire::Introduction::kHello:
    case wire::Introduction::kAnswer:
      return true;
    case wire::Introduction::kAwaited:
    case wire::Introduction::kDoubt:
    case wire::Introduction::kSure:
    case wire::Introduction::kStartQuestion:
    case wire::Introduction::kStartAnswer:
    case wire::Introduction::kDigestQuestion:
    case wire::Introduction::kDigestAnswer:
    case wire::Introduction::kQuarantineQuestion:
    case wire::Introduction::kQuarantineAnswer:
    case wire::Introduction::kFounding:
    case wire::Introduction::MESSAGE_NOT_SET:
      return false;
  }
  return true;
}

bool binds(const wire::hierarchy::ServerMessage& body) {
  using Message = wire::hierarchy::ServerMessage;
  switch (body.message_case()) {
    case Message::kPrePrepare:
    case Message::kPrepare:
    case Message::kNewRep:
    case Message::kLocalState:
    case Message::kNewLocalView:
    case Message::kGlobalState:
      return true;
    case Message::kRequestLocalState:
    case Message::kAruRequest:
    case Message::kRequestGlobalState:
    case Message::kGlobalStates:
    case Message::kStanding:
    case Message::kGlobalViewProof:
    case Message::kPassedOn:
    case Message::kOrdered:
    case Message::kFetchPayload:
    case Message::kHearingCheck:
    case Message::kPayload:
    case Message::kSignTogether:
    case Message::MESSAGE_NOT_SET:
      return false;
  }
  return true;
}

}  // namespace steward::ordering
