// Checks that this build of the key-value service computes what every other build does. A server
// whose state, responses or counted work differed would count as faulty in a cluster of other
// builds.

#include <fmt/format.h>

#include <fstream>
#include <string>
#include <vector>

#include "crypto/sha256.h"
#include "service/testing/new_store.h"
#include "systems/awkward_commands.h"

namespace steward::systems {
namespace {

constexpr int kSteps = 10'000;
constexpr int kStepsPerLine = 500;
constexpr std::string_view kUsage =
    R"(Replays awkward commands and scripts on the key-value service.

  build_replay [FILE]           Compare this build with the recorded digests. The default
                                is tests/systems/replay_digests.txt of its source.
  build_replay --steps VERSION  Print each step under this cluster version, from 8 on.
  build_replay --record         Print the content of FILE. The lines of a released
                                cluster version must not change.
  build_replay --commands       Print the commands, with their words in hexadecimal.
)";

// In earlier versions, a script's numbers depend on the processor and the C library.
std::vector<Rules> portable_versions() {
  std::vector<Rules> versions;
  for (Rules rules = Rules::first_with(Feature::kExactScriptNumbers); rules.is_known();
       rules = Rules(rules.number() + 1)) {
    versions.push_back(rules);
  }
  return versions;
}

class Replay {
 public:
  explicit Replay(Rules rules) : rules_(rules), store_(kv::new_store(rules)) {
    store_.apply_from({"operator", {}, true}, kv::allowing_all_scripts().SerializeAsString());
  }

  // Executes the command in a batch of its own, and returns the encoded response.
  Bytes step(const std::vector<Bytes>& words) {
    const UnixMs now = kStartMs + ++steps_;
    kv::Request request;
    request.set_client_time_ms(now);
    request.set_heeds_own_time(true);
    request.set_reserved_bytes(1 << 20);
    request.set_atomic(steps_ % 8 == 0);
    kv::Command& command = *request.add_commands();
    for (const Bytes& word : words) command.add_args(word);
    store_.begin_batch();
    store_.advance_time({now});
    Bytes response = store_.apply_from({"gateway", {}}, request.SerializeAsString());
    work_ += store_.cost_.work;
    store_.remove_expired();
    responses_ = crypto::sha256_parts({responses_.view(), response});
    digest_state();
    return response;
  }

  // It covers all steps so far, so a difference remains after its key has been overwritten.
  std::string summary() const {
    return fmt::format("version {} step {} state {:.16} responses {:.16} work {}", rules_.number(),
                       steps_, states_.hex(), responses_.hex(), work_);
  }

 private:
  static constexpr UnixMs kStartMs = 1'700'000'000'000;

  void digest_state() {
    Bytes state = states_.str();
    for (const auto& [key, page] : store_.collect()) {
      append_u64(state, key);
      append_framed(state, page.value_or(""));
    }
    for (const Records* records : store_.records_of_state()) state += records->digest();
    states_ = crypto::sha256(state);
  }

  Rules rules_;
  kv::KvStore store_;
  std::uint64_t steps_ = 0;
  std::uint64_t work_ = 0;
  crypto::Digest states_;
  crypto::Digest responses_;
};

std::vector<std::string> summaries() {
  std::vector<std::string> lines;
  for (const Rules rules : portable_versions()) {
    AwkwardCommands commands(rules);
    Replay replay(rules);
    for (int step = 1; step <= kSteps; ++step) {
      replay.step(commands.next());
      if (step % kStepsPerLine == 0) lines.push_back(replay.summary());
    }
  }
  return lines;
}

int compare_with(const std::string& path) {
  std::ifstream file(path);
  if (!file) {
    fmt::print(stderr, "The file {} cannot be read.\n", path);
    return 2;
  }
  std::vector<std::string> lines = summaries();
  lines.emplace_back();  // The file must end here too.
  for (const std::string& computed : lines) {
    std::string recorded;
    std::getline(file, recorded);
    if (computed == recorded) continue;
    fmt::print(stderr,
               "This build differs from the record, so do not mix it with others.\n"
               "  recorded: {}\n  computed: {}\n"
               "To find the step, compare the output of `build_replay --steps VERSION` with that\n"
               "of a build that passes. If you have changed an unreleased cluster version on\n"
               "purpose, run `build_replay --record > {}`.\n",
               recorded, computed, path);
    return 1;
  }
  fmt::print("This build gives the recorded digests for {} commands under {} cluster versions.\n",
             kSteps, portable_versions().size());
  return 0;
}

// The result can be typed into redis-cli.
std::string in_quotes(BytesView bytes) {
  std::string text = "\"";
  for (const char byte : bytes) {
    const bool is_plain = byte >= ' ' && byte <= '~' && byte != '"' && byte != '\\';
    text += is_plain ? std::string(1, byte) : "\\x" + to_hex({&byte, 1});
  }
  return text + '"';
}

void print_steps(Rules rules) {
  AwkwardCommands commands(rules);
  Replay replay(rules);
  for (int step = 1; step <= kSteps; ++step) {
    const std::vector<Bytes> words = commands.next();
    const Bytes response = replay.step(words);
    fmt::print("{}:", replay.summary());
    for (const Bytes& word : words) fmt::print(" {}", in_quotes(word));
    fmt::print(" -> {}\n", in_quotes(response));
  }
}

void print_commands() {
  AwkwardCommands commands(Rules::newest());
  for (int step = 1; step <= kSteps; ++step) {
    for (const Bytes& word : commands.next()) fmt::print("{} ", to_hex(word));
    fmt::print("\n");
  }
}

int run(const std::vector<std::string>& arguments) {
  if (arguments.empty()) return compare_with(STEWARD_REPLAY_DIGESTS);
  const std::string only = arguments.size() == 1 ? arguments.front() : "";
  if (!only.empty() && !only.starts_with('-')) return compare_with(only);
  if (only == "--record") {
    for (const std::string& line : summaries()) fmt::print("{}\n", line);
    return 0;
  }
  if (only == "--commands") {
    print_commands();
    return 0;
  }
  for (const Rules rules : portable_versions()) {
    if (arguments != std::vector<std::string>{"--steps", std::to_string(rules.number())}) continue;
    print_steps(rules);
    return 0;
  }
  fmt::print(only == "--help" ? stdout : stderr, "{}", kUsage);
  return only == "--help" ? 0 : 2;
}

}  // namespace
}  // namespace steward::systems

int main(int argc, char** argv) { return steward::systems::run({argv + 1, argv + argc}); }
