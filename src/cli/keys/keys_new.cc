// `steward keys new`: makes a key on the machine that will use it.

#include <fmt/format.h>

#include <memory>
#include <optional>

#include "cli/keys/keys.h"
#include "cli/reconfigure/new_keys.h"
#include "process/exit_code.h"
#include "process/server_number.h"
#include "wire/limits.h"

namespace steward::cli {
namespace {

struct NewKeyFlags {
  std::string keys;
  std::string out;
  std::string client;
  std::optional<std::uint64_t> site;
  ServerIndex server = 0;
  bool has_server = false;
  std::optional<Error> bad_argument;
};

// Reads a --server such as 0.2, which also gives the site.
Result<ServerIndex> take_both_numbers(const std::string& text, NewKeyFlags& flags) {
  const std::optional<ServerId> id = process::server_number(text);
  if (!id) {
    flags.bad_argument = bad_input("--server " + text + ": give a number such as 2 or 0.2");
    return ServerIndex{0};
  }
  if (flags.site && *flags.site != id->site) {
    return bad_input("--server " + text + " belongs to another site; leave out --site");
  }
  flags.site = id->site;
  return id->server;
}

Status make_new_key(const NewKeyFlags& flags) {
  const auto cluster = crypto::load_cluster_keys(crypto::cluster_keys_path(flags.keys));
  if (!cluster) return cluster.error();
  const bool is_server = flags.site && flags.has_server && *flags.site < limits::kMaxSites &&
                         flags.server < limits::kMaxServersPerSite;
  if (!is_server && !crypto::is_key_name(flags.client)) {
    return bad_input("give the numbers --site and --server, or a plain name with --client");
  }
  if (Status made = make_key_folder(flags.out, flags.keys); !made) return made;
  const auto signer = crypto::Ed25519Signer::generate();
  const ServerId id{static_cast<SiteId>(flags.site.value_or(0)), flags.server};
  Status written = is_server ? crypto::write_server_key(crypto::server_key_path(flags.out),
                                                        *cluster, id, *signer, {})
                             : crypto::write_client_key(crypto::client_key_path(flags.out),
                                                        *cluster, flags.client, *signer, {});
  if (written) fmt::print("{}\n", to_hex(signer->public_key()));
  return written;
}

}  // namespace

void add_keys_new(process::Verb keys, int& exit_code) {
  auto flags = std::make_shared<NewKeyFlags>();
  const process::Verb verb = keys.add_subcommand(
      "new",
      "Make the key of a new server or client, and print its public key.\n"
      "An operator gives that to `steward cluster` or `steward client add` with\n"
      "--public-key, so the secret never leaves this machine.");
  verb.add_option("--keys", flags->keys, "A directory that contains the cluster's cluster.pub")
      .required();
  verb.add_option("--out", flags->out, "The key folder to create").required();
  const process::Option site =
      verb.add_option("--site", flags->site, "The number that the server's site will have");
  const process::Option server = verb.add_number_or_name(
      "--server", flags->server,
      [flags](const std::string& text) { return take_both_numbers(text, *flags); },
      "The number that it will have in that site, or both numbers, such as 0.2");
  verb.add_option("--client", flags->client, "The name of the client")
      .excludes(site)
      .excludes(server);
  verb.callback([flags, server, &exit_code] {
    if (flags->bad_argument) {
      process::report(*flags->bad_argument);
      exit_code = process::kExitBadArguments;
      return;
    }
    flags->has_server = !server.typed().empty();
    const Status status = make_new_key(*flags);
    exit_code = status ? process::kExitOk : process::report(status.error());
  });
}

}  // namespace steward::cli
