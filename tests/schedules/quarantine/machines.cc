#include "machines.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <unordered_map>
#include <utility>

#include "common/check.h"
#include "protocol/epochs/testing/changing_cluster.h"
#include "server/ordering/testing/standing_ordering.h"
#include "server/replica/epoch/epoch_store.h"
#include "server/replica/epoch/quarantine.h"
#include "server/replica/epoch/start_conditions.h"
#include "storage/testing/memory_store.h"

namespace steward::schedules::quarantine {
namespace {

using Kind = Input::Kind;
using Disk = std::map<Bytes, Bytes>;
using Chains = std::vector<epochs::Chain>;  // Each ends with the epoch of its index.

constexpr ServerIndex kServersOfSite = 4;

Chains make_chains(const std::vector<unsigned>& sites) {
  epochs::ChangingCluster cluster(sites.front());
  Chains chains{cluster.chain()};
  while (chains.size() < sites.size()) {
    epochs::Draft draft(cluster.now());
    ClusterConfig& config = draft.config();
    config.epoch_recovery = true;
    config.site_faults = (sites[chains.size()] - 1) / 2;
    while (config.sites.size() < sites[chains.size()]) {
      SiteConfig site = config.sites.front();
      site.name = "site" + std::to_string(config.sites.size());
      site.servers.clear();
      const SiteId id = draft.add_site(site);
      for (ServerIndex server = 0; server < kServersOfSite; ++server) {
        draft.add_server(id, cluster.new_key(), cluster.new_address());
      }
    }
    const Status changed =
        cluster.bring_into_force(draft.finish(epochs::ChangingCluster::site_key).value());
    STEWARD_CHECK(changed && cluster.now().config.epoch_recovery);
    chains.push_back(cluster.chain());
  }
  return chains;
}

void witness_end_of(unsigned epoch, const Chains& chains, storage::Store& store) {
  storage::WriteBatch batch;
  replica::put_witnessed(epoch, chains.at(epoch + 1).current().link.end().change_digest(), batch);
  (void)store.write(batch, true);
}

unsigned code_of(Answer answer) {
  return (answer.has_heard ? 1U : 0U) | (answer.has_ended ? 2U : 0U) | (answer.is_intact ? 4U : 0U);
}

// Quarantine cannot be copied, so a state is rebuilt from the history of its process.
struct History {
  ServerId self;
  Disk disk;
  std::vector<Input> inputs;  // The first one begins the process.
};

// Calls the parts in the order in which a host and server/replica/server.cc do.
class Process {
 public:
  Process(const Chains& chains, const History& history)
      : chains_(chains),
        self_(history.self),
        is_restored_(history.inputs.front().kind == Kind::kRestore),
        conditions_(is_restored_),
        box_(self_, kServersOfSite) {
    store_.pairs = history.disk;
    for (const Input& input : history.inputs) {
      take(input);
      finish_step();
    }
  }

  const Disk& disk() const { return store_.pairs; }

  // Histories with equal keys are merged. The key must cover all that the parts keep in memory.
  std::string key() const {
    std::string key = to_string(self_) + (is_restored_ ? " restored " : " ") + view().description;
    for (const auto& [name, value] : disk()) {
      for (const Bytes& part : {name, value}) key += " " + std::to_string(part.size()) + ":" + part;
    }
    if (!quarantine_->holds()) return key;
    for (const auto& [from, said] : said_) {
      key += " " + to_string(from) + "=" + std::to_string(code_of(said));
    }
    return key + " " + std::to_string(gone_);
  }

  Machine view() const {
    Machine machine{epoch(), !quarantine_->holds(), 0, "in epoch " + std::to_string(epoch())};
    if (machine.runs) {
      machine.description += " runs";
      return machine;
    }
    for (const auto& [from, said] : said_) machine.answered_sites |= 1U << from.site;
    wire::StatusReply status;
    quarantine_->add_status(status);
    machine.description += " has " + wire::QuarantineReason_Name(status.quarantine().reason());
    if (const auto free_from = status.quarantine().free_from()) {
      machine.description += " until epoch " + std::to_string(free_from);
    }
    return machine;
  }

