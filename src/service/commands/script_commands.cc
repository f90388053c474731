// EVAL, EVALSHA, their read-only forms and SCRIPT: they connect the interpreter to the keys
// (docs/protocols/time-and-scripts.md).

#include <algorithm>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "common/probe.h"
#include "common/split_mix.h"
#include "crypto/sha1.h"
#include "service/access/refusals.h"
#include "service/commands/command_groups.h"
#include "service/commands/command_table.h"
#include "service/commands/request_trace.h"
#include "service/commands/savepoint.h"
#include "service/commands/script_store.h"
#include "service/commands/storing.h"
#include "service/request/request_limits.h"
#include "service/request/unsupported.h"
#include "service/script/lua_hooks.h"

namespace steward::kv {
namespace {

using script::Reply;
using ScriptEnd = script::Outcome::End;

constexpr std::size_t kMostReplyBytesInScript = 4 << 20;
constexpr std::uint64_t kPricePerWrite = 1024;
// These two are part of Feature::kCountedScriptWork. APPEND rewrites the last chunk of a value.
// Feature::kOrdinaryScriptPrices waives both, except for the keys of commands on collections.
constexpr std::uint64_t kPricePerFurtherKey = 2048;
constexpr std::uint64_t kLargestRewrittenBytes = 8192;

// A limit undoes the script. Scripts for Redis do not expect one, and the history is executed again
// without maxmemory, so no script may act on it.
Reply ended_by_limit(const Bytes& error) { return {Reply::Kind::kLimit, error}; }

// Returns the reply if a script cannot call this command.
std::optional<Reply> refuse_in_script(const CheckedCommand& checked) {
  const auto error = [](const Bytes& text) { return Reply{Reply::Kind::kError, text}; };
  if (checked.problem() == CheckedCommand::Problem::kUnknown) {
    const Bytes name = lower_case(checked.command().args(0).substr(0, 64));
    return error(is_unsupported(name) ? "ERR Steward does not support the command '" + name + "'"
                                      : "ERR Unknown Redis command called from script");
  }
  if (checked.problem() == CheckedCommand::Problem::kArity) {
    return error("ERR Wrong number of args calling Redis command from script");
  }
  if (checked.spec().flags.has(Flag::kNoScript) || !checked.spec().stands_for.empty() ||
      checked.form().past != Past::kNothing) {
    return error("ERR This Redis command is not allowed from script");
  }
  return checked.is_valid() ? std::nullopt : std::optional(ended_by_limit(checked.error()));
}

// NOLINTBEGIN(misc-no-recursion): replies nest, to a limited depth.

Values* elements_of(Value& value) {
  if (value.has_map()) return value.mutable_map();
  if (value.has_set()) return value.mutable_set();
  if (value.has_pairs()) return value.mutable_pairs();
  if (value.has_listed_map()) return value.mutable_listed_map();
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
  ScriptCommands(Keyspace& map, const Call& eval, BytesView digest)
      : map_(map),
        setting_(eval.setting),
        is_read_only_(eval.checked.spec().flags.has(Flag::kReadOnly)) {
    setting_.writer.script = digest;
    if (setting_.is_replay) setting_.own_time = 0;
    if (setting_.rules.has(Feature::kVariedRandomChoices)) ordinal_ = mix(eval.ordinal);
  }

  Reply run(std::vector<Bytes> words, std::uint64_t& work) {
    Command command;
    for (Bytes& word : words) command.add_args(std::move(word));
    const CheckedCommand checked = check(command, setting_.rules);
    if (auto error = refuse_in_script(checked)) return *std::move(error);
    if (auto refusal = setting_.permit.check(checked)) {
      refusal->set_in_script(true);
      return ended_by_limit(setting_.refusals->add(*refusal));
    }
    if (is_read_only_ && checked.writes()) {
      probe<"read-only script is refused a write">();
      return {Reply::Kind::kError, "ERR Write commands are not allowed from read-only scripts."};
    }
    const auto left =
        static_cast<std::uint64_t>(std::max<std::int64_t>(script::hooks::host.work_left, 0));
    const Call call{.checked = checked,
                    .reply_budget = kMostReplyBytesInScript,
                    .work = work,
                    .search_budget = kMaxBatchWork * setting_.work_factor,
                    .setting = setting_,
                    .ordinal = ++ordinal_,
                    .collection_budget = left,
                    .is_in_script = true};
    Value reply;
    execute(call, reply);
    // A search stops once it has passed the budget, so such a reply is incomplete.
    if (reply.ByteSizeLong() > kMostReplyBytesInScript) call.meet(Limit::kReplyTooLarge, reply);
    // Nobody sees this text, because the request stops.
    if (setting_.trace->script_awaits != 0) return ended_by_limit("ERR a key is overdue");
    return call.limit_met ? ended_by_limit(reply.error()) : to_script(reply);
  }

  // Reads count even if the script is undone, because its error may tell of them.
  void add_writes_to_trace() {
    setting_.trace->scripts.writes.merge(writes_);
    setting_.trace->scripts.writes_all |= writes_all_;
  }

 private:
  // The interpreter has charged for one key, and for the bytes of the arguments.
  std::uint64_t price_of_keys(const CheckedCommand& checked) const {
    if (!setting_.rules.has(Feature::kCountedScriptWork)) return 0;
    const bool is_on_collections = checked.spec().is_on_collections();
    if (setting_.rules.has(Feature::kOrdinaryScriptPrices) && !is_on_collections) return 0;
    if (checked.spec().work == Work::kAppend) {
      const std::uint64_t length = map_.length(checked.command().args(1)).value_or(0);
      return 2 * std::min(length, kLargestRewrittenBytes);
    }
    const std::uint64_t keys = checked.count_keys();
    return keys > 1 ? kPricePerFurtherKey * (keys - 1) : 0;
  }

  // Nothing interrupts a command, so it begins only if the script can pay for writing all its keys.
  // Otherwise that price ends the script.
  bool can_pay(const Call& call) const {
    if (!setting_.rules.has(Feature::kCountedScriptWork)) return true;
    std::uint64_t expected = call.work;
    if (call.checked.writes()) expected += kPricePerWrite * call.checked.count_keys();
    if (expected <= static_cast<std::uint64_t>(script::hooks::host.work_left)) return true;
    call.work = expected;
    return false;
  }

  void execute(const Call& call, Value& reply) {
    const CommandSpec& spec = call.checked.spec();
    call.work += price_of_keys(call.checked);
    call.checked.for_each_key([&](const Bytes& key, const Use& /*use*/) {
      call.work += setting_.permit.price_of_key(key);
    });
    if (!can_pay(call)) return;
    const std::uint64_t changes = map_.changes();
    const UnixMs awaited =
        spec.writes() ? awaited_by_write(map_, call) : read_at_own_time(map_, call, reply);
    if (awaited != 0) {
      probe<"script meets an overdue key">();
      setting_.trace->script_awaits = awaited;
    } else if (spec.writes()) {
      run_write(map_, call, reply);
    }
    const bool has_changed = map_.changes() != changes;
    call.work += kPricePerWrite * (map_.changes() - changes);
    RequestTrace::Touches& touches = setting_.trace->scripts;
    const bool is_of_all = spec.is_on(Target::kAllKeys);
    touches.reads_all |= is_of_all && !spec.writes();
    writes_all_ |= is_of_all && has_changed;
    call.checked.for_each_key([&](const Bytes& key, const Use& use) {
      touches.reads.insert(key);
      if (has_changed && use.effect != Effect::kReads) writes_.insert(key);
    });
  }

  Keyspace& map_;
  Setting setting_;
  bool is_read_only_;
  std::set<Bytes> writes_;
  bool writes_all_ = false;
  std::uint64_t ordinal_ = 0;
};

bool check_allowed(const Call& call, const Bytes& digest, Value& reply) {
  if (call.setting.is_replay || call.setting.scripts->allows(digest)) return true;
  set_error(reply,
            "ERR this script is not allowed: an operator allows it with `steward scripts --allow " +
                digest + "`, or all scripts with `--allow all`");
  return false;
}

// SHA-1 has collisions. The history names the scripts of one request by their digests, so a digest
// keeps its meaning until the request ends, even if it is not listed and the cache is flushed.
bool check_only_source(const Call& call, const Bytes& digest, const Bytes& source, bool is_cached,
                       Value& reply) {
  const Setting& setting = call.setting;
  if (setting.is_replay || !setting.rules.has(Feature::kPinnedScripts)) return true;
  const auto earlier = setting.trace->sources.find(digest);
  const bool is_second = (earlier != setting.trace->sources.end() && earlier->second != source) ||
                         (!is_cached && setting.scripts->has_other_source(digest, source));
  if (!is_second) return true;
  probe<"second source of a digest refused">();
  set_error(reply, "ERR this script is not allowed, because another script has its SHA-1 digest " +
                       digest + ": an operator chooses one with `steward scripts --allow-file`");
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
  const std::size_t keys = call.checked.count_keys();
  const Savepoint before(map, call);
  // As in a transaction, only the size at the end has to fit into maxmemory.
  const bool is_judged_whole = call.setting.rules.has(Feature::kDrainableStore) &&
                               map.memory().limit > 0 && !map.is_in_transaction();
  if (is_judged_whole) map.begin_transaction();
  ScriptCommands commands(map, call, digest);
  script::Outcome outcome = call.setting.scripts->interpreter().run(
      call.setting.rules, source, std::span(words).first(keys), std::span(words).subspan(keys),
      [&commands](std::vector<Bytes> command, std::uint64_t& work) {
        return commands.run(std::move(command), work);
      },
      call.setting.work_factor);
  if (is_judged_whole && !map.end_transaction(true) && outcome.end != ScriptEnd::kOverLimit) {
    outcome = {ScriptEnd::kOverLimit, ended_by_limit(Bytes(kOutOfMemory)), outcome.work};
  }
  probe<"script executed">();
  call.work += outcome.work;
  from_script(outcome.reply, reply);
  if (outcome.end != ScriptEnd::kNotCompiled && !call.setting.is_replay) {
    call.setting.scripts->keep(digest, source);
  }
  call.setting.trace->script_met_limit = outcome.end == ScriptEnd::kOverLimit;
  if (outcome.end == ScriptEnd::kOverLimit || reply.ByteSizeLong() > call.reply_budget) {
    probe<"script undone by a limit">();
    return before.roll_back();
  }
  commands.add_writes_to_trace();
  if (!before.has_changes()) return;
  call.setting.trace->sources.emplace(digest, source);
  call.setting.trace->source_bytes += source.size();
}

void load_script(const Call& call, Value& reply) {
  const Bytes& source = call.command.args(2);
  const Bytes digest = crypto::sha1_hex(source);
  if (!check_allowed(call, digest, reply)) return;
  if (!check_only_source(call, digest, source, /*is_cached=*/false, reply)) return;
  const script::Outcome outcome =
      call.setting.scripts->interpreter().compile(call.setting.rules, source);
  call.work += outcome.work;
  if (outcome.end != ScriptEnd::kReturned) return set_error(reply, outcome.reply.text);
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

enum class ScriptBy : std::uint8_t { kSource, kDigest };

// If the reply of a script exceeds the call's budget, the script is undone.
template <ScriptBy kGiven>
void run_eval(Keyspace& map, const Call& call, Value& reply) {
  constexpr BytesView kNoScript = "NOSCRIPT No matching script. Please use EVAL.";
  const Bytes& given = call.command.args(1);
  const bool is_named = kGiven == ScriptBy::kDigest;
  const Bytes digest = is_named ? lower_case(given) : crypto::sha1_hex(given);
  if (!ScriptStore::is_digest(digest)) return set_error(reply, kNoScript);
  if (!check_key_count(call.command, reply) || !check_allowed(call, digest, reply)) return;
  if (map.unmoved_bytes() > 0) return call.meet(Limit::kStillMoving, reply);
  if (!call.setting.is_replay) call.setting.scripts->begin_pinning(call.setting.rules);
  const auto source = is_named ? call.setting.scripts->find(digest) : given;
  if (!source) return set_error(reply, kNoScript);
  if (check_only_source(call, digest, *source, is_named, reply)) {
    run_source(map, call, digest, *source, reply);
  }
}

// The history has to be executable without the cache of scripts.
void spell_out_script(Command& command, const RequestTrace& trace) {
  command.set_args(0, "eval");
  command.set_args(1, trace.sources.at(lower_case(command.args(1))));
}

void run_script(Keyspace& /*map*/, const Call& call, Value& reply) {
  const Command& command = call.command;
  const std::string name = lower_case(command.args(1));
  const int operands = command.args_size() - 2;
  call.setting.scripts->begin_pinning(call.setting.rules);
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

// In Redis, this flag does not put a script into @read, so it is added after the categories.
constexpr CommandSpec read_only(CommandSpec spec) {
  spec.flags.add(row::kReadOnly);
  return spec;
}

}  // namespace

namespace row {

constexpr Keys kDeclaredKeys = keys_counted_at(2, kReadsAndUpdates, Target::kKeysOfScript);
constexpr Keys kDeclaredReads = keys_counted_at(2, kReads, Target::kKeysOfScript);

// clang-format off
constexpr CommandSpec kScriptCommands[] = {
  {"eval", -3, run_eval<ScriptBy::kSource>, Feature::kScripts, kOnScripts,
   {kNoScript, kStale, kSkipMonitor, kNoMandatoryKeys}, kDeclaredKeys, kLongReply, Work::kMetered,
   kNoEvent,
   {"2.6.0", "Depends on the script", "Runs a Lua script"}},
  {"evalsha", -3, run_eval<ScriptBy::kDigest>, Feature::kScripts, kOnScripts,
   {kNoScript, kStale, kSkipMonitor, kNoMandatoryKeys}, kDeclaredKeys, kLongReply, Work::kMetered,
   kNoEvent,
   {"2.6.0", "Depends on the script", "Runs a Lua script that is named by its digest"},
   {.rewrite_for_history = spell_out_script}},
  read_only({"eval_ro", -3, run_eval<ScriptBy::kSource>, Feature::kInspectionCommands, kOnScripts,
   {kNoScript, kStale, kSkipMonitor, kNoMandatoryKeys}, kDeclaredReads, kLongReply, Work::kMetered,
   kNoEvent,
   {"7.0.0", "Depends on the script", "Runs a Lua script that may only read"}}),
  read_only({"evalsha_ro", -3, run_eval<ScriptBy::kDigest>, Feature::kInspectionCommands,
   kOnScripts, {kNoScript, kStale, kSkipMonitor, kNoMandatoryKeys}, kDeclaredReads, kLongReply,
   Work::kMetered, kNoEvent,
   {"7.0.0", "Depends on the script", "Runs a Lua script by its digest, and lets it only read"}}),
  {"script", -2, run_script, Feature::kScripts, kOnScripts, {kNoScript},
   on(Target::kNoData), reply_per_argument(384), Work::kMetered, kNoEvent,
   {"2.6.0", "Depends on the script", "Loads scripts, looks for them, or forgets them"},
   {.subcommands = "exists flush kill load"}},
};
// clang-format on

}  // namespace row

CommandGroup script_commands() { return row::kScriptCommands; }

}  // namespace steward::kv
