// Drives Client::watch for library_watch_test.py. Each line of its input is a Redis command, or:
//   watch PREFIX [POSITION]   replaces the watch; a change to the value "last" destroys it
//   cancel                    cancels it, and prints its position
//   close                     destroys the client, but not the watch
#include <steward/client.h>

#include <iostream>
#include <iterator>
#include <mutex>
#include <optional>
#include <sstream>

namespace {

using steward::KeyChange;

void say(const std::string& line) { std::cout << line + "\n" << std::flush; }

std::string in_words(const steward::Error& error) {
  if (error.code == steward::ErrorCode::kNotFound) return "kNotFound " + error.message;
  if (error.code == steward::ErrorCode::kPermission) return "kPermission " + error.message;
  return (error.code == steward::ErrorCode::kBadInput ? "kBadInput " : "other ") + error.message;
}

std::string in_words(const KeyChange& change) {
  if (change.kind == KeyChange::Kind::kFlushed) return "flushed";
  if (change.kind == KeyChange::Kind::kDeleted) return "deleted " + change.key;
  return "put " + change.key + " " + change.value.value_or("?");
}

class Driver {
 public:
  explicit Driver(steward::Client client) : client_(std::move(client)) {}

  void run(const std::vector<std::string>& words) {
    if (words[0] == "watch") return watch(words);
    if (words[0] == "cancel") {
      watch_->cancel();
      return say("cancelled @" + std::to_string(watch_->position()));
    }
    if (words[0] == "close") {
      client_.reset();
      return say("closed");
    }
    const auto reply = client_->command(words);
    say(reply ? reply->text : in_words(reply.error()));
  }

 private:
  void watch(const std::vector<std::string>& words) {
    watch_.reset();
    std::optional<std::uint64_t> from;
    if (words.size() > 2) from = std::stoull(words[2]);
    const std::scoped_lock lock(starting_);
    auto made = client_->watch(
        words[1], [this](const auto& change) { take(change); }, from);
    if (!made) return say("refused " + in_words(made.error()));
    watch_.emplace(std::move(*made));
    say("watching @" + std::to_string(watch_->position()));
  }

  void take(const steward::Result<KeyChange>& change) {
    const std::scoped_lock lock(starting_);
    if (!change) return say("ended " + in_words(change.error()));
    if (change->value == "last") watch_.reset();
    say(in_words(*change) + " @" + std::to_string(change->position));
  }

  std::mutex starting_;
  std::optional<steward::Watch> watch_;
  std::optional<steward::Client> client_;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) return 1;
  auto client = steward::Client::open({.cluster = argv[1], .keys = argv[2], .name = argv[3]});
  if (!client) {
    say(client.error().message);
    return 1;
  }
  Driver driver(std::move(*client));
  for (std::string line; std::getline(std::cin, line);) {
    std::istringstream words(line);
    driver.run({std::istream_iterator<std::string>(words), std::istream_iterator<std::string>()});
  }
}
