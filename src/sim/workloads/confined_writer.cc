#include "sim/workloads/confined_writer.h"

#include <string>
#include <utility>

#include "crypto/password_hash.h"
#include "service/access/access_rule.h"
#include "service/commands/script_store.h"
#include "service/exchange/exchange.h"
#include "service/messages/message_log.h"

namespace steward::sim {
namespace {

constexpr std::size_t kDigitsOfSalt = 22;
constexpr std::size_t kDigitsOfHash = 43;

Bytes any_word(Random& random, std::initializer_list<const char*> words) {
  return *(words.begin() + random.below(words.size()));
}

Bytes any_guarded_key(Random& random) { return any_word(random, {"@a0", "@a1", "@b0", "@b1"}); }

void append_words(const CommandWords& words, kv::Request& request) {
  request.add_commands()->mutable_args()->Add(words.begin(), words.end());
}

void draw_patterns(Random& random, kv::RuleEdit& edit) {
  if (random.below(3) == 0) {
    edit.add_words("~*");
  } else {
    edit.add_words("~[^@]*");
    edit.add_words("~%*");  // Only such a plain pattern grants a whole prefix, as a history needs.
    edit.add_words(any_word(random, {"~@a*", "~@a*", "%R~@a*", "~@a0"}));
    edit.add_words(any_word(random, {"~@b*", "%R~@b*", "%W~@b*", "%R~@*"}));
  }
  if (random.below(2) == 0) return edit.add_words("&*");
  for (const char* word : {"&a*", "&b*", "&__key*"}) {
    if (random.below(4) != 0) edit.add_words(word);
  }
}

// All logins have the password whose salt consists of the letter s.
void draw_words(Random& random, kv::RuleEdit& edit) {
  edit.add_words("reset");
  edit.add_words("+@all");
  draw_patterns(random, edit);
  if (random.below(5) == 0) {
    edit.add_words(any_word(random, {"-PUBLISH", "-SUBSCRIBE", "-PSUBSCRIBE"}));
  }
  if (edit.of_client()) return;
  if (random.below(3) == 0) edit.add_words(any_word(random, {"-GET", "-SET", "-GETDEL", "-EVAL"}));
  edit.add_words(random.below(10) == 0 ? "off" : "on");
  if (random.below(2) == 0) return edit.add_words("nopass");
  const Bytes salt(kDigitsOfSalt, random.below(5) == 0 ? 't' : 's');
  edit.add_words("#" + Bytes(kv::kPasswordHashPrefix) + salt + "$" + Bytes(kDigitsOfHash, 'h'));
}

bool can_inspect(const MessageSite& site) {
  return site.env.checker.rules().has(Feature::kInspectionCommands);
}

kv::Request draw_search(Random& random) {
  kv::Request request;
  request.set_login(draw_login(random).SerializeAsString());
  request.set_client_time_ms(random.below(1'000'000));  // It varies the choice.
  const bool is_random = request.client_time_ms() % 3 != 0;
  append_words(is_random ? CommandWords{"RANDOMKEY"} : CommandWords{"KEYS", "@*"}, request);
  return request;
}

// It lists two scripts, or uses them.
kv::Request draw_listed_scripts(Random& random) {
  kv::Request request;
  if (random.below(3) == 0) {
    const auto first = kv::ListedScript::of_source(NaiveStore::kFirstScript);
    const auto second = kv::ListedScript::of_source(NaiveStore::kSecondScript);
    kv::ScriptOrder order;
    order.mutable_allow()->add_digests(first.digest);
    order.mutable_allow()->add_digests(kv::ListedScript{second.digest, first.pin}.encode());
    request.set_script_order(order.SerializeAsString());
    return request;
  }
  for (const char* source : {NaiveStore::kFirstScript, NaiveStore::kSecondScript}) {
    const bool runs = random.below(2) == 0;
    append_words(runs ? CommandWords{"EVAL", source, "0"} : CommandWords{"SCRIPT", "LOAD", source},
                 request);
  }
  if (random.below(2) == 0) append_words({"SCRIPT", "FLUSH"}, request);
  return request;
}

// These are the parts of an order that only `steward acl load` sends.
void draw_import(Random& random, kv::RulesOrder& order) {
  order.set_replaces_users(random.below(2) == 0);
  kv::RuleEdit& edit = *order.mutable_edits(0);
  for (Bytes& word : *edit.mutable_words()) {
    if (word.starts_with('#')) word += crypto::kImportedHashSuffix;
  }
  edit.add_words("+select|0");
}

}  // namespace

kv::Login draw_login(Random& random) {
  kv::Login login;
  login.set_key_only(random.below(3) != 0);
  if (login.key_only()) return login;
  login.set_user(any_word(random, {"alice", "bob"}));
  login.set_credential(Bytes(kDigitsOfSalt, 's'));
  return login;
}

ConfinedWriter::ConfinedWriter(MessageSite site, Random random, bool shrinks_log)
    : site_(std::move(site)), random_(random) {
  kv::Login own;
  own.set_key_only(true);
  preparations_.emplace_back().set_login(own.SerializeAsString());
  append_words({"NOTIFYEVENTS", "KEA"}, preparations_.back());
  kv::ScriptOrder scripts;
  scripts.mutable_allow()->set_all(true);
  preparations_.emplace_back().set_script_order(scripts.SerializeAsString());
  kv::MessagesRequest size;
  size.set_log_bytes(kv::MessageLog::kMinBytes);
  if (shrinks_log) preparations_.emplace_back().set_messages(size.SerializeAsString());
  pause();
}

void ConfinedWriter::pause() {
  is_waiting_ = false;
  const Duration longest = 100ms * std::ssize(site_.env.config.sites);
  site_.env.events.after(random_.between(20ms, longest), [this] { act(); });
}

void ConfinedWriter::act() {
  if (!site_.is_active()) return pause();
  is_waiting_ = true;
  for (const kv::Request& request : std::exchange(preparations_, {})) {
    site_.clients.submit(request.SerializeAsString(), [](const Result<Bytes>& /*result*/) {});
  }
  const std::uint64_t choice = random_.below(8);
  if (choice == 0 && seen_ > 0) return read();
  if (choice == 2 && site_.env.checker.rules().has(Feature::kCompleteSearches) &&
      random_.below(2) == 0) {
    return search_as_old_sender();
  }
  if (choice == 3 && can_inspect(site_) && random_.below(2) == 0) {
    // It is not tracked, because the model of the graph knows no reads of all keys.
    return order_untracked(draw_search(random_));
  }
  if (choice == 4 && site_.env.checker.rules().has(Feature::kPinnedScripts) &&
      random_.below(2) == 0) {
    return order_untracked(draw_listed_scripts(random_));
  }
  submit(choice == 1 ? draw_rule_change() : draw_commands());
}

CommandWords ConfinedWriter::draw_command() {
  const Bytes key = any_guarded_key(random_);
  const Bytes value = std::to_string(random_.below(1'000'000'000));
  const std::uint64_t choice = random_.below(can_inspect(site_) ? 18 : 16);
  if (choice == 16) return {"TOUCH", key};
  if (choice == 17) return {"MEMORY", "USAGE", key};
  if (choice < 3) return {"SET", key, value};
  if (choice < 6) return {"PSETEX", key, std::to_string(1 + random_.below(500)), value};
  if (choice < 8) return {"GET", key};
  if (choice < 10) return {"GETDEL", key};
  return {"PUBLISH", choice == 10 ? "__keyspace@0__:" + key : key.substr(1), value};
}

CommandWords ConfinedWriter::draw_script() {
  CommandWords script{"EVAL", NaiveStore::kScript, "0"};
  if (can_inspect(site_) && random_.below(4) == 0) script[0] = "EVAL_RO";
  if (site_.env.checker.rules().has(Feature::kMessagePack) && random_.below(2) == 0) {
    script[1].insert(0, "local ARGV=cmsgpack.unpack(cmsgpack.pack(ARGV)) ");
  }
  for (std::uint64_t left = 1 + random_.below(3); left > 0; --left) {
    Bytes& line = script.emplace_back();
    for (const Bytes& word : draw_command()) line += word + " ";
  }
  if (random_.below(5) == 0) script.emplace_back("EXCEED");
  return script;
}

kv::Request ConfinedWriter::draw_commands() {
  kv::Request request;
  request.set_login(draw_login(random_).SerializeAsString());
  request.set_atomic(random_.below(3) == 0);
  request.set_client_time_ms(site_.env.clocks.skewed(0, site_.env.events.now()));
  if (random_.below(16) == 0) {
    append_words({"NOTIFYEVENTS", any_word(random_, {"KEA", "KA", "K$", "KExg"})}, request);
  }
  for (std::uint64_t left = 1 + random_.below(4); left > 0; --left) {
    append_words(draw_command(), request);
  }
  if (random_.below(3) == 0) append_words(draw_script(), request);
  return request;
}

kv::Request ConfinedWriter::draw_rule_change() {
  kv::RulesOrder order;
  kv::RuleEdit& edit = *order.add_edits();
  const std::size_t site = random_.below(site_.env.config.sites.size());
  edit.set_of_client(random_.below(3) == 0);
  edit.set_name(edit.of_client() ? site_.env.keys.directory->client_name(site)
                                 : any_word(random_, {"alice", "bob"}));
  // One of several required operators has no rights without its rule.
  edit.set_removes(random_.below(8) == 0 &&
                   !(edit.of_client() && site_.clients.may_need_approval()));
  if (!edit.removes()) draw_words(random_, edit);
  if (site_.env.checker.rules().has(Feature::kImportedRules) && random_.below(3) == 0) {
    draw_import(random_, order);
  }
  kv::Request request;
  request.set_rules_order(order.SerializeAsString());
  return request;
}

void ConfinedWriter::submit(const kv::Request& request) {
  const bool is_tracked = site_.env.config.accountability.enabled;
  Bytes payload = kv::payload_of(request, {true, is_tracked, "confined"}, &provenance_);
  const std::size_t version = site_.order.version();
  site_.clients.order(std::move(payload), [=, this](const client::Completion& done) {
    pause();
    if (!done.result) return;
    if (is_tracked) (void)provenance_.result(*done.result);
    seen_ = done.sequence;
    seen_version_ = version;
  });
}

// A release that predates permissions names no login.
void ConfinedWriter::search_as_old_sender() {
  kv::Request request;
  append_words({"SCAN", "0", "MATCH", any_word(random_, {"@*", "@a*", "@b*"}), "COUNT", "1"},
               request);
  order_untracked(request);
}

void ConfinedWriter::order_untracked(const kv::Request& request) {
  site_.clients.order(request.SerializeAsString(),
                      [this](const client::Completion& /*done*/) { pause(); });
}

void ConfinedWriter::read() {
  const Asker asker{site_.name, draw_login(random_)};
  const CommandWords command{"GET", any_guarded_key(random_)};
  kv::Request request;
  request.set_login(asker.login.SerializeAsString());
  append_words(command, request);
  site_.clients.read(request.SerializeAsString(), seen_, [=, this](const client::Completion& done) {
    pause();
    if (!done.result) return;
    kv::Response response;
    const auto explains = [&](const NaiveRules& rules) {
      return rules.allows(asker, command) != is_refusal_by_rule(response.values(0).error());
    };
    if (!response.ParseFromString(*done.result) || response.values_size() != 1 ||
        !site_.order.ever(explains, seen_version_)) {
      site_.order.violation("permissions: the rules decide otherwise on a read of " + site_.name);
    }
  });
}

}  // namespace steward::sim
