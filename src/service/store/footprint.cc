#include "service/store/footprint.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "service/commands/call.h"
#include "service/request/request_limits.h"
#include "service/request/shown_key.h"
#include "service/request/watch.h"
#include "service/store/parsed_request.h"
#include "wire/sessions.h"

namespace steward::kv {
namespace {

// Its condition did not hold, so it has only read.
bool was_declined(Declines declines, const Value& reply) {
  if (declines == Declines::kNever) return false;
  if (declines == Declines::kWithZero) return reply.integer() == 0;
  return reply.has_null() == (declines == Declines::kWithNull);
}

// A request ends early when its replies fill the result, and each piece would have that room anew.
// So only writes count whose replies are short whatever the state holds. Newer commands and options
// may need the client's time, which only one piece would have.
bool is_divisible_command(const CheckedCommand& checked, bool in_transaction) {
  if (!checked.writes() || checked.form().is_newer) return false;
  const CommandSpec& spec = checked.spec();
  // A transaction in which a value becomes too long is undone as a whole.
  if (spec.work == Work::kAppend) return !in_transaction;
  const bool has_options =
      spec.keys.last > 0 && checked.command().args_size() > std::abs(spec.arity);
  return spec.has_keys() && spec.reply.kind == ReplySize::Kind::kShort && !has_options;
}

// The first command that changes which keys there are finds them as they are now. So it is enough
// to see whether any would change them now.
audit::Touched footprint_in(const Keyspace& map, const CheckedRequest& checked,
                            audit::RecordId (*identify)(const Keyspace&, BytesView)) {
  audit::Touched touched;
  std::set<audit::RecordId> deleted;
  const auto touch = [&](const Bytes& key, const Use& use) {
    const auto record = identify(map, key);
    if (!is_blind(use.effect)) touched.reads.push_back(record);
    if (use.effect == Effect::kDeletes) touched.tells_of.push_back(record);
    if (use.effect == Effect::kReads) return;
    const bool deletes = use.effect == Effect::kDeletes || use.effect == Effect::kTakes;
    touched.writes.push_back(record);
    touched.makes_or_deletes |= map.length(key).has_value() == deletes;
    deleted.erase(record);
    if (deletes) deleted.insert(record);
  };
  for (const CheckedCommand& command : checked.commands) {
    if (!command.is_valid()) continue;
    if (command.spec().uses_values()) command.for_each_key(touch);
    if (!command.spec().is_on(Target::kAllKeys)) continue;
    (command.writes() ? touched.writes_all : touched.reads_all) = true;
    touched.makes_or_deletes |= command.writes();
  }
  touched.deletes.assign(deleted.begin(), deleted.end());
  return touched;
}

// An option of ZADD may be taken for a member, which only adds a dependency.
void add_named_members(const CheckedCommand& checked, audit::MemberUse& use) {
  const Command& command = checked.command();
  const Members members = checked.spec().keys.members;
  const int first = members == Members::kAfterScores ? 3 + command.args_size() % 2 : 2;
  const int end = members == Members::kOne ? 3 : command.args_size();
  const bool reads = !is_blind(checked.form().on_members);
  for (int i = first; i < end; i += members == Members::kAll ? 1 : 2) {
    const Bytes name = wire::brief_of(command.args(i));
    if (reads) use.reads.insert(name);
    if (checked.writes()) use.writes.insert(name);
  }
}

void widen_use(audit::MemberUses& uses, BytesView key, bool writes) {
  const auto use = uses.find(key);
  if (use == uses.end()) return;
  use->second.reads_whole = true;
  use->second.writes_whole |= writes;
}

void add_whole_uses(const CheckedRequest& checked, audit::MemberUses& uses) {
  for (const CheckedCommand& command : checked.commands) {
    if (!command.is_valid()) continue;
    const CommandSpec& spec = command.spec();
    const bool writes = spec.writes();
    if (spec.runs_script() || (writes && spec.is_on(Target::kAllKeys))) return uses.clear();
    if (!spec.uses_values() || spec.names_members()) continue;
    command.for_each_key(
        [&](const Bytes& key, const Use& /*use*/) { widen_use(uses, key, writes); });
  }
  for (const Bytes& entry : checked.request.watches())
    widen_use(uses, Watch::decode(entry).key, false);
}

// Which members of collections a request touches
// (docs/protocols/collections.md#members-in-the-graph). Those that it writes do not depend on
// `map`.
audit::MemberUses member_uses(const Keyspace& map, const CheckedRequest& checked) {
  audit::MemberUses uses;
  std::map<BytesView, KeyType> types;
  std::set<BytesView> shrunk;

  for (const CheckedCommand& command : checked.commands) {
    if (!command.is_valid()) continue;
    const CommandSpec& spec = command.spec();
    if (!spec.names_members()) continue;
    const Bytes& key = command.command().args(1);
    add_named_members(command, uses[key]);
    // All members together decide whether a key keeps its type, its deadline and its tag.
    const auto stored = map.type(key);
    const KeyType type = types.try_emplace(key, stored.value_or(spec.type)).first->second;
    const bool removes = command.form().on_members == Effect::kDeletes;
    if (removes) shrunk.insert(key);
    const bool may_lose_deadline = removes && stored && map.deadline(key);
    const bool may_recreate = !removes && spec.writes() && shrunk.contains(key);
    if (type != spec.type || may_lose_deadline || may_recreate) widen_use(uses, key, true);
  }
  add_whole_uses(checked, uses);
  return uses;
}

// Beside other commands, the keys of GETANY are ordinary reads.
bool reads_alternatives(const CheckedRequest& checked) {
  if (checked.commands.size() != 1 || !checked.request.watches().empty()) return false;
  const CheckedCommand& only = checked.commands.front();
  return only.is_valid() && only.spec().is_on(Target::kAlternativeKeys);
}

bool may_tell_time(const CheckedCommand& command) {
  return command.spec().runs_script() || command.spec().is_on(Target::kClock);
}

Bytes script_context_of(const RequestTrace& trace, const std::vector<int>& kept, Rules rules) {
  ScriptContext context;
  if (rules.has(Feature::kVariedRandomChoices)) {
    for (const int position : kept) context.add_positions(static_cast<std::uint32_t>(position));
  }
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

// A script that ends with an error keeps what it has written. DEL and UNLINK count as writes even
// if the key was missing, and so do the commands that overwrite members.
bool is_kept(const CheckedRequest& checked, const RequestTrace& trace, std::size_t index,
             const Value& reply) {
  const CheckedCommand& command = checked.commands[index];
  if (!command.is_valid()) return false;
  if (trace.permit.check(command)) return false;  // A gateway's filler gets no error.
  const Form& form = command.form();
  if (is_blind(form.on_members) || form.of_first_key.effect == Effect::kDeletes) {
    return !reply.has_error();
  }
  if (command.writes() && form.is_newer) return trace.has_changed.at(index);
  if (form.past != Past::kNothing) return false;
  if (command.spec().searches() || command.spec().work == Work::kRandomRead) return false;
  return !reply.has_error() && !(checked.rules.has(Feature::kDeclinedWritesIgnored) &&
                                 was_declined(form.of_first_key.declines, reply));
}

Bytes upper_case(BytesView name) {
  Bytes text(name);
  std::ranges::transform(text, text.begin(), [](char c) {
    return c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c;
  });
  return text;
}

// This is the title before Feature::kFaithfulTitles.
Bytes ascii_title(const Command& command) {
  Bytes text = upper_case(BytesView(command.args_size() > 0 ? command.args(0) : "").substr(0, 32));
  if (command.args_size() > 1) text += " " + command.args(1).substr(0, kMaxShownKeyBytes);
  std::replace_if(
      text.begin(), text.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
  return text;
}

Bytes title_word(BytesView word) {
  const bool is_plain = !word.empty() && word.size() <= kMaxShownKeyBytes &&
                        word.find_first_of(" '\\") == BytesView::npos;
  return is_plain ? Bytes(word) : quoted_key(word);
}

// It has the name, the first argument, the first key if that comes later, and the number of further
// keys. Whoever shows it escapes what is unreadable, so no table of Unicode affects a result.
Bytes faithful_title(const CheckedCommand& checked) {
  const Command& command = checked.command();
  Bytes text = title_word(command.args().empty() ? "" : upper_case(command.args(0)));
  if (command.args_size() < 2) return text;
  text += " " + title_word(command.args(1));
  if (!checked.is_valid()) return text;
  std::size_t keys = 0;
  checked.for_each_key([&](const Bytes& key, const Use& /*use*/) {
    if (keys++ == 0 && &key != &command.args(1)) text += " " + title_word(key);
  });
  if (keys < 2) return text;
  return text + " (+" + std::to_string(keys - 1) + (keys == 2 ? " key)" : " keys)");
}

}  // namespace

audit::Touched hashed_footprint(const Keyspace& map, const CheckedRequest& checked) {
  return footprint_in(map, checked, [](const Keyspace& keys, BytesView key) {
    return audit::RecordId{keys.hash(key), {}};
  });
}

// A long key is named by its digest. The prefix gives the empty key a name too.
audit::RecordId record_of(const Keyspace& map, BytesView key) {
  return {map.hash(key), "k" + wire::brief_of(key), Bytes(key)};
}

audit::Touched named_footprint(const Keyspace& map, const CheckedRequest& checked, Rules of_store) {
  const Request& request = checked.request;
  audit::Touched touched = footprint_in(map, checked, record_of);
  for (const Bytes& entry : request.watches()) {
    touched.reads.push_back(record_of(map, Watch::decode(entry).key));
  }
  bool names_members = false;
  for (const CheckedCommand& command : checked.commands) {
    if (!command.is_valid()) continue;
    const CommandSpec& spec = command.spec();
    if (spec.feature == Feature::kMessageLog) continue;  // These touch no key.
    if (command.form().past == Past::kEntries || command.form().past == Past::kStream) {
      touched.reads.push_back({0, Bytes(audit::kEveryUpdate)});
    }
    names_members |= spec.names_members();
    touched.runs_scripts |= spec.runs_script();
    touched.may_delete_any |= spec.writes() && command.form().is_newer;
  }
  if (names_members) touched.members = member_uses(map, checked);
  // Only a string is an alternative.
  if (reads_alternatives(checked)) {
    const Keyspace::OwnTimeScope scope(map, own_time_of(map, request, of_store));
    for (const audit::RecordId& record : touched.reads) {
      (map.type(record.key) == KeyType::kString ? touched.reads_any : touched.reads_beside)
          .push_back(record);
    }
  }
  // A write also removes or keeps a deadline, and so decides whether the key is there later.
  touched.makes_or_deletes |=
      touched.may_delete_any || std::ranges::any_of(touched.writes, [&map](const auto& record) {
        return map.deadline(record.key).has_value();
      });
  return touched;
}

std::optional<Bytes> without_forbidden(const CheckedRequest& checked, const Permit& permit) {
  const auto allows_call = [&](const CheckedCommand& command) {
    return !command.is_valid() || !permit.check(command);
  };
  const auto allows_watch = [&](const Bytes& entry) {
    const BytesView key = Watch::decode(entry).key;
    return key.size() <= limits::kMaxKeyBytes && !permit.check_key(key, {});
  };
  if (std::ranges::all_of(checked.commands, allows_call) &&
      std::ranges::all_of(checked.request.watches(), allows_watch)) {
    return std::nullopt;
  }
  Request allowed = checked.request;
  allowed.clear_commands();
  allowed.clear_watches();
  for (const CheckedCommand& command : checked.commands) {
    if (allows_call(command)) *allowed.add_commands() = command.command();
  }
  for (const Bytes& entry : checked.request.watches()) {
    if (allows_watch(entry)) allowed.add_watches(entry);
  }
  return allowed.SerializeAsString();
}

// A transaction may be divided too, because the state that executes the history has no memory limit
// to undo it.
bool is_divisible(BytesView payload) {
  const ParsedRequest parsed(payload);
  const CheckedRequest& checked = parsed.checked(Rules::oldest());
  if (parsed.error() || checked.request.commands_size() > kMaxRequestCommands / 2) return false;
  return std::ranges::all_of(checked.commands, [&checked](const CheckedCommand& command) {
    return is_divisible_command(command, checked.request.atomic());
  });
}

// An encoded request is a series of fields, most of them commands, and any part of it is a request.
BytesView first_piece(BytesView payload, std::size_t bytes) {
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

// It is asked about the last update. A command that got an error, or no answer, has changed
// nothing. Without these the others have more room for their replies, so they end as they did. Nor
// has a search, which in another state could take any time.
std::optional<audit::AcceptedPart> accepted_part(const CheckedRequest& checked,
                                                 const RequestTrace& trace, BytesView result) {
  const Request& request = checked.request;
  Response response;
  if (!response.ParseFromArray(result.data(), static_cast<int>(result.size()))) {
    return std::nullopt;
  }
  std::vector<int> kept;
  for (int i = 0; i < std::min(request.commands_size(), response.values_size()); ++i) {
    if (is_kept(checked, trace, static_cast<std::size_t>(i), response.values(i))) kept.push_back(i);
  }
  const bool has_foreign_context =
      checked.rules.has(Feature::kPermissions) && !request.script_context().empty();
  const bool needs_factor = checked.rules.has(Feature::kRaisedWorkBudgets) &&
                            (trace.work_factor > 1 || request.has_work_factor());
  const bool heeds = heeds_own_time(request, checked.rules);
  if (std::ssize(kept) == request.commands_size() && std::ssize(kept) == response.values_size() &&
      !response.has_memory() && trace.sources.empty() && !has_foreign_context && !needs_factor &&
      (!heeds || request.sender() == 0 || std::ranges::none_of(checked.commands, may_tell_time))) {
    return std::nullopt;
  }
  Request done;
  Response answered;
  done.set_atomic(request.atomic());
  if (checked.rules.has(Feature::kExpiry)) done.set_client_time_ms(request.client_time_ms());
  done.set_heeds_own_time(heeds);
  done.set_sender(trace.sender_time);
  if (trace.work_factor > 1) done.set_work_factor(trace.work_factor);
  if (checked.rules.has(Feature::kVariedRandomChoices)) done.set_random_seed(request.random_seed());
  if (!trace.sources.empty()) {
    done.set_script_context(script_context_of(trace, kept, checked.rules));
  }
  for (const int i : kept) {
    const CommandSpec& spec = checked.commands[static_cast<std::size_t>(i)].spec();
    Command& command = *done.add_commands() = request.commands(i);
    if (spec.rewrite_for_history != nullptr) spec.rewrite_for_history(command, trace);
    answered.add_values()->Swap(response.mutable_values(i));
  }
  return audit::AcceptedPart{done.SerializeAsString(), answered.SerializeAsString()};
}

Bytes title_of(BytesView payload, Rules rules) {
  const ParsedRequest parsed(payload);
  const CheckedRequest& checked = parsed.checked(rules);
  const Request& request = checked.request;
  if (request.commands().empty()) return "nothing";
  // What it writes says more than what it reads on the way.
  const auto found = std::ranges::find_if(checked.commands, &CheckedCommand::writes);
  const CheckedCommand& first = found == checked.commands.end() ? checked.commands.at(0) : *found;
  const Bytes text =
      rules.has(Feature::kFaithfulTitles) ? faithful_title(first) : ascii_title(first.command());
  const int more = request.commands_size() - 1;
  return more == 0 ? text : text + " and " + std::to_string(more) + " more";
}

}  // namespace steward::kv
