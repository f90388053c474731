// Accountability at a gateway. Connections with one name are one user, as are those without: a pool
// reads on one and writes on another. So a write names what its connection has read since it last
// wrote, and what its user has. One thread.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "gateway/connection/round_author.h"
#include "service/exchange/provenance.h"

namespace steward::gateway {

// What each user has read and no write has named yet.
class Users {
 public:
  // It is not given up while somebody holds it.
  std::shared_ptr<audit::Provenance> of(const std::string& name);

  bool unnamed_apart = false;  // each connection without a name is a user of its own
  std::uint64_t dropped = 0;   // reads that were not named one by one

 private:
  void make_room();

  std::map<std::string, std::shared_ptr<audit::Provenance>> users_;
  std::size_t kept_ = 0;  // when room was last made
  // Of those for whom there was no room, by a hash of their names.
  std::map<std::size_t, audit::Provenance::Summary> given_up_;
};

// One connection's part: one request at a time.
class Reader final : public audit::ReadTracker {
 public:
  Reader(Users& users, const RoundAuthor& author) : users_(users), author_(author) {}

  Moment now() const override { return user_ ? user_->now() : 0; }

  // The connection has received a message with this source, which counts as a read.
  void note(const audit::Response& source, const std::string& name);

  // A request may fail without a response, and its user cannot be evicted while it is held here.
  void end_round() { user_.reset(); }
  void reset();
  std::size_t size() const { return own_.size(); }

 private:
  void on_request(audit::Request& request, bool update) override;
  void on_response(audit::Response& response, Moment named, std::size_t commands) override;
  std::shared_ptr<audit::Provenance> user_called(const std::string& name);  // null: he is apart

  Users& users_;
  const RoundAuthor& author_;
  bool was_apart_ = false;
  audit::Provenance own_;
  // Of the request under way. Null: it is nobody else's.
  std::shared_ptr<audit::Provenance> user_;
};

}  // namespace steward::gateway
