// `steward backup`: everything that the key-value service holds, as Redis commands.
#include <fmt/core.h>
#include <unistd.h>

#include <memory>

#include "cli/commands.h"
#include "cli/exit_code.h"
#include "cli/output.h"
#include "cli/presentable.h"
#include "cli/site_client.h"
#include "gateway/resp.h"
#include "service/audit/provenance.h"
#include "service/kv/kv.pb.h"

namespace steward::cli {
namespace {

constexpr int kKeysAtOnce = 1000;

void add_command(kv::Request& request, std::initializer_list<BytesView> words) {
  kv::Command& command = *request.add_commands();
  for (const BytesView word : words) command.add_args(word.data(), word.size());
}

Error nonsense() { return bad_input("the servers' answer makes no sense"); }

class Backup {
 public:
  Backup(SiteClient& client, bool accountability)
      : client_(client), accountability_(accountability) {}

  // Ordered with all updates, so that what was acknowledged before is in what is read after it.
  Result<std::int64_t> count_keys() {
    kv::Request request;
    add_command(request, {"DBSIZE"});
    const auto response = ask(request, true);
    if (!response) return response.error();
    return response->values(0).integer();
  }

  // How many keys were written to standard output.
  Result<std::uint64_t> copy() {
    Bytes cursor = "0";
    do {
      kv::Request request;
      add_command(request, {"SCAN", cursor, "COUNT", std::to_string(kKeysAtOnce)});
      const auto response = ask(request, false);
      if (!response) return response.error();
      const kv::Values& parts = response->values(0).array();
      if (parts.values_size() != 2) return nonsense();
      cursor = parts.values(0).bulk();
      if (Status status = copy(parts.values(1).array()); !status) return status.error();
    } while (cursor != "0");
    flush_answer();
    return copied_;
  }

 private:
  // One value at least, and none that is an error.
  Result<kv::Response> ask(const kv::Request& request, bool ordered) {
    audit::Provenance provenance;  // what rests on a backup is for people to say
    Bytes payload = request.SerializeAsString();
    if (accountability_) payload = provenance.request(std::move(payload), ordered);
    Result<Bytes> result = ordered ? client_.submit(payload) : client_.query(payload);
    if (result.ok() && accountability_) result = provenance.result(*result);
    if (!result) return Error{result.error().code, presentable(result.error().message)};
    kv::Response response;
    if (!response.ParseFromString(*result) || response.values_size() == 0 ||
        response.values_size() > request.commands_size()) {
      return nonsense();
    }
    for (const kv::Value& value : response.values()) {
      if (value.has_error()) return bad_input("the servers answer: " + presentable(value.error()));
    }
    return response;
  }

  // As many answers as fit come at once.
  Status copy(const kv::Values& keys) {
    int done = 0;
    while (done < keys.values_size()) {
      const int end = std::min(done + kKeysAtOnce, keys.values_size());
      kv::Request request;
      for (int i = done; i < end; ++i) add_command(request, {"GET", keys.values(i).bulk()});
      const auto response = ask(request, false);
      if (!response) return response.error();
      for (const kv::Value& value : response->values()) {
        const Bytes& key = keys.values(done++).bulk();
        // A key that has gone since is no loss.
        if (value.has_bulk()) write(key, value.bulk());
      }
    }
    return {};
  }

  void write(const Bytes& key, const Bytes& value) {
    kv::Value command;
    for (const Bytes& word : {Bytes("SET"), key, value}) {
      command.mutable_array()->add_values()->set_bulk(word);
    }
    Bytes text;
    gateway::write_value(command, gateway::Protocol::kResp2, text);
    fmt::print("{}", text);
    ++copied_;
  }

  SiteClient& client_;
  const bool accountability_;
  std::uint64_t copied_ = 0;
};

int run(const SiteClientOptions& options) {
  if (isatty(STDOUT_FILENO) != 0) {
    return report(bad_input("the backup goes to standard output: add '> FILE'"));
  }
  const auto config = load_cluster_config(options.connection.cluster);
  if (!config) return report(config.error());
  const auto client = SiteClient::open(*config, options);
  if (!client) return report(client.error());
  Backup backup(**client, config->accountability.enabled);
  const auto keys = backup.count_keys();
  if (!keys) return report(keys.error());
  remark("copying {} keys\n", *keys);
  const auto copied = backup.copy();
  if (!copied) return report(copied.error());
  remark("{} keys are copied\n", *copied);
  return kExitOk;
}

}  // namespace

void add_backup(Verb app, int& exit_code) {
  auto options = std::make_shared<SiteClientOptions>();
  const Verb verb = app.add_subcommand(
      "backup",
      "Write all keys and values to standard output as Redis commands.\n"
      "To restore them into a Steward cluster or a Redis server, run:\n"
      "  redis-cli -p PORT --pipe < FILE\n"
      "Each value is confirmed by enough servers to be trusted, and is at least as\n"
      "recent as the start of the backup. If clients write meanwhile, the backup is not\n"
      "a snapshot of one moment. It is complete only if the exit code is 0.");
  add_site_client_options(verb, *options);
  verb.callback([options, &exit_code] { exit_code = run(*options); });
}

}  // namespace steward::cli
