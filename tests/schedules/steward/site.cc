#include "site.h"

#include <utility>

#include "common/check.h"
#include "protocol/steward/context.h"

namespace steward::schedules::global {
namespace {

constexpr std::uint32_t kWindow = 8;

// A server stores these records only to show them to others.
bool is_proof(std::uint8_t kind) {
  return kind == hierarchy::kGlobalProofRecord || kind == hierarchy::kLocalProofRecord ||
         kind == hierarchy::kNewLocalViewRecord;
}

}  // namespace

Site::Site(SiteId self, const Bounds& bounds, Inputs& inputs)
    : self_(self), bounds_(bounds), inputs_(inputs) {
  start();
}

void Site::start() {
  hierarchy::Options options;
  options.self = {self_, 0};
  options.sites.assign(kSites, kOneServer);
  options.local_window = options.global_window = kWindow;
  options.opens_with_empty_batch = bounds_.has_opening;
  auto core = hierarchy::open_core(options, records(), 0);
  if (!core) throw Violation("A site cannot restart: " + core.error().message + ".");
  core_ = std::move(*core);
  kept_.clear();
  local_view_change_.clear();
  has_constructed_ = was_asked_ = false;
  const std::vector<std::string> before = std::exchange(executed_, {});
  hierarchy::Actions actions;
  core_->start(actions);
  perform(actions);
  if (executed_ != before) throw Violation("A restart changes what a site has executed.");
}

std::vector<Id> Site::take(Id id) {
  const Input& input = inputs_[id];
  was_asked_ |= input.kind == Kind::kReportRequest;
  if (input.kind == Kind::kRestart) {
    start();
  } else {
    queue_.push_back(event_of(input));
  }
  for (; !queue_.empty(); queue_.pop_front()) {
    hierarchy::Actions actions;
    core_->step(std::move(queue_.front()), actions);
    perform(actions);
  }
  remember(id);
  return std::exchange(signed_, {});
}

hierarchy::Event Site::event_of(const Input& input) {
  if (input.event) return *input.event;
  if (input.kind == Kind::kLocalTimeout) return hierarchy::SuspectRepresentative{};
  if (input.kind == Kind::kReportRequest) {
    proto::ServerMessage request;
    hierarchy::set_view(view_, *request.mutable_request_local_state());
    return message_from(self_, request);
  }
  if (core_->progress().is_opening) return hierarchy::Propose{{wire::make_batch({})}};
  const std::string name = batch_name(view_.global, next());
  return hierarchy::Propose{{inputs_.make_batch(input.kind == Kind::kBatch ? name : name + "'")}};
}

void Site::perform(const hierarchy::Actions& actions) {
  core_->check_invariants();
  const hierarchy::ViewPair before = std::exchange(view_, core_->progress().view);
  if (view_ < before) throw Violation("A site returns to an earlier view.");
  if (view_ != before) {
    local_view_change_.clear();
    has_constructed_ = was_asked_ = false;
  }
  for (const agreement::Append& append : actions.appends) {
    disk_[{append.record.sequence, append.record.kind}] = {append.record.data, view_.global};
  }
  for (const hierarchy::Send& one : actions.sends) send(one);
  for (const hierarchy::Sign& one : actions.signs) sign(one);
  for (const agreement::Commit& commit : actions.commits) execute(commit);
}

// Whatever else a server sends to other sites only repeats signed messages, or asks for them.
void Site::send(const hierarchy::Send& send) {
  const proto::ServerMessage& body = send.body;
  if (body.has_local_state()) was_asked_ = false;
  if (body.has_local_state() && !has_constructed_) local_view_change_ = body.SerializeAsString();
  // In local view 0, a late NewLocalView would add little to the late constraints that it holds.
  if (body.has_new_local_view() && view_.local > 0) {
    has_constructed_ = true;
    local_view_change_ = body.SerializeAsString();
    signed_.push_back(inputs_.new_local_view(self_, body));
  } else if (body.has_fetch_payload()) {
    const Bytes& digest = body.fetch_payload().digest();
    proto::ServerMessage answer;
    answer.mutable_payload()->set_sequence(body.fetch_payload().sequence());
    answer.mutable_payload()->set_digest(digest);
    queue_.emplace_back(message_from(send.to.front().site, answer, inputs_.batch(digest)));
  } else if (send.to.front().site == self_) {
    queue_.emplace_back(message_from(self_, body, send.batch));
  }
}

// Among three sites, a Proposal and one Accept prove the order to whoever is shown them.
void Site::sign(const hierarchy::Sign& sign) {
  const hierarchy::SiteWordPtr word = sign_as(self_, sign.body, sign.batch);
  if (const auto id = inputs_.site_message(word)) signed_.push_back(*id);
  if (!sign.body.has_accept()) return;
  const hierarchy::History stored = history();
  const hierarchy::History::Slot* slot = stored.find(sign.sequence);
  if (slot == nullptr || !slot->proposal) {
    throw Violation("A site accepts a Proposal that it has not stored.");
  }
  signed_.push_back(inputs_.ordered(*slot->proposal, *word));
}

void Site::execute(const agreement::Commit& commit) {
  executed_.push_back(inputs_.name_of(commit.batch->digest.str()));
  if (commit.sequence != executed_.size()) throw Violation("A site executes out of order.");
}

// The core keeps each site's first AruMessage and constraint of the present global view, and its
// newest Accept for each open number.
void Site::remember(Id id) {
  const Input& input = inputs_[id];
  if (input.kind == Kind::kAru || input.kind == Kind::kConstraint || input.kind == Kind::kAccept) {
    Id& kept = kept_.try_emplace({input.kind, input.signer, input.sequence}, id).first->second;
    if (inputs_[kept].view < input.view) kept = id;
  }
  std::erase_if(kept_, [this](const auto& entry) {
    const Input& old = inputs_[entry.second];
    return old.kind == Kind::kAccept ? old.sequence <= executed_.size() : old.view < view_.global;
  });
}

Sequence Site::next() const {
  if (core_->room() == 0) return 0;
  return core_->progress().is_opening ? 1 : executed_.size() + kWindow + 1 - core_->room();
}

std::vector<agreement::Record> Site::records() const {
  std::vector<agreement::Record> all;
  all.reserve(disk_.size());
  for (const auto& [place, stored] : disk_) all.push_back({place.first, place.second, stored.data});
  return all;
}

hierarchy::History Site::history() const {
  hierarchy::History stored;
  const bool is_loaded = stored.load(records(), 0);
  STEWARD_CHECK(is_loaded);
  return stored;
}

Summary Site::summary() const {
  const hierarchy::Progress progress = core_->progress();
  Summary summary;
  summary.site = self_;
  summary.view = view_;
  summary.leads = progress.leader_site == self_;
  summary.is_constrained = progress.constrained;
  summary.is_settled = progress.constrained && view_.local + 1 == bounds_.local_views;
  summary.next = next();
  summary.executed = executed_;
  const hierarchy::History stored = history();
  for (const auto& [n, slot] : stored.slots()) {
    if (slot.proposal) summary.proposals[n] = slot.proposal->body.proposal().global_view();
  }
  return summary;
}

// The key leaves out how an executed batch was ordered, and the changes to earlier global views.
std::string Site::key() const {
  const Summary now = summary();
  std::string key;
  const auto add = [&key](auto... numbers) { ((key += std::to_string(numbers) + ","), ...); };
  add(self_, view_.global, view_.local, now.next, now.is_constrained);
  for (const std::string& name : executed_) key += name + ";";
  for (const auto& [place, stored] : disk_) {
    const auto [n, kind] = place;
    const bool is_current = stored.written_in == view_.global && !is_proof(kind);
    if (n == 0 ? !is_current : n <= executed_.size()) continue;
    add(n, kind, stored.data.size());
    key += stored.data;
  }
  key += "|";
  if (now.is_settled && !bounds_.delivers_everything) return key;
  for (const auto& [place, id] : kept_) {
    const Input& kept = inputs_[id];
    if (kept.kind != Kind::kAccept || !history().ordered(kept.sequence)) add(std::uint32_t{id});
  }
  if (!now.is_constrained) key += (was_asked_ ? "?" : "|") + local_view_change_;
  return key;
}

}  // namespace steward::schedules::global
