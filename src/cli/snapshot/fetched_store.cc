#include "cli/snapshot/fetched_store.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "cli/snapshot/scratch_tape.h"
#include "cli/snapshot/snapshot_files.h"
#include "process/output.h"
#include "process/service_setup.h"
#include "server/state/page_keys.h"
#include "service/audit/state_layout.h"
#include "service/store/kv_store.h"
#include "storage/records/tree.h"
#include "wire/restore.pb.h"

namespace steward::cli {
namespace {

// Fills a key-value store during a walk through a state. It throws records::Unreadable.
class StoreBuilder {
 public:
  StoreBuilder(const process::OwnClient& own, std::shared_ptr<ScratchTape> tape)
      : tape_(std::move(tape)),
        store_(
            std::make_unique<kv::KvStore>(process::hash_key(*own.chain.epochs().front()->keys))) {
    store_->set_rules(kNewestRules);
    store_->use_records(Records(records::Tree(new_forest_on(tape_))));
    const std::vector<Records*> all = store_->records_of_state();
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (!kv::KvStore::are_records_of_data(i)) continue;
      const std::size_t tree = own.config().accountability.enabled ? audit::records_of_live(i) : i;
      trees_[state::kRecordsPages + static_cast<PageKey>(tree)] = all[i];
    }
  }

  state::SnapshotWalk::Visitor visitor() {
    return {.page = [this](PageKey key, BytesView content) { add_page(key, content); },
            .record =
                [this](std::uint8_t tree, RecordKey key, std::uint64_t tag, BytesView value) {
                  Records& records = *trees_.at(state::kRecordsPages + tree);
                  records.put(key, value);
                  if (tag != 0) (void)records.set_tag(key, tag);
                },
            .wants = [this](PageKey key) { return wants(key); }};
  }

  Status status() const { return status_ ? tape_->status() : status_; }

  Result<std::unique_ptr<StateMachine>> finish() {
    const bool is_same = std::ranges::all_of(roots_, [this](const auto& root) {
      return trees_.at(root.first)->tree().write().summary() == root.second;
    });
    if (Status written = status(); !written) return written.error();
    if (is_same && store_->load(pages_)) return std::unique_ptr<StateMachine>(std::move(store_));
    return bad_input("this program cannot read the cluster's state: use the servers' release");
  }

 private:
  bool wants(PageKey key) const {
    if (key >= state::kServicePages)
      return kv::KvStore::is_page_of_data(key - state::kServicePages);
    return key == state::kExecutionPage || key == state::kRestorePage || trees_.contains(key);
  }

  void add_page(PageKey key, BytesView content) {
    if (status_) status_ = check_restorable(key, content);
    if (key >= state::kServicePages) pages_[key - state::kServicePages] = content;
    if (trees_.contains(key)) roots_[key] = content;
    wire::RestoreProgress earlier;
    if (key == state::kRestorePage && earlier.ParseFromString(Bytes(content))) {
      store_->adopt_hash_key(earlier.hash_key());
    }
  }

  const std::shared_ptr<ScratchTape> tape_;
  std::unique_ptr<kv::KvStore> store_;
  std::map<PageKey, Records*> trees_;  // by the pages of their roots
  std::map<PageKey, Bytes> roots_;
  std::map<PageKey, Bytes> pages_;  // of the store
  Status status_;
};

Result<std::unique_ptr<StateMachine>> fetch_store_once(const process::OwnClient& own,
                                                       const HeldState::Options& options,
                                                       const std::string& folder) try {
  const auto tape = ScratchTape::create(folder);
  if (!tape) return tape.error();
  const auto held = HeldState::open(own, options);
  if (!held) return held.error();
  process::remark("fetching the state at sequence {}\n", (*held)->certificate().sequence);
  StoreBuilder builder(own, *tape);
  const Status read = (*held)->read(builder.visitor(), [&builder] { return builder.status(); });
  if (!read) return read.error();
  return builder.finish();
} catch (const records::Unreadable& failure) {
  return failure.error;
}

}  // namespace

Result<FetchedStore> FetchedStore::fetch(process::OwnClient own, HeldState::Options options,
                                         const std::string& folder) {
  while (true) {
    auto store = fetch_store_once(own, options, folder);
    if (store) {
      FetchedStore fetched;
      fetched.store_ = *std::move(store);
      return fetched;
    }
    const std::string site = own.config().sites[options.site].name;
    if (!follow_to_next_epoch(own, options.site)) return store.error();
    if (own.config().sites[options.site].name != site) options.trusts_site = false;
  }
}

Result<Bytes> FetchedStore::query(BytesView payload) const try {
  return store_->query(payload);
} catch (const records::Unreadable& failure) {
  return failure.error;
}

}  // namespace steward::cli
