// `steward events`: Redis' setting notify-keyspace-events, without a gateway.
#include <fmt/core.h>

#include <memory>
#include <string>

#include "cli/client/presentable.h"
#include "cli/client/store_order.h"
#include "cli/commands.h"
#include "process/exit_code.h"
#include "service/messages/keyspace_events.h"
#include "service/request/kv.pb.h"

namespace steward::cli {
namespace {

struct NotificationsFlags {
  SiteClientOptions client;
  std::string events;
};

Result<std::string> ask_keyspace_events(const SiteClientOptions& client) {
  kv::Request request;
  request.set_wants_memory(true);
  const auto response = submit_store_order(client, request);
  if (!response) return response.error();
  if (!response->has_memory()) return unanswered_order();
  return response->keyspace_events();
}

Result<std::string> set_keyspace_events(const SiteClientOptions& client, const std::string& text) {
  const auto events = kv::KeyspaceEvents::parse(text == "off" ? "" : text);
  if (!events) {
    return bad_input(fmt::format(
        "'{}' is not a list of events: use letters of 'KEAg$lshzxetdn', such as KEA, or 'off'",
        text));
  }
  kv::Request request;
  kv::Command& command = *request.add_commands();
  command.add_args(std::string(kv::kNotifyCommand));
  command.add_args(events->letters());
  const auto response = submit_store_order(client, request);
  if (!response) return response.error();
  if (response->values().empty()) return unanswered_order();
  return events->letters();
}

int run_notifications(const NotificationsFlags& flags) {
  const auto letters = flags.events.empty() ? ask_keyspace_events(flags.client)
                                            : set_keyspace_events(flags.client, flags.events);
  if (!letters) return process::report(letters.error());
  fmt::print("notify-keyspace-events is {}.\n", letters->empty() ? "off" : presentable(*letters));
  const bool has_channel = letters->find_first_of("KE") != std::string::npos;
  const bool has_class = letters->find_first_not_of("KE") != std::string::npos;
  if (has_channel != has_class) {
    fmt::print("Nothing is sent until it has both K or E and a class of events, as in KEA.\n");
  }
  return process::kExitOk;
}

}  // namespace

void add_notifications(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<NotificationsFlags>();
  const process::Verb verb = app.add_subcommand(
      "events",
      "Show or set which changes of keys cause keyspace notifications.\n"
      "This is the Redis setting notify-keyspace-events, and it applies to the whole\n"
      "cluster. Only a client key that may use CONFIG SET and write all keys can set\n"
      "it, so use this command if your gateways are confined to their own keys.");
  add_site_client_options(verb, flags->client);
  verb.add_option("letters", flags->events,
                  "Letters as in Redis, such as KEA or Ex, or 'off'. K publishes on a\n"
                  "channel for each key, and E on one for each event. The classes are\n"
                  "g (generic), $ (strings), l (lists), s (sets), h (hashes), z (sorted\n"
                  "sets), x (expiry), A (all of these) and n (new keys). Omit it to\n"
                  "show the setting")
      .not_empty();
  verb.callback([flags, &exit_code] { exit_code = run_notifications(*flags); });
}

}  // namespace steward::cli
