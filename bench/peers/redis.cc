#include <fmt/format.h>

#include "common/check.h"
#include "peers/speaker.h"

namespace steward::bench {
namespace {

class Redis final : public Speaker {
 public:
  explicit Redis(bool writes) : writes_(writes) {}

  void ask(BytesView key, Bytes& out) override {
    out += writes_ ? "*3\r\n$3\r\nSET\r\n" : "*2\r\n$3\r\nGET\r\n";
    fmt::format_to(std::back_inserter(out), "${}\r\n{}\r\n", key.size(), key);
    if (writes_) out += value_;
  }

  int hear(BytesView in, Bytes& /*out*/) override {
    const BytesView answer = writes_ ? BytesView("+OK\r\n") : value_;
    int whole = 0;
    while (!in.empty()) {
      const BytesView expected = answer.substr(heard_, in.size());
      STEWARD_CHECK(in.starts_with(expected));
      in.remove_prefix(expected.size());
      heard_ = (heard_ + expected.size()) % answer.size();
      if (heard_ == 0) ++whole;
    }
    return whole;
  }

 private:
  const bool writes_;
  const Bytes value_ = fmt::format("${}\r\n{}\r\n", kValueBytes, Bytes(kValueBytes, 'v'));
  std::size_t heard_ = 0;  // of the next answer
};

}  // namespace

std::unique_ptr<Speaker> speak_redis(bool writes) { return std::make_unique<Redis>(writes); }

}  // namespace steward::bench
