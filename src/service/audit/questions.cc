#include "service/audit/questions.h"

#include <algorithm>

#include "accountability/explanation.h"
#include "service/audit/regeneration.h"
#include "service/store/footprint.h"
#include "wire/limits.h"

namespace steward::audit {
namespace {

constexpr std::size_t kMostMarks = 1000;
constexpr int kMostListed = 2000;
constexpr int kMostAmended = 200'000;
constexpr int kMostExported = 20'000;
constexpr std::size_t kMostExportedDependencies = 200'000;
// Only titles of Feature::kFaithfulTitles can reach this limit within kMostExported updates.
constexpr std::size_t kMostExportedTitleBytes = 2'300'000;

// Words for updates that are asked about in their order.
class Titles {
 public:
  Titles(const PagedLog& payloads, Rules rules)
      : payloads_(payloads), rules_(rules), place_(payloads.begin()) {}

  Bytes of(Node update) {
    seek(update);
    while (true) {
      PagedLog::Place next = place_;
      const auto record = payloads_.next(next);
      if (!record) return {};
      const Executed one = *Executed::decode(*record);
      if (one.update > update) return {};
      place_ = next;
      if (one.update == update) return kv::title_of(one.payload, rules_);
    }
  }

 private:
  // To the last page that begins with it or an earlier one, if that is further on.
  void seek(Node update) {
    PageKey first = place_.page;
    PageKey end = payloads_.end().page + 1;
    while (first + 1 < end) {
      const PageKey middle = first + (end - first) / 2;
      PagedLog::Place place{middle, 0};
      const auto record = payloads_.next(place);
      (record && Executed::decode(*record)->update <= update ? first : end) = middle;
    }
    if (first > place_.page) place_ = {first, 0};
  }

  const PagedLog& payloads_;
  const Rules rules_;
  PagedLog::Place place_;
};

// Puts updates into an answer, in their order.
class Listing {
 public:
  Listing(const Account& account, const PagedLog& payloads, Answer& out)
      : account_(account), titles_(payloads, account.rules()), out_(out) {}

  UpdateInfo& add(Node node) {
    const accountability::NodeView view = account_.graph().at(node);
    UpdateInfo& info = *out_.add_updates();
    info.set_update(node);
    const Label label = account_.labels().label(node);
    info.set_label(static_cast<UpdateLabel>(label));
    if (label == Label::kSuspect || label == Label::kExposed) explain(view, info);
    if (view.is_gate()) {
      info.set_gate(true);
      return info;
    }
    const auto [client, is_new] = clients_.emplace(view.client, clients_.size());
    if (is_new) out_.add_clients(account_.clients()[view.client]);
    info.set_client(static_cast<std::uint32_t>(client->second));
    info.set_title(titles_.of(node));
    return info;
  }

 private:
  void explain(const accountability::NodeView& view, UpdateInfo& info) const {
    const accountability::Classification& labels = account_.labels();
    if (rests_on_affected(labels, view)) {
      if (const auto worst = worst_dependency(labels, view)) info.set_because(*worst);
    } else if (const auto earlier = labels.had_seen_by(view.node)) {
      info.set_had_seen(*earlier);
    }
  }

  const Account& account_;
  Titles titles_;
  Answer& out_;
  std::map<Client, std::size_t> clients_;
};

void list_affected(Node from, const Account& account, Listing& listing, Answer& out) {
  for (Node node = std::max(from, account.graph().horizon()); node < account.graph().end();
       ++node) {
    if (account.labels().label(node) == Label::kNotAffected) continue;
    if (out.updates_size() == kMostListed) return out.set_next(node);
    listing.add(node);
  }
}

void export_all(Node from, const Account& account, Listing& listing, Answer& out) {
  std::size_t dependencies = 0;
  std::size_t title_bytes = 0;
  for (Node node = std::max(from, account.graph().horizon()); node < account.graph().end();
       ++node) {
    if (out.updates_size() == kMostExported || dependencies > kMostExportedDependencies ||
        title_bytes > kMostExportedTitleBytes) {
      return out.set_next(node);
    }
    UpdateInfo& info = listing.add(node);
    title_bytes += info.title().size();
    for (const accountability::Cell& cell : account.graph().at(node).cells()) {
      ExportedCell& exported = *info.add_cells();
      for (const Node dependency : cell) exported.add_all_of(dependency);
      dependencies += cell.size();
    }
  }
  for (auto newest = account.amended().rbegin(); newest != account.amended().rend(); ++newest) {
    const auto& [update, more] = *newest;
    for (const Node writer : more) {
      if (out.amended_size() == kMostAmended) return;
      out.add_amended(update);
      out.add_amended_by(writer);
    }
  }
}

// From a corrupt update to this one.
void explain(Node node, const Account& account, Listing& listing, Response& response) {
  std::vector<Node> path = accountability::taint_path(account.labels(), node);
  if (path.empty()) path.push_back(node);
  for (auto it = path.rbegin(); it != path.rend(); ++it) listing.add(*it);
  if (response.ByteSizeLong() <= limits::kMaxResultBytes) return;
  response.set_error("ERR the path has " + std::to_string(path.size()) +
                     " updates, too many for one answer; to see how it begins, explain update " +
                     std::to_string(*(path.rbegin() + kMostListed)));
}

void tell_start(const Account& account, Overview& out) {
  out.set_start_epoch(account.start().epoch);
  out.set_start(account.start().update);
}

}  // namespace

Overview overview(const Account& account, Node base) {
  Overview out;
  const accountability::Counts& counts = account.labels().counts();
  out.set_updates(account.updates());
  out.set_end(account.graph().end());
  out.set_suspect(counts.suspect);
  out.set_corrupt(counts.corrupt);
  out.set_exposed(counts.exposed);
  out.set_follows_exposure(account.rules().has(Feature::kExposure));
  out.set_base(base);
  tell_start(account, out);
  out.set_first(account.graph().horizon());
  out.set_unbounded(account.labels().unbounded());
  for (GraphMark& mark : account.marks()) {
    if (out.marks_size() == int{kMostMarks}) break;
    *out.add_marks() = std::move(mark);
  }
  return out;
}

void answer(const Question& question, const Account& account, const PagedLog& payloads,
            Response& response) {
  Answer& out = *response.mutable_answer();
  // An export has many answers, and the graph may be stopped and started between two of them.
  if (account.start().epoch > 0) tell_start(account, *out.mutable_overview());
  Listing listing(account, payloads, out);
  switch (question.question_case()) {
    case Question::kAffectedFrom:
      return list_affected(question.affected_from(), account, listing, out);
    case Question::kExplain:
      if (question.explain() >= account.graph().end()) {
        response.set_error("ERR there is no update " + std::to_string(question.explain()));
      } else if (account.is_of_earlier_graph(question.explain())) {
        response.set_error("ERR update " + std::to_string(question.explain()) +
                           " is unknown: this graph begins with update " +
                           std::to_string(account.start().update));
      } else if (question.explain() < account.graph().horizon()) {
        response.set_error("ERR update " + std::to_string(question.explain()) +
                           " is forgotten; the first that is held is " +
                           std::to_string(account.graph().horizon()));
      } else {
        explain(question.explain(), account, listing, response);
      }
      return;
    case Question::kExportFrom:
      return export_all(question.export_from(), account, listing, out);
    case Question::kOverview:  // is answered by whoever knows the base
    case Question::QUESTION_NOT_SET:
      response.set_error("ERR the question is missing");
  }
}

}  // namespace steward::audit
