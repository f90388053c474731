#include "cli/client/site_client.h"

#include <algorithm>
#include <utility>

#include "process/backend.h"
#include "process/options.h"

namespace steward::cli {

void add_site_client_options(process::Verb verb, SiteClientOptions& options) {
  add_operator_options(verb, options.connection);
  process::add_site_option(verb, options.connection.cluster, options.site, "The site to connect to")
      .show_default();
}

Result<connect::ClusterBackendOptions> backend_of(const SiteClientOptions& options) {
  const auto own = own_client(options.connection);
  if (!own) return own.error();
  if (Status site = process::check_site((*own)->config(), options.site); !site) return site.error();
  return process::backend_of(**own, options.site);
}

Result<std::unique_ptr<SiteClient>> SiteClient::open(const SiteClientOptions& options) {
  auto prepared = backend_of(options);
  if (!prepared) return prepared.error();
  prepared->deadline = options.deadline;
  return open(std::move(*prepared));
}

Result<std::unique_ptr<SiteClient>> SiteClient::open(connect::ClusterBackendOptions options) {
  auto client = std::unique_ptr<SiteClient>(new SiteClient());
  auto backend = connect::ClusterBackend::open(client->context_, std::move(options));
  if (!backend) return backend.error();
  client->backend_ = std::move(*backend);
  return client;
}

Result<std::unique_ptr<SiteClient>> SiteClient::open_across_sites(
    const SiteClientOptions& options) {
  auto prepared = backend_of(options);
  if (!prepared) return prepared.error();
  prepared->deadline = options.deadline;
  prepared->needs_several_sites = true;
  return open(std::move(*prepared));
}

Result<Bytes> SiteClient::submit(Bytes update) {
  backend_->submit(std::move(update), /*packed=*/false,
                   [this](auto answer) { answer_ = std::move(answer); });
  return wait();
}

Result<Bytes> SiteClient::restore(Bytes step) {
  backend_->restore(std::move(step), [this](auto answer) { answer_ = std::move(answer); });
  return wait();
}

Result<Bytes> SiteClient::reconfigure(Bytes step) {
  backend_->reconfigure(std::move(step), [this](auto answer) { answer_ = std::move(answer); });
  return wait();
}

Result<Bytes> SiteClient::act(Bytes step, bool only_asks) {
  backend_->act(std::move(step), only_asks, [this](auto answer) { answer_ = std::move(answer); });
  return wait();
}

Result<connect::Answer> SiteClient::prove(Bytes read, Bytes nonce) {
  backend_->prove(std::move(read), std::move(nonce),
                  [this](auto answer) { answer_ = std::move(answer); });
  return wait_for_answer();
}

Result<Bytes> SiteClient::query(Bytes query) {
  backend_->query(std::move(query), /*packed=*/false, seen_,
                  [this](auto answer) { answer_ = std::move(answer); });
  return wait();
}

Result<connect::Answer> SiteClient::wait_for_answer() {
  context_.restart();
  while (!answer_) context_.run_one();
  Result<connect::Answer> answer = std::move(*std::exchange(answer_, std::nullopt));
  if (answer) seen_ = std::max(seen_, answer->sequence);
  return answer;
}

Result<Bytes> SiteClient::wait() {
  Result<connect::Answer> answer = wait_for_answer();
  if (!answer) return answer.error();
  return std::move(answer->result);
}

}  // namespace steward::cli
