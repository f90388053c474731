#include <set>

#include "crypto/password_hash.h"
#include "service/commands/command_table.h"
#include "service/request/watch.h"
#include "service/testing/guarded_store_case.h"

namespace steward::kv {
namespace {

class Permissions : public GuardedStoreTest {
 protected:
  Permissions() {
    run("operator", "MSET secret 1 own:a 1 read:a 1 write:a 1");
    set_rule(true, "gateway", "+@all ~own:* %R~read:* %W~write:* &own:*");
  }

  // A gateway sends no login for the user "default", but always sets this field.
  Response search(const Lines& lines) {
    Request request = request_of_lines(lines);
    request.set_heeds_own_time(true);
    return send("gateway", request);
  }

  std::string unordered(const Request& request) {
    Response response;
    response.ParseFromString(store_.query_from("gateway", request.SerializeAsString()));
    return in_brief(response.values(0));
  }

  // Returns the error.
  std::string delete_rule(bool of_client, const Bytes& name) {
    Request request = editing_rule(of_client, name, "reset");
    auto order = decoded_as<RulesOrder>(request.rules_order());
    order.mutable_edits(0)->set_removes(true);
    request.set_rules_order(order.SerializeAsString());
    const Response response = send("operator", request);
    return response.has_rules() ? "" : response.values(0).error();
  }

