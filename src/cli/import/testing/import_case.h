// A file in memory, and a store in place of a cluster, for the tests of imports.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "cli/import/check.h"
#include "cli/import/comparison.h"
#include "cli/import/copy.h"
#include "cli/import/file_walk.h"
#include "common/wall_clock.h"
#include "gateway/resp.h"
#include "service/testing/new_store.h"

namespace steward::cli::importing {

// Each line is a command as redis-cli takes it.
inline Bytes resp(const std::vector<std::string>& lines) {
  Bytes out;
  for (const std::string& line : lines) {
    const std::vector<Bytes> words = gateway::split_inline(line).value();
    gateway::write_array_header(words.size(), out);
    for (const Bytes& word : words) gateway::write_bulk(word, out);
  }
  return out;
}

inline std::string with_numbers(std::string line, int count) {
  for (int i = 0; i < count; ++i) line += " " + std::to_string(i);
  return line;
}

inline RespReader::Input input_of(Bytes text, std::size_t at_once = SIZE_MAX) {
  return [text = std::move(text), at_once](std::uint64_t offset, std::span<char> buffer) {
    return Result(text.copy(buffer.data(), std::min(buffer.size(), at_once), offset));
  };
}

template <class Outcome>
::testing::AssertionResult fails_with(const Outcome& outcome, BytesView words) {
  if (outcome) return ::testing::AssertionFailure() << "it has succeeded";
  return ::testing::AssertionResult(outcome.error().message.find(words) != Bytes::npos)
         << outcome.error().message;
}

struct TextSource final : Source {
  Bytes text;
  UnixMs time = wall_clock();
  std::uint64_t last_start = 0;
  int resets = 0;  // So many checks find that the count of writes was reset.

  Status walk(const Walk& walk, Findings& findings) override {
    last_start = walk.from;
    return walk_file({"file", input_of(text), {}, time}, walk, findings);
  }
  Result<bool> check_unchanged() override { return resets-- <= 0; }
  Doubts& doubts() override { return doubts_; }
  bool is_verified() const override { return true; }
  UnixMs now() const override { return time; }

 private:
  Doubts doubts_{false};
};

// It answers the newest request first, because a cluster promises no order.
class StoreBackend final : public connect::Backend {
 public:
  enum class Fate { kAnswered, kAnswerLost, kDelayed };

  kv::KvStore store = kv::new_store();
  std::function<Fate(int update)> fate_of = [](int /*update*/) { return Fate::kAnswered; };
  int updates = 0;
  std::vector<Bytes> delayed;  // Their senders were told that the outcome is unknown.

  Bytes execute(const Bytes& update) {
    EXPECT_LE(update.size(), gateway::kMaxRequestCost);
    store.begin_batch();
    return store.apply(update);
  }

  void answer_one() {
    const std::function<void()> answer = std::move(waiting_.back());
    waiting_.pop_back();
    answer();
  }

  void answer_all() {
    while (!waiting_.empty()) answer_one();
  }

  void submit(Bytes payload, bool /*packed*/, Callback done) override {
    waiting_.emplace_back([this, payload = std::move(payload), done = std::move(done)] {
      const Fate fate = fate_of(updates++);
      if (fate == Fate::kAnswered) return done(connect::Answer{1, execute(payload)});
      if (fate == Fate::kAnswerLost) execute(payload);
      if (fate == Fate::kDelayed) delayed.push_back(payload);
      done(Error{ErrorCode::kUnknown, "no answer"});
    });
  }
  void query(Bytes payload, bool /*packed*/, Sequence /*min_sequence*/, Callback done) override {
    waiting_.emplace_back([this, payload = std::move(payload), done = std::move(done)] {
      done(connect::Answer{1, store.query(payload)});
    });
  }
  void await_signal(wire::SignalWait /*wait*/, Callback /*done*/) override { ADD_FAILURE(); }
  bool is_wide() const override { return false; }
  std::vector<std::pair<std::string, std::string>> facts() const override { return {}; }

 private:
  std::deque<std::function<void()>> waiting_;
};

struct ImportRig {
  TextSource source;
  StoreBackend cluster;
  Target target{cluster, [this](bool waits) {
                  if (waits) cluster.answer_one();
                }};

  // Runs a command as another client.
  kv::Value ask(const std::string& line) {
    kv::Request request;
    request.set_client_time_ms(wall_clock());
    const std::vector<Bytes> words = gateway::split_inline(line).value();
    request.add_commands()->mutable_args()->Add(words.begin(), words.end());
    kv::Response response;
    EXPECT_TRUE(response.ParseFromString(cluster.execute(request.SerializeAsString())));
    return response.values(0);
  }

  Result<Tally> copy(const AfterCopy& after_copy = [](const Tally&) { return Status(); }) {
    const auto checked = check_source(source, target);
    return checked ? copy_source(source, target, *checked, after_copy) : checked;
  }

  ::testing::AssertionResult imports() {
    const auto done = copy([this](const Tally& copied) {
      const auto compared = compare_sides(source, target, copied);
      return compared ? Status() : compared.error();
    });
    return done ? ::testing::AssertionSuccess()
                : ::testing::AssertionFailure() << done.error().message;
  }
};

}  // namespace steward::cli::importing
