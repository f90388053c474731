#include "client/answers.h"

#include <algorithm>
#include <vector>

namespace steward::client {
namespace {

std::optional<Answer> repeated(const Answers& answers, std::uint32_t times, Sequence min_sequence) {
  for (const auto& [server, answer] : answers) {
    if (answer.sequence < min_sequence) continue;
    const auto equal = [&answer](const auto& entry) { return entry.second == answer; };
    if (std::count_if(answers.begin(), answers.end(), equal) >= times) return answer;
  }
  return std::nullopt;
}

}  // namespace

std::optional<Answer> believe_update(const Answers& answers, const Thresholds& thresholds) {
  return repeated(answers, thresholds.one_correct, 0);
}

std::optional<Answer> believe_query(const Answers& answers, const Thresholds& thresholds,
                                    Sequence min_sequence) {
  if (auto answer = repeated(answers, thresholds.one_correct, min_sequence)) return answer;
  for (const auto& [server, answer] : answers) {
    std::vector<Sequence> claimed;
    for (const auto& [other, same] : answers) {
      if (same.sequence >= min_sequence && same.result == answer.result) {
        claimed.push_back(same.sequence);
      }
    }
    if (claimed.size() < thresholds.quorum) continue;
    std::sort(claimed.begin(), claimed.end());
    return Answer{claimed[thresholds.one_correct - 1], wire::OUTCOME_EXECUTED, answer.result};
  }
  return std::nullopt;
}

std::uint64_t believe_number(std::vector<std::uint64_t> claims, const Thresholds& thresholds) {
  if (claims.size() < thresholds.one_correct) return 0;
  std::sort(claims.rbegin(), claims.rend());
  return claims[thresholds.one_correct - 1];
}

}  // namespace steward::client
