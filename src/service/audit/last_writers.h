// Which update wrote each record last, deleted ones included. A deleted one goes, as others come,
// once its deletion is settled (account.h).
// Replicated state: buckets that are pages, and from rules 4 on Records, to which the buckets move
// as those of kv::Keyspace do. An entry that older rules wrote has no name and stands for every
// record with its hash, until one of them is written. From Feature::kWriterBesideValue on, the
// writer of a record that exists is its tag in the service, and has no entry. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "service/audit/legacy/writer_buckets.h"
#include "service/data/keyspace.h"
#include "service/store/touched.h"
#include "steward/state_machine.h"

namespace steward::audit {

class LastWriters {
 public:
  // The last page says who wrote everything at once.
  static constexpr PageKey kPages = WriterBuckets::kPages + 1;
  // A short request can read many collections whole. Beyond so many writers of their members,
  // kAnyUpdate stands for the others.
  static constexpr std::size_t kMostOfMembers = 2048;
  static constexpr Node kAnyUpdate = ~Node{0};

  // A tag is the update's number plus 1, since 0 stands for none.
  static Node writer_with(std::uint64_t tag) { return tag - 1; }
  // A value keeps its tag when a graph is stopped, and the next graph does not know that writer.
  static bool names_writer(std::uint64_t tag, const Account& account) {
    return tag != 0 && !account.is_of_earlier_graph(writer_with(tag));
  }

  void note(const Touched& touched, Node update, const Account& account, kv::Keyspace& keys);
  // Of all these records, each once, ascending. What nobody is known to have written counts as
  // written by the account's past, if there is one.
  std::vector<Node> writers(const std::vector<RecordId>& records, const MemberUses& members,
                            const Account& account, const kv::Keyspace& keys,
                            std::size_t most = kMostOfMembers) const;
  std::vector<Node> writers(const std::vector<RecordId>& records, const MemberUses& members,
                            const Account& account, const Tags& tags, std::size_t most) const;
  // Adds only the writers of members. `found` then has each writer once, ascending.
  void add_member_writers(const std::vector<RecordId>& records, const MemberUses& members,
                          const Account& account, std::vector<Node>& found, std::size_t most) const;
  void forget_members(const RecordId& record, const Account& account);

  // Lets all settled deletions go, so that equal histories give equal pages whenever each was made.
  void settle(const Account& account);

  // Whether no update from `end` on is among those in buckets.
  bool all_before(Node end) const;

  // As in steward::StateMachine.
  PageChanges collect();
  bool load(const std::map<PageKey, Bytes>& pages);
  bool load_changes(const PageChanges& pages);
  void mark_all_changed();
  void use_records(const Records& empty) { present_ = deleted_ = empty; }
  bool uses_records() const { return present_.has_value(); }
  std::vector<Records*> records_of_state() { return {&*present_, &*deleted_}; }
  std::uint64_t unmoved_bytes() const;
  void move_to_records(std::uint64_t bytes);

 private:
  std::optional<Node> writer(const RecordId& record, const Account& account,
                             const Tags& tags) const;
  void note_one(const RecordId& record, std::uint64_t by, const Account& account,
                kv::Keyspace& keys);
  bool may_have_members(const Account& account) const;
  void note_members(const RecordId& record, const std::set<Bytes>& members, Node update);
  void erase_unnamed(std::uint64_t record);
  bool load_page(PageKey page, std::optional<BytesView> encoded);

  bool in_records(std::uint64_t record) const { return present_ && !buckets_.is_occupied(record); }
  std::optional<LastWrite> find(const RecordId& id) const;
  std::optional<LastWrite> find_record(std::uint64_t record, BytesView name) const;
  void put_record(const LastWrite& one, BytesView name = {});
  // Looks at so many deletions from this position on.
  void settle_records(std::uint64_t from, std::uint64_t most, const Account& account);

  WriterBuckets buckets_;
  // Apart, so that settling does not read them all.
  std::optional<Records> present_;
  std::optional<Records> deleted_;
  std::optional<Node> of_all_;  // of each record that no bucket has
  bool of_all_changed_ = false;
};

}  // namespace steward::audit
