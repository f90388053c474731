// The open connections of each client key, and which of them want a reply. It is thread-safe.
#pragma once

#include <map>
#include <mutex>
#include <set>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "net/links.h"
#include "net/reply_tag.h"
#include "server/step/output.h"
#include "wire/sessions.h"

namespace steward::runtime {

class ClientConnections {
 public:
  void on_open(net::ClientConnectionId connection, const Bytes& key, net::ReplyTag tag) {
    const std::lock_guard lock(mutex_);
    open_.emplace(connection, std::pair(key, tag));
    by_key_[key].emplace(tag, connection);
  }

  void on_closed(net::ClientConnectionId connection) {
    const std::lock_guard lock(mutex_);
    const auto entry = open_.extract(connection);
    if (entry.empty()) return;
    const auto& [key, tag] = entry.mapped();
    Tagged& own = by_key_.at(key);
    own.erase({tag, connection});
    if (own.empty()) by_key_.erase(key);
  }

  // A reply without an origin may concern any process of the key that sends updates.
  std::vector<net::ClientConnectionId> receivers(const Bytes& key, BytesView origin) const {
    const std::lock_guard lock(mutex_);
    std::vector<net::ClientConnectionId> found;
    const auto own = by_key_.find(key);
    if (own == by_key_.end()) return found;
    const auto add = [&found, &all = own->second](net::ReplyTag first, net::ReplyTag last) {
      for (auto one = all.lower_bound({first, 0}); one != all.end() && one->first <= last; ++one) {
        found.push_back(one->second);
      }
    };
    add(net::kEveryReply, net::kEveryReply);
    const net::ReplyTag tag = net::reply_tag_of(origin);
    if (tag != net::kEveryReply) add(tag, tag);
    if (origin.empty()) add(net::kNoReply + 1, ~net::ReplyTag{0});
    return found;
  }

  // `frame` is the encoded message of `answer`.
  void send(const step::ToClient& answer, const Bytes& frame, net::Links& links) const {
    const bool is_droppable = wire::answers_read(answer.message);
    if (answer.connection != 0) return links.send_client(answer.connection, frame, is_droppable);
    for (const auto connection : receivers(answer.client, answer.message.reply().origin())) {
      links.send_client(connection, frame, is_droppable);
    }
  }

 private:
  using Tagged = std::set<std::pair<net::ReplyTag, net::ClientConnectionId>>;

  mutable std::mutex mutex_;  // It guards what follows.
  std::map<Bytes, Tagged> by_key_;
  std::map<net::ClientConnectionId, std::pair<Bytes, net::ReplyTag>> open_;
};

}  // namespace steward::runtime
