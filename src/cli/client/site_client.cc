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

Result<Bytes> SiteClient::query(Bytes query) {
  backend_->query(std::move(query), /*packed=*/false, seen_,
                  [this](auto answer) { answer_ = std::move(answer); });
  return wait();
}

Result<Bytes> SiteClient::wait() {
  context_.restart();
  while (!answer_) context_.run_one();
  Result<connect::Answer> answer = std::move(*std::exchange(answer_, std::nullopt));
  if (!answer) return answer.error();
  seen_ = std::max(seen_, answer->sequence);
  return std::move(answer->result);
}

}  // namespace steward::cli
