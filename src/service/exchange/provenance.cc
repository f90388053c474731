#include "service/exchange/provenance.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <vector>

#include "accountability/graph.h"
#include "wire/limits.h"

namespace steward::audit {
namespace {

constexpr std::size_t kMostNamed = limits::kMaxDependencies - 1;  // beside the records

}  // namespace

Result<Response> parse_response(BytesView encoded) {
  Response response;
  if (!response.ParseFromArray(encoded.data(), static_cast<int>(encoded.size())) ||
      response.response_case() == Response::RESPONSE_NOT_SET) {
    return bad_input("ERR the service's answer makes no sense");
  }
  if (response.has_error()) return bad_input(response.error());
  return response;
}

Bytes ReadTracker::request(Bytes payload, bool update, View view, BytesView user) {
  Request request;
  request.set_service(std::move(payload));
  request.set_view(view);
  request.set_user(Bytes(user));
  on_request(request, update);
  return request.SerializeAsString();
}

Result<Bytes> ReadTracker::result(BytesView encoded, std::optional<Moment> named,
                                  std::size_t commands) {
  Result<Response> response = parse_response(encoded);
  if (!response) return response.error();
  on_response(*response, named.value_or(now()), commands);
  return std::move(*response->mutable_service());
}

void Provenance::on_request(Request& request, bool update) {
  if (update) name_in(request);
}

void Provenance::on_response(Response& response, Moment named, std::size_t /*commands*/) {
  // What came with the answer to a write was read after it.
  if (response.has_written()) forget(named);
  note(response);
}

void Provenance::forget(Moment named) {
  const auto is_named = [named](const auto& one) { return one.second.at <= named; };
  std::erase_if(read_, is_named);
  std::erase_if(choices_, is_named);
  for (std::optional<Broad>* broad : {&records_, &older_}) {
    if (*broad && (*broad)->at <= named) broad->reset();
  }
}

void Provenance::Summary::add(const Summary& other) {
  read_before = std::max(read_before, other.read_before);
  adoptions = std::min(adoptions, other.adoptions);
}

void Provenance::widen(std::optional<Broad>& broad, const Summary& more) {
  if (!broad) broad = Broad();
  broad->of.add(more);
  broad->at = ++now_;
}

void Provenance::note_read(std::uint64_t update, std::uint64_t digest, std::uint64_t adoptions) {
  Read& read = read_.try_emplace(update, Read{0, adoptions, 0}).first->second;
  read = {digest, std::min(read.adoptions, adoptions), ++now_};
}

void Provenance::note_choice(const Response& response) {
  Choice choice;
  for (const Dependency& one : response.read_any()) choice[one.update()] = one.digest();
  std::size_t cells = choice.size();
  for (const auto& [other, read] : choices_) cells *= other == choice ? 1 : other.size();
  if (choice.size() < 2 || cells > accountability::kMaxCells) {
    for (const auto& [update, digest] : choice) note_read(update, digest, response.adoptions());
    return;
  }
  Read& read = choices_.try_emplace(choice, Read{0, response.adoptions(), 0}).first->second;
  read = {0, std::min(read.adoptions, response.adoptions()), ++now_};
}

void Provenance::note(const Response& response) {
  const std::uint64_t adoptions = response.adoptions();
  note_choice(response);
  for (const Dependency& one : response.read()) {
    if (one.records()) {
      widen(records_, {0, adoptions});
    } else {
      note_read(one.update(), one.digest(), adoptions);
    }
  }
  if (response.read_before() > 0) note({response.read_before(), adoptions});
  for (; read_.size() > kMostNamed; read_.erase(read_.begin())) {
    note({read_.begin()->first + 1, read_.begin()->second.adoptions});
    ++dropped_;
  }
}

Provenance::Summary Provenance::summary() const {
  Summary all = older_ ? older_->of : Summary();
  if (records_) all.add({~std::uint64_t{0}, records_->of.adoptions});
  for (const auto& [update, read] : read_) all.add({update + 1, read.adoptions});
  for (const auto& [choice, read] : choices_) all.add({choice.rbegin()->first + 1, read.adoptions});
  return all;
}

void Provenance::name_in(Request& update, const Provenance* other) const {
  name_reads_in(update);
  Choices choices = choices_;
  if (other != nullptr) {
    other->name_reads_in(update);
    choices.insert(other->choices_.begin(), other->choices_.end());
  }
  if (!choices.empty()) name_choices_in(update, choices);
}

// Each cell has all ordinary reads and one writer of each choice.
void Provenance::name_choices_in(Request& update, const Choices& choices) {
  if (update.any_of().empty()) update.add_any_of();
  std::size_t cells = 1;
  for (const auto& [choice, read] : choices) cells *= choice.size();
  const std::size_t in_each =
      static_cast<std::size_t>(update.any_of(0).all_of_size()) + choices.size();
  if (cells > accountability::kMaxCells || cells * in_each > limits::kMaxDependencies) {
    Provenance all;
    for (const auto& [choice, read] : choices) {
      for (const auto& [number, digest] : choice) all.note_read(number, digest, read.adoptions);
    }
    return all.name_reads_in(update);
  }
  for (const auto& [choice, read] : choices) {
    const std::vector<Cell> before(update.any_of().begin(), update.any_of().end());
    update.clear_any_of();
    for (const Cell& cell : before) {
      for (const auto& [number, digest] : choice) {
        Dependency& dependency = *(*update.add_any_of() = cell).add_all_of();
        dependency.set_update(number);
        dependency.set_digest(digest);
      }
    }
  }
}

// What `update` names already stays if not all has room.
void Provenance::name_reads_in(Request& update) const {
  if (read_.empty() && !records_ && !older_) return;
  Cell& cell = update.any_of().empty() ? *update.add_any_of() : *update.mutable_any_of(0);
  std::set<std::uint64_t> named;
  bool has_records = false;
  for (const Dependency& one : cell.all_of()) {
    has_records |= one.records();
    if (!one.records()) named.insert(one.update());
  }
  Summary broad;
  if (update.adoptions() > 0) broad = {update.read_before(), update.adoptions() - 1};
  if (older_) broad.add(older_->of);
  if (records_) broad.add(records_->of);
  if (records_ && !has_records) cell.add_all_of()->set_records(true);
  for (const auto& [number, read] : std::views::reverse(read_)) {
    if (named.size() >= kMostNamed) {
      if (!named.contains(number)) broad.add({number + 1, read.adoptions});
    } else if (named.insert(number).second) {
      Dependency& dependency = *cell.add_all_of();
      dependency.set_update(number);
      dependency.set_digest(read.digest);
    }
  }
  update.set_read_before(broad.read_before);
  update.set_adoptions(broad.adoptions + 1);
}

}  // namespace steward::audit
