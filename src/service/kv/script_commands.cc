// EVAL, EVALSHA and SCRIPT: they connect the interpreter to the keys
// (docs/protocols/time-and-scripts.md).

#include <algorithm>
#include <array>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "crypto/sha1.h"
#include "service/access/refusals.h"
#include "service/kv/command_groups.h"
#include "service/kv/command_table.h"
#include "service/kv/own_time.h"
#include "service/kv/request_runner.h"
#include "service/kv/request_trace.h"
#include "service/kv/script_store.h"
#include "service/kv/storing.h"
#include "service/kv/unsupported.h"
#include "service/messages/publisher.h"
#include "service/script/lua_hooks.h"

namespace steward::kv {
namespace {

using script::Reply;
using End = script::Outcome::End;

constexpr std::size_t kMostReplyBytesInScript = 4 << 20;
constexpr std::uint64_t kPricePerWrite = 1024;
// These two are part of Feature::kCountedScriptWork. APPEND rewrites the last chunk of a value.
// Feature::kOrdinaryScriptPrices waives both, except for the keys of commands on collections.
constexpr std::uint64_t kPricePerFurtherKey = 2048;
constexpr std::uint64_t kLargestRewrittenBytes = 8192;

// These undo the script. Scripts for Redis do not expect them, and the history is executed again
// without maxmemory, so no script may act on one.
constexpr std::array kErrorsOfLimits = {kOutOfMemory,   kKeyTooLarge,   kValueTooLarge,
                                        kReplyTooLarge, kSearchTooLong, kPatternTooLarge,
                                        kTooManyMembers};

// NOLINTBEGIN(misc-no-recursion): replies nest, to a limited depth.

Values* elements_of(Value& value) {
  if (value.has_map()) return value.mutable_map();
  if (value.has_set()) return value.mutable_set();
  if (value.has_pairs()) return value.mutable_pairs();
  return value.has_array() ? value.mutable_array() : nullptr;
}

Reply to_script(Value& value) {
  if (value.has_real()) return {Reply::Kind::kBulk, value.real()};
  if (value.has_integer()) return {Reply::Kind::kInteger, {}, value.integer()};
  if (value.has_bulk()) return {Reply::Kind::kBulk, std::move(*value.mutable_bulk())};
  if (value.has_simple()) return {Reply::Kind::kStatus, value.simple()};
  if (value.has_error()) return {Reply::Kind::kError, value.error()};
  Values* const elements = elements_of(value);
  if (elements == nullptr) return {};
  Reply array{Reply::Kind::kArray};
  for (Value& one : *elements->mutable_values()) array.elements.push_back(to_script(one));
  return array;
}

void from_script(Reply& reply, Value& value) {
  switch (reply.kind) {
    case Reply::Kind::kNull:
      return set_null(value);
    case Reply::Kind::kInteger:
      return set_integer(value, reply.integer);
    case Reply::Kind::kBulk:
      return value.set_bulk(std::move(reply.text));
    case Reply::Kind::kStatus:
      return value.set_simple(std::move(reply.text));
    case Reply::Kind::kError:
    case Reply::Kind::kLimit:
      return set_error(value, reply.text);
    case Reply::Kind::kArray:
      Values& values = *value.mutable_array();
      for (Reply& one : reply.elements) from_script(one, *values.add_values());
  }
}

// NOLINTEND(misc-no-recursion)

// Executes the commands of one script, and notes which keys they touch.
class ScriptCommands {
 public:
  // A replayed script cannot wait, so it goes by agreed time alone.
  ScriptCommands(Keyspace& map, const Setting& setting) : map_(map), setting_(setting) {
    if (setting.is_replay) setting_.own_time = 0;
  }

