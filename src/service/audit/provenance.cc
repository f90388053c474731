#include "service/audit/provenance.h"

#include "wire/limits.h"

namespace steward::audit {

Bytes Provenance::request(Bytes payload, bool update, View view, BytesView user) const {
  Request request;
  request.set_service(std::move(payload));
  request.set_view(view);
  request.set_user(Bytes(user));
  if (update && (!read_.empty() || looked_at_all_)) {
    Cell& cell = *request.add_any_of();
    if (looked_at_all_) cell.add_all_of()->set_records(true);
    for (const auto& [number, digest] : read_) {
      Dependency& dependency = *cell.add_all_of();
      dependency.set_update(number);
      dependency.set_digest(digest);
    }
  }
  return request.SerializeAsString();
}

Result<Bytes> Provenance::result(BytesView encoded, bool goes_on) {
  Response response;
  if (!response.ParseFromArray(encoded.data(), static_cast<int>(encoded.size())) ||
      response.response_case() == Response::RESPONSE_NOT_SET) {
    return bad_input("ERR the service's answer makes no sense");
  }
  if (response.has_error()) return bad_input(response.error());
  // What came with the answer to a write was read after it.
  if (response.has_written() && !goes_on) forget();
  for (const Dependency& dependency : response.read()) {
    if (dependency.records()) {
      looked_at_all_ = true;
    } else {
      read_[dependency.update()] = dependency.digest();
    }
  }
  while (read_.size() >= limits::kMaxDependencies) {
    read_.erase(read_.begin());
    ++dropped_;
  }
  return std::move(*response.mutable_service());
}

}  // namespace steward::audit
