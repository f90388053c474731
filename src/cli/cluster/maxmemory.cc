// `steward maxmemory`: how much clients may store.
#include <fmt/core.h>

#include <memory>

#include "cli/client/site_client.h"
#include "cli/commands.h"
#include "cli/status/stored.h"
#include "config/units.h"
#include "process/exit_code.h"
#include "process/options.h"
#include "service/audit/provenance.h"
#include "service/kv/kv.pb.h"

namespace steward::cli {
namespace {

struct MaxmemoryFlags {
  SiteClientOptions client;
  std::string size;
};

// A question is ordered too, so that it shows what was set at another site a moment ago.
Result<MemoryFigures> submit_maxmemory(SiteClient& client, const kv::Request& request,
                                       bool accountability) {
  audit::Provenance provenance;
  Bytes payload = request.SerializeAsString();
  if (accountability) payload = provenance.request(std::move(payload), true);
  Result<Bytes> result = client.submit(std::move(payload));
  if (result.ok() && accountability) result = provenance.result(*result);
  if (!result) return result.error();
  kv::Response response;
  if (!response.ParseFromString(*result)) return bad_input("the servers' answer makes no sense");
  for (const kv::Value& value : response.values()) {
    if (value.has_error()) return bad_input("the servers answer: " + value.error());
  }
  if (!response.has_memory()) {
    return bad_input("the cluster's rules know no maxmemory: see `steward rules --raise`");
  }
  return MemoryFigures{response.memory().used(), response.memory().limit()};
}

int run(const MaxmemoryFlags& flags) {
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
  const auto cluster = current_config(flags.client.connection);
  if (!cluster) return process::report(cluster.error());
  const auto client = SiteClient::open(flags.client);
  if (!client) return process::report(client.error());
  const auto memory = submit_maxmemory(**client, request, cluster->accountability.enabled);
  if (!memory) return process::report(memory.error());
  fmt::print("{}", describe_stored(*memory));
  return process::kExitOk;
}

}  // namespace

void add_maxmemory(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<MaxmemoryFlags>();
  const process::Verb verb = app.add_subcommand(
      "maxmemory",
      "Show or set the limit on the bytes of keys and values in the cluster.\n"
      "Only an operator can set the limit. A write that would exceed it fails with the\n"
      "Redis OOM error, and no key is evicted. Each server needs several times the\n"
      "limit in disk space.");
  add_site_client_options(verb, flags->client);
  verb.add_option("size", flags->size,
                  "The new limit, such as 512MiB, or 0 for no limit. Omit it to show\n"
                  "the current usage and limit")
      .not_empty();
  verb.callback([flags, &exit_code] { exit_code = run(*flags); });
}

}  // namespace steward::cli
