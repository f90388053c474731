#include "server/state/client_table.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/check.h"
#include "common/probe.h"
#include "crypto/sha256.h"
#include "wire/limits.h"
#include "wire/state.pb.h"

namespace steward::state {
namespace {

constexpr PageKey kClientsPage = 0;  // what is kept per client
constexpr PageKey kSessionPages = 1024;
constexpr PageKey kPieceStride = 2048;  // from the key of one piece of a page to that of the next

// Results above this size are forgotten first.
constexpr std::size_t kLargeResultBytes = 64 << 10;

PageKey page_of(const Bytes& client, std::uint64_t session) {
  const std::uint64_t spread = client.size() < 8 ? 0 : read_u64(client, 0);
  return static_cast<PageKey>(1 + (spread + session) % kSessionPages);
}

}  // namespace

void ClientTable::Client::count_result(std::uint64_t id) {
  const Session& session = sessions.at(id);
  (session.awaited_until == 0 ? result_bytes : awaited_bytes) += session.result.size();
  if (session.awaited_until == 0) return;
  Awaited& own = awaited[session.owner];
  own.sessions.emplace(session.sequence, id);
  own.bytes += session.result.size();
}

void ClientTable::Client::drop_result(std::uint64_t id) {
  Session& session = sessions.at(id);
  (session.awaited_until == 0 ? result_bytes : awaited_bytes) -= session.result.size();
  if (std::exchange(session.awaited_until, 0) != 0) {
    Awaited& own = awaited.at(session.owner);
    own.sessions.erase({session.sequence, id});
    own.bytes -= session.result.size();
    if (own.sessions.empty()) awaited.erase(session.owner);
  }
  Bytes().swap(session.result);  // A short one would inherit its memory.
}

ClientTable::Verdict ClientTable::judge(const site::UpdateKey& key) const {
  const Session* session = find(key.client, key.session);
  if (session == nullptr) {
    const auto client = clients_.find(key.client);
    const std::uint64_t expired = client == clients_.end() ? 0 : client->second.expired_up_to;
    if (key.session <= expired) return Verdict::kExpired;
    return key.timestamp == 1 ? Verdict::kExecute : Verdict::kGap;
  }
  if (key.timestamp <= session->timestamp) return Verdict::kDuplicate;
  return key.timestamp == session->timestamp + 1 ? Verdict::kExecute : Verdict::kGap;
}

void ClientTable::record(const site::UpdateKey& key, Sequence sequence, std::optional<Bytes> result,
                         BytesView owner, UnixMs awaited_until) {
  STEWARD_CHECK(judge(key) == Verdict::kExecute);
  Client& client = clients_[key.client];
  if (!client.sessions.contains(key.session)) {
    if (client.sessions.size() >= limits_.sessions) {
      expire_oldest(key.client, client, key.session);
    }
    if (client.sessions.empty()) dirty_.insert(kClientsPage);
    pages_[page_of(key.client, key.session)].insert({key.client, key.session});
  }
  Session& session = client.sessions[key.session];
  client.drop_result(key.session);
  const bool is_gone = !result;
  session = {key.timestamp, sequence, std::move(result).value_or(Bytes()), Bytes(owner), is_gone};
  const bool is_large = session.result.size() > limits::kSmallResultBytes;
  if (is_large && client.awaited_bytes <= limits_.awaited_bytes) {
    session.awaited_until = awaited_until;
  }
  client.count_result(key.session);
  if (!owner.empty()) forget_results(key.client, client);
  while (client.result_bytes > limits::kMaxClientResultBytes && client.sessions.size() > 1) {
    expire_oldest(key.client, client, key.session);
  }
  touch(key.client, key.session);
}

void ClientTable::acknowledge(const site::UpdateKey& key, BytesView owner, Sequence last) {
  const auto found = clients_.find(key.client);
  if (found == clients_.end() || found->second.awaited.empty()) return;
  Client& client = found->second;
  if (client.sessions.contains(key.session)) forget_result(key.client, client, key.session);
  for (auto own = client.awaited.find(owner); own != client.awaited.end();
       own = client.awaited.find(owner)) {
    const auto [sequence, id] = *own->second.sessions.begin();
    if (sequence > last) return;
    probe<"acknowledged result is forgotten">();
    forget_result(key.client, client, id);
  }
}

// The last third of the room is for processes that await little, so that those which are busy, or
// have just ended, rarely hold up the others.
bool ClientTable::make_room(const Bytes& name, BytesView owner, UnixMs now) {
  const std::size_t shared_bytes = limits_.awaited_bytes / 3 * 2;
  const auto found = clients_.find(name);
  if (found == clients_.end() || found->second.awaited_bytes <= shared_bytes) return true;
  Client& client = found->second;
  std::vector<std::uint64_t> outdated;
  for (const auto& [process, awaited] : client.awaited) {
    for (const auto& [sequence, id] : awaited.sessions) {
      if (client.sessions.at(id).awaited_until >= now) break;
      outdated.push_back(id);
    }
  }
  for (const std::uint64_t id : outdated) forget_result(name, client, id);
  const auto own = client.awaited.find(owner);
  const bool awaits_much = own != client.awaited.end() && own->second.bytes > shared_bytes / 16;
  return client.awaited_bytes <= (awaits_much ? shared_bytes : limits_.awaited_bytes);
}

bool ClientTable::taken(const site::UpdateKey& key, BytesView owner) const {
  const Session* session = find(key.client, key.session);
  return session != nullptr && !session->owner.empty() && session->owner != owner;
}

void ClientTable::forget_results(const Bytes& name, Client& client) {
  for (const std::size_t above : {kLargeResultBytes, limits::kSmallResultBytes}) {
    if (client.result_bytes <= limits::kMaxClientResultBytes) return;
    std::vector<std::pair<Sequence, std::uint64_t>> by_age;
    for (const auto& [id, session] : client.sessions) {
      if (session.awaited_until != 0 || session.result.size() <= above) continue;
      by_age.emplace_back(session.sequence, id);
    }
    std::sort(by_age.begin(), by_age.end());
    for (const auto& [sequence, id] : by_age) {
      if (client.result_bytes <= limits::kMaxClientResultBytes) return;
      forget_result(name, client, id);
    }
  }
}

void ClientTable::forget_result(const Bytes& name, Client& client, std::uint64_t id) {
  client.drop_result(id);
  client.sessions.at(id).result_gone = true;
  touch(name, id);
}

void ClientTable::expire_oldest(const Bytes& name, Client& client, std::uint64_t kept) {
  auto oldest = client.sessions.end();
  for (auto it = client.sessions.begin(); it != client.sessions.end(); ++it) {
    const bool older =
        oldest == client.sessions.end() || it->second.sequence < oldest->second.sequence;
    if (it->first != kept && older) oldest = it;
  }
  probe<"session expired">();
  client.expired_up_to = std::max(client.expired_up_to, oldest->first);
  client.expired[oldest->first] = {oldest->second.timestamp, oldest->second.sequence};
  if (client.expired.size() > limits::kMaxSessionsPerClient) {
    const auto forgotten = client.expired.begin();
    client.others_executed_by = std::max(client.others_executed_by, forgotten->second.sequence);
    client.expired.erase(forgotten);
  }
  client.drop_result(oldest->first);
  touch(name, oldest->first);
  dirty_.insert(kClientsPage);
  pages_[page_of(name, oldest->first)].erase({name, oldest->first});
  client.sessions.erase(oldest);
}

void ClientTable::touch(const Bytes& client, std::uint64_t session) {
  dirty_.insert(page_of(client, session));
}

const ClientTable::Session* ClientTable::find(const Bytes& client, std::uint64_t session) const {
  const auto found = clients_.find(client);
  if (found == clients_.end()) return nullptr;
  const auto it = found->second.sessions.find(session);
  return it == found->second.sessions.end() ? nullptr : &it->second;
}

Sequence ClientTable::executed_by(const site::UpdateKey& key) const {
  const auto client = clients_.find(key.client);
  if (client == clients_.end()) return 0;
  const auto last = client->second.expired.find(key.session);
  if (last == client->second.expired.end()) return client->second.others_executed_by;
  return key.timestamp <= last->second.timestamp ? last->second.sequence : 0;
}

std::uint64_t ClientTable::next_session(const Bytes& client) const {
  const auto found = clients_.find(client);
  if (found == clients_.end()) return 1;
  // One stray id does not lead all others to the end of the numbers.
  const auto& sessions = found->second.sessions;
  const auto stray = sessions.upper_bound(limits::kMaxClaimedNumber);
  const std::uint64_t highest = stray == sessions.begin() ? 0 : std::prev(stray)->first;
  return std::max(found->second.expired_up_to, highest) + 1;
}

std::size_t ClientTable::sessions() const {
  std::size_t count = 0;
  for (const auto& [name, client] : clients_) count += client.sessions.size();
  return count;
}

void ClientTable::bound_pages() {
  bounds_pages_ = true;
  for (const auto& [key, pieces] : pieces_) dirty_.insert(key);
}

void ClientTable::drop_results() {
  for (auto& [name, client] : clients_) {
    client.result_bytes = client.awaited_bytes = 0;
    client.awaited.clear();
    for (auto& [id, session] : client.sessions) {
      session = {session.timestamp, session.sequence, {}, std::move(session.owner), false};
    }
  }
  for (const auto& [key, pieces] : pieces_) dirty_.insert(key);
}

Bytes ClientTable::encode(PageKey key) {
  wire::ClientTablePage page;
  if (key == kClientsPage) {
    for (const auto& [name, client] : clients_) {
      wire::ClientEntry* entry = page.add_clients();
      entry->set_client(name);
      entry->set_expired_up_to(client.expired_up_to);
    }
  }
  for (const auto& [name, session] : pages_[key]) {
    const Session& state = *find(name, session);
    wire::SessionEntry* entry = page.add_sessions();
    entry->set_client(name);
    entry->set_session(session);
    entry->set_timestamp(state.timestamp);
    entry->set_sequence(state.sequence);
    entry->set_result(state.result);
    entry->set_origin(state.owner);
    entry->set_result_gone(state.result_gone);
    entry->set_awaited_until_ms(state.awaited_until);
  }
  return page.SerializeAsString();
}

PageChanges ClientTable::collect() {
  PageChanges changes;
  for (const PageKey key : std::exchange(dirty_, {})) {
    const Bytes content = encode(key);
    const std::size_t most = bounds_pages_ ? limits_.page_bytes : content.size();
    if (content.size() > most) probe<"page of the client table stored in pieces">();
    PageKey pieces = 0;
    for (std::size_t offset = 0; offset < content.size(); offset += most) {
      changes[key + kPieceStride * pieces++] = content.substr(offset, most);
    }
    const PageKey before = std::max<PageKey>(std::exchange(pieces_[key], pieces), 1);
    for (; pieces < before; ++pieces) changes[key + kPieceStride * pieces] = std::nullopt;
  }
  return changes;
}

bool ClientTable::decode(PageKey key, const Bytes& content, Sequence sequence) {
  wire::ClientTablePage page;
  if (key > kSessionPages || !page.ParseFromString(content)) return false;
  for (const wire::ClientEntry& entry : page.clients()) {
    Client& client = clients_[entry.client()];
    client.expired_up_to = entry.expired_up_to();
    client.others_executed_by = sequence;
  }
  for (const wire::SessionEntry& entry : page.sessions()) {
    if (page_of(entry.client(), entry.session()) != key) return false;
    pages_[key].insert({entry.client(), entry.session()});
    Client& client = clients_[entry.client()];
    client.sessions[entry.session()] = {entry.timestamp(),   entry.sequence(),
                                        entry.result(),      entry.origin(),
                                        entry.result_gone(), entry.awaited_until_ms()};
    client.count_result(entry.session());
  }
  return true;
}

bool ClientTable::load(const std::map<PageKey, Bytes>& pages, Sequence sequence) {
  clients_.clear();
  pages_.clear();
  dirty_.clear();
  pieces_.clear();
  std::map<PageKey, Bytes> joined;
  for (const auto& [key, piece] : pages) {
    if (pieces_[key % kPieceStride]++ != key / kPieceStride) return false;
    joined[key % kPieceStride] += piece;
  }
  return std::ranges::all_of(
      joined, [&](const auto& page) { return decode(page.first, page.second, sequence); });
}

}  // namespace steward::state
