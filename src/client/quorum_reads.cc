#include "client/quorum_reads.h"

#include <algorithm>
#include <utility>

#include "client/client.h"
#include "client/query_ids.h"
#include "client/timers.h"
#include "common/check.h"
#include "common/probe.h"
#include "wire/sessions.h"

namespace steward::client {
namespace {

// A faulty server can make reads time out. Ordering all reads for a while after the second timeout
// limits what that costs to about 6% of the time.
constexpr unsigned kTimeoutsBeforePause = 2;
constexpr int kTimeoutsInPause = 32;
// A faulty server could otherwise make the client keep the largest result for each read.
constexpr std::size_t kMostKeptResultBytes = 64 << 10;
// If a quorum disagrees, the remaining answers often outvote a faulty server or lower the index.
constexpr Duration kWaitForStragglers = 10ms;

ServerList connected_list(const Servers& servers) {
  return {servers.connected().begin(), servers.connected().end()};
}

void send_to_all(const wire::Query& query, const QuorumReads::Context& context) {
  Send& send = context.out.sends.emplace_back();
  send.to = connected_list(context.servers);
  *send.message.mutable_query() = query;
}

// The highest sequence number of any quorum is recent enough, so this returns the lowest of those.
std::optional<Sequence> read_index(const Answers& answers, const Trust& trust) {
  ServerList servers = servers_in(answers);
  std::ranges::sort(servers, {}, [&](ServerIndex one) { return answers.at(one).sequence; });
  ServerList lowest;
  for (const ServerIndex server : servers) {
    lowest.push_back(server);
    if (trust.are_majority(lowest)) return answers.at(server).sequence;
  }
  return std::nullopt;
}

}  // namespace

bool QuorumReads::is_promising(const Options& options, const Servers& servers) const {
  return options.quorum_timeout > Duration(0) && timeouts_ < kTimeoutsBeforePause &&
         options.trust.are_majority(connected_list(servers));
}

void QuorumReads::begin(std::uint64_t request, wire::Query query, const Context& context) {
  query.set_id(query_id(request, 0));
  query.set_linearizable(true);
  send_to_all(query, context);
  context.out.timers.push_back(
      {timer_of(request, TimerKind::kRetry), context.options.quorum_timeout});
  const bool is_new = reads_.emplace(request, Read{std::move(query), timeouts_}).second;
  STEWARD_CHECK(is_new);
}

std::optional<QuorumReads::Outcome> QuorumReads::on_reply(ServerIndex from,
                                                          const wire::QueryReply& reply,
                                                          const Context& context) {
  const Trust& trust = context.options.trust;
  const std::uint64_t request = reply.id() / kQueryAttempts;
  Read& read = reads_.at(request);
  if (reply.in_brief() || context.options.quorum_timeout == Duration(0)) return std::nullopt;
  const Answer answer{reply.sequence(), wire::OUTCOME_EXECUTED, wire::brief_of(reply.result())};
  const bool had_quorum = trust.are_majority(servers_in(read.first));
  if (reply.id() == query_id(request, 0)) {
    // Another epoch may have other quorums.
    const bool has_applied_rule = reply.linearizable() && reply.epoch() == context.options.epoch;
    if (!has_applied_rule || !read.first.emplace(from, answer).second) return std::nullopt;
  } else if (read.is_in_second_round) {
    read.second_repliers.insert(from);
  } else {
    return std::nullopt;
  }
  read.newest[from] = answer;
  read.results[from] = reply.result();

  if (auto outcome = conclude(read, trust)) return outcome;
  if (reply.result().size() > kMostKeptResultBytes) read.results.erase(from);
  if (read.is_in_second_round) {
    const bool is_over = std::ranges::includes(read.second_repliers, context.servers.connected());
    return is_over ? std::optional(Outcome{}) : std::nullopt;
  }
  const std::optional<Sequence> index = read_index(read.first, trust);
  if (!index) return std::nullopt;
  const auto has_answered = [&read](ServerIndex one) { return read.first.contains(one); };
  if (std::ranges::all_of(context.servers.connected(), has_answered)) {
    ask_again(request, read, *index, context);
  } else if (!had_quorum) {
    context.out.timers.push_back({timer_of(request, TimerKind::kRetry), kWaitForStragglers});
  }
  return std::nullopt;
}

std::optional<QuorumReads::Outcome> QuorumReads::conclude(Read& read, const Trust& trust) {
  std::optional<Answer> accepted = judge(read, trust);
  if (!accepted) return std::nullopt;
  const auto whole = std::ranges::find_if(read.results, [&](const auto& entry) {
    return read.newest.at(entry.first).result == accepted->result;
  });
  if (whole == read.results.end()) return std::nullopt;
  probe<"linearizable read is answered without ordering">();
  ServerList liars = contradicting(read.newest, *accepted, trust, /*is_read=*/true);
  accepted->result = std::move(whole->second);
  return Outcome{std::move(accepted), std::move(liars)};
}

// An answer is recent enough if a quorum has given it under the rule, or if it is from the index
// on.
std::optional<Answer> QuorumReads::judge(const Read& read, const Trust& trust) {
  for (const auto& entry : read.first) {
    Answers equal = read.first;
    std::erase_if(equal, [&](const auto& one) { return one.second.result != entry.second.result; });
    if (!trust.are_majority(servers_in(equal))) continue;
    // The reader's next read should not be older, so this is as high as a correct server vouches.
    const Sequence reached = believe_field(equal, &Answer::sequence, trust);
    return Answer{reached, wire::OUTCOME_EXECUTED, entry.second.result};
  }
  const std::optional<Sequence> index = read_index(read.first, trust);
  return index ? believe_query(read.newest, trust, *index) : std::nullopt;
}

void QuorumReads::ask_again(std::uint64_t request, Read& read, Sequence index,
                            const Context& context) {
  probe<"linearizable read is repeated from its index">();
  read.is_in_second_round = true;
  wire::Query query = read.query;
  query.set_id(query_id(request, 1));
  query.set_min_sequence(std::max(query.min_sequence(), index));
  query.clear_linearizable();
  send_to_all(query, context);
  context.out.timers.push_back(
      {timer_of(request, TimerKind::kRetry), context.options.quorum_timeout});
}

std::optional<QuorumReads::Outcome> QuorumReads::on_timer(std::uint64_t request,
                                                          const Context& context) {
  Read& read = reads_.at(request);
  const std::optional<Sequence> index = read_index(read.first, context.options.trust);
  if (index && !read.is_in_second_round) {
    ask_again(request, read, *index, context);
    return std::nullopt;
  }
  probe<"linearizable read times out and is ordered">();
  if (read.earlier_timeouts >= timeouts_) {
    ++timeouts_;
    context.out.timers.push_back(
        {kQuorumReadsTimer, kTimeoutsInPause * context.options.quorum_timeout});
  }
  return Outcome{};
}

void QuorumReads::change_servers() {
  for (auto& [request, read] : reads_) read = Read{std::move(read.query), read.earlier_timeouts};
}

}  // namespace steward::client