  Answer answer(bool has_heard, bool has_ended) {
    const ServerId asker{self_.site, (self_.server + 1) % kServersOfSite};
    ordering::StandingOrdering ordering;
    if (has_heard) ordering.heard.insert(asker);
    verify::Introduced question;
    question.body.mutable_quarantine_question();
    quarantine_->on_message(asker, question, quarantine_->holds() ? nullptr : &ordering, has_ended);
    wire::Introduction reply;
    reply.ParseFromString(std::exchange(box_.output(), {}).sends.at(0).body);
    const wire::QuarantineAnswer& said = reply.quarantine_answer();
    return {said.has_heard(), said.has_ended(), said.is_intact()};
  }

 private:
  unsigned epoch() const { return exchange_->chain().current().number; }

  void take(const Input& input) {
    switch (input.kind) {
      case Kind::kWipe:
      case Kind::kRestore:
      case Kind::kRestart:
      case Kind::kEnter:
        return open(input.number);
      case Kind::kWitness:
        return witness_end_of(epoch(), chains_, store_);
      case Kind::kVote:
        ordering_->votes = true;
        return store_life(false);
      case Kind::kContradict:
        ordering_->known_loss = ordering::Ordering::Memory::kSiteHasLostState;
        return;
      case Kind::kGone:
        return declare_gone(input.number);
      case Kind::kSiteAnswers:
        for (ServerIndex server = 0; server < config_.site().quorums().quorum(); ++server) {
          hear({input.number, server}, input.answer);
        }
        return;
      case Kind::kPeerAnswers:
        return hear({self_.site, input.number}, input.answer);
      case Kind::kStaleAnswers:
        for (const epochs::Member& member : chains_[epoch()].current().members()) {
          if (member.id != self_) deliver(member.id, {.is_intact = true}, config_.nonce - 1);
        }
        return;
    }
  }

  void open(unsigned known) {
    const Bytes identity = chains_.back().current().member(self_).key;
    const epochs::Chain chain = conditions_.enter(store_, chains_.at(known), identity).value();
    replica::Server::Options options;
    conditions_.apply_to(options);
    config_ = {chain.current().config, self_, chain.current().keys, {}, config_.nonce + 1};
    config_.cluster.epoch_recovery = true;
    said_.clear();
    gone_ = 0;
    ordering_.emplace().votes = false;
    exchange_.emplace(chain, chain.current().member(self_), nullptr, box_);
    quarantine_.emplace(config_, *exchange_, box_);
    quarantine_->open(step::layout::load(store_).value(), options.restored, memory_);
    quarantine_->start();
    if (quarantine_->holds()) quarantine_->on_timer();
  }

  // Only what the server has synced reaches the disk.
  void finish_step() {
    if (!quarantine_->holds()) {
      conditions_.on_started();
      is_restored_ = false;
      if (!step::layout::load(store_).value().own_life) store_life(true);
      quarantine_->finish_step(*ordering_);
    }
    const step::Output output = std::exchange(box_.output(), {});
    if (output.sync) (void)store_.write(output.write, true);
    if (output.then != step::Then::kReopen) return;
    open(epoch());
    finish_step();
  }

  // An incarnation on an empty disk is fresh until it votes (ordering/recovery/readmission.cc).
  void store_life(bool is_fresh) {
    decltype(step::layout::Stored::own_life)::value_type life;
    life.set_fresh(is_fresh);
    step::layout::put_own_life(life, box_.output().write);
    box_.output().sync = true;
  }

  void declare_gone(SiteId site) {
    verify::DeclaredGone statement;
    statement.request.set_site(site);
    statement.request.add_runs(config_.nonce);
    quarantine_->declare_gone(statement, *ordering_);
    gone_ |= 1U << site;
  }

