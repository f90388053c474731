// A replicated number. A request adds to it, and gets the sum; an empty one only reads.
#pragma once
#include <steward/state_machine.h>

#include <charconv>

class Counter final : public steward::StateMachine {
 public:
  static std::unique_ptr<StateMachine> make() { return std::make_unique<Counter>(); }

  steward::Bytes apply(steward::BytesView request) override {
    return request.empty() || add(request) ? query({}) : "that is no number of 0 or more";
  }
  steward::Bytes query(steward::BytesView) const override { return std::to_string(sum_); }
  steward::PageChanges collect() override { return {{0, query({})}}; }
  bool load(const std::map<steward::PageKey, steward::Bytes>& pages) override {
    sum_ = 0;
    return pages.contains(0) && add(pages.at(0));
  }
  std::uint64_t size() const override { return 1; }

 private:
  bool add(steward::BytesView text) {
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || end != text.data() + text.size()) return false;
    sum_ += number;
    return true;
  }
  std::uint64_t sum_ = 0;
};
