#include "machines.h"

#include <string>

#include "common/check.h"
#include "protocol/epochs/tickets.h"
#include "wire/signing.h"

namespace steward::schedules::state_loss {

Machines::Machines(const Deployment& deployment) : deployment_(deployment) {
  number(wire::Introduction());
  disks_.number(Disk().key(), {});
}

Id Machines::number(const wire::Introduction& message) {
  return messages_.number(message.SerializeAsString(), message);
}

Id Machines::number(Process process) {
  Machine machine{process.summary()};
  Disk disk = process.disk();
  std::string key = disk.key();
  machine.disk = disks_.number(std::move(key), std::move(disk));
  key = std::to_string(machine.disk) + "," + process.key();
  for (const auto& [peer, question] : process.questions()) {
    machine.questions.at(peer) = number(question);
    key += "q" + std::to_string(peer);
  }
  machine.start_question = number(process.start_question().value_or(wire::Introduction()));
  wire::Introduction life;
  *life.mutable_hello()->mutable_life() = process.life();
  machine.life = number(life);
  return entries_.number(std::move(key), {std::move(process), machine});
}

Id Machines::start(unsigned member, Id disk, unsigned number, bool is_restored) {
  const auto [known, is_new] = starts_.try_emplace({member, disk, number, is_restored});
  if (is_new) {
    known->second = this->number(Process(deployment_, member, disks_[disk], number, is_restored));
  }
  return known->second;
}

const Transition& Machines::step(Id machine, const Input& input) {
  const std::uint64_t value =
      input.id | input.position.view << 16 | input.position.sequence << 8 | input.previous;
  STEWARD_CHECK(value >> 24 == 0);
  const std::uint64_t key = std::uint64_t{machine} << 36 |
                            static_cast<std::uint64_t>(input.kind) << 32 |
                            std::uint64_t{input.number} << 24 | value;
  const auto [known, is_new] = transitions_.try_emplace(key);
  if (is_new) {
    Process process = entries_[machine].process;
    take(process, input, known->second);
    known->second.next = number(std::move(process));
  }
  return known->second;
}

void Machines::take(Process& process, const Input& input, Transition& result) {
  using enum Input::Kind;
  switch (input.kind) {
    case kEnter:
      return process.enter(input.id);
    case kReceive:
      for (const auto& reply : process.receive(deployment_[input.number].id, messages_[input.id])) {
        result.replies.push_back(number(reply));
      }
      return;
    case kFound:
      process.found(messages_[input.id].founding());
      return;
    case kWait:
      return process.wait();
    case kDeclareAllGone:
      return process.declare_all_gone();
    case kExtendReach:
      return process.extend_reach(input.position);
    case kVote:
      return process.vote(input.position, input.previous, static_cast<Set>(input.number));
    case kHear:
      result.is_dropped =
          !process.hear(deployment_[input.number].id.server, messages_[input.id].hello().life());
      return;
    case kSync:
      return process.sync();
    case kFollowSite:
      return process.follow_site(input.id, (input.number & Input::kAsks) != 0,
                                 (input.number & Input::kHasOwnReport) != 0);
    case kContradict:
      return process.contradict();
  }
}

Id Machines::lie_to(Id question) {
  const auto [known, is_new] = lies_.try_emplace(question);
  if (!is_new) return known->second;
  const wire::Introduction& asked = messages_[question];
  wire::Introduction lie;
  if (asked.has_hello()) {
    wire::HelloAnswer& answer = *lie.mutable_answer();
    answer.set_nonce(asked.hello().life().nonce());
    answer.set_votes(true);
    *answer.mutable_known() = asked.hello().life();
  } else if (asked.has_start_question()) {
    lie.mutable_start_answer()->set_nonce(asked.start_question().nonce());
  } else {
    lie.mutable_quarantine_answer()->set_nonce(asked.quarantine_question().nonce());
    lie.mutable_quarantine_answer()->set_is_witness(true);
  }
  return known->second = number(lie);
}

// --- the founding

unsigned Machines::next_voter(Id command) const {
  const wire::Founding& founding = messages_[command].founding();
  const bool collects = std::cmp_less(founding.tickets_size(), size_of(deployment_.of_epoch(0)));
  return static_cast<unsigned>(collects ? founding.tickets_size() : founding.signatures_size());
}

std::pair<Id, Id> Machines::continue_founding(Id command, Id machine) {
  const auto [known, is_new] = foundings_.try_emplace({command, machine});
  if (!is_new) return known->second;
  wire::Introduction next = messages_[command];
  machine = ask_voter(*next.mutable_founding(), next_voter(command), machine);
  return known->second = {number(next), machine};
}

// The command itself checks nothing, so only the voters can prevent a second founding.
Id Machines::ask_voter(wire::Founding& founding, unsigned voter, Id machine) {
  const Bounds& bounds = deployment_.bounds();
  const crypto::Signer& signer = *deployment_[voter].signer;
  const bool is_byzantine = has(bounds.byzantine, voter);
  const bool only_collects = bounds.mistake == Mistake::kFoundingOnlyCollects;
  if (std::cmp_equal(founding.tickets_size(), voter)) {
    if (only_collects && !(*this)[machine].is_unused) return machine;
    const auto [token, run] = is_byzantine ? Ticket{1, 1} : (*this)[machine].ticket;
    *founding.add_tickets() = epochs::make_ticket(signer.public_key(), token, run);
    return machine;
  }
  const Bytes signature =
      signer.sign(wire::founding_statement(deployment_.chain(0).cluster_id(), founding.tickets()));
  if (is_byzantine || only_collects ||
      (bounds.mistake == Mistake::kQuorumFounds && voter >= bounds.sites.front().quorum())) {
    founding.add_signatures(signature);
    return machine;
  }
  wire::Founding proposed;
  *proposed.mutable_tickets() = founding.tickets();
  Process process = entries_[machine].process;
  process.found(proposed);
  if (process.found(proposed).signature() == signature) founding.add_signatures(signature);
  return number(std::move(process));
}

}  // namespace steward::schedules::state_loss
