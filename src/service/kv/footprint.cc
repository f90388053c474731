// What the Accountability Graph asks of the key-value service: which keys a request touches.

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <set>

#include "service/kv/command_table.h"
#include "service/kv/kv_store.h"
#include "service/kv/member_footprint.h"
#include "service/kv/own_time.h"
#include "service/kv/set_options.h"
#include "service/kv/watch.h"
#include "wire/sessions.h"

namespace steward::kv {
namespace {

constexpr std::size_t kMaxShownKey = 64;

bool parse(BytesView payload, Request& request) {
  return payload.size() <= kMaxKeptRequestBytes &&
         request.ParseFromArray(payload.data(), static_cast<int>(payload.size())) &&
         request.commands_size() <= kMaxRequestCommands;
}

// A write that leaves the same behind whatever was there. DEL counts what it deletes, but a key is
// gone either way.
bool is_blind(const CommandSpec& spec, const Command& command, Rules rules) {
  return spec.name == "del" || spec.name == "unlink" || replaces_blindly(spec, command, rules);
}

bool deletes(const CommandSpec& spec) {
  return spec.name == "del" || spec.name == "unlink" || spec.name == "getdel";
}

// Its condition did not hold: it has only read.
bool was_declined(const Command& command, const Value& reply) {
  const std::string_view name = find_command(command.args(0))->name;
  if (name == "setnx") return reply.integer() == 0;
  if (name == "getdel") return reply.has_null();
  if (name != "set") return false;
  const auto says = [&command](BytesView word) {
    return std::any_of(command.args().begin() + 3, command.args().end(),
                       [word](const Bytes& option) { return lower_case(option) == word; });
  };
  if (says("nx")) return reply.has_null() != says("get");
  return says("xx") && reply.has_null();
}

// A transaction in which a value becomes too long is undone as a whole.
bool is_divisible_command(const Command& command, bool in_transaction) {
  if (check_call(command, Rules::oldest())) return false;
  const std::string_view name = find_command(command.args(0))->name;
  if (name == "set") return command.args_size() == 3;
  return name == "mset" || name == "setnx" || name == "del" ||
         (name == "append" && !in_transaction) || name.starts_with("incr") ||
         name.starts_with("decr");
}

// The first command that changes which keys there are finds them as they are now. So it is enough
// to see whether any would change them now.
template <class Touched, class Identify>
Touched footprint_in(const Keyspace& map, const Request& request, Rules rules, Identify identify) {
  Touched touched;
  std::set<decltype(identify(BytesView()))> deleted;
  for (const Command& command : request.commands()) {
    if (check_call(command, rules)) continue;
    const CommandSpec& spec = *find_command(command.args(0));
    if (spec.has_no_data || spec.runs_script()) continue;
    const bool writes = spec.write != nullptr;
    const bool reads = !writes || !is_blind(spec, command, rules);
    if (!spec.has_keys()) {
      (writes ? touched.writes_all : touched.reads_all) = true;  // FLUSHALL; DBSIZE, KEYS, SCAN
      touched.makes_or_deletes |= writes;
    }
    for_each_key(spec, command, [&](const Bytes& key) {
      const auto record = identify(key);
      if (reads) touched.reads.push_back(record);
      if (!reads && deletes(spec)) touched.tells_of.push_back(record);
      if (!writes || only_reads(spec, command, key)) return;
      touched.writes.push_back(record);
      touched.makes_or_deletes |= map.length(key).has_value() == deletes(spec);
      if (deletes(spec)) {
        deleted.insert(record);
      } else if (!deleted.empty()) {
        deleted.erase(record);
      }
    });
  }
  touched.deletes.assign(deleted.begin(), deleted.end());
  return touched;
}

bool is_getany(const Command& command) {
  return !check_call(command, Rules::newest()) && find_command(command.args(0))->name == "getany";
}

bool may_tell_time(const Command& command) {
  const CommandSpec& spec = *find_command(command.args(0));
  return spec.runs_script() || spec.name == "time";
}

Bytes script_context_of(const RequestTrace& trace, const std::vector<int>& kept) {
  ScriptContext context;
  if (const AccessRule* rule = trace.permit.client_rule()) *context.mutable_client() = *rule;
  if (const AccessRule* rule = trace.permit.user_rule()) {
    (*context.mutable_user() = *rule).clear_passwords();
  }
  context.set_demands_complete_searches(trace.permit.demands_complete_searches());
  for (const auto& [command, count] : trace.receivers) {
    if (std::ranges::binary_search(kept, static_cast<int>(command))) context.add_receivers(count);
  }
  return context.SerializeAsString();
}

// The history has to be executable without the cache of scripts.
void spell_out_script(Command& command, const std::map<Bytes, Bytes>& sources) {
  if (find_command(command.args(0))->name != "evalsha") return;
  command.set_args(0, "eval");
  command.set_args(1, sources.at(lower_case(command.args(1))));
}

}  // namespace

// The rules that identify records by hashes have only the first commands.
Footprint KvStore::footprint(BytesView payload) const {
  Request request;
  if (!parse(payload, request)) return {};
  return footprint_in<Footprint>(map_, request, Rules::oldest(),
                                 [this](BytesView key) { return map_.hash(key); });
}

// A long key is named by its digest. The prefix gives the empty key a name too.
audit::RecordId KvStore::record_of(BytesView key) const {
  return {map_.hash(key), "k" + wire::brief_of(key), Bytes(key)};
}

audit::Touched KvStore::named_footprint(BytesView payload, Rules rules) const {
  Request request;
  if (!parse(payload, request)) return {};
  auto touched = footprint_in<audit::Touched>(map_, request, rules,
                                              [this](BytesView key) { return record_of(key); });
  for (const Bytes& entry : request.watches()) {
    touched.reads.push_back(record_of(Watch::decode(entry).key));
  }
  bool names_members = false;
  for (const Command& command : request.commands()) {
    if (check_call(command, rules)) continue;
    const CommandSpec& spec = *find_command(command.args(0));
    if (spec.feature == Feature::kMessageLog) continue;  // These touch no key.
    names_members |= spec.members != Members::kUnnamed;
    touched.runs_scripts |= spec.runs_script();
    touched.may_delete_any |= spec.write != nullptr && is_of_newer_rules(spec, command);
  }
  if (names_members) touched.members = member_uses(map_, request);
  // Beside other commands its keys are ordinary reads. Only a string is an alternative.
  if (request.commands_size() == 1 && is_getany(request.commands(0)) && request.watches().empty()) {
    const Keyspace::OwnTimeScope scope(map_, own_time_of(map_, request, rules_));
    for (const audit::RecordId& record : touched.reads) {
      (map_.type(record.key) == KeyType::kString ? touched.reads_any : touched.reads_beside)
          .push_back(record);
    }
  }
  // A write also removes or keeps a deadline, and so decides whether the key is there later.
  touched.makes_or_deletes |=
      touched.may_delete_any || std::ranges::any_of(touched.writes, [this](const auto& record) {
        return map_.deadline(record.key).has_value();
      });
  return touched;
}

std::optional<Bytes> KvStore::without_forbidden(BytesView client, BytesView payload) const {
  Request request;
  if (access_.empty() || !parse(payload, request)) return std::nullopt;
  const Permit permit = permit_for(client, request);
  const auto remove = [](auto& list, auto is_forbidden) {
    const int before = list.size();
    list.erase(std::remove_if(list.begin(), list.end(), is_forbidden), list.end());
    return list.size() < before;
  };
  const bool had_commands = remove(*request.mutable_commands(), [&](const Command& command) {
    return !check_call(command, rules_) && permit.check(*find_command(command.args(0)), command);
  });
  const bool had_watches = remove(*request.mutable_watches(), [&](const Bytes& entry) {
    const BytesView key = Watch::decode(entry).key;
    return key.size() > limits::kMaxKeyBytes || permit.check_key(key, {});
  });
  return had_commands || had_watches ? std::optional(request.SerializeAsString()) : std::nullopt;
}

audit::Tags KvStore::saved_tags() const {
  return [this, values = map_.save().values](const audit::RecordId& record) {
    return values.tag(map_.place_of(record.key)) & Keyspace::kTagMask;
  };
}

audit::Touched KvStore::touched_by_scripts() const {
  audit::Touched touched;
  for (const Bytes& key : trace_.scripts.reads) touched.reads.push_back(record_of(key));
  for (const Bytes& key : trace_.scripts.writes) touched.writes.push_back(record_of(key));
  touched.reads_all = trace_.scripts.reads_all;
  touched.writes_all = trace_.scripts.writes_all;
  return touched;
}

// A request ends early when its replies fill the result, and each piece would have that room anew.
// So only commands count whose replies are short whatever the state holds. A transaction may be
// divided too, because the state that executes the history has no memory limit to undo it. The
// later commands need the client's time, which only one piece would have.
bool KvStore::is_divisible(BytesView payload) const {
  Request request;
  if (!parse(payload, request) || request.commands_size() > kMaxRequestCommands / 2) return false;
  return std::ranges::all_of(request.commands(), [&request](const Command& command) {
    return is_divisible_command(command, request.atomic());
  });
}

// An encoded request is a series of fields, most of them commands, and any part of it is a request.
BytesView KvStore::first_piece(BytesView payload, std::size_t bytes) const {
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(payload.data()),
                                            static_cast<int>(payload.size()));
  while (static_cast<std::size_t>(in.CurrentPosition()) < bytes) {
    const std::uint32_t field = in.ReadTag();
    if (field == 0 || !google::protobuf::internal::WireFormatLite::SkipField(&in, field)) {
      return payload;
    }
  }
  return payload.substr(0, static_cast<std::size_t>(in.CurrentPosition()));
}

