// What the parts of the verifier share.
#pragma once

#include "common/bytes.h"
#include "common/result.h"
#include "wire/agreement.pb.h"

namespace steward::verify {

// In any encoding, because clients may have an encoder of their own. Whatever a server or a site
// has encoded is read by wire::read.
template <class Message>
Result<Message> read_any(BytesView bytes, const char* what) {
  Message message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return bad_input(std::string("malformed ") + what);
  }
  return message;
}

// A certificate and the vote that each of its proofs has to be; no proofs for other messages.
struct Certificate {
  const google::protobuf::RepeatedPtrField<Bytes>* proofs = nullptr;
  Bytes vote;
};
Certificate certificate_in(const wire::AgreementMessage& body);

// The digest of the batch that comes beside this message; null where none does.
const Bytes* batch_beside(const wire::AgreementMessage& body);

// The votes that have to stand behind a prepared candidate: the leader's, and those of others.
struct PreparedVotes {
  Bytes proposal;
  Bytes echo;
};
PreparedVotes votes_for(const wire::Candidate& candidate);

// A server's signed vote, inside a certificate. Its signature is not checked.
Result<wire::SignedHeader> read_vote(const Bytes& proof);

}  // namespace steward::verify
