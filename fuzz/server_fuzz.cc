// server/replica/server.h, whole: a server of a site whose leader lies, in a cluster whose leader
// site lies, and its two honest neighbours, which vote as it does and give right signature shares.
// The input says what the liars and clients send, which timers fire and when the server restarts,
// on its own disk or an empty one. Whatever comes, its invariants hold and its state is never asked
// to go back.
#include <algorithm>
#include <deque>
#include <map>

#include "fuzz/hostile_peer.h"
#include "fuzz/input.h"
#include "server/replica/epoch/store_admission.h"
#include "server/replica/server.h"
#include "server/replica/testing/founded_store.h"
#include "service/store/kv_store.h"
#include "storage/testing/memory_store.h"
#include "wire/client.pb.h"
#include "wire/pace.pb.h"

using namespace steward;
using namespace steward::replica;

namespace {

constexpr kv::HashKey kHashKey{7};
constexpr std::size_t kMaxOperations = 64;
constexpr std::size_t kMaxDeliveries = 256;  // after one operation
constexpr std::uint8_t kLoseDisk = 0xff;
constexpr ServerIndex kHonest[] = {1, 3};

const fuzz::HostilePeer& liars() {
  static const fuzz::HostilePeer kLiars(LocalProtocol::kPbft, WideProtocol::kPbft);
  return kLiars;
}

// Returns the body of a neighbour's answer, which is empty if the message needs none.
Bytes unsigned_answer(const step::Outgoing& sent) {
  if (sent.kind == wire::KIND_PACE) {
    wire::PaceMessage question;
    STEWARD_CHECK(question.ParseFromString(sent.body));
    wire::PaceMessage answer;
    if (question.has_echo()) answer.mutable_echo_answer()->set_id(question.echo().id());
    return answer.SerializeAsString();
  }
  if (sent.kind != wire::KIND_INTRODUCTION) return {};
  wire::Introduction question;
  STEWARD_CHECK(question.ParseFromString(sent.body));
  wire::Introduction answer;
  // A server that nobody assures orders no updates and judges nobody's speed.
  if (question.has_doubt()) answer.mutable_sure()->set_nonce(question.doubt().nonce());
  if (question.has_hello()) {
    answer.mutable_answer()->set_nonce(question.hello().life().nonce());
    *answer.mutable_answer()->mutable_known() = question.hello().life();
    answer.mutable_answer()->set_votes(true);
  }
  if (question.has_quarantine_question()) {
    answer.mutable_quarantine_answer()->set_nonce(question.quarantine_question().nonce());
    answer.mutable_quarantine_answer()->set_is_witness(true);
    answer.mutable_quarantine_answer()->set_is_admitted(true);
  }
  return answer.SerializeAsString();
}

class FuzzedServer {
 public:
  FuzzedServer() : verifier_(liars().config(), liars().keys().directory, fuzz::kSelf) {
    open();
    STEWARD_CHECK(!server_->status().has_quarantine());
  }

  void operate(fuzz::Input& in) {
    const std::uint8_t what = in.u8();
    switch (what % 8) {
      case 0:
      case 1:
      case 2:
        from_liar(fuzz::kLiar, in.framed());
        break;
      case 3:
        from_liar({fuzz::kLyingSite, 0}, in.framed());
        break;
      case 4:
        from_client(liars().client_frame(in.framed()));
        break;
      case 5:
        fire(what / 8);
        break;
      case 6:
        from_server({what / 8U % 4, what / 32U % 4}, Bytes(in.framed()));
        break;
      default:
        if (what == kLoseDisk) disk_.pairs.clear();
        memory_ = std::make_shared<ProcessMemory>();
        open();
    }
    for (std::size_t left = kMaxDeliveries; left > 0 && !waiting_.empty(); --left) deliver();
    if (must_reopen_) open();
    STEWARD_CHECK(server_->executed() >= executed_);
    executed_ = server_->executed();
    (void)server_->status();
  }

 private:
  // From the disk, as after a crash in which nothing written was lost.
  void open() {
    Server::Options options{liars().config(),
                            fuzz::kSelf,
                            liars().keys().directory,
                            share_,
                            std::make_unique<kv::KvStore>(kHashKey),
                            ++openings_};
    const Bytes identity = liars().keys().servers.at(fuzz::kSelf)->public_key();
    options.chain =
        prepare_store(disk_, {options.config, options.keys}, identity, ~openings_, *memory_)
            .value();
    options.memory = memory_;
    auto server = Server::open(std::move(options), disk_);
    STEWARD_CHECK(server.ok());
    server_ = std::move(*server);
    waiting_.clear();
    timers_.clear();
    must_reopen_ = false;
    executed_ = 0;  // since the last snapshot is executed again
    take(server_->start());
  }

  void step(Input input) {
    if (must_reopen_) return;
    step::Output output = server_->step(std::move(input), now_ += 1ms);
    server_->check_invariants();
    take(std::move(output));
  }

