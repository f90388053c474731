#include "service/audit/member_writers.h"

#include "common/probe.h"
#include "common/varint.h"
#include "service/request/key_hash.h"

namespace steward::audit {
namespace {

// The hash needs no secret, because whoever can write one member can write them all.
std::uint8_t group_of_member(BytesView member) {
  return static_cast<std::uint8_t>(kv::hash_of({}, member));
}

}  // namespace

// Each group is its number, its writer, and either 0 or the length of its only member plus 1.
MemberWriters::MemberWriters(BytesView encoded) {
  while (!encoded.empty()) {
    const auto number = static_cast<std::uint8_t>(take_number(encoded));
    Group& group = groups_.emplace_hint(groups_.end(), number, Group())->second;
    group.writer = take_number(encoded);
    if (const std::uint64_t length = take_number(encoded); length > 0) {
      encoded.remove_prefix(group.only_member.emplace(encoded.substr(0, length - 1)).size());
    }
  }
}

Bytes MemberWriters::encode() const {
  Bytes encoded;
  for (const auto& [number, group] : groups_) {
    append_number(encoded, number);
    append_number(encoded, group.writer);
    append_number(encoded, group.only_member ? group.only_member->size() + 1 : 0);
    if (group.only_member) encoded += *group.only_member;
  }
  return encoded;
}

void MemberWriters::add_writers(const MemberUse* use, std::set<Update>& found) const {
  if (use == nullptr || use->reads_whole) {
    for (const auto& [number, group] : groups_) found.insert(group.writer);
    return;
  }
  for (const Bytes& member : use->reads) {
    const auto group = groups_.find(group_of_member(member));
    if (group == groups_.end() || group->second.only_member.value_or(member) != member) continue;
    found.insert(group->second.writer);
  }
  // The new writer of a group stands for the writers of its other members.
  for (const Bytes& member : use->writes) {
    const auto group = groups_.find(group_of_member(member));
    if (group == groups_.end() || group->second.only_member == member) continue;
    found.insert(group->second.writer);
  }
}

void MemberWriters::note(const std::set<Bytes>& members, Update update) {
  probe<"writer of a member noted">();
  for (const Bytes& member : members) {
    Group& group = groups_.try_emplace(group_of_member(member), Group{0, member}).first->second;
    group.writer = update;
    if (group.only_member != member) group.only_member.reset();
  }
}

}  // namespace steward::audit
