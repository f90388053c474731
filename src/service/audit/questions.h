// What operators ask about the graph. Pure functions of the account and the payloads that are kept,
// so that servers at the same sequence answer alike.
#pragma once

#include "service/audit/account.h"
#include "service/audit/paged_log.h"

namespace steward::audit {

// `base`: the first update that can be executed again.
Overview overview(const Account& account, Node base);

// At most some megabytes; `next` in the answer says where to go on.
void answer(const Question& question, const Account& account, const PagedLog& payloads,
            Response& response);

}  // namespace steward::audit