  Reply run(std::vector<Bytes> words, std::uint64_t& work) {
    Command command;
    for (Bytes& word : words) command.add_args(std::move(word));
    const CommandSpec* spec = find_command(command.args(0));
    if (spec != nullptr && spec->feature && !setting_.rules.has(*spec->feature)) spec = nullptr;
    Value reply;
    if (const Bytes name = lower_case(command.args(0).substr(0, 64));
        spec == nullptr && is_unsupported(name)) {
      set_error(reply, "ERR Steward does not support the command '" + name + "'");
    } else if (spec == nullptr) {
      set_error(reply, "ERR Unknown Redis command called from script");
    } else if (!spec->accepts(command.args_size())) {
      set_error(reply, "ERR Wrong number of args calling Redis command from script");
    } else if (has_word(spec->flags, "noscript")) {
      set_error(reply, "ERR This Redis command is not allowed from script");
    } else if (const auto problem = check_call(command, setting_.rules)) {
      set_error(reply, *problem);
    } else if (auto refusal = setting_.permit.check(*spec, command)) {
      refusal->set_in_script(true);
      return {Reply::Kind::kLimit, setting_.refusals->add(*refusal)};
    } else {
      const auto left =
          static_cast<std::uint64_t>(std::max<std::int64_t>(script::hooks::host.work_left, 0));
      execute(*spec,
              {command, kMostReplyBytesInScript, work, kMaxBatchWork, setting_, ++executed_, left,
               true},
              reply);
      // A search stops once it has passed the budget, so such a reply is incomplete.
      if (reply.ByteSizeLong() > kMostReplyBytesInScript) set_error(reply, kReplyTooLarge);
    }
    // Nobody sees this text, because the request stops.
    if (setting_.trace->script_awaits != 0) return {Reply::Kind::kLimit, "ERR a key is overdue"};
    const bool is_limit = std::ranges::count(kErrorsOfLimits, BytesView(reply.error())) > 0;
    return is_limit ? Reply{Reply::Kind::kLimit, reply.error()} : to_script(reply);
  }

  // Reads count even if the script is undone, because its error may tell of them.
  void add_writes_to_trace() {
    setting_.trace->scripts.writes.merge(writes_);
    setting_.trace->scripts.writes_all |= writes_all_;
  }

 private:
  // The interpreter has charged for one key, and for the bytes of the arguments.
  std::uint64_t price_of_keys(const CommandSpec& spec, const Command& command) const {
    if (!setting_.rules.has(Feature::kCountedScriptWork)) return 0;
    const bool is_on_collections = spec.on_collections != nullptr;
    if (setting_.rules.has(Feature::kOrdinaryScriptPrices) && !is_on_collections) return 0;
    if (spec.name == "append") {
      const std::uint64_t length = map_.length(command.args(1)).value_or(0);
      return 2 * std::min(length, kLargestRewrittenBytes);
    }
    std::uint64_t keys = 0;
    for_each_key(spec, command, [&keys](const Bytes& /*key*/) { ++keys; });
    return keys > 1 ? kPricePerFurtherKey * (keys - 1) : 0;
  }

  // Nothing interrupts a command, so it begins only if the script can pay for writing all its keys.
  // Otherwise that price ends the script.
  bool can_pay(const CommandSpec& spec, const Call& call) const {
    if (!setting_.rules.has(Feature::kCountedScriptWork)) return true;
    std::uint64_t expected = call.work;
    if (spec.write != nullptr) {
      for_each_key(spec, call.command, [&](const Bytes& /*key*/) { expected += kPricePerWrite; });
    }
    if (expected <= static_cast<std::uint64_t>(script::hooks::host.work_left)) return true;
    call.work = expected;
    return false;
  }

