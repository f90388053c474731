#include "service/audit/provenance.h"

#include <algorithm>
#include <set>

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

Bytes Provenance::request(Bytes payload, bool update, View view, BytesView user) const {
  Request request;
  request.set_service(std::move(payload));
  request.set_view(view);
  request.set_user(Bytes(user));
  if (update) name_in(request);
  return request.SerializeAsString();
}

Result<Bytes> Provenance::result(BytesView encoded, std::optional<Moment> named) {
  Result<Response> response = parse_response(encoded);
  if (!response) return response.error();
  // What came with the answer to a write was read after it.
  if (response->has_written()) forget(named.value_or(now_));
  note(*response);
  return std::move(*response->mutable_service());
}

void Provenance::forget(Moment named) {
  std::erase_if(read_, [named](const auto& one) { return one.second.at <= named; });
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

void Provenance::note(const Response& response) {
  const std::uint64_t adoptions = response.adoptions();
  for (const Dependency& one : response.read()) {
    if (one.records()) {
      widen(records_, {0, adoptions});
    } else {
      Read& read = read_.try_emplace(one.update(), Read{0, adoptions, 0}).first->second;
      read = {one.digest(), std::min(read.adoptions, adoptions), ++now_};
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
  return all;
}

void Provenance::name_in(Request& update) const {
  if (empty()) return;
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
  for (auto newest = read_.rbegin(); newest != read_.rend(); ++newest) {
    const auto& [number, read] = *newest;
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
