// A problem that `steward status` and the live page report.
#pragma once

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/status/problem_kinds.h"
#include "common/check.h"
#include "common/ids.h"

namespace steward::cli {

// The sites and servers that a problem is about, without those that only report it. Both sets are
// empty for a problem of the whole cluster.
struct ProblemSubject {
  std::set<SiteId> sites{};
  std::set<ServerId> servers{};
};

struct Problem {
  std::string_view code;  // It points into kProblemKinds.
  ProblemSubject subject;
  std::string text;
};

using Problems = std::vector<Problem>;

// The compiler refuses a code that has no row, or whose sentence takes another number of values.
template <std::size_t kValues>
struct ProblemCode {
  consteval ProblemCode(const char* code)
      : kind(*std::ranges::find(kProblemKinds, std::string_view(code), &ProblemKind::code)) {
    STEWARD_CHECK(std::cmp_equal(std::ranges::count(kind.sentence, '{'), kValues));
  }

  ProblemKind kind;
};

template <class... Values>
Problem make_problem(ProblemCode<sizeof...(Values)> code, ProblemSubject subject,
                     Values&&... values) {
  return {code.kind.code, std::move(subject),
          fmt::format(fmt::runtime(code.kind.sentence), std::forward<Values>(values)...)};
}

inline std::vector<std::string> texts_of(const Problems& problems) {
  std::vector<std::string> texts;
  texts.reserve(problems.size());
  for (const Problem& problem : problems) texts.push_back(problem.text);
  return texts;
}

}  // namespace steward::cli
