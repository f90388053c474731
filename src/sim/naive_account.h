// The Accountability Graph once more, as directly as it can be written: what the checker compares
// the answers of a cluster with accountability with (service/audit/). It executes the same updates
// and orders, remembers all of them by name, finds labels by going round until nothing changes, and
// regenerates a state by executing from the beginning. Of commands it knows those that the
// simulator's users give. Shares no code with what it checks but the messages and the key-value
// store.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "service/audit/audit.pb.h"
#include "service/kv/kv_store.h"

namespace steward::sim {

class NaiveAccount final : public StateMachine {
 public:
  Bytes apply(BytesView payload) override { return apply_from({}, payload); }
  Bytes apply_from(const Author& author, BytesView payload) override;
  Bytes query(BytesView /*payload*/) const override { return {}; }
  PageChanges collect() override { return store_->collect(); }
  bool load(const std::map<PageKey, Bytes>& /*pages*/) override { return false; }
  std::uint64_t size() const override { return store_->size(); }

 private:
  struct Update {
    Bytes client;  // its key, with its user's name
    std::uint64_t digest = 0;
    std::vector<std::set<std::uint64_t>> alternatives;  // kMissing: one that does not exist
    kv::Request request;
  };
  // In the order in which marks are listed: kind, update, client, from which update on.
  using Mark = std::tuple<int, std::uint64_t, Bytes, std::uint64_t>;

  static std::unique_ptr<kv::KvStore> new_store() {
    return std::make_unique<kv::KvStore>(kv::HashKey{});
  }
  void execute(const Author& author, const audit::Request& request, audit::Response& response);
  void read_any(kv::Request request, audit::Response& response);
  void follow(const audit::Order& order, audit::Response& response);
  static Mark mark_of(const audit::GraphMark& mark);
  void note_writes(const kv::Request& request, std::uint64_t update);
  void adopt(audit::View view);
  std::vector<audit::UpdateLabel> labels() const;
  void add_exposed(std::vector<audit::UpdateLabel>& labels) const;
  std::set<std::uint64_t> writers_read(const kv::Request& request) const;
  bool is_corrupt(std::uint64_t update) const;
  audit::Dependency dependency(std::uint64_t update) const;

  std::unique_ptr<kv::KvStore> store_ = new_store();
  std::map<Bytes, std::uint64_t> writers_;  // by key
  std::vector<Update> updates_;
  std::set<Mark> marks_;
  std::uint64_t adoptions_ = 0;
};

}  // namespace steward::sim
