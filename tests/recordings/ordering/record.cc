// Writes the recordings of the release that it is linked with into a folder (record.sh). Each one
// leads the code to a gate, in a version that lacks the gate's feature.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "common/check.h"
#include "crypto/ideal.h"
#include "protocol/agreement/progress_watch.h"
#include "protocol/site/machine_timers.h"
#include "protocol/site/site_vote.h"
#include "protocol/site/testing/sites.h"
#include "protocol/site/wide_status.h"
#include "recording.h"
#include "steward/cluster_config.h"

namespace steward::recordings {
namespace {

using Body = wire::AgreementMessage;
using Steps = std::vector<Step>;
using site::SiteVote;

constexpr std::size_t kLargeBytes = 70 << 10;
constexpr site::LmTimerId kProgressTimer = site::kWideTimer | agreement::ProgressWatch::kTimer;

ClusterConfig cluster_of(std::uint32_t sites, WideProtocol wide = WideProtocol::kPaxos) {
  ClusterConfig config = site::testing::cluster(sites, 4, LocalProtocol::kPbft, wide);
  std::uint16_t port = 7000;  // Nothing listens on these.
  for (SiteConfig& site : config.sites) {
    for (ServerConfig& server : site.servers) server = {"127.0.0.1", ++port};
  }
  return config;
}

Bytes update(std::uint64_t session, std::size_t bytes = 1) {
  static const site::testing::Keys keys = site::testing::make_keys(cluster_of(1));
  return site::testing::signed_update(keys, *keys.client, session, 1, Bytes(bytes, 'x'));
}

template <class Ballot>
void fill(Ballot& ballot, View view, Sequence sequence, const wire::BatchPtr& batch) {
  ballot.set_view(view);
  ballot.set_sequence(sequence);
  ballot.set_digest(batch->digest.str());
}

// Plays each input at once, so that later ones can name the machine's timers and link sequences.
class Script {
 public:
  Script(const ClusterConfig& config, std::uint32_t version, SiteId self) : self_(self) {
    add(Input::kClusterFile, to_toml(config));
    add(Input::kVersion, std::to_string(version));
    add(Input::kSite, std::to_string(self));
  }

  void add(Input input, const Bytes& bytes = {}) {
    steps_.push_back({input, bytes, player_.play(input, bytes)});
  }
  void order(std::vector<Bytes> events) {
    add(Input::kEvents, wire::make_batch(std::move(events))->encoded);
  }
  void submit(const Bytes& signed_update) {
    order({site::testing::event_of_update(signed_update)});
  }
  void hear(SiteId from, wire::LeafType type, const Bytes& body, const Bytes& attachment = {}) {
    wire::SiteData data;
    data.set_site(from);
    wire::Leaf& leaf = *data.add_leaves();
    leaf.set_type(type);
    leaf.set_destination(self_);
    leaf.set_link_sequence(player_.machine().links().at(from).next_in());
    leaf.set_body(body);
    leaf.set_attachment(attachment);
    order({site::testing::event(data)});
  }
  void hear(SiteId from, const Body& body, const wire::BatchPtr& batch = nullptr) {
    hear(from, wire::LEAF_MESSAGE, body.SerializeAsString(), batch ? batch->encoded : Bytes());
  }
  void hear_accept(SiteId from, Sequence sequence, const Bytes& signed_update) {
    Body body;
    fill(*body.mutable_accept(), 0, sequence, wire::make_batch({signed_update}));
    hear(from, body);
  }
  void hear_checkpoint(SiteId from, Sequence sequence) {
    Body body;
    body.mutable_stable_checkpoint()->set_sequence(sequence);
    body.mutable_stable_checkpoint()->set_digest(crypto::sha256(std::to_string(sequence)).str());
    hear(from, body);
  }
  void vote(SiteVote vote, std::uint64_t generation) {
    order({site::testing::event_of_timeout(site::timer_of(vote), generation, {0, 1, 2})});
  }
  void expire(site::LmTimerId timer, int times = 1) {
    for (; times > 0; --times) {
      const auto armed = player_.machine().armed_timers();
      const auto found = std::ranges::find(armed, timer, &site::LmTimerArm::timer);
      STEWARD_CHECK(found != armed.end());
      order({site::testing::event_of_timeout(timer, found->generation, {0, 1, 2})});
    }
  }
  void begin_renewal() {
    wire::RefreshOrder command;
    command.set_site(self_);
    wire::LmEvent event;
    event.set_refresh_order(command.SerializeAsString());
    order({event.SerializeAsString()});
  }
  void say(ServerIndex from, const wire::RefreshMessage& message) {
    wire::SignedHeader header;
    header.set_site(self_);
    header.set_server(from);
    header.set_body(message.SerializeAsString());
    wire::LmEvent event;
    event.set_refresh(header.SerializeAsString());
    order({event.SerializeAsString()});
  }

