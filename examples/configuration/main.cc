// Keeps a copy of the strings whose keys begin with "config:", and prints it after each change.
//
// It registers a watch first, then reads the keys, and then applies the changes. The read may
// already include the first changes, so a key can briefly return to an earlier value, but no change
// is missed.
#include <steward/client.h>

#include <condition_variable>
#include <deque>
#include <iostream>
#include <map>
#include <mutex>
#include <string>

namespace {

using steward::KeyChange;
using steward::Result;
using steward::Status;
using Settings = std::map<std::string, std::string>;

constexpr const char* kPrefix = "config:";

// A callback must not block, so it hands the changes to the main thread.
class Inbox {
 public:
  void push(Result<KeyChange> change) {
    const std::scoped_lock lock(mutex_);
    changes_.push_back(std::move(change));
    filled_.notify_one();
  }

  Result<KeyChange> pop() {
    std::unique_lock lock(mutex_);
    filled_.wait(lock, [this] { return !changes_.empty(); });
    Result<KeyChange> change = std::move(changes_.front());
    changes_.pop_front();
    return change;
  }

 private:
  std::mutex mutex_;
  std::condition_variable filled_;
  std::deque<Result<KeyChange>> changes_;
};

// If the key is gone, the watch will report that. A hash or another collection is no setting.
Status read_key(steward::Client& client, const std::string& key, Settings& settings) {
  const auto reply = client.command({"GET", key});
  if (!reply && reply.error().message.starts_with("WRONGTYPE")) {
    settings.erase(key);
    return {};
  }
  if (!reply) return reply.error();
  if (reply->kind == steward::CommandReply::Kind::kText) settings[key] = reply->text;
  return {};
}

Status read_all(steward::Client& client, Settings& settings) {
  const std::string pattern = std::string(kPrefix) + "*";
  std::string cursor = "0";
  do {
    const auto page = client.command({"SCAN", cursor, "MATCH", pattern, "COUNT", "1000"});
    if (!page) return page.error();
    cursor = page->list[0].text;
    for (const steward::CommandReply& key : page->list[1].list) {
      if (Status status = read_key(client, key.text, settings); !status) return status;
    }
  } while (cursor != "0");
  return {};
}

Status apply_change(steward::Client& client, const KeyChange& change, Settings& settings) {
  if (change.kind == KeyChange::Kind::kFlushed) {
    settings.clear();
  } else if (change.kind == KeyChange::Kind::kDeleted) {
    settings.erase(change.key);
  } else if (change.value) {
    settings[change.key] = *change.value;
  } else {
    return read_key(client, change.key, settings);
  }
  return {};
}

void print(const Settings& settings) {
  std::cout << "settings:";
  for (const auto& [key, value] : settings) std::cout << ' ' << key << '=' << value;
  std::cout << std::endl;
}

// Returns why it cannot go on.
steward::Error follow(steward::Client& client) {
  Inbox inbox;  // It outlives the watch.
  const auto watch =
      client.watch(kPrefix, [&inbox](Result<KeyChange> change) { inbox.push(std::move(change)); });
  if (!watch) return watch.error();
  Settings settings;
  Status status = read_all(client, settings);
  while (status) {
    print(settings);
    const Result<KeyChange> change = inbox.pop();
    status = change ? apply_change(client, *change, settings) : change.error();
  }
  return status.error();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) {
    std::cerr << "usage: configuration CLUSTER KEYS CLIENT\n";
    return 1;
  }
  auto client = steward::Client::open({.cluster = argv[1], .keys = argv[2], .name = argv[3]});
  if (!client) {
    std::cerr << client.error().message << '\n';
    return 1;
  }
  while (true) {
    const steward::Error error = follow(*client);
    std::cerr << error.message << '\n';
    // After lost changes or an outage, it begins anew and reads all keys again.
    using enum steward::ErrorCode;
    if (error.code != kNotFound && error.code != kUnavailable) return 1;
  }
}
