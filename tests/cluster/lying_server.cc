// `steward server` whose answers are lies. The service's state stays right; the results that a
// server remembers for its clients do not, so its checkpoints differ from those of the others.
// With --hang-on it answers truthfully, but never finishes one update.
// Only for tests; the product has no such switches.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "process/exit_code.h"
#include "process/options.h"
#include "process/service_setup.h"
#include "service/built_in.h"
#include "service/messages/messages.pb.h"
#include "service/request/kv.pb.h"
#include "steward/state_machine.h"

namespace steward {
namespace {

// The same form with another content: what a gateway without a check would hand on.
void falsify(kv::Value& value) {
  switch (value.kind_case()) {
    case kv::Value::kSimple:
      value.set_error("ERR a lie");
      break;
    case kv::Value::kInteger:
      value.set_integer(value.integer() + 1);
      break;
    case kv::Value::kArray:
      for (kv::Value& entry : *value.mutable_array()->mutable_values()) falsify(entry);
      break;
    case kv::Value::kError:
    case kv::Value::kBulk:
    case kv::Value::kNull:
    case kv::Value::kMap:
    case kv::Value::kSet:
    case kv::Value::kVerbatim:
    case kv::Value::kReal:
    case kv::Value::kNullArray:
    case kv::Value::kPairs:
    case kv::Value::kListedMap:
    case kv::Value::KIND_NOT_SET:
      value.set_bulk("a lie");
      break;
  }
}

// Depending on its position, a page has a forged message, lacks one, is reversed, or claims a loss.
void falsify(kv::LogPage& page) {
  auto& deliveries = *page.mutable_deliveries();
  if (deliveries.empty()) return;
  switch (page.next() % 4) {
    case 0:
      return deliveries[0].mutable_message()->set_value("a lie");
    case 1:
      return deliveries.RemoveLast();
    case 2:
      return std::reverse(deliveries.pointer_begin(), deliveries.pointer_end());
    default:
      return page.set_is_lost(true);
  }
}

Bytes falsify(const Bytes& result) {
  kv::Response response;
  if (!response.ParseFromString(result)) return "a lie";
  for (kv::Value& value : *response.mutable_values()) falsify(value);
  kv::MessagesResponse messages;
  if (messages.ParseFromString(response.messages()) && messages.has_page()) {
    falsify(*messages.mutable_page());
    response.set_messages(messages.SerializeAsString());
  }
  return response.SerializeAsString();
}

class Liar final : public StateMachine, public BuiltInService {
 public:
  Liar(std::unique_ptr<StateMachine> honest, std::string hangs_on)
      : honest_(std::move(honest)), hangs_on_(std::move(hangs_on)) {}

  void set_rules(std::uint32_t rules) override { honest_->set_rules(rules); }
  Bytes apply(BytesView payload) override {
    while (!lies() && payload.find(hangs_on_) != BytesView::npos) {
      std::this_thread::sleep_for(std::chrono::hours(1));
    }
    return told(honest_->apply(payload));
  }
  Bytes query(BytesView payload) const override { return told(honest_->query(payload)); }
  PageChanges collect() override { return honest_->collect(); }
  bool load(const std::map<PageKey, Bytes>& pages) override { return honest_->load(pages); }
  std::uint64_t size() const override { return honest_->size(); }
  bool took_long() const override { return honest_->took_long(); }
  void use_records(const Records& empty) override { honest_->use_records(empty); }
  std::vector<Records*> records_of_state() override { return honest_->records_of_state(); }
  std::uint64_t unmoved_bytes() const override { return honest_->unmoved_bytes(); }
  void move_to_records(std::uint64_t bytes) override { honest_->move_to_records(bytes); }

  // It announces messages that do not exist.
  std::uint64_t signal(wire::Signal which) const override {
    const bool is_false = lies() && which == wire::Signal::kMessages;
    return built_in_of(*honest_).signal(which) + (is_false ? 1000 : 0);
  }

 private:
  bool lies() const { return hangs_on_.empty(); }
  Bytes told(const Bytes& result) const { return lies() ? falsify(result) : result; }

  std::unique_ptr<StateMachine> honest_;
  const std::string hangs_on_;
};

}  // namespace
}  // namespace steward

int main(int argc, char** argv) {
  using namespace steward;
  CLI::App app("A server that lies to its clients, for tests");
  process::ServerFlags flags;
  flags.may_end_process = true;
  process::add_server_options(process::Verb(app), flags);
  std::string hangs_on;
  app.add_option("--hang-on", hangs_on, "Tell no lies, but hang in an update with this text");
  process::read_numbers_as_decimal(app);
  CLI11_PARSE(app, argc, argv);
  return process::run_server(flags, [&hangs_on](std::unique_ptr<StateMachine> honest) {
    return std::unique_ptr<StateMachine>(std::make_unique<Liar>(std::move(honest), hangs_on));
  });
}