  const Steps& steps() const { return steps_; }

 private:
  SiteId self_;
  InputPlayer player_;
  Steps steps_;
};

// --- updates and proposals

Steps expired_update(std::uint32_t version) {
  Script site(cluster_of(3), version, 1);
  site.submit(update(1));
  site.add(Input::kExpiredUpdate, update(1));
  site.expire(site::kPendingTimer, 4);
  return site.steps();
}

Steps late_update(std::uint32_t version) {
  Script site(cluster_of(3), version, 1);
  site.submit(update(1, kLargeBytes));
  site.expire(site::kPendingTimer, 8);
  return site.steps();
}

Steps late_update_of_third_site(std::uint32_t version) {
  Script site(cluster_of(4, WideProtocol::kPbft), version, 1);
  site.hear(2, wire::LEAF_UPDATE, update(1));
  return site.steps();
}

Steps many_sites(std::uint32_t version) {
  Script site(cluster_of(7), version, 1);
  const wire::BatchPtr batch = wire::make_batch({update(1)});
  Body body;
  fill(*body.mutable_proposal(), 0, 1, batch);
  site.hear(0, body, batch);
  site.submit(update(2));
  site.expire(site::kPendingTimer, 8);
  return site.steps();
}

// The leader site gets 3.3 MiB of updates in each local batch.
Steps heavy_load(std::uint32_t version, std::uint32_t sites, int batches) {
  ClusterConfig config = cluster_of(sites);
  config.ordering.wide_checkpoint_interval = 128;
  config.ordering.wide_window = 64;
  Script site(config, version, 0);
  for (std::uint64_t session = 1; batches > 0; --batches) {
    std::vector<Bytes> events(20);
    for (Bytes& event : events)
      event = site::testing::event_of_update(update(session++, 170 << 10));
    site.order(std::move(events));
  }
  return site.steps();
}

Steps long_log(std::uint32_t version) { return heavy_load(version, 1, 5); }
Steps outstanding_bytes(std::uint32_t version) { return heavy_load(version, 3, 2); }

Steps overtaking(std::uint32_t version) {
  ClusterConfig config = cluster_of(3);
  config.ordering.wide_window = 1;
  config.ordering.max_proposal_items = 1;
  Script site(config, version, 0);
  for (const std::uint64_t session : {1U, 2U}) site.submit(update(session));
  for (const std::uint64_t session : {3U, 4U}) site.hear(1, wire::LEAF_UPDATE, update(session));
  site.hear_accept(1, 1, update(1));
  site.hear_accept(1, 2, update(3));
  return site.steps();
}

Steps late_vote(std::uint32_t version) {
  Script site(cluster_of(3), version, 0);
  site.submit(update(1));
  for (const SiteId from : {1U, 2U}) site.hear_accept(from, 1, update(1));
  return site.steps();
}

Steps repeated_answer(std::uint32_t version) {
  Script site(cluster_of(3), version, 0);
  site.submit(update(1, kLargeBytes));
  site.hear_accept(1, 1, update(1, kLargeBytes));
  Body question;
  question.mutable_status();
  for (int i = 0; i < 3; ++i) site.hear(2, question);
  return site.steps();
}

// --- votes and views

Steps checkpoint_vote(std::uint32_t version) {
  Script site(cluster_of(3), version, 0);
  site.vote(SiteVote::kCheckpoint, 1);
  return site.steps();
}

Steps resignation(std::uint32_t version) {
  Script site(cluster_of(3), version, 0);
  site.vote(SiteVote::kSlowLeaderSite, 1);
  return site.steps();
}

Steps silent_leader_site(std::uint32_t version) {
  Script site(cluster_of(3), version, 1);
  site.submit(update(1));
  site.expire(kProgressTimer, 2);
  site.expire(site::kLinkTimer, 40);
  site.hear(2, wire::LEAF_SKIP, {});
  return site.steps();
}

Steps packed_status(std::uint32_t version) {
  Script site(cluster_of(4, WideProtocol::kPbft), version, 1);
  site.hear(2, wire::LEAF_SKIP, {});
  Body body;
  body.mutable_status()->set_view_changes(site::kStatusAsksForRelays);
  site.hear(3, body);
  body.mutable_status()->set_impatient(true);
  body.mutable_status()->set_view_changes(site::kStatusHasMissed | std::uint64_t{1}
                                                                       << site::kStatusAgreedShift);
  for (const SiteId from : {2U, 3U}) site.hear(from, body);
  return site.steps();
}

// --- catching up

Steps fetch(std::uint32_t version) {
  Script site(cluster_of(3), version, 2);
  for (const SiteId from : {1U, 0U}) site.hear_checkpoint(from, 24);
  site.expire(site::timer_of(SiteVote::kStateHeld));
  return site.steps();
}

Steps fetch_across_views(std::uint32_t version) {
  Script site(cluster_of(4, WideProtocol::kPbft), version, 3);
  site.hear_checkpoint(1, 24);
  const wire::BatchPtr batch = wire::make_batch({update(1)});
  Body body;
  fill(*body.mutable_pre_prepare(), 1, 25, batch);
  site.hear(1, body, batch);
  fill(*body.mutable_commit(), 1, 25, batch);
  for (const SiteId from : {0U, 1U, 2U}) site.hear(from, body);
  site.expire(site::timer_of(SiteVote::kStateHeld));
  return site.steps();
}

// --- key renewals

Steps complaint(std::uint32_t version) {
  Script site(cluster_of(1), version, 0);
  site.begin_renewal();
  wire::RefreshMessage message;
  message.mutable_deal()->set_share_epoch(1);
  message.mutable_deal()->set_deal(crypto::ideal_deal(Bytes(32, 'e'), 4, {1}));
  site.say(0, message);
  message.mutable_complaint()->set_share_epoch(1);
  site.say(1, message);
  return site.steps();
}

Steps note(std::uint32_t version) {
  Script site(cluster_of(1), version, 0);
  wire::RefreshPage page;
  page.set_confirmed_epoch(5);
  wire::RefreshMessage message;
  message.set_note(page.SerializeAsString());
  site.say(1, message);
  return site.steps();
}

Steps renewal_after_start(std::uint32_t version) {
  Script site(cluster_of(3), version, 0);
  site.vote(SiteVote::kStart, 1);
  site.begin_renewal();
  return site.steps();
}

Steps renewal_during_change(std::uint32_t version) {
  Script site(cluster_of(1), version, 0);
  site.begin_renewal();
  site.add(Input::kPendingChange);
  site.expire(site::kRenewalPhaseTimer);
  return site.steps();
}

// --- epochs and key files

Steps first_proposal(std::uint32_t version) {
  const std::string file =
      "recovery = \"epoch\"\n" + to_toml(cluster_of(3, WideProtocol::kSteward));
  Steps steps = {{Input::kClusterFile, file, {}},
                 {Input::kVersion, std::to_string(version), {}},
                 {Input::kFirstUpdate, update(1), {}}};
  InputPlayer player;
  for (Step& step : steps) step.outcome = player.play(step.input, step.bytes);
  return steps;
}

Steps cluster_id(const std::string& cluster_pub) {
  std::ifstream file(cluster_pub);
  const Bytes text(std::istreambuf_iterator<char>(file), {});
  const Bytes id = InputPlayer().play(Input::kClusterKeys, text);
  STEWARD_CHECK(!id.empty());
  return {{Input::kClusterKeys, text, id}};
}

void record_all(const std::string& folder, const std::string& oldest_cluster_pub) {
  std::filesystem::create_directories(folder);
  const auto record = [&](const std::string& name, Steps (*script)(std::uint32_t),
                          std::uint32_t version) {
    write_recording(folder + "/" + name + "-" + std::to_string(version) + ".zst", script(version));
  };
  record("expired-update", expired_update, 0);
  record("complaint", complaint, 0);
  record("note", note, 1);
  record("renewal-after-start", renewal_after_start, 1);
  record("late-update", late_update, 2);
  record("long-log", long_log, 2);
  record("note", note, 6);
  record("overtaking", overtaking, 6);
  record("repeated-answer", repeated_answer, 6);
  record("checkpoint-vote", checkpoint_vote, 6);
  record("late-update-of-third-site", late_update_of_third_site, 7);
  record("outstanding-bytes", outstanding_bytes, 7);
  record("fetch", fetch, 7);
  record("first-proposal", first_proposal, 7);
  record("many-sites", many_sites, 8);
  record("late-vote", late_vote, 8);
  record("resignation", resignation, 8);
  record("silent-leader-site", silent_leader_site, 8);
  record("fetch", fetch, 8);
  record("renewal-during-change", renewal_during_change, 8);
  record("packed-status", packed_status, 9);
  record("fetch-across-views", fetch_across_views, 9);
  record("first-proposal", first_proposal, 9);
  write_recording(folder + "/cluster-id-0.zst", cluster_id(oldest_cluster_pub));
}

}  // namespace
}  // namespace steward::recordings

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv, std::next(argv, argc));
  if (words.size() != 3) {
    std::cerr << "usage: record FOLDER CLUSTER_PUB_OF_VERSION_0\n";
    return 2;
  }
  steward::recordings::record_all(words[1], words[2]);
  return 0;
}
