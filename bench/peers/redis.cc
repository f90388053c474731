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
  void ask(const Request& request, Bytes& out) override {
    const bool writes = !request.value.empty();
    out += writes ? "*3\r\n$3\r\nSET\r\n" : "*2\r\n$3\r\nGET\r\n";
    append_bulk(request.key, out);
    if (writes) append_bulk(request.value, out);
    open_.push_back({request.due, writes});
  }

  std::vector<double> hear(BytesView in, Bytes& /*out*/) override {
    std::vector<double> answered;
    while (!in.empty()) {
      STEWARD_CHECK(!open_.empty());
      const auto [due, writes] = open_.front();
      const BytesView head = writes ? BytesView("+OK\r\n") : BytesView(value_head_);
      const std::size_t answer_bytes = head.size() + (writes ? 0 : kValueBytes + 2);
      const BytesView part = in.substr(0, answer_bytes - heard_);
      STEWARD_CHECK(heard_ >= head.size() || part.starts_with(head.substr(heard_, part.size())));
      in.remove_prefix(part.size());
      heard_ = (heard_ + part.size()) % answer_bytes;
      if (heard_ > 0) break;
      answered.push_back(due);
      open_.pop_front();
    }
    return answered;
  }

 private:
  struct Open {
    double due = 0;
    bool writes = false;
  };

  static void append_bulk(BytesView bytes, Bytes& out) {
    fmt::format_to(std::back_inserter(out), "${}\r\n", bytes.size());
    out.append(bytes).append("\r\n");
  }

  const Bytes value_head_ = fmt::format("${}\r\n", kValueBytes);
  std::size_t heard_ = 0;  // of the next answer
  std::deque<Open> open_;  // the unanswered requests
};

}  // namespace

std::unique_ptr<Speaker> speak_redis() { return std::make_unique<Redis>(); }

}  // namespace steward::bench
