#include "cli/cluster/stopped_server.h"

#include <utility>

#include "process/chain_file.h"
#include "process/service_setup.h"
#include "process/store_kind.h"
#include "server/replica/epoch/epoch_store.h"
#include "server/runtime/store_claim.h"
#include "storage/rocks_store.h"

namespace steward::cli {
namespace {

Error advise_another_server(Error error) {
  if (error.code == ErrorCode::kCorrupt) error.message += "; try the directory of another server";
  return error;
}

}  // namespace

Result<std::unique_ptr<storage::Store>> open_stopped_store(const std::string& data) {
  auto store = storage::RocksStore::open(data, {.read_only = true});
  if (!store && store.error().code == ErrorCode::kUnavailable) {
    return Error{ErrorCode::kIo, store.error().message + ": stop it first"};
  }
  if (!store) return store.error();
  const auto archive = (*store)->scan(process::kArchiveRecord);
  if (!archive) return archive.error();
  if (!archive->empty()) {
    return bad_input(data + " is an archive of `steward graph`, and no server's data");
  }
  return std::unique_ptr<storage::Store>(std::move(*store));
}

Result<StoppedServer> StoppedServer::open(const ClusterConfig& config, const std::string& keys,
                                          const std::string& data) {
  auto first = process::load_first_epoch(config, keys);
  if (!first) return first.error();
  auto store = open_stopped_store(data);
  if (!store) return advise_another_server(store.error());
  const auto owner = runtime::owner_of_store(**store, data, config, *first->current().keys);
  if (!owner) return owner.error();
  auto chain = replica::epoch_of_store(**store, std::move(*first));
  if (!chain) return advise_another_server(chain.error());
  const auto self = chain->current().keys->find_server(*owner);
  if (!self) return bad_input("the server of " + data + " has not joined the cluster yet");
  replica::Server::Options options;
  options.config = chain->current().config;
  options.keys = chain->current().keys;
  options.self = *self;
  options.state_machine =
      process::make_service(options.config, *options.keys, chain->current().number);
  options.chain = std::move(*chain);
  StoppedServer stopped;
  stopped.service_ = options.state_machine.get();
  stopped.store_ = std::move(*store);
  auto server = replica::Server::open(std::move(options), *stopped.store_);
  if (!server) return advise_another_server(server.error());
  stopped.server_ = std::move(*server);
  const Status replayed = stopped.server_->replay_only();
  if (!replayed) return advise_another_server(replayed.error());
  if (stopped.executed() == 0) return bad_input("the server of " + data + " has executed nothing");
  return stopped;
}

Result<Bytes> StoppedServer::query(BytesView payload) const try {
  return service_->query(payload);
} catch (const records::Unreadable& failure) {
  return advise_another_server(failure.error);
}

}  // namespace steward::cli
