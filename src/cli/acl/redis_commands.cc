#include "cli/acl/redis_commands.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "common/check.h"
#include "gateway/commands/local_commands.h"
#include "service/access/access_rule.h"
#include "service/commands/command_table.h"
#include "service/request/unsupported.h"

namespace steward::cli {
namespace {

// Redis or Valkey has these commands, in addition to those of kv::is_unsupported().
constexpr std::string_view kFurtherRedisCommands =
    "acl|dryrun acl|genpass client|capa client|import-source client|no-touch clusterscan "
    "commandlog delex digest hexpire hexpireat hexpiretime hgetdel hgetex hpersist hpexpire "
    "hpexpireat hpexpiretime hpttl hsetex httl memory|doctor memory|help memory|malloc-stats "
    "memory|purge memory|stats msetex pfdebug pfselftest pubsub|shardchannels pubsub|shardnumsub "
    "restore-asking script|debug script|help script|show waitaof xackdel xdelex "
    "xgroup|help xinfo|help "
    // Redis 6.2 has these two, and Redis 8.8 the rest.
    "post stralgo "
    "arcount ardel ardelrange arget argetrange argrep arinfo arinsert arlastitems arlen armget "
    "armset arnext arop arring arscan arseek arset hotkeys increx trimslots vadd vcard vdim vemb "
    "vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr vsim xcfgset xidmprecord "
    "xnack";

// Redis 8 has the category @array. The rest is of the modules that its packages include, whose
// commands are like "json.get".
constexpr std::string_view kAbsentCategories =
    "@array @bloom @cms @cuckoo @json @search @tdigest @timeseries @topk";
constexpr std::string_view kModulePrefixes =
    "_ft bf cf cms ft json search tdigest timeseries topk ts";

// Returns the numbers of a word such as "db=0,2", each between commas.
std::optional<std::string> databases_in(const std::string& lower) {
  if (!lower.starts_with("db=")) return std::nullopt;
  const std::string list = "," + lower.substr(3) + ",";
  const bool is_sound = list.find_first_not_of("0123456789,") == std::string::npos &&
                        list.find(",,") == std::string::npos;
  return is_sound ? std::optional(list) : std::nullopt;
}

bool is_absent_command(std::string_view name) {
  return kv::is_unsupported(name) || kv::has_word(kFurtherRedisCommands, name);
}

// The commands of Redis that Steward lacks count too, so that a rule can be copied from Redis.
bool is_known_command(const std::string& name) {
  const auto has_name = [&name](const gateway::LocalCommand& one) { return one.spec.name == name; };
  if (is_absent_command(name) || std::ranges::any_of(gateway::local_commands(), has_name)) {
    return true;
  }
  const std::size_t bar = name.find('|');
  const std::string container = name.substr(0, bar);
  const kv::CommandSpec* spec = gateway::find_any(container);
  if (spec == nullptr) return is_absent_command(container);
  return bar == std::string::npos || kv::has_word(spec->subcommands, name.substr(bar + 1));
}

bool allows_store_command(const kv::AccessRule& rule, std::string_view name) {
  const kv::CommandSpec* spec = kv::find_command(name.substr(0, name.find('|')));
  return spec != nullptr && kv::allows_command(rule, name, spec->categories);
}

struct ExtraCommand {
  std::string_view name;
  bool (*redis_allows)(const kv::AccessRule&);
};

constexpr auto kExtraCommands = std::to_array<ExtraCommand>({
    {"getany", [](const kv::AccessRule& rule) { return allows_store_command(rule, "mget"); }},
    {"delifeq",
     [](const kv::AccessRule& rule) {
       return allows_store_command(rule, "get") && allows_store_command(rule, "del");
     }},
    {"pubsub|help",
     [](const kv::AccessRule& rule) {
       return kv::allows_command(rule, "pubsub|help", {kv::Category::kSlow});
     }},
});

// The command is allowed by its name only if reversing that word would forbid it.
bool exceeds_redis(kv::AccessRule rule, const ExtraCommand& extra) {
  if (extra.redis_allows(rule)) return false;
  const std::string name(extra.name);
  std::ranges::replace(*rule.mutable_commands(), "+" + name, "-" + name);
  return allows_store_command(rule, name);
}

void decide_by_name(kv::AccessRule& rule, char sign, const ExtraCommand& extra) {
  const Status applied = kv::apply_word(rule, sign + std::string(extra.name), false);
  STEWARD_CHECK(applied.ok());
}

}  // namespace

Status check_command_word(BytesView word) {
  const std::string lower = kv::lower_case(word);
  const bool names_command = word.find_first_of("+-") == 0 && word.find('@') != 1;
  if (!names_command || kv::allows_one_database(lower) || is_known_command(lower.substr(1))) {
    return {};
  }
  std::string message = "there is no such command or subcommand: COMMAND LIST shows them";
  if (word.find('|') != BytesView::npos) {
    message += ". A first argument can be allowed only for SELECT, as in +select|0";
  }
  return bad_input(message);
}

bool is_omitted_word(BytesView word) {
  const std::string lower = kv::lower_case(word);
  if (kv::has_word("alldbs resetdbs", lower) || databases_in(lower)) return true;
  if (word.find_first_of("+-") != 0) return false;
  const std::string name = lower.substr(1);
  const std::size_t dot = name.find('.');
  return name == "host:" || kv::has_word(kAbsentCategories, name) ||
         (dot != std::string::npos && kv::has_word(kModulePrefixes, name.substr(0, dot)));
}

// As in Valkey, each of these words replaces the earlier ones.
Status check_databases(const std::vector<BytesView>& words) {
  bool has_first = true;
  for (const BytesView word : words) {
    const std::string lower = kv::lower_case(word);
    if (kv::has_word("alldbs reset resetdbs", lower)) has_first = lower != "resetdbs";
    if (const auto list = databases_in(lower)) has_first = list->find(",0,") != std::string::npos;
  }
  if (has_first) return {};
  return bad_input(
      "db= or resetdbs forbids database 0, which is the only one that Steward has. Write db=0 to "
      "let this user in, and confine it with patterns of keys, such as ~shop:*");
}

bool is_legacy_command_word(BytesView word) {
  const std::string container = kv::lower_case(word.substr(0, word.find('|')));
  return word.find_first_of("+-") == 0 &&
         kv::has_word("eval_ro evalsha_ro memory randomkey touch wait", container.substr(1));
}

void narrow_to_redis(kv::AccessRule& rule) {
  for (const ExtraCommand& extra : kExtraCommands) {
    if (exceeds_redis(rule, extra)) {
      decide_by_name(rule, '-', extra);
      continue;
    }
    // A word that name_extra_commands() has added is not needed in the cluster.
    kv::AccessRule shorter = rule;
    auto& words = *shorter.mutable_commands();
    words.erase(std::remove(words.begin(), words.end(), "+" + std::string(extra.name)),
                words.end());
    if (exceeds_redis(shorter, extra)) rule = shorter;
  }
}

void name_extra_commands(kv::AccessRule& rule) {
  for (const ExtraCommand& extra : kExtraCommands) {
    if (exceeds_redis(rule, extra)) decide_by_name(rule, '+', extra);
  }
}

}  // namespace steward::cli