  std::string run_as(const Bytes& user, BytesView credential, const std::string& line) {
    Login login;
    login.set_user(user);
    login.set_credential(Bytes(credential));
    Request request = request_of_lines({line});
    request.set_login(login.SerializeAsString());
    return in_brief(send("gateway", request).values(0));
  }
};

TEST_F(Permissions, EveryCommandIsRefusedAtEachOfItsKeys) {
  saved_.save(store_);
  const SavedState before = saved_;
  for (const CommandSpec& spec : commands()) {
    const int words = std::abs(spec.arity) + (spec.keys.last < 0 ? spec.keys.step : 0);
    const int last = spec.keys.last < 0 ? words + spec.keys.last : spec.keys.last;
    for (int key = spec.keys.first; key > 0 && key <= last; key += spec.keys.step) {
      std::string line(spec.name);
      for (int i = 1; i < words; ++i) line += i == key ? " secret" : " own:a";
      EXPECT_EQ(run("gateway", line), "NOPERM") << line;
      EXPECT_EQ(unordered(request_of_lines({line})), "NOPERM") << line;
    }
  }
  saved_.save(store_);
  EXPECT_TRUE(saved_ == before);
  EXPECT_GT(store_.refusals(), 80U);
}

TEST_F(Permissions, ReadingAndWritingAreGrantedSeparately) {
  for (const char* line :
       {"SET read:a 2", "GET write:a", "SET write:a 2 GET", "SET write:a 2 IFEQ 1", "INCR write:a",
        "DELIFEQ write:a 1", "COPY write:a own:b", "RENAME write:a own:b", "RENAME read:a own:b",
        "COPY own:a read:b", "GETEX read:a", "FLUSHALL", "FLUSHDB", "NOTIFYEVENTS KEA",
        "PUBLISH other x"}) {
    EXPECT_EQ(run("gateway", line), "NOPERM") << line;
  }
  EXPECT_EQ(run("gateway", "COPY read:a write:b"), "1");
  EXPECT_EQ(run("gateway", "RENAME own:a write:c"), "OK");
  EXPECT_EQ(run("gateway", "SET write:a 2 XX"), "OK");
  set_rule(true, "gateway", "allchannels");
  EXPECT_EQ(run("gateway", "PUBLISH __keyspace@0__:secret set"), "NOPERM");
}

TEST_F(Permissions, TheLastWordAboutACommandDecides) {
  set_rule(true, "gateway", "-@write +SET -script|flush");
  EXPECT_EQ(run("gateway", "DEL own:a"), "NOPERM");
  EXPECT_EQ(run("gateway", "SET own:a 2"), "OK");
  EXPECT_EQ(run("gateway", "script FLUSH"), "NOPERM");
  EXPECT_EQ(run("gateway", "SCRIPT EXISTS x"), "0");
}

TEST_F(Permissions, SearchesFindAllReadableKeysAndNoOthers) {
  for (int i = 0; i < 1500; ++i) {
    run("operator", "MSET own:" + std::to_string(i) + " 1 other:" + std::to_string(i) + " 1");
  }
  EXPECT_EQ(in_brief(search({"KEYS [^o]*"}).values(0)), "read:a");
  std::multiset<Bytes> found;
  Bytes cursor = "0";
  do {
    const Value reply = search({"SCAN " + cursor + " COUNT 1"}).values(0);
    cursor = reply.array().values(0).bulk();
    for (const Value& key : reply.array().values(1).array().values()) found.insert(key.bulk());
  } while (cursor != "0");
  EXPECT_EQ(found.size(), 1502U);
  EXPECT_EQ(*found.begin(), "own:0");
  EXPECT_EQ(*found.rbegin(), "read:a");
}

TEST_F(Permissions, TheCursorsOfASearchDoNotDependOnHiddenNames) {
  const auto replies_beside = [this](const std::string& prefix) {
    run("operator", "FLUSHALL");
    for (int i = 0; i < 5000; ++i) run("operator", "SET " + prefix + std::to_string(i) + " 1");
    run("operator", "MSET own:a 1 own:b 1 own:c 1");
    Lines scans;
    for (int i = 0; i < 40; ++i) {
      scans.push_back("SCAN " + std::to_string(100 * i) + " MATCH " + Bytes(500, '*'));
    }
    return search(scans).SerializeAsString();
  };
  EXPECT_EQ(replies_beside("one:"), replies_beside("another:"));
}

// Since version 10, hidden keys have a flat price.
TEST_F(Permissions, ASearchEndsEarlyAmongKeysThatAreCostlyToCheck) {
  for (const auto& [version, end] : {std::pair(Rules(9), "c"), std::pair(Rules::newest(), "b")}) {
    store_ = new_store(version);
    set_rule(true, "gateway", "+@all ~*" + Bytes(126, '?') + "b");
    for (int i = 0; i < 100; ++i)
      run("operator", "SET " + Bytes(1000, 'a') + std::to_string(i) + end + " 1");
    EXPECT_NE(search({"SCAN 0 COUNT 1000"}).values(0).array().values(0).bulk(), "0");
  }
}

TEST_F(Permissions, ASenderThatPredatesThemGetsNoFilteredSearch) {
  for (const char* line :
       {"KEYS *", "SCAN 0", "KEYS own*", "KEYS write:*", "SCAN 0 MATCH own:* MATCH *"}) {
    EXPECT_EQ(run("gateway", line), "NOPERM");
    EXPECT_EQ(unordered(request_of_lines({line})), "NOPERM");
  }
  EXPECT_EQ(run("gateway", "EVAL redis.call('set','own:a',2)redis.pcall('keys','*') 0"), "NOPERM");
  Request transaction = request_of_lines({"SET own:a 3", "SCAN 0"});
  transaction.set_atomic(true);
  EXPECT_TRUE(send("gateway", transaction).discarded());
  EXPECT_EQ(run("gateway", "GET own:a"), "1");

  EXPECT_EQ(run("gateway", "KEYS own:*"), "own:a");
  EXPECT_EQ(unordered(request_of_lines({"SCAN 0 MATCH read:?"})), "0 read:a");

  Request of_library = request_of_lines({"KEYS [^o]*"});
  of_library.set_login(key_only_login());
  EXPECT_EQ(unordered(of_library), "read:a");
  set_rule(true, "gateway", "%R~*");
  EXPECT_EQ(run("gateway", "KEYS s*"), "secret");
  set_rule(false, "default", "resetkeys ~own:*");
  EXPECT_EQ(run("operator", "KEYS *"), "NOPERM");
}

TEST_F(Permissions, Version8ExecutesAnOldSendersFilteredSearch) {
  store_ = new_store(Rules(8));
  run("operator", "MSET secret 1 own:a 1");
  set_rule(false, "default", "resetkeys ~own:*");
  EXPECT_EQ(run("gateway", "KEYS *"), "own:a");
}

TEST_F(Permissions, ARefusalUndoesItsTransactionOrScript) {
  Request request = request_of_lines({"SET own:a 2", "GET secret"});
  request.set_atomic(true);
  EXPECT_TRUE(send("gateway", request).discarded());
  EXPECT_EQ(run("gateway", "EVAL redis.call('set','own:a',3)pcall(redis.pcall,'get','secret') 0"),
            "NOPERM");
  EXPECT_EQ(run("gateway", "GET own:a"), "1");
}

TEST_F(Permissions, AGuessedVersionTellsNothingOfAForbiddenKey) {
  Request request = request_of_lines({"GET own:a"});
  request.add_watches(Watch{"secret", read_u64(run("operator", "WATCH secret"), 0)}.encode());
  EXPECT_FALSE(send("operator", request).conflict());
  EXPECT_TRUE(send("gateway", request).conflict());
}

TEST_F(Permissions, ALoginLastsAsLongAsItsPasswordAndNeverWidensTheKeysRule) {
  const Bytes first = *crypto::hash_password("one");
  const Bytes second = *crypto::hash_password("one");
  EXPECT_TRUE(crypto::is_password_of(first, "one"));
  EXPECT_FALSE(crypto::is_password_of(first, "two"));
  set_rule(false, "ann", "on +get ~* #" + first + " #" + second);
  restart();
  EXPECT_EQ(run_as("ann", credential_of(first), "GET own:a"), "1");
  EXPECT_EQ(run_as("ann", credential_of(first), "GET secret"), "NOPERM");
  EXPECT_EQ(run_as("ann", credential_of(first), "DEL own:a"), "NOPERM");
  EXPECT_EQ(run_as("ann", "", "GET own:a"), "NOPERM");
  EXPECT_EQ(run_as("bob", "", "GET own:a"), "NOPERM");
  set_rule(false, "ann", "!" + first);
  EXPECT_EQ(run_as("ann", credential_of(first), "GET own:a"), "NOPERM");
  EXPECT_EQ(run_as("ann", credential_of(second), "GET own:a"), "1");
  set_rule(false, "default", "off");
  EXPECT_EQ(run("gateway", "GET own:a"), "NOAUTH");
}

TEST_F(Permissions, AnImportedHashTakesThePasswordAndNotItsDigest) {
  const crypto::Digest digest = crypto::sha256("one");
  const Bytes hash = *crypto::import_password_digest(digest);
  EXPECT_TRUE(crypto::is_password_of(hash, "one"));
  EXPECT_FALSE(crypto::is_password_of(hash, digest.view()));
  EXPECT_FALSE(crypto::is_imported_from(*crypto::hash_password(digest.view()), digest));
  set_rule(false, "ann", "on +get ~* #" + hash);
  restart();
  EXPECT_EQ(run_as("ann", credential_of(hash), "GET own:a"), "1");
  EXPECT_EQ(run_as("ann", "", "GET own:a"), "NOPERM");
}

TEST_F(Permissions, ImportedRulesNeedVersion9) {
  const Bytes hash = *crypto::import_password_digest({});
  for (const Rules version : {Rules(8), Rules::newest()}) {
    const bool imports = version.has(Feature::kImportedRules);
    store_ = new_store(version);
    for (const Bytes& word : Lines{"#" + hash, "+select|0"}) {
      EXPECT_EQ(send("operator", editing_rule(false, "ann", word)).has_rules(), imports) << word;
    }
    for (const Bytes& word : Lines{"#" + hash + "$sha256", "-select|0", "+get|0"}) {
      EXPECT_FALSE(send("operator", editing_rule(false, "ann", word)).has_rules()) << word;
    }
    set_rule(false, "ann", "on nopass ~* +@all");
    set_rule(false, "default", "off");
    set_rule(true, "gateway", "~own:* +@all");
    const auto replace_users = [this](const Bytes& words) {
      Request request = editing_rule(false, "bob", words);
      auto order = decoded_as<RulesOrder>(request.rules_order());
      order.set_replaces_users(true);
      request.set_rules_order(order.SerializeAsString());
      return send("operator", request).has_rules();
    };
    EXPECT_FALSE(replace_users("what"));
    EXPECT_EQ(run_as("ann", "", "GET own:a"), "nil");
    EXPECT_TRUE(replace_users("on nopass ~* +@all"));
    EXPECT_EQ(run_as("ann", "", "GET own:a"), imports ? "NOPERM" : "nil");
    EXPECT_EQ(run_as("bob", "", "GET own:a"), "nil");
    EXPECT_EQ(run_as("bob", "", "GET secret"), "NOPERM");
    EXPECT_EQ(run("gateway", "GET own:a"), "NOAUTH");
  }
}

TEST_F(Permissions, OnlyAKeyThatMayLogUsersInIsToldOfThem) {
  set_rule(false, "ann", "on nopass");
  const auto shown = [this] {
    Request request;
    request.set_rules_order("");
    return decoded_as<RuleSet>(send("gateway", request).rules());
  };
  EXPECT_EQ(shown().users_size(), 1);
  EXPECT_EQ(shown().clients_size(), 0);
  set_rule(true, "gateway", "-auth");
  EXPECT_EQ(shown().users_size(), 0);
  EXPECT_EQ(describe_rule(shown().own(), true),
            "~own:* %R~read:* %W~write:* resetchannels &own:* +@all -auth");
}

TEST_F(Permissions, ABadOrderChangesNothing) {
  EXPECT_FALSE(send("gateway", editing_rule(true, "gateway", "allkeys")).has_rules());
  for (const std::string word : {"~more", "+@none", "on", "%X~a", "(+get)", ">text", "+", "what"}) {
    EXPECT_FALSE(send("operator", editing_rule(true, "gateway", "~* " + word)).has_rules()) << word;
  }
  EXPECT_FALSE(send("operator", editing_rule(false, "ann", "#abc")).has_rules());
  const std::string costly = "~*" + Bytes(64, '?') + " &*" + Bytes(65, '?');
  EXPECT_FALSE(send("operator", editing_rule(false, "ann", costly)).has_rules());
  EXPECT_EQ(run("gateway", "GET secret"), "NOPERM");
  EXPECT_EQ(store_.signal(wire::Signal::kPermissions), 1U);
}

TEST_F(Permissions, ARuleIsDeletedOnlyIfThatGrantsNothing) {
  for (const char* words :
       {"reset", "reset ~* +@all", "reset &* +@all", "reset ~* &* +@all -get"}) {
    set_rule(true, "gateway", words);
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "acl set --key gateway reset allkeys",
                        delete_rule(true, "gateway"));
  }
  EXPECT_EQ(run("gateway", "GET secret"), "NOPERM");
  set_rule(true, "gateway", "reset allkeys allchannels allcommands");
  EXPECT_EQ(delete_rule(true, "gateway"), "");

