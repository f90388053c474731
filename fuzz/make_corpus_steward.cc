// Inputs of hierarchy_fuzz.cc: one well-made message of each kind, and one word. And runs of
// hierarchy_core_fuzz.cc in which liars say each of them.
#include "fuzz/make_corpus_steward.h"

#include "fuzz/input.h"
#include "protocol/steward/decode.h"
#include "protocol/steward/rounds.h"
#include "wire/envelope.pb.h"

namespace steward::fuzz {
namespace {

namespace proto = wire::hierarchy;

constexpr std::uint32_t kQuorum = 3;
const wire::BatchPtr& batch() {
  static const wire::BatchPtr kBatch = wire::make_batch({"item"});
  return kBatch;
}

Bytes input(std::uint8_t how, const Bytes& body, const Bytes& attachment = {}) {
  wire::Envelope envelope;
  envelope.set_body(body);
  envelope.set_attachment(attachment);
  return Bytes(1, static_cast<char>(how)) + envelope.SerializeAsString();
}

template <class Said>
void fill(Said& said) {
  said.set_global_view(3);  // of site 0; site 1 leads 4
  said.set_sequence(7);
  said.set_digest(batch()->digest.str());
}

Bytes word(SiteId site, const proto::SiteMessage& body) {
  wire::SiteData data;
  data.set_site(site);
  data.set_leaf_count(1);
  data.set_root(Bytes(32, 'r'));
  wire::Leaf& leaf = *data.add_leaves();
  leaf.set_type(wire::LEAF_HIERARCHY);
  leaf.set_destination(hierarchy::kEverySite);
  leaf.set_body(body.SerializeAsString());
  return data.SerializeAsString();
}

proto::SiteMessage proposal() {
  proto::SiteMessage body;
  fill(*body.mutable_proposal());
  return body;
}
proto::SiteMessage accept() {
  proto::SiteMessage body;
  fill(*body.mutable_accept());
  return body;
}

Bytes signed_by(std::uint32_t server, const proto::ServerMessage& body) {
  wire::SignedHeader header;
  header.set_site(1);
  header.set_server(server);
  header.set_body(body.SerializeAsString());
  return header.SerializeAsString();
}

// What was prepared in view 4, and what was proposed in view 3.
template <class State>
void report(State& state) {
  state.set_global_view(4);
  proto::Evidence& prepared = *state.add_evidence();
  fill(prepared);
  prepared.set_kind(proto::EVIDENCE_PREPARED);
  prepared.set_global_view(4);
  for (std::uint32_t server = 0; server < kQuorum; ++server) {
    proto::ServerMessage vote;
    const auto cast = [](auto& said) {
      fill(said);
      said.set_global_view(4);
    };
    server == 0 ? cast(*vote.mutable_pre_prepare()) : cast(*vote.mutable_prepare());
    prepared.add_proofs(signed_by(server, vote));
  }
  proto::Evidence& proposed = *state.add_evidence();
  fill(proposed);
  proposed.set_kind(proto::EVIDENCE_PROPOSED);
  proposed.add_proofs(word(0, proposal()));
}

// The PrePrepare and a Prepare of an aggregated round, and a report with one of its certificates.
std::vector<std::pair<std::string, Bytes>> round_inputs() {
  const std::vector<wire::BatchPtr> batches{wire::make_batch({}), batch(), wire::make_batch({})};
  proto::ServerMessage pre_prepare;
  pre_prepare.mutable_pre_prepare()->set_global_view(4);
  pre_prepare.mutable_pre_prepare()->set_sequence(6);
  const auto attachment = hierarchy::encode_round(batches, *pre_prepare.mutable_pre_prepare());
  proto::ServerMessage prepare;
  prepare.mutable_prepare()->ParseFromString(pre_prepare.pre_prepare().SerializeAsString());
  proto::ServerMessage state;
  proto::Evidence& prepared = *state.mutable_local_state()->add_evidence();
  fill(prepared);
  prepared.set_kind(proto::EVIDENCE_PREPARED);
  prepared.set_global_view(4);
  for (std::uint32_t server = 0; server < kQuorum; ++server) {
    prepared.add_proofs(signed_by(server, server == 0 ? pre_prepare : prepare));
  }
  const crypto::MerkleTree tree = hierarchy::round_tree(hierarchy::digests_of(batches));
  prepared.add_proofs(hierarchy::encode_round_path(tree, 1));
  return {{"round_pre_prepare", input(0, pre_prepare.SerializeAsString(), attachment->encoded)},
          {"round_prepare", input(0, prepare.SerializeAsString())},
          {"round_local_state", input(0, state.SerializeAsString())}};
}

}  // namespace

std::vector<std::pair<std::string, Bytes>> steward_inputs() {
  std::vector<std::pair<std::string, Bytes>> out = round_inputs();
  const auto add = [&](const std::string& name, const auto& change, const Bytes& attachment = {}) {
    proto::ServerMessage body;
    change(body);
    out.emplace_back(name, input(0, body.SerializeAsString(), attachment));
    return body;
  };
  const auto add_word = [&](const std::string& name, const auto& change) {
    proto::SiteMessage body;
    change(body);
    out.emplace_back(name, input(1, word(0, body)));
  };
  const Bytes& encoded = batch()->encoded;
  add(
      "pre_prepare", [](auto& body) { fill(*body.mutable_pre_prepare()); }, encoded);
  add("prepare", [](auto& body) { fill(*body.mutable_prepare()); });
  const auto new_rep = add("new_rep", [](auto& b) { b.mutable_new_rep()->set_local_view(1); });
  const auto local = add("local_state", [](auto& body) { report(*body.mutable_local_state()); });
  const auto global = add("global_state", [](auto& body) { report(*body.mutable_global_state()); });
  add("new_local_view", [&](auto& body) {
    for (std::uint32_t server = 0; server < kQuorum; ++server) {
      body.mutable_new_local_view()->add_states(signed_by(server, local));
    }
    proto::SiteMessage constraint;
    constraint.mutable_global_constraint()->set_global_view(4);
    body.mutable_new_local_view()->add_constraints(word(2, constraint));
  });
  add("global_states", [&](auto& body) {
    for (std::uint32_t server = 0; server < kQuorum; ++server) {
      body.mutable_global_states()->add_states(signed_by(server, global));
    }
  });
  add("passed_on", [&](auto& b) { b.mutable_passed_on()->add_headers(signed_by(2, new_rep)); });
  add("request_global_state", [](auto& body) {
    proto::SiteMessage aru;
    aru.mutable_aru_message()->set_global_view(4);
    body.mutable_request_global_state()->set_aru_message(word(1, aru));
  });
  add("standing", [](auto& body) { body.mutable_standing()->set_aru(6); });
  add(
      "ordered",
      [](auto& body) {
        body.mutable_ordered()->set_proposal(word(0, proposal()));
        body.mutable_ordered()->add_accepts(word(2, accept()));
      },
      encoded);
  add(
      "payload", [](auto& b) { b.mutable_payload()->set_digest(batch()->digest.str()); }, encoded);
  out.emplace_back("word_proposal", input(1, word(0, proposal()), encoded));
  out.emplace_back("word_accept", input(1, word(2, accept())));
  add_word("word_constraint", [](auto& body) { report(*body.mutable_global_constraint()); });
  add_word("word_checkpoint",
           [](auto& body) { body.mutable_site_checkpoint()->set_digest(batch()->digest.str()); });
  return out;
}

namespace {

Bytes one(std::uint8_t byte) { return Bytes(1, static_cast<char>(byte)); }

// Pieces of evidence of one byte stand for what others have signed in the run.
std::vector<std::pair<std::string, proto::ServerMessage>> lies() {
  std::vector<std::pair<std::string, proto::ServerMessage>> out;
  const auto add = [&out](const std::string& name) -> proto::ServerMessage& {
    return out.emplace_back(name, proto::ServerMessage()).second;
  };
  const auto report = [](auto& state) {
    proto::Evidence& evidence = *state.add_evidence();
    evidence.set_sequence(1);
    evidence.set_kind(proto::EVIDENCE_ORDERED);
    evidence.set_digest(batch()->digest.str());
    for (std::uint8_t proof = 0; proof < 3; ++proof) evidence.add_proofs(one(proof));
  };
  add("pre_prepare").mutable_pre_prepare()->set_sequence(3);
  proto::PrePrepare& round = *add("round").mutable_pre_prepare();
  round.set_sequence(3);
  round.set_following(2);
  proto::Prepare& prepare = *add("prepare").mutable_prepare();
  prepare.set_sequence(3);
  prepare.set_digest(batch()->digest.str());
  add("new_rep").mutable_new_rep()->set_local_view(1);
  add("request_local_state").mutable_request_local_state()->set_base(1);
  report(*add("local_state").mutable_local_state());
  proto::NewLocalView& view = *add("new_local_view").mutable_new_local_view();
  view.set_base(3);
  for (std::uint8_t server = 0; server < kQuorum; ++server) view.add_states(one(server));
  for (std::uint8_t site = 0; site < 2; ++site) view.add_constraints(one(site));
  add("aru_request").mutable_aru_request()->set_aru(1);
  add("request_global_state").mutable_request_global_state()->set_aru_message(one(0));
  report(*add("global_state").mutable_global_state());
  proto::GlobalStates& states = *add("global_states").mutable_global_states();
  for (std::uint8_t server = 0; server < kQuorum; ++server) states.add_states(one(server));
  add("standing").mutable_standing()->set_attempt(2);
  add("passed_on").mutable_passed_on()->add_headers(one(0));
  proto::Ordered& ordered = *add("ordered").mutable_ordered();
  ordered.set_proposal(one(0));
  ordered.add_accepts(one(1));
  add("fetch_payload").mutable_fetch_payload()->set_sequence(1);
  add("payload").mutable_payload()->set_sequence(1);
  return out;
}

void enter_first_view(proto::ServerMessage& body) {
  if (body.has_pre_prepare()) body.mutable_pre_prepare()->set_global_view(1);
  if (body.has_prepare()) body.mutable_prepare()->set_global_view(1);
  if (body.has_local_state()) body.mutable_local_state()->set_global_view(1);
  if (body.has_new_local_view()) body.mutable_new_local_view()->set_global_view(1);
  if (body.has_aru_request()) body.mutable_aru_request()->set_global_view(1);
  if (body.has_request_global_state()) body.mutable_request_global_state()->set_global_view(1);
  if (body.has_global_state()) body.mutable_global_state()->set_global_view(1);
  if (body.has_global_states()) body.mutable_global_states()->set_global_view(1);
}

// The first representative of this site tells it to one server of each.
Bytes tell(std::uint8_t site, const proto::ServerMessage& body) {
  Bytes out;
  for (const std::uint8_t to : {std::uint8_t{1}, std::uint8_t{5}, std::uint8_t{9}}) {
    out += one(0) + one(site) + one(to);
    append_framed16(out, body.SerializeAsString());
    out += one(to);
  }
  return out + Bytes({5, 40});
}

}  // namespace

std::vector<std::pair<std::string, Bytes>> steward_runs() {
  const Bytes began = Bytes({4, 2, 5, 120});  // three updates, 120 ms
  Bytes entering = began + Bytes({4, 3, 5, 10});
  for (std::uint8_t server = 0; server < 12; ++server) {
    entering += Bytes({6}) + one(server) + one(1);  // the clock of its global view runs out
  }
  entering += Bytes({5, 60});
  std::vector<std::pair<std::string, Bytes>> out;
  for (auto& [name, body] : lies()) {
    out.emplace_back(name, began + tell(0, body));
    enter_first_view(body);
    out.emplace_back("view_" + name, entering + tell(1, body) + tell(1, body));
  }
  out.emplace_back("restarts",
                   entering + Bytes({7, 4, 7, 5, 5, 20, 7, 6, 3, 1, 9, 0, 7, 2, 5, 100}));
  return out;
}

}  // namespace steward::fuzz
