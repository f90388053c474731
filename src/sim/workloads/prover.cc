#include "sim/workloads/prover.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "sim/world.h"
#include "wire/claimed_result.h"

namespace steward::sim {
namespace {

Bytes as_bulk(BytesView text) { return fmt::format("${}\r\n{}\r\n", text.size(), text); }

}  // namespace

void Prover::prove() {
  nonce_ = fmt::format("nonce {}", ++proofs_);
  kv::Request request;
  kv::Command& command = *request.add_commands();
  for (const char* word : {"GET", "c0"}) command.add_args(word);
  const Bytes payload = request.SerializeAsString();
  const auto send = [this, payload](SiteId site, SiteClients::Completed completed) {
    world_.clients(site).prove(payload, nonce_, std::move(completed));
  };
  operator_.ask(send, [this, payload](const client::Completion& completion) {
    check(payload, completion);
    nonce_.clear();
  });
}

void Prover::check(const Bytes& payload, const client::Completion& completion) {
  const auto [claim, result] = wire::ClaimedResult::decode(*completion.result).value();
  world_.checker().update_completed(payload, Bytes(result), completion.sequence);
  kv::Response response;
  if (!response.ParseFromString(Bytes(result)) || response.values().empty()) return;
  const kv::Value& value = response.values(0);
  const Bytes end = "\r\n*2\r\n" + as_bulk("GET") + as_bulk("c0") +
                    (value.has_bulk() ? as_bulk(value.bulk()) : "$-1\r\n");
  if (!claim.starts_with("*4\r\n" + as_bulk(nonce_) + ":") || !claim.ends_with(end)) {
    return world_.checker().violation("proofs: a claim differs from the reply");
  }
  if (!has_enough_signatures(claim, completion)) {
    return world_.checker().violation("proofs: a signature is missing or invalid");
  }
  probe<"proof verified">();
}

bool Prover::has_enough_signatures(BytesView claim, const client::Completion& completion) {
  const client::EpochWatch& watch = world_.clients(operator_.site()).watch();
  const epochs::Epoch& epoch = watch.chain().current();
  const Bytes statement = wire::claim_statement(*epoch.keys, completion.sequence, claim);
  const auto holds = [&](const auto& one) {
    return epoch.has_member(one.first) &&
           epoch.keys->signatures->verify(one.first, statement, one.second);
  };
  const auto is_enough_in = [&](const SiteConfig& site) {
    return completion.signatures.size() >= site.holders().one_correct();
  };
  return std::ranges::all_of(completion.signatures, holds) &&
         std::ranges::any_of(epoch.config.sites, is_enough_in);
}

}  // namespace steward::sim
