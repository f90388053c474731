#include "server/ordering/pace/beats.h"

#include <algorithm>
#include <variant>
#include <vector>

#include "common/probe.h"
#include "crypto/sha256.h"

namespace steward::ordering {
namespace {

// More frequent echoes would slow down machines that are short of processors.
constexpr Duration kUsualEchoPeriod = 1s;
// A faulty server can delay a few echoes with junk. It has to keep that up to keep the beat long,
// because the pause between long echoes grows only with the time since the last quick one.
constexpr Duration kShortestEchoPeriod = 100ms;
constexpr Duration kLongEcho = 4 * kBeat;
constexpr Duration kRepeatEchoAfter = 200ms;
constexpr Duration kSlowSync = 60ms;
// A server needs no longer than this to verify and execute one event.
constexpr Duration kWorkOfEvent = 100us;

// An id that began at 0 in each run could be confused with that of an earlier run.
std::uint64_t echo_id(const EpochConfig& epoch, std::uint64_t number) {
  return (epoch.nonce << 48U >> 16U) + number;
}

std::uint32_t capped_microseconds(Duration time) {
  return static_cast<std::uint32_t>(std::min(time, kLongestBeat).count());
}

}  // namespace

Duration varied_period(Duration period, std::uint64_t nonce, std::uint64_t round) {
  Bytes seed;
  append_u64(seed, nonce);
  append_u64(seed, round);
  const auto draw = static_cast<unsigned char>(crypto::sha256(seed).view().front());
  return period * 3 / 4 + period * draw / 512;
}

void Beats::LastFive::add(Duration value) {
  values_.push_back(std::min(value, kLongestBeat));
  if (values_.size() > 5) values_.pop_front();
  std::vector<Duration> sorted(values_.begin(), values_.end());
  std::ranges::sort(sorted);
  median_ = sorted[(sorted.size() - 1) / 2];
}

void Beats::RecentPeak::add(Duration value, Duration now) {
  const std::int64_t second = now / 1s;
  if (second != second_) peaks_ = {Duration(0), second == second_ + 1 ? peaks_[0] : Duration(0)};
  second_ = second;
  peaks_[0] = std::max(peaks_[0], value);
}

Duration Beats::RecentPeak::at(Duration now) const {
  const std::int64_t age = now / 1s - second_;
  if (age > 1) return Duration(0);
  return age == 1 ? peaks_[0] : std::max(peaks_[0], peaks_[1]);
}

Duration Beats::now() const {
  Duration end = std::min(box_.now(), stops_at_.value_or(Duration::max()));
  if (question_) end = std::min(end, question_->began + length_);
  return counted_ + from_real(std::max(end - counted_at_, Duration(0)));
}

// This precedes every change of what now() depends on.
void Beats::settle() {
  counted_ = now();
  counted_at_ = box_.now();
}

bool Beats::is_stalled() const {
  return question_ && box_.now() - question_->began >= std::max(kRepeatEchoAfter, 2 * length_);
}

void Beats::stop_at(std::optional<Duration> time) {
  settle();
  stops_at_ = time;
}

void Beats::echo() {
  if (epoch_.site().servers.size() == 1) {
    ++echoes_;
    return adapt_length();
  }
  if (question_ && (!is_stalled() || box_.now() - question_->repeated < kRepeatEchoAfter)) return;
  if (!question_) {
    adapt_length();
    ++echoes_;
    question_ = Question{box_.now(), box_.now(), {epoch_.self.server}};
  }
  question_->repeated = box_.now();
  box_.send(box_.others(), wire::KIND_PACE, make_echo(echo_id(epoch_, echoes_)));
}

wire::PaceMessage Beats::make_echo(std::uint64_t id) const {
  wire::PaceMessage message;
  message.mutable_echo()->set_id(id);
  if (condition_) *message.mutable_echo()->mutable_condition() = *condition_;
  return message;
}

void Beats::on_ordered(std::size_t events) {
  most_work_.add(kWorkOfEvent * static_cast<std::int64_t>(events), box_.now());
  keep_fresh();
}

void Beats::keep_fresh() {
  if (std::exchange(is_echo_planned_, true)) return;
  Duration period = echoes_ == 0 ? kShortestEchoPeriod : kUsualEchoPeriod;
  if (echo_times_.median() > kLongEcho) {
    period = std::clamp(box_.now() - quick_echo_at_, kShortestEchoPeriod, kUsualEchoPeriod);
  }
  box_.set_timer(step::timer_id(step::TimerClass::kSynced, kEchoTimer),
                 varied_period(period, epoch_.nonce, echoes_));
}

void Beats::answer(ServerId to, const wire::Echo& echo) {
  wire::PaceMessage message;
  wire::EchoAnswer& answer = *message.mutable_echo_answer();
  answer.set_id(echo.id());
  answer.set_sync_us(capped_microseconds(own_sync()));
  answer.set_beat_us(capped_microseconds(length_with_signing()));
  if (condition_) *answer.mutable_condition() = *condition_;
  box_.send({to}, wire::KIND_PACE, message);
}

void Beats::on_answer(ServerIndex from, const wire::EchoAnswer& answer) {
  if (answer.id() != echo_id(epoch_, echoes_)) return;
  peer_syncs_[from] = {echoes_, std::min(Duration(answer.sync_us()), kLongestBeat)};
  if (question_) question_->answered.insert(from);
  if (question_ && question_->answered.size() >= epoch_.site().quorums().quorum()) {
    settle();
    const Duration took = std::min(box_.now() - question_->began, kLongestBeat);
    question_.reset();
    longest_echo_.add(took, box_.now());
    if (echo_times_.median() <= kLongEcho || took < echo_times_.median() / 4) {
      quick_echo_at_ = box_.now();
    }
    echo_times_.add(took);
  }
  adapt_length();
}

// A saturated leader works while its followers idle, so most echoes are short then, and the longest
// one shows the work. It counts only as far as new events explain it. Otherwise one burst of junk
// in each second would buy time.
void Beats::adapt_length() {
  settle();
  const Duration saturated = std::min(longest_echo_.at(box_.now()), most_work_.at(box_.now())) / 4;
  length_ = std::max({kBeat, echo_times_.median() + sync_of_quorum() * 2 / 3, saturated});
  if (length_ >= 4 * kBeat) probe<"beats stretch with slow servers">();
}

Duration Beats::own_sync() const {
  return std::max(last_sync_, syncs_since_ ? box_.now() - *syncs_since_ : Duration(0));
}

// Only the peers that answered one of the last two echoes count, because the others may be down.
// With no answer to spare, the highest claim may be a lie, and counts only for a slow disk's worth.
Duration Beats::sync_of_quorum() const {
  std::vector<Duration> times{std::min(own_sync(), kLongestBeat)};
  for (const auto& [peer, sync] : peer_syncs_) {
    if (sync.echo + 1 >= echoes_) times.push_back(sync.time);
  }
  std::ranges::sort(times);
  const Quorums quorums = epoch_.site().quorums();
  const Duration claimed = times[std::min<std::size_t>(times.size(), quorums.quorum()) - 1];
  if (times.size() < quorums.one_correct())
    return std::min(claimed, std::max(own_sync(), kSlowSync));
  return std::min(claimed, std::max(times[times.size() - quorums.one_correct()], kSlowSync));
}

// The first step of a server has no time.
void Beats::time_work() {
  if (box_.now() == Duration(0)) return;
  for (const site::SigningJob& job : box_.output().jobs) {
    const auto* share = std::get_if<site::ShareJob>(&job);
    if (share != nullptr && !share->with_proof && !timed_share_)
      timed_share_ = {share->id, box_.now()};
  }
  if (syncs_since_ || !box_.output().sync) return;
  syncs_since_ = box_.now();
  box_.output().when_durable.push_back(step::timer_id(step::TimerClass::kSynced));
}

void Beats::on_signing_result(const site::SigningResult& result) {
  const auto* share = std::get_if<site::ShareMade>(&result);
  if (share == nullptr || !timed_share_ || timed_share_->first != share->id) return;
  share_times_.add(box_.now() - timed_share_->second);
  timed_share_.reset();
}

void Beats::on_timer(std::uint64_t number) {
  if (number == kEchoTimer) {
    is_echo_planned_ = false;
    return echo();
  }
  if (syncs_since_) last_sync_ = box_.now() - *syncs_since_;
  syncs_since_.reset();
}

}  // namespace steward::ordering
