#include "service/audit/outcome.h"

#include <algorithm>
#include <optional>

#include "service/audit/request_form.h"
#include "service/commands/command_table.h"
#include "service/request/claim.h"
#include "service/store/parsed_request.h"
#include "wire/limits.h"

namespace steward::audit {
namespace {

struct Unwrapped {
  Bytes request;
  kv::Response response = {};
  Bytes error = {};  // of the wrapper
};

// A regenerated state is not served by an update, so such a request has only an error.
Unwrapped unwrap_outcome(BytesView payload, BytesView result) {
  const std::optional<Request> wrapped = parse_wrapped(payload, Rules::newest());
  Response outer;
  if (wrapped) outer.ParseFromString(Bytes(result));
  Unwrapped inner{.request = wrapped ? wrapped->service() : Bytes(payload), .error = outer.error()};
  if (!inner.response.ParseFromString(wrapped ? outer.service() : Bytes(result))) {
    inner.response.Clear();
    inner.error = kv::kMalformedRequest;
  }
  return inner;
}

// The claim names only the command. Any other field, such as the sender's clock, could change the
// reply unseen, whereas these three can only prevent it.
bool is_bare_command(const kv::Request& request) {
  if (request.commands_size() != 1) return false;
  kv::Request bare;
  *bare.mutable_commands() = request.commands();
  bare.set_login(request.login());
  bare.set_reserved_bytes(request.reserved_bytes());
  bare.set_can_track(request.can_track());
  return bare.SerializeAsString() == request.SerializeAsString();
}

}  // namespace

Bytes first_error_in(BytesView payload, BytesView result) {
  const Unwrapped outcome = unwrap_outcome(payload, result);
  const auto& values = outcome.response.values();
  const auto failed = std::ranges::find_if(values, &kv::Value::has_error);
  if (failed != values.end()) return failed->error();
  if (outcome.response.conflict()) return "ERR a watched key has changed";
  if (outcome.response.stop() != kv::STOP_NONE)
    return "TRYAGAIN the servers have stopped before its end";
  return outcome.error;
}

Bytes make_claim(BytesView nonce, UnixMs time, BytesView payload, BytesView result) {
  if (result.size() > limits::kMaxClaimBytes) return {};
  const Unwrapped outcome = unwrap_outcome(payload, result);
  const kv::ParsedRequest parsed(outcome.request);
  const kv::Request& request = parsed.request();
  const auto& values = outcome.response.values();
  if (!is_bare_command(request) || values.size() != 1 || values[0].has_error()) {
    return {};
  }
  const kv::CheckedCommand checked = kv::check(request.commands(0));
  if (!checked.is_valid() || !kv::is_provable(checked.spec())) return {};
  const Bytes claim = kv::encode_claim(nonce, time, request.commands(0), values[0]);
  return claim.size() <= limits::kMaxClaimBytes ? claim : Bytes();
}

}  // namespace steward::audit
