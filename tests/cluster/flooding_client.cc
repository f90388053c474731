// A client with a good key that waits for nobody: it sends 10,000 signed updates a second to the
// servers of site 0, until it is ended. Each server gets its update COPIES times. Only for tests.
#include <boost/asio/io_context.hpp>
#include <cstdio>
#include <memory>
#include <vector>

#include "client/client.h"
#include "net/client_channel.h"
#include "process/own_client.h"
#include "service/request/kv.pb.h"

namespace steward {
namespace {

constexpr int kUpdatesAtOnce = 100;
constexpr Duration kInterval = 10ms;

Bytes increment(const Bytes& client, std::uint64_t session) {
  kv::Request request;
  kv::Command& command = *request.add_commands();
  command.add_args("INCR");
  command.add_args("flood");
  wire::Update update;
  update.set_client(client);
  update.set_session(session);
  update.set_timestamp(1);
  update.set_payload(request.SerializeAsString());
  return update.SerializeAsString();
}

Error flood(const std::string& file, const std::string& keys, const std::string& name, int copies) {
  const auto own = process::load_client(file, keys, name, {});
  if (!own) return own.error();
  const ClusterConfig* config = &own->config();
  const crypto::KeyDirectory& directory = own->keys();
  boost::asio::io_context context;
  std::vector<std::unique_ptr<net::ClientChannel>> channels;
  for (const ServerConfig& server : config->sites[0].servers) {
    net::ClientChannelOptions options;
    options.host = server.host;
    options.port = server.port;
    options.server_key = directory.sites[0].servers[channels.size()];
    options.seed = Bytes(own->signer->copy_secret_seed().view());
    net::ClientChannelCallbacks callbacks;
    callbacks.on_up = [] {};
    callbacks.on_frame = [](const Bytes&) {};
    callbacks.on_down = [](const std::string&) {};
    auto channel = net::ClientChannel::open(context, options, std::move(callbacks));
    if (!channel) return channel.error();
    channels.push_back(std::move(*channel));
  }
  const wire::Domain domain{directory.cluster_id().str(), config->epoch};
  const crypto::Signer& signer = *own->signer;
  for (std::uint64_t session = 1;;) {
    const auto next = std::chrono::steady_clock::now() + kInterval;
    for (int i = 0; i < kUpdatesAtOnce; i += copies, ++session) {
      wire::ClientMessage message;
      *message.mutable_update() =
          client::sign_update(domain, signer, increment(signer.public_key(), session));
      const auto frame = std::make_shared<const Bytes>(message.SerializeAsString());
      for (int copy = 0; copy < copies; ++copy)
        (void)channels[session % channels.size()]->send(frame);
    }
    context.poll();
    context.run_until(next);
  }
}

}  // namespace
}  // namespace steward

int main(int argc, char** argv) {
  const std::string why =
      argc == 5 ? steward::flood(argv[1], argv[2], argv[3], std::stoi(argv[4])).message
                : "usage: flooding_client CLUSTER_FILE KEYS CLIENT COPIES";
  std::fprintf(stderr, "%s\n", why.c_str());
  return 1;
}
