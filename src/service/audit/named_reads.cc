#include "service/audit/named_reads.h"

#include <algorithm>

#include "common/probe.h"
#include "wire/limits.h"

namespace steward::audit {

void name_reads(const std::vector<Node>& read, const Account& account, Response& response) {
  if (!read.empty() && read.back() == LastWriters::kAnyUpdate) {
    name_reads({read.begin(), read.end() - 1}, account, response);
    return response.set_read_before(account.graph().end());
  }
  const std::size_t named = std::min(read.size(), std::size_t{limits::kMaxDependencies - 1});
  for (std::size_t i = read.size() - named; i < read.size(); ++i) {
    *response.add_read() = account.dependency(read[i]);
  }
  if (account.rules().has(Feature::kExposure) && named < read.size()) {
    response.set_read_before(read[read.size() - named - 1] + 1);
  }
}

void name_last_writers(const Touched& touched, const State& state, const Account& account,
                       Response& response) {
  const std::vector<Node> any = state.writers_of(touched.reads_any, account);
  if (account.rules().has(Feature::kAlternativeReads) && any.size() > 1 &&
      any.size() <= accountability::kMaxCells) {
    probe<"read names alternative writers">();
    for (const Node writer : any) *response.add_read_any() = account.dependency(writer);
    name_reads(state.writers_of(touched.reads_beside, account), account, response);
  } else {
    name_reads(state.writers_of(touched.reads, account, touched.members), account, response);
  }
  if (touched.reads_all) response.add_read()->set_records(true);
}

}  // namespace steward::audit
