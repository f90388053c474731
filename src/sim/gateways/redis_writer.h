// A user of a gateway that sends pipelines, transactions and scripts, and judges them by their
// replies alone. It has a text and a counter of its own, which must show each confirmed write and
// no refused one. All writers also raise two shared counters together, so these must always be
// equal. After the load, they write until their gateway has confirmed one more write.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/gateways/redis_user.h"

namespace steward::sim {

// What the writers of a run have been told of the shared counters.
struct SharedCounts {
  std::set<std::int64_t> raised_to;
  // No later read at the same gateway may show less, and no linearizable read at any gateway.
  std::map<SiteId, std::int64_t> highest;
};

class RedisWriter final : public RedisUser {
 public:
  RedisWriter(GatewayProcess& gateway, const std::string& label, Random draws,
              SharedCounts& counts);

 private:
  // What its own keys may hold. A write whose outcome is unknown may be executed at any later time.
  struct OwnKeys {
    std::uint64_t generation = 0;
    Bytes text = {};
    std::multiset<Bytes> unconfirmed_texts = {};
    std::int64_t count = 0;
    std::int64_t unconfirmed_raises = 0;
  };

  bool is_active() const override;
  void on_connected() override;
  void on_beat() override;
  void on_reply(const CommandWords& command, const kv::Value& reply) override;

  bool cluster_has(Feature feature) const { return process().env().checker.rules().has(feature); }
  Bytes own_key(const char* kind) const;
  void note_version();
  void write_after_load();
  void allow_scripts();
  CommandWords draw_command();
  std::vector<CommandWords> draw_transaction(bool raises);
  std::vector<CommandWords> draw_pipeline();
  void submit(std::vector<CommandWords> pipeline);
  void on_watched(const CommandWords& command, const kv::Value& reply);
  void on_exec(const std::vector<CommandWords>& queued, const kv::Value& reply);
  void on_error(const CommandWords& command, const Bytes& error);
  void withdraw(const CommandWords& command);
  void check(const CommandWords& command, const kv::Value& reply);
  bool explains_text(const Bytes& text);
  bool explains_count(std::int64_t count);
  void check_shared(const kv::Values& replies, bool raises);

  SharedCounts& counts_;
  OwnKeys own_;
  std::uint64_t nonce_ = 0;
  std::vector<CommandWords> pipeline_;  // It is kept until its last reply, for a retry.
  std::optional<std::vector<CommandWords>> queued_;
  std::optional<std::int64_t> watched_count_;
  std::int64_t least_shared_ = 0;
  bool has_allowed_scripts_ = false;
  std::optional<Sequence> has_watch_from_;  // Every state from this one on knows WATCH.
  Sequence least_state_ = 0;                // No older state answers the pipeline.
  Bytes text_after_load_;
};

}  // namespace steward::sim
