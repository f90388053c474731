// The rules of client keys and users once more, as directly as they can be written. It knows only
// the words and commands of workloads/confined_writer.h, and shares no code with service/access/.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "service/messages/messages.pb.h"

namespace steward::sim {

using CommandWords = std::vector<Bytes>;

// A pattern may have question marks, and one star at its end.
bool fits_pattern(BytesView pattern, BytesView name);

struct Asker {
  std::string client;  // the name of its key
  kv::Login login;
};

class NaiveRules {
 public:
  void follow(const kv::RulesOrder& order);  // Each edit begins with "reset", or removes a rule.
  void drop_users() { users_.clear(); }
  bool has_key(const Bytes& name) const { return clients_.contains(name); }
  bool limits_key(const Bytes& name) const;
  bool empty() const { return clients_.empty() && users_.empty(); }

  bool allows(const Asker& asker, const CommandWords& command) const;
  bool allows(const Asker& asker, const kv::Topic& topic) const;
  bool lets_log_in(const Asker& asker) const;
  bool lets_read(const Asker& asker, BytesView key) const;

 private:
  using Rule = std::set<Bytes>;  // its words

  bool both(const Asker& asker, const std::function<bool(const Rule&)>& agrees) const;

  std::map<Bytes, Rule> clients_;
  std::map<Bytes, Rule> users_;
};

}  // namespace steward::sim
