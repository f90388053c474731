#include "gateway/commands/selection.h"

#include <utility>

#include "service/audit/views.h"
#include "service/commands/command_table.h"
#include "service/request/reply.h"

namespace steward::gateway {
namespace {

// The message of an error is the reply.
Result<audit::View> view_called(const Shared& shared, BytesView argument) {
  const std::string name = kv::lower_case(argument.substr(0, 64));
  for (const audit::View view : audit::kViews) {
    if (shared.accountability && name == audit::name_of(view)) return view;
  }
  const auto index = kv::parse_integer(argument);
  if (!index) return bad_input(std::string(kv::kNotAnInteger));
  if (!std::in_range<int>(*index)) {
    return bad_input("ERR value is out of range, value must between -2147483648 and 2147483647");
  }
  if (*index < 0 || (*index > 0 && !shared.any_database)) {
    return bad_input("ERR DB index is out of range");
  }
  return audit::VIEW_LIVE;
}

}  // namespace

void run_select(const LocalCall& call) {
  const auto view = view_called(call.shared, call.command.args(1));
  if (!view) {
    note_refused_select(call.shared, call.session, call.command);
    return kv::set_error(call.reply, view.error().message);
  }
  call.session.select(*view);
  kv::set_ok(call.reply);
}

// Many clients send SELECT 0 although their user may not, and they are where they want to be.
void note_refused_select(const Shared& shared, Session& session, const kv::Command& command) {
  if (shared.any_database || command.args_size() < 2) return;
  const auto view = view_called(shared, command.args(1));
  session.lacks_database |= !view || *view != session.view;
}

std::optional<std::string_view> check_selection(const Session& session,
                                                const kv::CommandSpec& spec) {
  if (session.lacks_database &&
      (spec.has_keys() || spec.runs_script() || spec.is_on(kv::Target::kAllKeys))) {
    return "ERR this connection has no database, because its SELECT was refused: use SELECT 0, or "
           "start the gateway with --any-database to treat every database as 0";
  }
  if (session.view != audit::VIEW_LIVE && spec.writes()) {
    return "READONLY this state was regenerated for reading; SELECT 0 to write";
  }
  return std::nullopt;
}

}  // namespace steward::gateway
