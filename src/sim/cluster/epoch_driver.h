// EpochDriver makes a simulated run follow changes of the configuration. It seats the members of
// each new epoch, finds the receiver of a frame in the frame's epoch, and carries the questions
// about epochs and the founding. One thread uses it, and it does not move.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "sim/cluster/client_pool.h"
#include "sim/cluster/cluster.h"
#include "sim/cluster/supervisor.h"
#include "sim/faults/disk_faults.h"

namespace steward::sim {

class EpochDriver {
 public:
  using Hear = std::function<void(wire::EpochReply)>;

  // All references outlive the driver.
  EpochDriver(const Environment& environment, Network& network, Cluster& cluster,
              ClientPool& clients, Supervisor& supervisor, const DiskFaults& disks);

  // From now on clients and members ask about new epochs. Until then nobody could have news.
  void expect_changes();
  // It starts the server with this key, if the change adds one.
  void invite(std::shared_ptr<const crypto::Signer> key, const epochs::Proposal& proposal);
  // A server is about to enter the chain's last epoch, whose checker is the result. The run enters
  // every epoch of the chain that is new to it.
  Checker& checker_of(const epochs::Chain& chain);
  // The result is null if the frame's epoch has no such server, or if the two servers do not know
  // each other's keys. In the second case the sender may ask the receiver about epochs.
  Machine* receiver_of(ServerId from, ServerId to, const Bytes& frame);

  void supply_chain_files();  // An operator gives the chain to servers that cannot fetch it.
  // This holds if every correct server that runs is in the last epoch and has executed everything,
  // and none is about to start again by itself.
  bool servers_are_settled() const;

  // `hear` is never called if the question or its answer is lost.
  void ask_as_client(SiteId site, const Bytes& member, const wire::EpochRequest& request,
                     Hear hear);
  void ask_to_found(SiteId site, const Bytes& voter, const wire::Founding& list,
                    std::function<void(wire::FoundingReply)> hear);
  void ask_as_member(Machine& asker, const step::Question& question);
  // The result is false if the message answers no open question.
  bool carry_answer(const Machine& from, const step::ToClient& message);

 private:
  using HearMessage = std::function<void(const wire::ClientMessage&)>;

  void enter(const epochs::EpochPtr& entered);
  void watch_disks(const epochs::EpochPtr& epoch);
  bool quorum_holds(const epochs::Epoch& epoch, SiteId site, Sequence batch) const;
  void on_refused(Machine& sender, const Machine& by);
  bool is_left_behind(const Machine& host) const;
  void ask(ServerId from, const Bytes& key, const Bytes& member, const wire::EpochRequest& request,
           Hear hear);
  void carry_question(ServerId from, const Bytes& key, const Bytes& member,
                      const wire::ClientMessage& message, HearMessage hear);

  const Environment& env_;
  Network& network_;
  Cluster& cluster_;
  ClientPool& clients_;
  Supervisor& supervisor_;
  const DiskFaults& disks_;
  bool expects_changes_ = false;
  // Each open question has the asker's place in the network, and the function that hears the
  // answer.
  std::map<step::ConnectionId, std::pair<ServerId, HearMessage>> questions_;
  // The keys are those of a sender and of the receiver that has refused it.
  std::map<std::pair<Bytes, Bytes>, Duration> next_dial_;
};

}  // namespace steward::sim
