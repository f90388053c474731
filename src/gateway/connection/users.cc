#include "gateway/connection/users.h"

#include <utility>

#include "service/audit/account.h"
#include "service/request/kv.pb.h"
#include "wire/limits.h"
#include "wire/schema.h"

namespace steward::gateway {
namespace {

constexpr std::size_t kNameHashes = 1 << 16;
constexpr std::size_t kMostIdleUsers = limits::kMaxUsersPerClient + 1;

std::size_t hash_of_name(const std::string& name) {
  return std::hash<std::string>()(name) % kNameHashes;
}

}  // namespace

std::shared_ptr<audit::Provenance> Users::of(const std::string& name) {
  if (const auto known = users_.find(name); known != users_.end()) return known->second;
  if (users_.size() >= kept_ + kMostIdleUsers / 4) make_room();
  auto user = users_[name] = std::make_shared<audit::Provenance>();
  if (const auto older = given_up_.find(hash_of_name(name)); older != given_up_.end()) {
    user->note(older->second);
  }
  return user;
}

// Nobody is let go while there are no more than servers tell apart.
void Users::make_room() {
  for (const bool with_reads : {false, true}) {
    for (auto it = users_.begin(); it != users_.end() && users_.size() > kMostIdleUsers;) {
      const auto& [name, user] = *it;
      const bool goes = !name.empty() && user.use_count() == 1 && (with_reads || user->empty());
      if (goes && !user->empty()) {
        given_up_[hash_of_name(name)].add(user->summary());
        dropped += user->size();
      }
      it = goes ? users_.erase(it) : std::next(it);
    }
  }
  kept_ = users_.size();
}

// What can be no name counts as none, but is not apart: others may have it, too.
std::shared_ptr<audit::Provenance> Reader::user_called(const std::string& name) {
  if (name.empty() ? users_.unnamed_apart : name == audit::kApartUser) return nullptr;
  return users_.of(audit::is_user_name(name) ? name : "");
}

// Its user has seen it all the same.
void Reader::reset() {
  if (!was_apart_) own_.forget();
}

void Reader::note(const audit::Response& source, const std::string& name) {
  const std::shared_ptr<audit::Provenance> user = user_called(name);
  was_apart_ |= user == nullptr;
  for (audit::Provenance* reads : {&own_, user.get()}) {
    if (reads == nullptr) continue;
    const std::uint64_t dropped = reads->dropped();
    reads->note(source);
    users_.dropped += reads->dropped() - dropped;
  }
}

void Reader::on_request(audit::Request& request, bool update) {
  user_ = user_called(request.user());
  was_apart_ |= user_ == nullptr;
  if (!user_) request.set_user(Bytes(audit::kApartUser));
  if (update) own_.name_in(request, user_.get());
}

void Reader::on_response(audit::Response& response, Moment named, std::size_t commands) {
  const std::shared_ptr<audit::Provenance> user = std::exchange(user_, nullptr);
  // The rest of a round rests on the same reads as its first part.
  const bool goes_on =
      author_.has_write() &&
      wire::count_fields(response.service(), {kv::Response::kValuesFieldNumber}) < commands;
  const bool wrote = response.has_written();
  const std::uint64_t dropped = own_.dropped() + (user ? user->dropped() : 0);
  // Who is apart is one of many to the servers: what he has seen goes from write to write.
  if (wrote && !user && !own_.empty()) *response.add_read() = response.written();
  if (wrote && !goes_on) own_.forget();
  own_.note(response);
  if (user && wrote) user->forget(named);
  for (const std::string& name : author_.other_names()) {
    if (const auto other = user_called(name)) other->note(response);
  }
  // Its own write is one of its user's, of which servers know.
  const auto& read = response.read();
  if (wrote && !read.empty() && read.rbegin()->update() == response.written().update()) {
    response.mutable_read()->RemoveLast();
  }
  if (user) user->note(response);
  users_.dropped += own_.dropped() + (user ? user->dropped() : 0) - dropped;
}

}  // namespace steward::gateway