  void execute(const CommandSpec& spec, const Call& call, Value& reply) {
    call.work += price_of_keys(spec, call.command);
    for_each_key(spec, call.command,
                 [&](const Bytes& key) { call.work += setting_.permit.price_of_key(key); });
    if (!can_pay(spec, call)) return;
    if (setting_.publisher != nullptr) setting_.publisher->begin_command(spec.name);
    const std::uint64_t changes = map_.changes();
    const UnixMs awaited = spec.read != nullptr ? read_at_own_time(map_, spec, call, reply)
                                                : awaited_by_write(map_, spec, call);
    if (awaited != 0) {
      probe<"script meets an overdue key">();
      setting_.trace->script_awaits = awaited;
    } else if (spec.write != nullptr) {
      spec.write(map_, call, reply);
    }
    const bool has_changed = map_.changes() != changes;
    call.work += kPricePerWrite * (map_.changes() - changes);
    RequestTrace::Touches& touches = setting_.trace->scripts;
    const bool is_of_all = !spec.has_keys() && !spec.has_no_data;
    touches.reads_all |= is_of_all && spec.read != nullptr;
    writes_all_ |= is_of_all && has_changed;
    for_each_key(spec, call.command, [&](const Bytes& key) {
      touches.reads.insert(key);
      if (has_changed && !only_reads(spec, call.command, key)) writes_.insert(key);
    });
  }

