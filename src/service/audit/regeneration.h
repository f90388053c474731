// A state without what is tainted, made by executing the permitted updates of the history again
// from the base on. It takes as long as they take, so it is made piece by piece, whenever somebody
// asks or an update is executed; what comes out does not depend on when. Not thread-safe.
#pragma once

#include <memory>
#include <optional>

#include "service/audit/account.h"
#include "service/audit/last_writers.h"
#include "service/audit/paged_log.h"
#include "service/store/kv_store.h"

namespace steward::audit {

// A state of the service, and who wrote what in it.
struct State {
  std::unique_ptr<kv::KvStore> service;
  LastWriters writers;

  State copy() const { return {std::make_unique<kv::KvStore>(*service), writers}; }
  std::vector<Node> writers_of(const std::vector<RecordId>& records, const Account& account,
                               const MemberUses& members = {}) const {
    return writers.writers(records, members, account, service->keys());
  }
  void note(const Touched& touched, Node update, const Account& account) {
    writers.note(touched, update, account, service->keys());
  }
  // A reader who finds a key missing depends on the update that gave it its deadline.
  std::vector<Expired> remove_expired(std::size_t most, const Account& account);
  void mark_all_changed() {
    service->mark_all_changed();
    writers.mark_all_changed();
  }
  void use_records(const Records& empty) {
    service->use_records(empty);
    writers.use_records(empty);
  }
  // The stores that execute the history do not list these among the records of their state.
  Records* records_of_members() const { return &service->keys().nodes().records(); }
  std::uint64_t unmoved_bytes() const { return service->unmoved_bytes() + writers.unmoved_bytes(); }
};

// What is kept of an update for executing it again: a record of the log of payloads.
struct Executed {
  struct Context {
    Rules rules;
    UnixMs time = 0;  // agreed
  };

  Node update = 0;
  std::uint64_t result = 0;  // its short_digest()
  BytesView payload;
  // From Feature::kReplayContext on. An update without one is executed under the oldest rules.
  std::optional<Context> context = {};
  bool read_any_update = false;  // LastWriters::kAnyUpdate was among its writers.

  // How it ends now. What it does that the account lacks is added to `amendments`.
  Bytes apply_to(State& state, const Account& account,
                 std::vector<Amendment>* amendments = nullptr) const;
  Bytes encode() const;
  static std::optional<Executed> decode(BytesView record);
};

class Regeneration {
 public:
  // `base` is the state at `from`, where the payloads of the updates after it begin.
  Regeneration(State base, PagedLog::Place from, View view, Node upto)
      : state_(std::move(base)), place_(from), view_(view), upto_(upto) {}

  // The state is an older one: the updates of `earlier`, which outlives this, come first, but for
  // `omitted` ones, which the view is without.
  void begin_with(const PagedLog& earlier, PagedLog::Place from, std::uint64_t omitted) {
    earlier_ = &earlier;
    earlier_place_ = from;
    excluded_ = omitted;
  }

  // Goes on by at most `steps` updates. `payloads` and the labels before `upto` have only grown.
  void advance(const Account& account, const PagedLog& payloads, std::uint64_t steps);

  bool complete() const { return digest_.has_value(); }
  const State& state() const { return state_; }  // as of `upto`, when complete
  Regenerated report() const;

  // When complete: executes what came since, and gives the state as of now.
  struct Adopted {
    State state;
    std::vector<Amendment> amendments;  // from rules 6 on
  };
  Adopted adopt(const Account& account, const PagedLog& payloads);

 private:
  bool step(const Account& account, const PagedLog& payloads);  // false: there is no more
  void seal();

  State state_;
  PagedLog::Place place_;
  const PagedLog* earlier_ = nullptr;
  PagedLog::Place earlier_place_;
  View view_;
  Node upto_;
  std::optional<crypto::Digest> digest_;
  std::uint64_t executed_ = 0;
  std::uint64_t excluded_ = 0;
  std::uint64_t different_ = 0;
  std::vector<Node> first_different_;
  std::vector<Amendment> amendments_;
};

}  // namespace steward::audit
