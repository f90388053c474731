#include "service/audit/request_form.h"

#include <google/protobuf/io/coded_stream.h>

#include "common/probe.h"
#include "service/request/kv.pb.h"
#include "wire/limits.h"

namespace steward::audit {
namespace {

// These are the encoded tags of the fields 1 to 3 when they hold bytes or a message.
constexpr char kFirstFieldTag = 0x0a;
constexpr char kOrderTag = 0x12;
constexpr char kQuestionTag = 0x1a;

enum class Form { kPlain, kWrapped, kUnclear };

std::optional<BytesView> leading_field(BytesView message) {
  if (!message.starts_with(kFirstFieldTag)) return std::nullopt;
  message.remove_prefix(1);
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(message.data()),
                                            static_cast<int>(message.size()));
  std::uint32_t length = 0;
  if (!in.ReadVarint32(&length)) return std::nullopt;
  return message.substr(static_cast<std::size_t>(in.CurrentPosition()), length);
}

Form form_of(BytesView payload, Rules rules) {
  if (!rules.has(Feature::kChangeableAccountability) || payload.empty() ||
      payload.size() > limits::kMaxUpdateBytes) {
    return Form::kUnclear;
  }
  if (payload.starts_with(kOrderTag) || payload.starts_with(kQuestionTag)) return Form::kWrapped;
  const auto outer = leading_field(payload);
  if (!outer) return Form::kPlain;
  if (outer->empty()) return Form::kUnclear;
  const auto inner = leading_field(*outer);
  return !inner || inner->starts_with(kFirstFieldTag) ? Form::kWrapped : Form::kPlain;
}

}  // namespace

std::optional<Request> parse_wrapped(BytesView payload, Rules rules) {
  const Form form = form_of(payload, rules);
  if (form != Form::kWrapped) return std::nullopt;
  Request request;
  if (!request.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) {
    return std::nullopt;
  }
  probe<"wrapped request reaches a cluster without a graph">();
  return request;
}

Plain plain_form_of(BytesView payload, Rules rules) {
  const Form form = form_of(payload, rules);
  if (form != Form::kPlain) return Plain::kNo;
  kv::Request request;
  if (!request.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) return Plain::kNo;
  return request.can_track() ? Plain::kCanTrack : Plain::kUntracked;
}

Bytes needs_tracking() {
  probe<"plain request is sent back for tracking">();
  kv::Response response;
  response.set_stop(kv::STOP_NEEDS_TRACKING);
  return response.SerializeAsString();
}

Request as_untracked(BytesView payload, std::uint64_t end) {
  probe<"untracked request reaches a cluster with a graph">();
  Request request;
  request.set_service(Bytes(payload));
  request.set_read_before(end);
  request.set_adoptions(1);
  return request;
}

}  // namespace steward::audit