  for (const char* words : {"off", "on resetpass", "nopass -get"}) {
    set_rule(false, "default", words);
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "acl set --user default reset on nopass allkeys",
                        delete_rule(false, "default"));
  }
  EXPECT_EQ(run("gateway", "GET secret"), "NOPERM");
  set_rule(false, "default", "reset on nopass allkeys allchannels allcommands");
  EXPECT_EQ(delete_rule(false, "default"), "");
  set_rule(false, "ann", "off");
  EXPECT_EQ(delete_rule(false, "ann"), "");
}

TEST_F(Permissions, Version9DeletesAnyRule) {
  store_ = new_store(Rules(9));
  set_rule(true, "gateway", "reset");
  set_rule(false, "default", "off");
  EXPECT_EQ(delete_rule(true, "gateway") + delete_rule(false, "default"), "");
  EXPECT_EQ(run("gateway", "SET secret 1"), "OK");
}

TEST_F(Permissions, ARestoreSinceVersion10LeavesNoLimitedOwnerWithoutARule) {
  for (const Rules version : {Rules(9), Rules::newest()}) {
    const bool keeps = version.has(Feature::kExplicitRules);
    store_ = new_store(version);
    set_rule(true, "both", "~* +set");
    saved_.save(store_);
    set_rule(true, "both", "reset");
    set_rule(true, "gateway", "~own:* +@all");
    set_rule(false, "default", "-append");
    set_rule(false, "ann", "on nopass ~* +@all");
    restore(saved_, RulesOf::kSnapshot);
    EXPECT_EQ(run("both", "SET a 1"), "OK");
    EXPECT_EQ(run("gateway", "SET a 1"), keeps ? "NOPERM" : "OK");
    EXPECT_EQ(run("operator", "APPEND a 1"), keeps ? "NOPERM" : "2");
    EXPECT_EQ(run_as("ann", "", "GET own:a"), "NOPERM");
  }
}

