// Drives Client::watch for library_watch_test.py. Each line of its input is a Redis command, or:
//   watch PREFIX [POSITION]   replaces the watch; a change to the value "last" destroys it
//   cancel                    cancels it, and prints its position
//   keep                      keeps it running, so that the next watch does not replace it
//   confirmed                 prints when it was last confirmed, in nanoseconds
//   burst COUNT COMMAND...    sends the command so many times at once, and counts the failures
//   close                     destroys the client, but not the watch
#include <steward/client.h>

#include <future>
#include <iostream>
#include <iterator>
#include <mutex>
#include <optional>
#include <sstream>
#include <utility>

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
    if (words[0] == "burst") return burst(std::stoul(words[1]), {words.begin() + 2, words.end()});
    if (words[0] == "keep") {
      kept_.push_back(std::exchange(watch_, std::nullopt));
      return say("kept");
    }
    if (words[0] == "confirmed" && watch_) {
      return say(std::to_string(watch_->confirmed_at().time_since_epoch().count()));
    }
    if (words[0] == "cancel") {
      watch_->cancel();
      return say("cancelled @" + std::to_string(watch_->position()));
    }
    if (words[0] == "close") {
      client_.reset();
      return say("closed");
    }
    const auto reply = client_->command(words);
    if (reply && !reply->list.empty()) return say(std::to_string(reply->list.size()) + " elements");
    say(reply ? reply->text : in_words(reply.error()));
  }

 private:
  void burst(std::size_t count, const std::vector<std::string>& command) {
    std::vector<std::future<bool>> results(count);
    for (auto& result : results) {
      result = std::async(std::launch::async, [&] { return client_->command(command).ok(); });
    }
    int failures = 0;
    for (auto& result : results) failures += result.get() ? 0 : 1;
    say(std::to_string(failures) + " failed");
  }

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
  std::vector<std::optional<steward::Watch>> kept_;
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
