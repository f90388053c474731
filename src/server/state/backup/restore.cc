#include "server/state/backup/restore.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "server/state/page_keys.h"
#include "storage/records/tree.h"

namespace steward::state {
namespace {

using Progress = wire::RestoreProgress;

constexpr PageKey kServicePageKeys = 1 << 24;
constexpr std::size_t kMaxRestoreNameBytes = 64;  // of an id or a hash key
constexpr int kMostHistories = 1024;              // It is part of Feature::kRestoreIntoEmptyStore.
constexpr const char* kMalformedStep = "the step is malformed";

bool parse_restore_step(BytesView encoded, wire::RestoreStep& step) {
  return step.ParseFromArray(encoded.data(), static_cast<int>(encoded.size())) &&
         step.id().size() <= kMaxRestoreNameBytes &&
         step.end().hash_key().size() <= kMaxRestoreNameBytes;
}

}  // namespace

crypto::Digest fold_page(const crypto::Digest& before, PageKey key, BytesView content) {
  Bytes number;
  append_u32(number, key);
  return crypto::sha256_parts({before.view(), number, page_digest(content).view()});
}

crypto::Digest digest_of_step(wire::RestoreStep step) {
  step.clear_link();
  return crypto::sha256(step.SerializeAsString());
}

Bytes link_to(const crypto::Digest& step, BytesView next) {
  return crypto::sha256_parts({"steward/restore-link", step.view(), next}).str();
}

Bytes Restore::execute(BytesView step, const Sender& sender, std::uint64_t updates, Rules rules) {
  if (!rules.has(Feature::kRestoreIntoEmptyStore)) {
    return execute_in_new_cluster(step, updates, rules);
  }
  wire::RestoreStep parsed;
  const bool is_sound = parse_restore_step(step, parsed);
  const std::uint64_t restores_before = restores();
  const bool only_asks = is_sound && parsed.id().empty() && !parsed.cancels();
  const bool is_linked =
      !sender.acts_alone && sender.is_operator && is_sound && is_approved(parsed);
  const bool steers = sender.acts_alone || only_asks || is_linked;
  if (sender.acts_alone && !only_asks) end_approval();  // It dates from an earlier epoch.
  Failure failure;
  if (steers) failure = is_sound ? follow(parsed, updates, rules) : kMalformedStep;
  if (is_linked && state_.next() == parsed.number() + 1) state_.set_awaited(parsed.link());
  if (restores() != restores_before) state_.set_updates(updates);
  pass(updates);
  Bytes history = parsed.history();
  if (is_sound && parsed.notes_history()) {
    if (history.empty()) {
      history = note_history(sender.key, rules);
    } else {
      name_snapshot(history);
    }
  }
  const bool is_recorded = std::ranges::contains(state_.histories(), history);
  if (is_sound && is_recorded && parsed.taken_ms() > 0 && sender.may_read_everything &&
      rules.has(Feature::kApprovals)) {
    state_.set_snapshot_ms(parsed.taken_ms());
    has_changed_ = true;
  }

  Progress result = report(failure);
  const bool is_repeated = parsed.id() == state_.id() && parsed.number() < state_.next();
  if (!steers && (!is_sound || parsed.cancels() || !is_repeated)) {
    probe<"step of a restore lacks approval">();
    result.set_error("the required operators have not approved this restore");
  }
  if (is_recorded) result.set_history(history);
  if (is_sound && parsed.asks_for_rules() && rules.has(Feature::kChosenRestoreRules)) {
    result.set_cluster_version(rules.number());
    if (built_in_.is_store()) result.set_access_rules(built_in_.access_rules());
  }
  const auto obstacle = why_not_empty(updates + 1);
  result.set_is_empty(!obstacle);
  if (obstacle) {
    result.set_obstacle(*obstacle);
    result.set_is_used(updates + 1 != state_.updates());
    if (result.phase() != Progress::DONE) result.set_phase(Progress::USED);
  }
  return result.SerializeAsString();
}

Bytes Restore::execute_in_new_cluster(BytesView step, std::uint64_t updates, Rules rules) {
  const bool is_unused = updates == state_.updates();
  Failure failure;
  if (is_unused) {
    pass(updates);
    wire::RestoreStep parsed;
    if (!parse_restore_step(step, parsed)) {
      failure = kMalformedStep;
    } else if (state_.phase() != Progress::DONE) {
      failure = take(parsed, rules);
    }
  }
  Progress result = report(failure);
  if (!is_unused && result.phase() != Progress::DONE) result.set_phase(Progress::USED);
  result.set_is_used(!is_unused);
  return result.SerializeAsString();
}

// A stolen key may be among the approvers, so having approved gives a key no power of its own.
bool Restore::is_approved(const wire::RestoreStep& step) const {
  return !state_.approved().empty() && !step.cancels() &&
         link_to(digest_of_step(step), step.link()) ==
             (step.number() == 0 ? state_.approved() : state_.awaited());
}

Status Restore::approve(const Bytes& step, std::uint64_t updates) {
  wire::RestoreStep parsed;
  if (!parse_restore_step(step, parsed)) return bad_input(kMalformedStep);
  if (parsed.cancels()) {
    cancel();
    order_ = "the restore is cancelled";
    return {};
  }
  if (const auto obstacle = why_not_empty(updates)) {
    return bad_input("the cluster is not empty: " + *obstacle);
  }
  if (parsed.link().size() != sizeof(crypto::Digest)) return bad_input(kMalformedStep);
  if (parsed.link() != state_.approved()) cancel();
  state_.set_approved(parsed.link());
  has_changed_ = true;
  order_ = "a restore is approved";
  return {};
}

void Restore::end_approval() {
  has_changed_ = has_changed_ || !state_.approved().empty();
  state_.clear_approved();
  state_.clear_awaited();
}

void Restore::cancel() {
  end_approval();
  if (!is_under_way()) return;
  probe<"restore cancelled">();
  enter(Progress::NEW);
  order_ = "the restore is cancelled";
}

Restore::Failure Restore::follow(const wire::RestoreStep& step, std::uint64_t updates,
                                 Rules rules) {
  if (step.cancels()) cancel();
  // Nobody validates the state, so a stolen key could load one that stops the servers.
  if (operators_needed_ > 1 && !step.id().empty() && !rules.has(Feature::kApprovals)) {
    return "it requires several operators, and so lets no single one load a state. Run `steward "
           "cluster set operators_needed=1` first, and raise that number again afterwards";
  }
  if (why_not_empty(updates)) return {};
  // A store that has been emptied can take the same snapshot again.
  const bool was_emptied = state_.phase() == Progress::DONE && updates != state_.updates();
  if (was_emptied || state_.phase() == Progress::USED) enter(Progress::NEW);
  return take(step, rules);
}

// A failure ends the restore.
Progress Restore::report(const Failure& failure) {
  if (failure) end_approval();
  if (failure && is_under_way()) {
    enter(Progress::NEW);
    order_ = "the restore has failed: " + *failure;
  }
  Progress result = state_;
  result.clear_hash_key();
  result.clear_histories();
  result.clear_takers();
  result.clear_earlier_restores();
  result.set_error(failure.value_or(""));
  result.set_mark(kRestoreMark);
  return result;
}

std::optional<std::string> Restore::why_not_empty(std::uint64_t updates) const {
  if (built_in_.is_store()) return built_in_.why_not_empty();
  if (updates == state_.updates() && restores() == 0) return std::nullopt;
  return "its service has executed updates or was restored, and cannot say whether it is empty";
}

// The key with the most records loses its oldest, so that no key can push out those of another.
// Records of earlier cluster versions come first, and have no key.
void Restore::make_room_for_history() {
  auto& histories = *state_.mutable_histories();
  auto& takers = *state_.mutable_takers();
  if (histories.size() < kMostHistories) return;
  std::map<BytesView, int> counts;
  for (const Bytes& taker : takers) ++counts[taker];
  const auto most =
      std::ranges::max_element(counts, {}, [](const auto& one) { return one.second; });
  const int nameless = histories.size() - takers.size();
  if (most == counts.end() || most->second <= nameless)
    return void(histories.erase(histories.begin()));
  const auto oldest = std::ranges::find(takers, most->first);
  histories.erase(histories.begin() + nameless + (oldest - takers.begin()));
  takers.erase(oldest);
}

Bytes Restore::note_history(BytesView taker, Rules rules) {
  const Pages& all = pages_.pages();
  const Pages table(all.lower_bound(group_of(kTablePages)), all.lower_bound(kRecordsGroup));
  make_room_for_history();
  state_.add_histories(crypto::sha256(encode_groups(table)).str());
  if (rules.has(Feature::kApprovals)) state_.add_takers(Bytes(taker));
  has_changed_ = true;
  return *state_.histories().rbegin();
}

// `history` is a digest of the client table, followed by that of a snapshot. The operator has
// signed both together, so the record of one snapshot cannot vouch for another.
void Restore::name_snapshot(const Bytes& history) {
  constexpr std::size_t kDigestBytes = sizeof(crypto::Digest);
  auto& histories = *state_.mutable_histories();
  const auto noted = std::ranges::find(histories, history.substr(0, kDigestBytes));
  if (history.size() != 2 * kDigestBytes || noted == histories.end()) return;
  *noted = history;
  has_changed_ = true;
}

void Restore::pass(std::uint64_t updates) {
  if (updates != state_.updates()) return;
  state_.set_updates(updates + 1);
  has_changed_ = true;
}

void Restore::abandon_unless_empty(std::uint64_t updates) {
  if ((is_under_way() || !state_.approved().empty()) && why_not_empty(updates)) abandon();
}

void Restore::abandon() {
  end_approval();
  if (!is_under_way()) return;
  probe<"restore ended by a client's update">();
  enter(Progress::USED);
}

// A step that is repeated or out of turn changes nothing. Its result says which one is expected.
Restore::Failure Restore::take(const wire::RestoreStep& step, Rules rules) {
  if (step.id().empty()) return {};
  if (step.id() != state_.id() && step.number() == 0) {
    if (!make_trees()) return "the service has too many collections of records to be restored";
    enter(Progress::UNDER_WAY);
    state_.set_id(step.id());
    order_ = "a restore begins";
  }
  if (!is_under_way() || step.id() != state_.id() || step.number() != state_.next()) return {};
  state_.set_next(step.number() + 1);
  has_changed_ = true;
  for (const wire::RestoreRecord& record : step.records()) {
    if (!put(record)) return "the snapshot has records that this cluster's service cannot have";
  }
  for (const wire::RestorePiece& piece : step.pieces()) {
    if (!put(piece)) return "the snapshot has a page that no service can have";
  }
  return step.has_end() ? finish(step.end(), rules) : Failure();
}

bool Restore::make_trees() {
  const std::size_t own = service_.records_of_state().size();
  if (2 * own + 1 > std::size_t{1} << kGroupBits) return false;
  // The last tree holds the pages, and stays the last.
  while (trees_.size() <= own) {
    trees_.emplace(trees_.end() - (trees_.empty() ? 0 : 1), records::Tree(pages_.forest()));
  }
  return true;
}

void Restore::follow_raise() {
  if (is_under_way() && !make_trees()) abandon();
}

bool Restore::put(const wire::RestoreRecord& record) {
  if (record.tree() >= trees_.size() - 1) return false;
  Records& tree = trees_[record.tree()];
  const RecordKey key{record.position(), record.name()};
  const std::optional<std::size_t> before = record.appends() ? tree.length(key) : 0;
  if (!before || key.name.size() + *before + record.value().size() > Records::kMaxBytes) {
    return false;
  }
  record.appends() ? tree.append(key, record.value()) : tree.put(key, record.value());
  return record.tag() == 0 || tree.set_tag(key, record.tag());
}

// A piece is smaller than an update, and so fits into a record.
bool Restore::put(const wire::RestorePiece& piece) {
  if (piece.page() >= kServicePageKeys) return false;
  Bytes name;
  append_u32(name, piece.page());
  append_u32(name, piece.number());
  trees_.back().put(RecordKey::of(name), piece.content());
  return true;
}

std::map<PageKey, Bytes> Restore::staged_pages() const {
  std::set<Bytes> names;
  trees_.back().scan(0, [&names](RecordKey key) { return names.emplace(key.name).second; });
  std::map<PageKey, Bytes> pages;
  for (const Bytes& name : names) {
    pages[read_u32(name, 0)] += trees_.back().get(RecordKey::of(name)).value_or("");
  }
  return pages;
}

// The last step decides, so no edit of the rules can come between the decision and its effect.
Result<RulesOf> Restore::settle_rules(const wire::RestoreEnd& end,
                                      const std::map<PageKey, Bytes>& pages, Rules rules) const {
  if (!built_in_.is_store() || !rules.has(Feature::kChosenRestoreRules)) {
    return RulesOf::kClusterIfAny;
  }
  RulesChoice choice{.seen_version = end.seen_rules_version()};
  if (end.has_seen_rules_version()) {
    choice.chosen = end.takes_snapshots_rules() ? RulesOf::kSnapshot : RulesOf::kCluster;
  }
  // The id of a restore begins with the digest of its snapshot.
  choice.is_own_snapshot = std::ranges::any_of(state_.histories(), [this](BytesView history) {
    return history.size() > sizeof(crypto::Digest) &&
           state_.id().starts_with(history.substr(sizeof(crypto::Digest)));
  });
  auto kept = built_in_.settle_rules(pages, choice);
  if (!kept) probe<"restore refused for its access rules">();
  if (kept && choice.chosen) probe<"restore keeps the chosen access rules">();
  return kept;
}

Restore::Failure Restore::finish(const wire::RestoreEnd& end, Rules rules) {
  std::map<PageKey, Bytes> pages = staged_pages();
  crypto::Digest digest{};
  for (PageKey tree = 0; tree + 1 < trees_.size(); ++tree) {
    if (trees_[tree].size() == 0) continue;
    digest = fold_page(digest, kRecordsPages + tree, trees_[tree].tree().write().summary());
  }
  for (const auto& [key, content] : pages) digest = fold_page(digest, kServicePages + key, content);
  if (digest.view() != end.digest()) return "what has arrived does not match the snapshot's digest";
  const Result<RulesOf> kept = settle_rules(end, pages, rules);
  if (!kept) return kept.error().message;

  const bool continues = built_in_.is_store() && rules.has(Feature::kRestoreIntoEmptyStore);
  const Bytes lasting = continues ? built_in_.lasting_state() : Bytes();
  const std::string settings = continues ? built_in_.settings() : "";
  pages_.apply(service_.collect(), kServicePages);
  const std::map<PageKey, Bytes> first = pages_.range(kServicePages, 0);
  if (!exchange_state(end.hash_key(), pages)) {
    const bool is_back = exchange_state(state_.hash_key(), first);
    STEWARD_CHECK(is_back);
    return "this cluster's service cannot read the snapshot, which must be of another service";
  }
  PageChanges changes;
  for (const auto& [key, content] : first) changes[key] = std::nullopt;
  for (auto& [key, content] : pages) changes[key] = std::move(content);
  pages_.apply(changes, kServicePages);
  probe<"snapshot restored">();
  if (restores() > 0) probe<"snapshot restored over an earlier one">();
  enter(Progress::DONE);
  end_approval();
  state_.set_hash_key(end.hash_key());
  order_ = "a snapshot is restored";
  if (!continues) return {};
  built_in_.continue_after_restore(lasting, *kept);
  state_.set_replaced_settings(settings);
  state_.set_restored_settings(built_in_.settings());
  return {};
}

// The service's records and the staged ones change places.
bool Restore::exchange_state(BytesView hash_key, const std::map<PageKey, Bytes>& pages) {
  std::size_t number = 0;
  for (Records* own : service_.records_of_state()) {
    records::Tree& staged = trees_.at(number++).tree();
    records::Root root = own->tree().write();
    own->tree().become(staged.write());
    staged.become(std::move(root));
  }
  built_in_.adopt_hash_key(hash_key);
  return service_.load(pages);
}

void Restore::enter(Progress::Phase phase) {
  for (Records& tree : trees_) tree.clear();
  if (phase != Progress::DONE) {
    state_.set_earlier_restores(restores());
    state_.clear_replaced_settings();
    state_.clear_restored_settings();
    state_.clear_id();
    state_.clear_next();
  }
  state_.set_phase(phase);
  has_changed_ = true;
}

std::vector<Records*> Restore::staged() {
  std::vector<Records*> all;
  all.reserve(trees_.size());
  for (Records& tree : trees_) all.push_back(&tree);
  return all;
}

PageChanges Restore::collect() {
  if (!std::exchange(has_changed_, false)) return {};
  return {{0, state_.SerializeAsString()}};
}

Restore::Loaded Restore::load() {
  const Bytes key_before = state_.hash_key();
  const std::uint64_t restores_before = restores();
  const StoredPage* page = find_page(pages_.pages(), kRestorePage);
  has_changed_ = false;
  if (!state_.ParseFromString(page == nullptr ? Bytes() : *page->content) ||
      (is_under_way() && !make_trees())) {
    return Loaded::kMalformed;
  }
  if (is_under_way()) probe<"state loaded during a restore">();
  if (state_.hash_key() == key_before && restores() == restores_before) return Loaded::kContinued;
  built_in_.adopt_hash_key(state_.hash_key());
  return Loaded::kReplaced;
}

}  // namespace steward::state
