#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "common/features.h"
#include "common/readable.h"
#include "service/audit/testing/audited_service_case.h"
#include "service/request/shown_key.h"
#include "service/store/footprint.h"

namespace steward::audit {
namespace {

std::string shown_title(const std::vector<Bytes>& command, Rules rules = Rules::newest()) {
  return escape_unreadable(kv::title_of(kv_request({command}), rules));
}

TEST(ShownKeys, AreReadableInEveryScript) {
  for (const std::string key : {"price", "ключ", "мой", "键", "مفتاح", "कुंजी", "열쇠", "clé", "🔑"}) {
    EXPECT_EQ(kv::shown_key(key), "'" + key + "'");
    EXPECT_EQ(shown_title({"set", key, "1"}), "SET " + key);
  }
}

TEST(ShownKeys, HaveNothingThatControlsATerminalOrHides) {
  EXPECT_EQ(kv::shown_key("a\n\x1b[J\x7f"), R"('a\x0a\x1b[J\x7f')");
  EXPECT_EQ(kv::shown_key("\xff\xd0"), R"('\xff\xd0')");
  EXPECT_EQ(kv::shown_key("\u009b"), R"('\xc2\x9b')");
  EXPECT_EQ(kv::shown_key("\u202ea\u202c"), R"('\xe2\x80\xaea\xe2\x80\xac')");
  EXPECT_EQ(kv::shown_key("a\u200bb"), R"('a\xe2\x80\x8bb')");
  EXPECT_EQ(kv::shown_key("e\u0301"), R"('e\xcc\x81')");
  EXPECT_EQ(kv::shown_key(R"(it's\x0a)"), R"('it\'s\\x0a')");
}

TEST(ShownKeys, ALongOneIsCutBetweenCharactersAndMarked) {
  const Bytes start(63, 'k');
  EXPECT_EQ(kv::shown_key(start + "k"), "'" + start + "k'");
  EXPECT_EQ(kv::shown_key(start + "я"), "'" + start + "'... (65 bytes, SHA-256 " +
                                            crypto::sha256(start + "я").hex().substr(0, 16) + ")");
}

TEST(Titles, DifferForDifferentKeys) {
  const Bytes full(64, 'k');
  const std::vector<Bytes> keys = {"",     "''",   " ",        "a",        "a ",         "a b",
                                   "a  b", "a\tb", "a\\x09b",  "a\u00a0b", "?",          "\xfe",
                                   "\xff", full,   full + "1", full + "2", "a (+1 key)", "'a b'"};
  std::set<std::string> titles;
  for (const Bytes& key : keys) titles.insert(shown_title({"DEL", key}));
  EXPECT_EQ(titles.size(), keys.size());
  EXPECT_FALSE(titles.contains(shown_title({"DEL", "a", "b"})));
  EXPECT_EQ(shown_title({"SET", "a  b", "1"}), "SET 'a  b'");
}

TEST(Titles, NameTheFirstKeyAndCountWhatTheyLeaveOut) {
  EXPECT_EQ(shown_title({"MSET", "m1", "1", "m2", "2"}), "MSET m1 (+1 key)");
  EXPECT_EQ(shown_title({"DEL", "a", "b", "c"}), "DEL a (+2 keys)");
  EXPECT_EQ(shown_title({"EVAL", "return 1", "2", "a", "b", "value"}),
            "EVAL 'return 1' a (+1 key)");
  EXPECT_EQ(shown_title({"FLUSHALL"}), "FLUSHALL");
  EXPECT_EQ(shown_title({"no such", "a", "b"}), "'NO SUCH' a");
  EXPECT_EQ(kv::title_of(kv_request({{"GET", "a"}, {"DEL", "b", "c"}}), Rules::newest()),
            "DEL b (+1 key) and 1 more");
}

TEST(Titles, StayAsTheyWereAtVersion9) {
  EXPECT_EQ(shown_title({"set", "ключ", "3"}, Rules(9)), "SET ????????");
  EXPECT_EQ(shown_title({"MSET", Bytes(65, 'k'), "1", "m2", "2"}, Rules(9)),
            "MSET " + Bytes(64, 'k'));
}

class LongTitles : public AuditedServiceTest {
 protected:
  // Each update rests on the one before, and has one of the longest titles.
  void write_chain(Node updates) {
    service_ = make_service(updates);
    const Bytes key(65, '\\');
    for (Node i = 0; i < updates; ++i) run(ann_, {"INCR", key});
  }
};

TEST_F(LongTitles, NeverMakeAnAnswerTooLarge) {
  constexpr Node kUpdates = 46'000;
  write_chain(kUpdates);
  Question question;
  question.set_export_from(0);
  const Answer exported = ask(question).answer();
  EXPECT_LT(exported.ByteSizeLong(), 3U << 20);
  EXPECT_EQ(exported.next(), static_cast<Node>(exported.updates_size()));

  mark(MARK_HONEST_BAD, 0);
  question.set_explain(last_);
  EXPECT_EQ(ask(question).error(),
            "ERR the path has 46000 updates, too many for one answer; to see how it begins, "
            "explain update 2000");
  question.set_explain(2000);
  EXPECT_EQ(ask(question).answer().updates_size(), 2001);
}

}  // namespace
}  // namespace steward::audit
