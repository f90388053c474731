#include <fmt/format.h>

#include <deque>
#include <iterator>

#include "common/check.h"
#include "peers/speaker.h"
#include "peers/values.h"

namespace steward::bench {
namespace {

class Redis final : public Speaker {
 public:
  explicit Redis(bool writes)
      : writes_(writes),
        head_(writes ? "+OK\r\n" : fmt::format("${}\r\n", kValueBytes)),
        answer_bytes_(head_.size() + (writes ? 0 : kValueBytes + 2)) {}

  void ask(const Request& request, Bytes& out) override {
    out += writes_ ? "*3\r\n$3\r\nSET\r\n" : "*2\r\n$3\r\nGET\r\n";
    append_bulk(request.key, out);
    if (writes_) append_bulk(request.value, out);
    open_.push_back(request.due);
  }

  std::vector<double> hear(BytesView in, Bytes& /*out*/) override {
    std::vector<double> answered;
    while (!in.empty()) {
      const BytesView part = in.substr(0, answer_bytes_ - heard_);
      STEWARD_CHECK(!open_.empty());
      STEWARD_CHECK(heard_ >= head_.size() ||
                    part.starts_with(BytesView(head_).substr(heard_, part.size())));
      in.remove_prefix(part.size());
      heard_ = (heard_ + part.size()) % answer_bytes_;
      if (heard_ > 0) break;
      answered.push_back(open_.front());
      open_.pop_front();
    }
    return answered;
  }

 private:
  static void append_bulk(BytesView bytes, Bytes& out) {
    fmt::format_to(std::back_inserter(out), "${}\r\n", bytes.size());
    out.append(bytes).append("\r\n");
  }

  const bool writes_;
  const Bytes head_;  // Each answer begins with it.
  const std::size_t answer_bytes_;
  std::size_t heard_ = 0;    // of the next answer
  std::deque<double> open_;  // when each unanswered request was due
};

}  // namespace

std::unique_ptr<Speaker> speak_redis(const Plan& plan) {
  return std::make_unique<Redis>(plan.writes);
}

}  // namespace steward::bench
