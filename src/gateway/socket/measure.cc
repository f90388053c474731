#include "gateway/socket/measure.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <ctime>

#include "gateway/counters.h"
#include "gateway/subscriptions/fan_out.h"

namespace steward::gateway {
namespace {

// Of the certificate that new connections get, which may be older than its file.
void measure_certificate(const TlsServer& tls, metrics::Samples& samples) {
  const X509* const certificate = SSL_CTX_get0_certificate(tls.context());
  std::tm end{};
  if (certificate == nullptr || ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) != 1) return;
  samples.add(counters::kCertificateExpiry,
              static_cast<std::uint64_t>(std::max<std::time_t>(timegm(&end), 0)));
}

}  // namespace

void measure_clients(const Common& common, const TlsServer* tls, metrics::Samples& samples) {
  const Shared& shared = common.shared;
  samples.add(counters::kClients, common.clients.size());
  samples.add(counters::kBlockedClients, shared.fan_out->waiters().size());
  const ElementReturns& returns = common.pops->returns();
  samples.add(counters::kUnansweredPops, common.pops->size());
  samples.add(counters::kElementsToReturn, returns.held());
  samples.add(counters::kReturnedElements, returns.returned());
  samples.add(counters::kLostElements, returns.lost());
  samples.add(counters::kMaxClients, shared.max_connections);
  samples.add(counters::kConnections, shared.connections_received);
  samples.add(counters::kCommands, shared.commands_processed);
  const auto add_refusals = [&samples](const char* reason, const Refusals& refusals) {
    samples.add(counters::kRefusals, refusals.count(), {{"reason", reason}});
  };
  add_refusals("wrong_password", shared.wrong_passwords);
  add_refusals("failed_handshake", shared.failed_handshakes);
  add_refusals("other_protocol", shared.foreign);
  add_refusals("too_many_clients", shared.rejected);
  add_refusals("evicted", shared.evicted);
  add_refusals("dropped_subscriber", shared.subscribers.dropped);
  add_refusals("subscriber_timeout", shared.subscribers.timed_out);
  add_refusals("revoked_login", shared.revoked);
  const auto add_denials = [&](const char* name, kv::Refusal::Reason reason) {
    samples.add(counters::kDenials, shared.acl_log.count(reason), {{"reason", name}});
  };
  add_denials("command", kv::Refusal::COMMAND);
  add_denials("key", kv::Refusal::KEY);
  add_denials("channel", kv::Refusal::CHANNEL);
  samples.add(counters::kSubscriptions, shared.fan_out->subscriptions());
  samples.add(counters::kUnconfirmed,
              static_cast<std::uint64_t>(shared.fan_out->unconfirmed_for().count()));
  samples.add(counters::kDeliveries, shared.subscribers.messages);
  samples.add(counters::kQueuedMessages, shared.subscribers.queued_bytes);
  samples.add(counters::kRequestsInFlight, common.scheduler.under_way());
  samples.add(counters::kRequestsWaiting, common.scheduler.waiting());
  samples.add(counters::kBuffered, common.buffers.shared_bytes());
  if (tls != nullptr) measure_certificate(*tls, samples);
}

}  // namespace steward::gateway
