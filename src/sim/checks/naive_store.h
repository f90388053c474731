// Executes the requests that have a login once more, in the agreed order, under NaiveRules and on a
// map of its own. Only they use the keys that begin with '@'. It is a violation if the real store
// refuses another set of commands or subscriptions, or returns another value. It also lists every
// message that these requests cause, whether or not anybody has subscribed. It shares no code with
// service/access/ or service/messages/. One thread uses it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/features.h"
#include "common/time.h"
#include "crypto/key_directory.h"
#include "service/request/kv.pb.h"
#include "sim/checks/naive_rules.h"

namespace steward::sim {

bool is_refusal_by_rule(BytesView error);

class NaiveStore {
 public:
  // Each argument of this script is a command, or the word that makes it exceed its memory.
  static constexpr const char* kScript =
      "local r for _,c in ipairs(ARGV) do if c=='EXCEED' then string.rep('x',2^30) end local w={} "
      "for x in string.gmatch(c,'%S+') do w[#w+1]=x end r=redis.pcall(unpack(w)) end return r";

  // Operators list both. They pin the digest of the second to the source of the first, as if the
  // two had one digest.
  static constexpr const char* kFirstScript = "return 'first'";
  static constexpr const char* kSecondScript = "return 'second'";

  struct Event {
    kv::Message::Kind kind = kv::Message::PUBLISHED;
    Bytes name;
    Bytes value;
    Bytes key;  // of a keyspace notification
    std::size_t version = 0;
  };
  // A point in the order.
  struct Moment {
    std::size_t events = 0;
    std::size_t version = 0;
  };

  // `keys` outlives it.
  NaiveStore(const crypto::KeyDirectory& keys, std::function<void(std::string)> violation)
      : keys_(keys), violation_(std::move(violation)) {}

  // The checker's own store calls these four. `client` is a public key, and `now` is agreed time.
  void executed(BytesView client, BytesView payload, const Bytes& result, UnixMs now,
                Rules version);
  void expired(const Bytes& key, UnixMs now);
  void log_ends_at(std::uint64_t position) { log_end_ = position; }
  bool has_rule(BytesView client) const {
    return versions_.back().has_key(asker_of(client, {}).client);
  }
  kv::Request permitted_part(BytesView client, const kv::Request& request) const;

  void restored(bool takes_snapshots_rules, Rules version);  // The snapshot has no rules.

  void violation(const std::string& what) const { violation_(what); }
  const std::vector<Event>& events() const { return events_; }
  std::size_t version() const { return versions_.size() - 1; }
  // Whether it holds for any version of the rules from `first` to `last`, or to the present one.
  bool ever(const std::function<bool(const NaiveRules&)>& holds, std::size_t first,
            std::optional<std::size_t> last = {}) const;
  std::optional<Moment> registered_at(std::uint64_t serial, std::uint64_t revision) const;
  std::uint64_t log_end() const { return log_end_; }
  bool may_have_dropped(std::uint64_t position) const;
  bool has_deadlines() const;

 private:
  struct Entry {
    Bytes value;
    std::optional<UnixMs> deadline = {};
  };

  Asker asker_of(BytesView client, const Bytes& login) const;
  void follow_rules(const kv::RulesOrder& order, Rules version);
  void check_listed_script(const kv::Request& request, const kv::Response& response);
  void check_found_key(const Asker& asker, const Bytes& key, const std::string& what);
  void check_registration(Asker asker, const kv::Registration& registration,
                          const kv::Registered& answer);
  bool allows_whole(const Asker& asker, const kv::Command& command) const;
  void check_old_search(Asker asker, const Bytes& pattern, const kv::Value& reply) const;
  void check_discarded(const Asker& asker, const kv::Request& request, const Bytes& error) const;
  void check_command(const Asker& asker, const kv::Command& command, const kv::Value& reply);
  Bytes perform(const CommandWords& command);
  void remove(const Bytes& key, char event_class, const Bytes& event);
  void notify(const Bytes& key, char event_class, const Bytes& event);

  const crypto::KeyDirectory& keys_;
  std::function<void(std::string)> violation_;
  std::vector<NaiveRules> versions_{1};
  std::map<Bytes, Entry> entries_;
  bool has_listed_scripts_ = false;
  Bytes classes_;  // of notifications
  std::vector<Event> events_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, Moment> registrations_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> judged_;  // followers with their subscriptions
  UnixMs now_ = 0;
  UnixMs client_time_ = 0;
  std::uint64_t log_end_ = 0;
  std::optional<std::uint64_t> log_bytes_;
};

}  // namespace steward::sim