TEST_F(Permissions, ARestoreIsRefusedIfTheRulesThatStayWouldNotFit) {
  const auto large_table = [](const std::string& prefix) {
    RuleSet rules;
    for (int i = 0; i < 600; ++i) {
      NamedRule& one = *rules.add_clients();
      one.set_name(prefix + std::to_string(i));
      one.mutable_rule()->add_channels(Bytes(1000, 'c'));
    }
    return RuleTable(rules);
  };
  const RuleTable cluster = large_table("a");
  const RulesChoice choice{RulesOf::kSnapshot};
  EXPECT_FALSE(cluster.settle_restore(large_table("b"), choice, Rules::newest()).ok());
  EXPECT_TRUE(cluster.settle_restore(large_table("a"), choice, Rules::newest()).ok());
  EXPECT_TRUE(cluster.settle_restore(large_table("b"), choice, Rules(9)).ok());
}

TEST_F(Permissions, ARestoreAtVersion8BringsRulesOnlyToAClusterWithoutAny) {
  saved_.save(store_);
  set_rule(true, "gateway", "-get");
  restore(saved_, RulesOf::kClusterIfAny);
  EXPECT_EQ(run("gateway", "GET own:a"), "NOPERM");
  store_ = new_store();
  restore(saved_, RulesOf::kClusterIfAny);
  EXPECT_EQ(run("gateway", "GET own:a"), "1");
  EXPECT_EQ(run("gateway", "GET secret"), "NOPERM");
  EXPECT_GT(store_.signal(wire::Signal::kPermissions), 0U);
}

