// protocol/steward/core.h with a liar in each site, its first representative: whatever they say,
// with their own keys and what others have signed, and however time-outs, restarts and repeated
// words fall in between, the checks of protocol/steward/testing/sites.h hold.
#include <gtest/gtest.h>

#include <functional>

#include "fuzz/input.h"
#include "protocol/steward/rounds.h"
#include "protocol/steward/testing/sites.h"

using namespace steward;
using namespace steward::hierarchy;

namespace {

constexpr std::size_t kMaxSteps = 64;

class Run {
 public:
  Run() : sites_(options()) {
    sites_.on_word([this](const SiteWordPtr& word) { words_.push_back(word); });
  }

  void step(fuzz::Input& in) {
    switch (in.u8() % 8) {
      case 0:
      case 1:
      case 2:
        return lie(in);
      case 3: {
        const ServerId from = liar(in);
        const ServerId to = server(in);
        const std::uint8_t which = in.u8();
        if (!words_.empty()) sites_.send_word_as(from, to, words_[which % words_.size()]);
        return;
      }
      case 4:
        return sites_.ask(1 + in.u8() % 4);
      case 5:
        return sites_.run_for(Duration(1'000) * in.u8());
      case 6: {
        const ServerId late = server(in);
        const auto timer = in.u8() % 2 == 0 ? TimeOuts::kLocal : TimeOuts::kGlobal;
        return sites_.expire(late, timer);
      }
      default: {
        const ServerId restarted = server(in);
        sites_.crash(restarted);
        return sites_.restart(restarted);
      }
    }
  }

  void finish() { sites_.run_for(1s); }

 private:
  static SitesOptions options() {
    SitesOptions options;
    options.liars = {{0, 0}, {1, 0}, {2, 0}};
    options.checkpoint_interval = 4;
    return options;
  }

  static ServerId liar(fuzz::Input& in) { return {static_cast<SiteId>(in.u8() % 3), 0}; }
  ServerId server(fuzz::Input& in) const {
    const std::vector<ServerId> all = sites_.servers();
    return all[in.u8() % all.size()];
  }

  void lie(fuzz::Input& in) {
    const ServerId from = liar(in);
    const ServerId to = server(in);
    const BytesView bytes = in.framed();
    proto::ServerMessage body;
    if (!body.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return;
    wire::BatchPtr batch = wire::make_batch({"update " + std::to_string(in.u8() % 4)});
    const bool carries = body.has_pre_prepare() || body.has_ordered() || body.has_payload();
    if (body.has_pre_prepare()) {
      std::vector<wire::BatchPtr> round(body.pre_prepare().following() % 8, wire::make_batch({}));
      round.push_back(batch);
      batch = encode_round(round, *body.mutable_pre_prepare());
    }
    if (body.has_payload()) body.mutable_payload()->set_digest(batch->digest.str());
    show_what_is_signed(body);
    sites_.send_as(from, to, std::move(body), carries ? batch : nullptr);
  }

  // A piece of evidence of one byte stands for one of those that there are.
  void show_what_is_signed(proto::ServerMessage& body) {
    using Said = proto::ServerMessage;
    using Word = proto::SiteMessage;
    if (body.has_new_local_view()) {
      auto& view = *body.mutable_new_local_view();
      show_servers(*view.mutable_states(), &Said::has_local_state);
      show_sites(*view.mutable_constraints(), &Word::has_global_constraint);
    }
    if (body.has_global_states()) {
      show_servers(*body.mutable_global_states()->mutable_states(), &Said::has_global_state);
    }
    if (body.has_passed_on()) {
      auto& headers = *body.mutable_passed_on()->mutable_headers();
      show_servers(headers, headers.size() == 1 ? &Said::has_new_local_view : &Said::has_new_rep);
    }
    if (body.has_request_global_state()) {
      show_site(*body.mutable_request_global_state()->mutable_aru_message(),
                &Word::has_aru_message);
    }
    if (body.has_ordered()) {
      show_site(*body.mutable_ordered()->mutable_proposal(), &Word::has_proposal);
      show_sites(*body.mutable_ordered()->mutable_accepts(), &Word::has_accept);
    }
    if (body.has_local_state()) show_evidence(*body.mutable_local_state());
    if (body.has_global_state()) show_evidence(*body.mutable_global_state());
  }

  template <class State>
  void show_evidence(State& state) {
    for (proto::Evidence& evidence : *state.mutable_evidence()) {
      auto& proofs = *evidence.mutable_proofs();
      if (evidence.kind() == proto::EVIDENCE_PREPARED) {
        show_servers(proofs, &proto::ServerMessage::has_prepare);
      } else if (!proofs.empty()) {
        show_site(*proofs.Mutable(0), &proto::SiteMessage::has_proposal);
        show_sites(proofs, &proto::SiteMessage::has_accept);
      }
    }
  }

  using Pieces = google::protobuf::RepeatedPtrField<Bytes>;
  static std::size_t number(const Bytes& piece) { return static_cast<unsigned char>(piece[0]); }

  void show_servers(Pieces& pieces, bool (proto::ServerMessage::*such)() const) const {
    std::vector<Bytes> all;
    for (SiteId site = 0; site < 3; ++site) {
      const auto some = sites_.signed_by(site, std::mem_fn(such));
      all.insert(all.end(), some.begin(), some.end());
    }
    for (Bytes& piece : pieces) {
      if (piece.size() == 1 && !all.empty()) piece = all[number(piece) % all.size()];
    }
  }

  void show_sites(Pieces& pieces, bool (proto::SiteMessage::*such)() const) const {
    for (Bytes& piece : pieces) show_site(piece, such);
  }
  void show_site(Bytes& piece, bool (proto::SiteMessage::*such)() const) const {
    std::vector<SiteWordPtr> all;
    for (const SiteWordPtr& word : words_) {
      if ((word->body.*such)()) all.push_back(word);
    }
    if (piece.size() == 1 && !all.empty()) piece = all[number(piece) % all.size()]->certificate;
  }

  std::vector<SiteWordPtr> words_;  // that there are, in their order
  Sites sites_;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  testing::GTEST_FLAG(throw_on_failure) = true;  // what the harness finds ends the process
  fuzz::Input in(data, size);
  Run run;
  for (std::size_t steps = 0; !in.empty() && steps < kMaxSteps; ++steps) run.step(in);
  run.finish();
  return 0;
}
