// `steward prove`, and the check of its output.
#include "cli/proofs/proofs.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "cli/actions/action_steps.h"
#include "cli/client/value_text.h"
#include "cli/commands.h"
#include "cli/graph/time_of_day.h"
#include "cli/import/resp_reader.h"
#include "cli/snapshot/certificate.h"
#include "common/readable.h"
#include "crypto/key_file_io.h"
#include "gateway/commands/proofs.h"
#include "process/exit_code.h"
#include "process/output.h"
#include "protocol/epochs/proof.h"
#include "service/access/rule_table.h"
#include "service/commands/command_table.h"
#include "service/exchange/exchange.h"
#include "wire/signing.h"

namespace steward::cli {
namespace {

struct ProveFlags {
  SiteClientOptions client;
  ProofFlags proof;
};

struct ProvedClaim {
  Bytes nonce;
  UnixMs time = 0;
  ByteList command = {};
  kv::Value reply = {};
};

ByteList read_named_by(const std::vector<std::string>& words) {
  ByteList command;
  if (words.size() == 1) command.Add("GET");
  command.Add(words.begin(), words.end());
  return command;
}

bool is_same_command(const ByteList& one, const ByteList& other) {
  return !one.empty() && kv::lower_case(one[0]) == kv::lower_case(other[0]) &&
         std::equal(one.begin() + 1, one.end(), other.begin() + 1, other.end());
}

// A correct server has signed the claim, so it is well formed.
Result<ProvedClaim> read_claim(BytesView encoded) {
  importing::RespReader reader(
      [encoded](std::uint64_t offset, std::span<char> buffer) -> Result<std::size_t> {
        return encoded.copy(buffer.data(), buffer.size(), offset);
      });
  (void)reader.array();
  ProvedClaim claim{reader.bulk()};
  claim.time = static_cast<UnixMs>(reader.integer());
  for (std::uint64_t left = reader.array(); left > 0 && reader.ok(); --left)
    claim.command.Add(reader.bulk());
  claim.reply = reader.value();
  if (!reader.ok()) return reader.status().error();
  return claim;
}

struct ProofSigners {
  epochs::EpochPtr epoch;
  SnapshotCertificate certificate;  // It has no digest.
};

Result<ProofSigners> check_signers(const epochs::Proof& proof, const epochs::Chain& known) {
  if (proof.cluster_id != known.cluster_id()) {
    return bad_input("it is of another cluster than --cluster and --keys name");
  }
  epochs::Chain chain(known.epochs().front()->config, known.epochs().front()->keys);
  if (!chain.take_file(proof.chain))
    return bad_input("its chain of configurations is not that of this cluster");
  const epochs::Epoch& epoch = chain.current();
  const Bytes statement = wire::claim_statement(*epoch.keys, proof.position, proof.claim);
  SnapshotCertificate certificate{proof.position, {}, {}};
  for (const auto& [key, signature] : proof.signatures) {
    const auto server = epoch.keys->find_server(key);
    if (!server || !epoch.config.sites[server->site].holds_state(server->server) ||
        !epoch.keys->signatures->verify(key, statement, signature)) {
      return bad_input("one of its signatures is wrong");
    }
    certificate.signatures[*server] = signature;
  }
  if (!has_enough_signers(epoch.config, certificate))
    return bad_input("too few servers have signed it");
  if (const auto reason = why_outside_epoch(known, chain, proof.position))
    return bad_input(*reason);
  return ProofSigners{chain.epochs().back(), certificate};
}

void print_meaning(const ProvedClaim& claim, const ProofSigners& signers,
                   const epochs::Epoch& newest) {
  const epochs::Epoch& epoch = *signers.epoch;
  fmt::print("The proof is valid for cluster '{}'.\n  command: {}\n  reply:   {}\n",
             epoch.config.name, words_text(claim.command), value_text(claim.reply));
  fmt::print(
      "A correct server gave this reply at position {}, after the nonce {} was chosen{}.\n"
      "The reply reflects every write that was acknowledged before the nonce was chosen.\n"
      "It was signed in epoch {}, and the newest epoch in your chain file is {}. The signers "
      "are:\n",
      signers.certificate.sequence, in_quotes(claim.nonce),
      claim.time == 0 ? "" : ", and not before " + local_time(claim.time / 1000), epoch.number,
      newest.number);
  for (const auto& [server, signature] : signers.certificate.signatures)
    fmt::print("  {}\n", epoch.member(server).label());
  if (newest.number <= epoch.number || rests_on_members(newest, epoch, signers.certificate)) return;
  process::remark(
      "warning: servers that have signed this proof have since been removed, or are fewer than the "
      "cluster now requires, and whoever has their keys could have made it: trust it only if you "
      "know "
      "that it is older than that change\n");
}

Status check_proof(BytesView text, const epochs::Chain& known, const ProofFlags& flags) {
  const auto proof = epochs::Proof::parse(text);
  if (!proof) return proof.error();
  const auto signers = check_signers(*proof, known);
  if (!signers) return signers.error();
  const auto claim = read_claim(proof->claim);
  if (!claim) return claim.error();
  if (claim->nonce != flags.nonce)
    return bad_input("it has another nonce, so it may be an old one");
  if (!flags.read.empty() && !is_same_command(claim->command, read_named_by(flags.read))) {
    return bad_input("it is about another command: " + words_text(claim->command));
  }
  print_meaning(*claim, *signers, known.current());
  return {};
}

Status print_proof(const ProveFlags& flags) {
  kv::Command prove;
  prove.add_args("PROVE");
  prove.add_args(flags.proof.nonce);
  prove.mutable_args()->MergeFrom(read_named_by(flags.proof.read));
  const auto read = gateway::read_to_prove(prove, {}, /*is_in_transaction=*/false);
  if (!read) return bad_input(escape_unreadable(read.error().message));
  const auto client = SiteClient::open_across_sites(flags.client);
  if (!client) return client.error();
  kv::Request request;
  *request.add_commands() = *read;
  request.set_login(kv::key_only_login());
  const auto answer = (*client)->prove(request.SerializeAsString(), flags.proof.nonce);
  if (!answer) return answer.error();
  auto response = kv::response_in(answer->result, /*is_tracked=*/false);
  if (!response || response->values_size() != 1) {
    return Error{
        ErrorCode::kUnavailable,
        "the servers have postponed the read, or do not run the built-in store: try again"};
  }
  kv::Value& reply = *response->mutable_values(0);
  gateway::put_proof(answer->proof, reply);
  if (reply.has_error()) {
    const bool lacks_rule = (*client)->needs_approval() && reply.error().starts_with("NOPERM");
    return bad_input("the servers answer: " + escape_unreadable(reply.error()) +
                     (lacks_rule ? kRemedyForJointOperator : ""));
  }
  fmt::print("{}", reply.bulk());
  return {};
}

}  // namespace

Status verify_proof_file(const OperatorOptions& options, const ProofFlags& flags) {
  if (options.cluster.empty() || options.keys.empty()) {
    return bad_input(
        "--proof needs your own copies of the cluster file and of cluster.pub: give --cluster and "
        "--keys");
  }
  const auto known = load_known_chain(options);
  if (!known) return known.error();
  const auto file = crypto::read_public_text(flags.file);
  if (!file) return file.error();
  const Status holds = check_proof(file->view(), *known, flags);
  if (holds) return holds;
  return Error{ErrorCode::kCorrupt,
               flags.file + " proves nothing, because " + holds.error().message};
}

void add_prove(process::Verb app, int& exit_code) {
  const auto flags = std::make_shared<ProveFlags>();
  const process::Verb verb = app.add_subcommand(
      "prove",
      "Read a key, and print the reply with the servers' signatures.\n"
      "Anybody who has the cluster file and cluster.pub can check this proof offline.\n"
      "Whoever is to be convinced chooses the nonce, and so knows that the proof is not\n"
      "older. A proof reveals no other key. Redis clients get one with PROVE. Examples:\n"
      "  steward prove door:eve --nonce 7f3a91 > proof\n"
      "  steward prove --nonce 7f3a91 -- HGET roles eve > proof\n"
      "  steward verify --proof proof --nonce 7f3a91");
  add_site_client_options(verb, flags->client);
  verb.add_option("--nonce", flags->proof.nonce, "Up to 128 bytes that nobody could have guessed")
      .required()
      .not_empty();
  verb.add_option("read", flags->proof.read, "The key of a string, or a command that reads")
      .required();
  verb.callback([flags, &exit_code] {
    const Status done = print_proof(*flags);
    exit_code = done ? process::kExitOk : process::report(done.error());
  });
}

}  // namespace steward::cli
