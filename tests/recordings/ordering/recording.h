// A recording is a list of inputs, each with the digest of what a release made of it. The recorder
// and the test share this code, so it has to compile against that release too (record.sh).
//
// Nothing verifies signatures after events are ordered, so the recorded events of other sites carry
// none. The classes are not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/features.h"
#include "common/ids.h"
#include "crypto/sha256.h"
#include "protocol/site/application.h"
#include "protocol/site/logical_machine.h"
#include "steward/cluster_config.h"
#include "steward/state_machine.h"
#include "wire/batch.h"

namespace steward::recordings {

// The values are stored. Numbers in a step's bytes are decimal.
enum class Input : std::uint8_t {
  kClusterFile = 1,
  kVersion = 2,        // The state has this cluster version from now on.
  kSite = 3,           // The logical machine of this site begins.
  kEvents = 4,         // The machine executes this encoded batch.
  kExpiredUpdate = 5,  // The session of this signed update has expired.
  kPendingChange = 6,  // Operators have proposed a change of the configuration.
  kClusterKeys = 9,    // This cluster.pub is loaded.
  kFirstUpdate =
      10,  // The first leader of an epoch of the Steward protocol gets this signed update.
};

struct Step {
  Input input = Input::kClusterFile;
  Bytes bytes;
  Bytes outcome;  // It is empty if the input only prepares a later one.
};

// Files are compressed, because some gates need megabytes of updates. Both functions abort if they
// cannot use the file.
void write_recording(const std::string& path, const std::vector<Step>& steps);
std::vector<Step> read_recording(const std::string& path);

// Stands for the replicated service. Its state is a hash over all that it has executed.
class HashedService final : public site::Application, site::BacklogStore {
 public:
  void execute(Sequence sequence, const wire::BatchPtr& batch) override;
  bool settled(const site::UpdateKey& key) const override { return settled_.contains(key); }
  Rules rules() const override { return rules_; }
  crypto::Digest checkpoint() override { return state_; }
  void install(Sequence sequence) override { state_ = crypto::sha256(std::to_string(sequence)); }
  bool is_changing() const override { return is_changing_; }
  site::BacklogStore* backlog() override { return this; }

  void set_rules(Rules rules) { rules_ = rules; }
  void settle(BytesView signed_update);
  void begin_change() { is_changing_ = true; }
  const std::map<Bytes, Bytes>& backlog_records() const { return backlog_; }

 private:
  std::optional<Bytes> get(BytesView name) const override;
  void put(BytesView name, BytesView value) override { backlog_[Bytes(name)] = value; }
  void clear() override { backlog_.clear(); }
  std::uint64_t bytes() const override;

  Rules rules_ = Rules::oldest();
  crypto::Digest state_;
  std::set<site::UpdateKey> settled_;
  std::map<Bytes, Bytes> backlog_;
  bool is_changing_ = false;
};

// Gives the inputs of one recording to the code that it is linked with.
class InputPlayer {
 public:
  // Returns the outcome, which covers only what is signed, replicated or stored.
  Bytes play(Input input, const Bytes& bytes);
  // It exists after Input::kSite.
  const site::LogicalMachine& machine() const { return *machine_; }

 private:
  void begin_machine(SiteId site);
  Bytes execute(const Bytes& batch);
  Bytes propose_first(const Bytes& update);

  ClusterConfig config_;
  HashedService service_;
  std::unique_ptr<site::LogicalMachine> machine_;
  std::map<PageKey, std::optional<Bytes>> pages_;
};

}  // namespace steward::recordings
