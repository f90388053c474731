// `steward scripts`: which Lua scripts clients may run.
#include <fmt/core.h>

#include <memory>
#include <string>
#include <vector>

#include "cli/client/store_order.h"
#include "cli/commands.h"
#include "crypto/key_file_io.h"
#include "process/exit_code.h"
#include "process/output.h"
#include "service/commands/command_table.h"
#include "service/commands/script_store.h"

namespace steward::cli {
namespace {

struct ScriptsFlags {
  SiteClientOptions client;
  std::vector<std::string> allow;
  std::vector<std::string> allow_files;
  std::vector<std::string> deny;
};

Status add_named_scripts(const std::vector<std::string>& words, kv::ScriptPolicy& policy) {
  for (const std::string& word : words) {
    const std::string name = kv::lower_case(word);
    if (name == "all") {
      policy.set_all(true);
    } else if (kv::ScriptStore::is_digest(name)) {
      policy.add_digests(name);
    } else {
      return bad_input(fmt::format(
          "'{}' names no script: say 'all', or the 40 digits of its SHA-1 digest, which the error "
          "of a refused script shows",
          word));
    }
  }
  return {};
}

// A client sends the bytes of a script as they are, so the file is not decoded.
Status add_script_files(const std::vector<std::string>& paths, kv::ScriptOrder& order) {
  for (const std::string& path : paths) {
    const auto source = crypto::read_public_file(path);
    if (!source) return source.error();
    if (source->view().size() > script::kMaxSourceBytes) {
      return bad_input(fmt::format("{} could never run, because a script has at most {} bytes",
                                   path, script::kMaxSourceBytes));
    }
    const auto listed = kv::ListedScript::of_source(source->view());
    process::remark("{} has the digest {}\n", path, listed.digest);
    order.mutable_allow()->add_digests(listed.encode());
  }
  return {};
}

void print_listed_script(const kv::ListedScript& listed) {
  if (!listed.pin) return fmt::print("  {}\n", listed.digest);
  fmt::print("  {}  {}\n", listed.digest,
             listed.pin->empty() ? "will be pinned to the first source that a client sends"
                                 : "is pinned to the SHA-256 hash " + *listed.pin);
}

void print_script_policy(const kv::ScriptPolicy& policy) {
  if (policy.all()) return fmt::print("All scripts are allowed.\n");
  if (policy.digests().empty()) return fmt::print("No script is allowed.\n");
  fmt::print("Only the scripts with these digests are allowed:\n");
  for (const Bytes& entry : policy.digests()) print_listed_script(kv::ListedScript::decode(entry));
}

int run_scripts(const ScriptsFlags& flags) {
  kv::ScriptOrder order;
  Status named;
  if (!flags.deny.empty()) named = add_named_scripts(flags.deny, *order.mutable_deny());
  if (named && !flags.allow.empty()) named = add_named_scripts(flags.allow, *order.mutable_allow());
  if (named) named = add_script_files(flags.allow_files, order);
  if (!named) return process::report(named.error());
  kv::Request request;
  request.set_script_order(order.SerializeAsString());
  const auto response = submit_store_order(flags.client, request);
  if (!response) return process::report(response.error());
  if (!response->has_scripts()) return process::report(unanswered_order());
  print_script_policy(response->scripts());
  return process::kExitOk;
}

}  // namespace

void add_scripts(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<ScriptsFlags>();
  const process::Verb verb = app.add_subcommand(
      "scripts",
      "Show or change which Lua scripts clients may run.\n"
      "No script is allowed at first, because all servers run the same interpreter and\n"
      "a flaw in it would compromise them all at once. Prefer to list the scripts that\n"
      "your libraries need: the error of a refused script shows its digest. Two scripts\n"
      "can have one SHA-1 digest, so a listed digest is pinned to one source: that of\n"
      "--allow-file, or else the first that a client sends. Only an operator can use\n"
      "this command.");
  add_site_client_options(verb, flags->client);
  verb.add_option("--allow", flags->allow, "SHA-1 digests of scripts to allow, or 'all'");
  verb.add_option("--allow-file", flags->allow_files,
                  "Files with scripts to allow. Each must have exactly the bytes that\n"
                  "clients send, including any final line break");
  verb.add_option("--deny", flags->deny,
                  "Digests to take off the list, or 'all' to allow nothing. It takes\n"
                  "effect before --allow");
  verb.callback([flags, &exit_code] { exit_code = run_scripts(*flags); });
}

}  // namespace steward::cli
