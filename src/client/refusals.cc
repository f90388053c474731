#include "client/refusals.h"

#include <functional>
#include <utility>

namespace steward::client {

Error unknown_outcome(const std::string& why) {
  return {ErrorCode::kUnknown, why + ": it may have been executed, or may be yet"};
}

// An update was not executed in its session if that is another's, or has executed nothing since the
// update was signed. A read may be executed twice.
void Refusals::add(ServerIndex from, const wire::Reply& reply, const Context& context) {
  const bool never = reply.has_executed_by() && reply.executed_by() <= context.seen;
  const bool gone = !context.taken && reply.outcome() == wire::OUTCOME_RESULT_GONE;
  said_[from] = {((never || context.taken) && !context.has_answered) || context.is_read,
                 context.has_answered || gone, reply.next_session()};
}

bool Refusals::allow_another_session(const Trust& trust) const {
  return trust.include_correct(servers_where(said_, std::mem_fn(&Refusal::repeatable)));
}

bool Refusals::are_from_all(const Trust& trust) const {
  for (ServerIndex one = 0; one < trust.servers(); ++one) {
    if (trust.answers(one) && !contains(one)) return false;
  }
  return true;
}

// All refusals but one may be false, and that one may have only just arrived. Servers that could
// still settle the update therefore get one whole period.
bool Refusals::end_period(const Trust& trust) {
  if (!trust.include_correct(servers())) return false;
  ServerList helpful;
  for (ServerIndex one = 0; one < trust.servers(); ++one) {
    // An executor that reports an execution may have sent the result before.
    if (!contains(one) || said_.at(one).repeatable || said_.at(one).executed) {
      helpful.push_back(one);
    }
  }
  return !trust.include_correct(helpful) || std::exchange(is_last_period_, true);
}

std::uint64_t Refusals::next_session(const Trust& trust) const {
  return believe_field(said_, &Refusal::next_session, trust);
}

bool Refusals::report_execution(const Trust& trust) const {
  return trust.include_correct(servers_where(said_, std::mem_fn(&Refusal::executed)));
}

Error Refusals::error(const Trust& trust) const {
  if (report_execution(trust)) {
    return {ErrorCode::kUnknown,
            "it was executed, but its answer was lost and too large to be kept"};
  }
  return unknown_outcome("the session expired");
}

}  // namespace steward::client
