#include "client/answers.h"

#include <algorithm>

namespace steward::client {
namespace {

ServerList giving(const Answers& answers, const Answer& answer) {
  return servers_where(answers, [&answer](const Answer& other) { return other == answer; });
}

std::optional<Answer> repeated(const Answers& answers, const Trust& trust, Sequence min_sequence) {
  for (const auto& [server, answer] : answers) {
    if (answer.sequence >= min_sequence && trust.include_correct(giving(answers, answer))) {
      return answer;
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<Answer> believe_update(const Answers& answers, const Trust& trust) {
  return repeated(answers, trust, 0);
}

std::optional<Answer> believe_query(const Answers& answers, const Trust& trust,
                                    Sequence min_sequence) {
  if (auto answer = repeated(answers, trust, min_sequence)) return answer;
  for (const auto& entry : answers) {
    const Bytes& result = entry.second.result;
    ServerList agreeing = servers_where(answers, [&](const Answer& other) {
      return other.sequence >= min_sequence && other.result == result;
    });
    if (!trust.are_quorum(agreeing)) continue;
    std::ranges::sort(agreeing, {}, [&](ServerIndex one) { return answers.at(one).sequence; });
    ServerList oldest;
    for (const ServerIndex server : agreeing) {
      oldest.push_back(server);
      if (!trust.include_correct(oldest)) continue;
      return Answer{answers.at(server).sequence, wire::OUTCOME_EXECUTED, result};
    }
  }
  return std::nullopt;
}

std::uint64_t believe_number(const Claims& claims, const Trust& trust) {
  std::uint64_t believed = 0;
  for (const auto& entry : claims) {
    const std::uint64_t claim = entry.second;
    const auto reaches = [claim](std::uint64_t other) { return other >= claim; };
    if (claim > believed && trust.include_correct(servers_where(claims, reaches))) believed = claim;
  }
  return believed;
}

ServerList contradicting(const Answers& answers, const Answer& accepted, const Trust& trust,
                         bool is_read) {
  if (!trust.include_correct(giving(answers, accepted))) return {};
  return servers_where(answers, [&](const Answer& answer) {
    return answer != accepted && (!is_read || answer.sequence == accepted.sequence);
  });
}

}  // namespace steward::client
