#include "server/state/service_runner.h"

#include "common/check.h"
#include "common/probe.h"
#include "wire/claimed_result.h"
#include "wire/limits.h"
#include "wire/pack.h"

namespace steward::state {
namespace {

constexpr std::uint64_t kMovedEachBatch = 128 << 10;  // This is part of Feature::kRecords.

// The first request always runs. Others follow while the batch has cost less than one request may.
template <class Run>
Bytes run_client_batch(BytesView batch, const StateMachine& service, Run run) {
  Bytes results;
  for (const BytesView request : wire::parts_of(batch)) {
    append_framed(results, run(request));
    if (service.took_long() || results.size() >= wire::kEnoughResultBytes) break;
  }
  return results;
}

}  // namespace

ServiceRunner::ServiceRunner(StateMachine& service, const PageSet& pages,
                             const crypto::KeyDirectory* keys, ExecutionProgress& progress,
                             OrderTrace& admin_log)
    : service_(service),
      built_in_(built_in_of(service)),
      for_readers_(dynamic_cast<ReadOnlyClients*>(&service)),
      prefetcher_(built_in_.is_store() ? &built_in_ : nullptr, *pages.forest()),
      pages_(pages),
      keys_(keys),
      progress_(progress),
      admin_log_(admin_log) {
  if (keys == nullptr) return;
  ClientNames names;
  for (std::size_t i = 0; i < keys->clients.size(); ++i) {
    names.emplace(keys->clients[i], keys->client_name(i));
  }
  built_in_.name_clients(names);
  built_in_.set_roles(roles_in(*keys));
}

Bytes ServiceRunner::execute(const wire::Update& update, BytesView signed_part, bool is_operator) {
  if (!update.packed() || !progress_.rules().has(Feature::kPacks)) {
    return serve({update.client(), signed_part, is_operator}, update.payload());
  }
  probe<"pack executed">();
  const crypto::Digest whole = crypto::sha256(signed_part);
  std::uint32_t number = 0;
  return run_client_batch(update.payload(), service_, [&](BytesView request) {
    Bytes name = whole.str();
    append_u32(name, number++);
    return serve({update.client(), name, is_operator}, request);
  });
}

Bytes ServiceRunner::execute_with_claim(const wire::Update& update, BytesView signed_part) {
  const Bytes result = serve({update.client(), signed_part}, update.payload(), /*only_reads=*/true);
  const Bytes claim = update.nonce().size() <= limits::kMaxNonceBytes
                          ? built_in_.claim_of(update.nonce(), update.payload(), result)
                          : Bytes();
  return wire::ClaimedResult{claim, result}.encode();
}

bool ServiceRunner::needs_approval(BytesView client) const {
  return keys_ != nullptr && keys_->needs_approval(client) &&
         progress_.rules().has(Feature::kApprovals);
}

Bytes ServiceRunner::serve(const Author& author, BytesView payload, bool only_reads) {
  Bytes result = apply(author, payload, only_reads);
  STEWARD_CHECK(result.size() <= limits::kMaxResultBytes);
  progress_.count_update();
  if (pages_.forest()->has_written()) pages_.forest()->compact();  // A batch may write gigabytes.
  if (const auto command = service_.take_order(); command && author.is_operator) {
    admin_log_.add(progress_.position(), author.client, *command, progress_.rules());
    words_ += (words_.empty() ? "" : "; ") + *command;
  }
  return result;
}

// A service that cannot tell reads from writes hears nothing from an auditor.
Bytes ServiceRunner::apply(const Author& author, BytesView payload, bool only_reads) {
  if (!author.is_operator && is_shut_out(author.client)) return {};
  if (keys_ != nullptr && keys_->is_reader(author.client)) {
    probe<"update of a read-only client executed">();
    STEWARD_CHECK(serves_readers());
  } else if (!only_reads && (keys_ == nullptr || !keys_->is_auditor(author.client))) {
    return service_.apply_from(author, payload);
  }
  return serves_readers() ? for_readers_->apply_read_only(author, payload) : Bytes();
}

void ServiceRunner::finish_batch() {
  if (built_in_.has_deadlines()) built_in_.remove_expired();
  if (unmoved_bytes() > 0) service_.move_to_records(kMovedEachBatch);
  pages_.forest()->compact();
}

Bytes ServiceRunner::read(BytesView client, BytesView payload, bool is_batch) const {
  if (is_shut_out(client)) return {};
  const auto reading_ahead = prefetcher_.before_query(payload, is_batch);
  const auto read_one = [&](BytesView request) { return service_.query_from(client, request); };
  return is_batch ? run_client_batch(payload, service_, read_one) : read_one(payload);
}

std::uint64_t ServiceRunner::unmoved_bytes() const {
  return progress_.rules().has(Feature::kRecords) ? service_.unmoved_bytes() : 0;
}

void ServiceRunner::add_status(wire::StatusReply& reply) const {
  reply.set_keys(records());
  reply.set_unmoved_bytes(unmoved_bytes());
  const MemoryFigures memory = service_.memory();
  reply.set_stored_bytes(memory.used);
  reply.set_max_stored_bytes(memory.limit);
  const auto provenance = service_.account();
  if (!provenance) return;
  wire::GraphStatus& out = *reply.mutable_graph();
  out.set_updates(provenance->updates);
  out.set_suspect(provenance->suspect);
  out.set_corrupt(provenance->corrupt);
  out.set_exposed(provenance->exposed);
  out.set_marks(provenance->marks);
  out.set_digest(provenance->digest);
  out.set_clients_out_of_names(provenance->clients_out_of_names);
  out.set_clients_out_of_history(provenance->clients_out_of_history);
  out.set_updates_before_history(provenance->updates_before_history);
  out.set_start_epoch(built_in_.graph_start().epoch);
  out.set_start(built_in_.graph_start().update);
}

}  // namespace steward::state
