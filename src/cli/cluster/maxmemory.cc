// `steward maxmemory`: how much clients may store.
#include <fmt/core.h>

#include <memory>

#include "cli/client/store_order.h"
#include "cli/commands.h"
#include "cli/status/stored.h"
#include "config/units.h"
#include "process/exit_code.h"
#include "process/options.h"
#include "service/messages/messages.pb.h"
#include "service/request/kv.pb.h"

namespace steward::cli {
namespace {

struct MaxmemoryFlags {
  SiteClientOptions client;
  std::string size;
  std::string message_log;
};

Result<std::uint64_t> message_log_bytes(const std::string& text) {
  if (text == "show") return std::uint64_t{0};
  auto bytes = process::whole_number(text);
  if (!bytes) bytes = config::parse_size(text);
  if (bytes.value_or(0) > 0) return *bytes;
  return bad_input(
      fmt::format("'{}' is no size for the message log: say 4KiB to 1GiB, or 'show'", text));
}

int run_message_log(const MaxmemoryFlags& flags) {
  const auto bytes = message_log_bytes(flags.message_log);
  if (!bytes) return process::report(bytes.error());
  kv::MessagesRequest order;
  order.set_log_bytes(*bytes);
  kv::Request request;
  request.set_messages(order.SerializeAsString());
  const auto response = submit_store_order(flags.client, request);
  if (!response) return process::report(response.error());
  kv::MessagesResponse answer;
  if (!response->has_messages() || !answer.ParseFromString(response->messages())) {
    return process::report(unanswered_order());
  }
  fmt::print("The message log holds up to {}.\n", config::format_size(answer.log_bytes()));
  return process::kExitOk;
}

int run(const MaxmemoryFlags& flags) {
  if (!flags.message_log.empty()) return run_message_log(flags);
  kv::Request request;
  request.set_wants_memory(true);
  if (!flags.size.empty()) {
    auto bytes = process::whole_number(flags.size);
    if (!bytes) bytes = config::parse_size(flags.size);
    if (!bytes) {
      return process::report(bad_input(fmt::format(
          "'{}' is no size: say 512MiB, 2GiB, a number of bytes, or 0 for no limit", flags.size)));
    }
    request.set_new_maxmemory(*bytes);
  }
  const auto response = submit_store_order(flags.client, request);
  if (!response) return process::report(response.error());
  if (!response->has_memory()) return process::report(unanswered_order());
  const MemoryFigures memory{response->memory().used(), response->memory().limit()};
  fmt::print("{}", describe_stored(memory));
  for (const Problem& problem : find_full_store(memory)) fmt::print("! {}\n", problem.text);
  return process::kExitOk;
}

}  // namespace

void add_maxmemory(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<MaxmemoryFlags>();
  const process::Verb verb = app.add_subcommand(
      "maxmemory",
      "Show or set the limit on the bytes of keys and values.\n"
      "Only an operator can set the limit. A write that would exceed it fails with the\n"
      "Redis OOM error, and no key is evicted. Each server needs several times the\n"
      "limit in disk space.");
  add_site_client_options(verb, flags->client);
  verb.add_option("size", flags->size,
                  "The new limit, such as 512MiB, or 0 for no limit. Omit it to show\n"
                  "the current usage and limit")
      .not_empty();
  verb.add_option("--message-log", flags->message_log,
                  "Set the size of the message log instead, from 4KiB to 1GiB, or 'show'\n"
                  "it. A subscriber that falls further behind is disconnected")
      .not_empty()
      .excludes(verb.get_option("size"));
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