  Keyspace& map_;
  Setting setting_;
  std::set<Bytes> writes_;
  bool writes_all_ = false;
  std::uint64_t executed_ = 0;
};

bool check_allowed(const Call& call, const Bytes& digest, Value& reply) {
  if (call.setting.is_replay || call.setting.scripts->allows(digest)) return true;
  set_error(reply,
            "ERR this script is not allowed: an operator allows it with `steward scripts --allow " +
                digest + "`, or all scripts with `--allow all`");
  return false;
}

bool check_key_count(const Command& command, Value& reply) {
  const auto count = parse_integer(command.args(2));
  if (!count) {
    set_error(reply, kNotAnInteger);
  } else if (*count > command.args_size() - 3) {
    set_error(reply, "ERR Number of keys can't be greater than number of args");
  } else if (*count < 0) {
    set_error(reply, "ERR Number of keys can't be negative");
  }
  return !reply.has_error();
}

void run_source(Keyspace& map, const Call& call, const Bytes& digest, const Bytes& source,
                Value& reply) {
  const std::vector<BytesView> words(call.command.args().begin() + 3, call.command.args().end());
  const auto keys = static_cast<std::size_t>(declared_keys(call.command));
  const Keyspace::Trees before = map.save();
  const std::uint64_t changes = map.changes();
  Publisher* const publisher = call.setting.publisher;
  const std::size_t messages = publisher == nullptr ? 0 : publisher->size();
  ScriptCommands commands(map, call.setting);
  script::Outcome outcome = call.setting.scripts->interpreter().run(
      call.setting.rules, source, std::span(words).first(keys), std::span(words).subspan(keys),
      [&commands](std::vector<Bytes> command, std::uint64_t& work) {
        return commands.run(std::move(command), work);
      });
  probe<"script executed">();
  call.work += outcome.work;
  from_script(outcome.reply, reply);
  if (outcome.end != End::kNotCompiled && !call.setting.is_replay) {
    call.setting.scripts->keep(digest, source);
  }
  call.setting.trace->script_met_limit = outcome.end == End::kOverLimit;
  if (outcome.end == End::kOverLimit || reply.ByteSizeLong() > call.reply_budget) {
    probe<"script undone by a limit">();
    if (publisher != nullptr) publisher->roll_back(messages);
    return map.roll_back(before, changes);
  }
  commands.add_writes_to_trace();
  if (map.changes() != changes) call.setting.trace->sources.emplace(digest, source);
}

void load_script(const Call& call, Value& reply) {
  const Bytes& source = call.command.args(2);
  const Bytes digest = crypto::sha1_hex(source);
  if (!check_allowed(call, digest, reply)) return;
  const script::Outcome outcome =
      call.setting.scripts->interpreter().compile(call.setting.rules, source);
  call.work += outcome.work;
  if (outcome.end != End::kReturned) return set_error(reply, outcome.reply.text);
  call.setting.scripts->keep(digest, source);
  reply.set_bulk(digest);
}

void flush_scripts(const Call& call, Value& reply) {
  const Command& command = call.command;
  const std::string mode = command.args_size() == 3 ? lower_case(command.args(2)) : "";
  if (command.args_size() > 2 && mode != "sync" && mode != "async") {
    return set_error(reply, "ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  }
  call.setting.scripts->forget_all();
  set_ok(reply);
}

// If the reply of a script exceeds the call's budget, the script is undone.
void run_eval(Keyspace& map, const Call& call, Value& reply) {
  constexpr BytesView kNoScript = "NOSCRIPT No matching script. Please use EVAL.";
  const Bytes& given = call.command.args(1);
  const bool is_named = lower_case(call.command.args(0)) == "evalsha";
  const Bytes digest = is_named ? lower_case(given) : crypto::sha1_hex(given);
  if (!ScriptStore::is_digest(digest)) return set_error(reply, kNoScript);
  if (!check_key_count(call.command, reply) || !check_allowed(call, digest, reply)) return;
  if (map.unmoved_bytes() > 0) return set_error(reply, kStillMoving);
  const auto source = is_named ? call.setting.scripts->find(digest) : given;
  source ? run_source(map, call, digest, *source, reply) : set_error(reply, kNoScript);
}

void run_script(Keyspace& /*map*/, const Call& call, Value& reply) {
  const Command& command = call.command;
  const std::string name = lower_case(command.args(1));
  const int operands = command.args_size() - 2;
  if (name == "flush") return flush_scripts(call, reply);
  if (name == "load" && operands == 1) return load_script(call, reply);
  if (name == "kill" && operands == 0) {
    return set_error(reply, "NOTBUSY No scripts in execution right now.");
  }
  if (operands > static_cast<int>(ScriptStore::kMaxCached)) {
    return set_error(reply, "ERR more than 1024 arguments");
  }
  if (name == "exists" && operands > 0) {
    for (int i = 2; i < command.args_size(); ++i) {
      const bool is_there = call.setting.scripts->has(lower_case(command.args(i)));
      set_integer(*reply.mutable_array()->add_values(), is_there ? 1 : 0);
    }
  } else if (name == "load" || name == "kill" || name == "exists") {
    set_error(reply, "ERR wrong number of arguments for 'script|" + name + "' command");
  } else {
    set_error(reply, "ERR unknown subcommand '" + quotable(command.args(1), 128) +
                         "': Steward supports SCRIPT LOAD, EXISTS, FLUSH and KILL");
  }
}

constexpr auto kScriptCommands = std::to_array<CommandSpec>({
    {.name = "eval",
     .arity = -3,
     .flags = "noscript stale skip_monitor no_mandatory_keys movablekeys",
     .categories = "slow scripting",
     .group = "scripting",
     .since = "2.6.0",
     .summary = "Runs a Lua script",
     .complexity = "Depends on the script",
     .write = run_eval,
     .feature = Feature::kScripts,
     .is_metered = true},
    {.name = "evalsha",
     .arity = -3,
     .flags = "noscript stale skip_monitor no_mandatory_keys movablekeys",
     .categories = "slow scripting",
     .group = "scripting",
     .since = "2.6.0",
     .summary = "Runs a Lua script that is named by its digest",
     .complexity = "Depends on the script",
     .write = run_eval,
     .feature = Feature::kScripts,
     .is_metered = true},
    {.name = "script",
     .arity = -2,
     .flags = "noscript",
     .categories = "slow scripting",
     .group = "scripting",
     .since = "2.6.0",
     .summary = "Loads scripts, looks for them, or forgets them",
     .complexity = "Depends on the script",
     .write = run_script,
     .feature = Feature::kScripts,
     .is_metered = true,
     .has_no_data = true,
     .reply_bytes_per_argument = 384,
     .subcommands = "exists flush kill load"},
});

}  // namespace

std::span<const CommandSpec> script_commands() { return kScriptCommands; }

}  // namespace steward::kv