// A script that ends with an error keeps what it has written. DEL and UNLINK count as writes even
// if the key was missing, and so do the commands that overwrite members.
bool KvStore::is_kept(const Command& command, int index, const Value& reply) const {
  if (check_call(command, rules_)) return false;
  const CommandSpec& spec = *find_command(command.args(0));
  if (trace_.permit.check(spec, command)) return false;  // A gateway's filler gets no error.
  if (spec.members != Members::kUnnamed && overwrites_members(spec, command))
    return !reply.has_error();
  if (spec.write != nullptr && spec.name != "unlink" && is_of_newer_rules(spec, command)) {
    return trace_.has_changed.at(static_cast<std::size_t>(index));
  }
  return !reply.has_error() && !spec.searches &&
         !(rules_.has(Feature::kDeclinedWritesIgnored) && was_declined(command, reply));
}

// It is asked about the last update. A command that got an error, or no answer, has changed
// nothing. Without these the others have more room for their replies, so they end as they did. Nor
// has a search, which in another state could take any time.
std::optional<AcceptedPart> KvStore::accepted(BytesView payload, BytesView result) const {
  Request request;
  Response response;
  if (!parse(payload, request) ||
      !response.ParseFromArray(result.data(), static_cast<int>(result.size()))) {
    return std::nullopt;
  }
  std::vector<int> kept;
  for (int i = 0; i < std::min(request.commands_size(), response.values_size()); ++i) {
    if (is_kept(request.commands(i), i, response.values(i))) kept.push_back(i);
  }
  const bool has_foreign_context =
      rules_.has(Feature::kPermissions) && !request.script_context().empty();
  const bool heeds = heeds_own_time(request, rules_);
  if (std::ssize(kept) == request.commands_size() && std::ssize(kept) == response.values_size() &&
      !response.has_memory() && trace_.sources.empty() && !has_foreign_context &&
      !(heeds && request.sender() != 0 && std::ranges::any_of(request.commands(), may_tell_time))) {
    return std::nullopt;
  }
  Request done;
  Response answered;
  done.set_atomic(request.atomic());
  if (rules_.has(Feature::kExpiry)) done.set_client_time_ms(request.client_time_ms());
  done.set_heeds_own_time(heeds);
  done.set_sender(trace_.sender_time);
  if (!trace_.sources.empty()) done.set_script_context(script_context_of(trace_, kept));
  for (const int i : kept) {
    spell_out_script(*request.mutable_commands(i), trace_.sources);
    done.add_commands()->Swap(request.mutable_commands(i));
    answered.add_values()->Swap(response.mutable_values(i));
  }
  return AcceptedPart{done.SerializeAsString(), answered.SerializeAsString()};
}

Bytes KvStore::describe(BytesView payload) const {
  Request request;
  if (!parse(payload, request) || request.commands_size() == 0) return "nothing";
  // What it writes says more than what it reads on the way.
  const auto writes = [this](const Command& command) {
    return !check_call(command, rules_) && find_command(command.args(0))->write != nullptr;
  };
  const auto found = std::find_if(request.commands().begin(), request.commands().end(), writes);
  const Command& first = found == request.commands().end() ? request.commands(0) : *found;
  Bytes text = lower_case(BytesView(first.args_size() > 0 ? first.args(0) : "").substr(0, 32));
  std::transform(text.begin(), text.end(), text.begin(),
                 [](char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c; });
  if (first.args_size() > 1) text += " " + first.args(1).substr(0, kMaxShownKey);
  std::replace_if(
      text.begin(), text.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
  const int more = request.commands_size() - 1;
  return more == 0 ? text : text + " and " + std::to_string(more) + " more";
}

}  // namespace steward::kv