  void hear(ServerId from, Answer answer) {
    deliver(from, answer, config_.nonce);
    Answer& said = said_.try_emplace(from, answer).first->second;
    if (from.site != self_.site) {
      said = {said.has_heard && answer.has_heard, said.has_ended && answer.has_ended};
    } else if (answer.is_intact) {
      said = answer;
    } else {
      said_.erase(from);
    }
  }

  void deliver(ServerId from, Answer answer, std::uint64_t nonce) {
    verify::Introduced message;
    wire::QuarantineAnswer& body = *message.body.mutable_quarantine_answer();
    body.set_nonce(nonce);
    body.set_has_heard(answer.has_heard);
    body.set_has_ended(answer.has_ended);
    body.set_is_intact(answer.is_intact);
    quarantine_->on_message(from, message, nullptr, false);
  }

  const Chains& chains_;
  const ServerId self_;
  bool is_restored_;
  replica::StartConditions conditions_;
  step::Outbox box_;
  storage::testing::MemoryStore store_;
  std::shared_ptr<replica::ProcessMemory> memory_ = std::make_shared<replica::ProcessMemory>();
  ordering::EpochConfig config_;
  std::optional<ordering::StandingOrdering> ordering_;
  std::optional<replica::EpochExchange> exchange_;
  std::optional<replica::Quarantine> quarantine_;
  // These two only serve the key. They hold what Quarantine uses of the answers and statements.
  std::map<ServerId, Answer> said_;
  unsigned gone_ = 0;
};

}  // namespace

struct Machines::Tables {
  struct Entry {
    History history;
    Disk disk;
    Machine view;
    std::array<Answer, 4> answers{};
  };

  Id run(const History& history) {
    Process process(chains, history);
    Entry entry{history, process.disk(), process.view()};
    for (const bool has_heard : {false, true}) {
      for (const bool has_ended : {false, true}) {
        entry.answers.at(code_of({has_heard, has_ended})) = process.answer(has_heard, has_ended);
      }
    }
    return entries.number(process.key(), std::move(entry));
  }

  Chains chains;
  Numbering<Entry> entries;
  std::unordered_map<std::uint64_t, Id> transitions;
};

Machines::Machines(const std::vector<unsigned>& sites) : tables_(std::make_unique<Tables>()) {
  tables_->chains = make_chains(sites);
}

Machines::~Machines() = default;

Id Machines::first(unsigned site, unsigned server) {
  unsigned epoch = 0;
  while (site >= tables_->chains.at(epoch).current().config.sites.size()) ++epoch;
  storage::testing::MemoryStore store;
  if (epoch > 0) witness_end_of(epoch - 1, tables_->chains, store);
  return tables_->run({{site, server}, store.pairs, {{Kind::kRestart, epoch}}});
}

Id Machines::after(Id machine, Input input) {
  const std::uint64_t key = std::uint64_t{machine} << 24 | static_cast<unsigned>(input.kind) << 16 |
                            input.number << 8 | code_of(input.answer);
  const auto [known, is_new] = tables_->transitions.try_emplace(key);
  if (!is_new) return known->second;
  const Tables::Entry& before = tables_->entries[machine];
  History history = before.history;
  if (input.kind <= Kind::kRestart) {
    history = {history.self, input.kind == Kind::kWipe ? Disk() : before.disk, {}};
    // The store has these links anyway, and verifying them again would take most of the time.
    if (input.kind != Kind::kWipe) input.number = std::max(input.number, before.view.epoch);
  }
  history.inputs.push_back(input);
  known->second = tables_->run(history);
  return known->second;
}

Answer Machines::answer(Id machine, bool has_heard, bool has_ended) const {
  return tables_->entries[machine].answers.at(code_of({has_heard, has_ended}));
}

const Machine& Machines::operator[](Id machine) const { return tables_->entries[machine].view; }

}  // namespace steward::schedules::quarantine