TEST_F(Permissions, AnOwnSnapshotNeedsNoChoiceOnlyIfTheRulesAreNoWider) {
  const auto edited = [](RuleTable table, const Bytes& name, const std::string& words) {
    RulesOrder order;
    order.ParseFromString(editing_rule(name == "gateway", name, words).rules_order());
    order.mutable_edits(0)->set_removes(words == "delete");
    EXPECT_TRUE(table.follow(order, Rules(9)).ok()) << words;
    return table;
  };
  RuleTable snapshot = edited({}, "gateway", "~a:* %R~b &c:* +@read +set -keys");
  snapshot = edited(snapshot, "ann", "on ~* +@all #" + *crypto::hash_password("one"));
  snapshot = edited(snapshot, "default", "off");
  const auto expect = [&](bool is_settled, const Bytes& name, const Lines& edits) {
    for (const std::string& words : edits) {
      const auto kept = edited(snapshot, name, words)
                            .settle_restore(snapshot, {.is_own_snapshot = true}, Rules::newest());
      EXPECT_EQ(kept.ok(), is_settled) << name << " " << words;
    }
  };
  expect(true, "gateway", {"-set", "-get -@hash", "resetkeys %R~a:1*", "resetchannels", "reset"});
  expect(false, "gateway",
         {"delete", "~*", "~a*", "~b", "&d", "+del", "+keys", "+@read -get", "-@all +@read +set"});
  expect(true, "ann", {"delete", "off nopass", "resetpass", "-@all +get"});
  expect(false, "ann", {"nopass", "&*", "#" + *crypto::hash_password("two")});
  expect(false, "default", {"on", "delete"});
  expect(true, "bob", {"off"});
  expect(false, "bob", {"on nopass"});
}

TEST_F(Permissions, Version7KnowsNeitherRulesNorMessages) {
  store_ = new_store(Rules(7));
  send("operator", allowing_all_scripts());
  EXPECT_EQ(send("operator", editing_rule(true, "gateway", "reset")).ByteSizeLong(), 0U);
  EXPECT_EQ(run_as("nobody", "", "SET a 1"), "OK");
  EXPECT_EQ(run("gateway", "EVAL return_redis.pcall('publish').err 0"),
            "ERR Steward does not support the command 'publish'");
  EXPECT_EQ(store_.records_of_state().size(), 5U);
}

}  // namespace
}  // namespace steward::kv