  void take(step::Output output) {
    STEWARD_CHECK(disk_.write(output.write, output.sync).ok());
    must_reopen_ = output.then == step::Then::kReopen;
    for (const step::TimerChange& change : output.timers) {
      if (change.after) {
        timers_[change.timer] = now_ + *change.after;
      } else {
        timers_.erase(change.timer);
      }
    }
    for (step::Outgoing& send : output.sends) waiting_.push_back(std::move(send));
    if (output.new_share) {
      const auto& key = *liars().keys().directory->sites[fuzz::kSelf.site].site;
      share_ = dynamic_cast<const crypto::RenewableSiteKey&>(key).decode_share(
          fuzz::kSelf.server, output.new_share->view());
    }
    for (const site::SigningJob& job : output.jobs) {
      Bytes entropy(24, 'e');
      append_u64(entropy, ++jobs_);
      step(SigningDone{site::run_signing_job(job, entropy)});
    }
    for (const step::TimerId timer : output.when_durable) step(replica::TimerFired{timer});
  }

  void from_server(ServerId from, BytesView frame) {
    verify::Work work;
    auto message = verifier_.from_server(from, frame, work);
    if (message.ok()) step(FromServer{from, std::move(*message)});
  }

  void from_liar(ServerId from, BytesView envelope) {
    for (const Bytes& frame : liars().frames(envelope, from.site == fuzz::kLyingSite)) {
      from_server(from, frame);
    }
  }

  void from_client(BytesView frame) {
    verify::Work work;
    auto message = verifier_.from_client(liars().keys().client->public_key(), frame, work);
    if (message.ok()) step(FromClient{1, std::move(*message)});
  }

  void fire(std::size_t which) {
    if (timers_.empty()) return;
    const auto timer = std::next(timers_.begin(), static_cast<long>(which % timers_.size()));
    const auto [id, due] = *timer;
    now_ = std::max(now_, due);
    timers_.erase(timer);
    step(replica::TimerFired{id});
  }

  // What the server has sent reaches itself and its neighbours.
  void deliver() {
    const step::Outgoing sent = std::move(waiting_.front());
    waiting_.pop_front();
    const auto& signer = *liars().keys().servers.at(fuzz::kSelf);
    if (sent.to_self) {
      auto message =
          verifier_.from_self(step::make_frame(sent, liars().keys().domain, fuzz::kSelf, signer));
      STEWARD_CHECK(message.ok());
      step(FromServer{fuzz::kSelf, std::move(*message)});
    }
    const bool to_neighbours = std::any_of(sent.to.begin(), sent.to.end(), [](ServerId to) {
      return to.site == fuzz::kSelf.site && to.server != fuzz::kLiar.server;
    });
    if (!to_neighbours) return;
    for (const ServerIndex neighbour : kHonest) answer({fuzz::kSelf.site, neighbour}, sent);
  }

  void answer(ServerId neighbour, const step::Outgoing& sent) {
    wire::Envelope envelope;
    envelope.set_kind(sent.kind);
    envelope.set_body(sent.body);
    if (sent.kind == wire::KIND_AGREEMENT) {
      wire::AgreementMessage body;
      STEWARD_CHECK(body.ParseFromString(sent.body));
      if (!body.has_prepare() && !body.has_commit() && !body.has_checkpoint()) return;
    } else if (sent.kind == wire::KIND_SHARE) {
      wire::Share share;
      STEWARD_CHECK(share.ParseFromString(sent.body));
      const auto root = crypto::Digest::from(share.root());
      STEWARD_CHECK(root.has_value());
      const Bytes statement = wire::site_statement(liars().keys().domain, neighbour.site,
                                                   share.batch(), share.leaf_count(), *root);
      share.set_share(liars().keys().shares[neighbour.site][neighbour.server]->share(statement));
      share.clear_proof();
      envelope.set_body(share.SerializeAsString());
    } else {
      const Bytes body = unsigned_answer(sent);
      if (body.empty()) return;
      envelope.set_body(body);
    }
    const bool sign = sent.kind == wire::KIND_AGREEMENT || sent.kind == wire::KIND_SHARE;
    from_server(neighbour, liars().frame(neighbour, std::move(envelope), sign));
  }

  const verify::Verifier verifier_;
  storage::testing::MemoryStore disk_;
  std::shared_ptr<ProcessMemory> memory_ = replica::testing::skip_founding(disk_);
  std::unique_ptr<Server> server_;
  bool must_reopen_ = false;
  std::uint64_t openings_ = 0;
  Duration now_{0};
  std::deque<step::Outgoing> waiting_;
  std::map<step::TimerId, Duration> timers_;  // Each has the time at which it is due.
  Sequence executed_ = 0;
  crypto::SiteKeySharePtr share_ = liars().keys().shares[fuzz::kSelf.site][fuzz::kSelf.server];
  std::uint64_t jobs_ = 0;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::Input in(data, size);
  FuzzedServer run;
  for (std::size_t i = 0; !in.empty() && i < kMaxOperations; ++i) run.operate(in);
  return 0;
}
