// Stands in for many gateways: it runs COUNT complete clients of site 0 for each named key. Each
// increments the key "many" once, prints a line with the outcome, and stays connected until the
// process is ended. Only for tests.
#include <boost/asio/io_context.hpp>
#include <cstdio>
#include <exception>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "client/connect/cluster_backend.h"
#include "process/own_client.h"
#include "service/request/kv.pb.h"

namespace steward {
namespace {

Bytes increment_request() {
  kv::Request request;
  kv::Command& command = *request.add_commands();
  command.add_args("INCR");
  command.add_args("many");
  return request.SerializeAsString();
}

void print_outcome(const Result<connect::Answer>& answer) {
  std::printf("outcome: %s\n", answer ? "OK" : answer.error().message.c_str());
  std::fflush(stdout);
}

Error run_clients(const std::vector<std::string>& arguments) {
  boost::asio::io_context context;
  std::vector<std::unique_ptr<connect::ClusterBackend>> backends;
  std::shared_ptr<const crypto::KeyDirectory> directory;
  for (const std::string& name : std::span(arguments).subspan(4)) {
    const auto own = process::load_client(arguments[0], arguments[1] + "/client-" + name, name, {});
    if (!own) return own.error();
    if (!directory) directory = own->chain.current().keys;
    const connect::ClusterBackendOptions options{
        .config = own->config(),
        .directory = directory,
        .signer = own->signer,
        .seed = Bytes(own->signer->copy_secret_seed().view()),
        .deadline = std::chrono::seconds(std::stoi(arguments[2]))};
    for (int i = 0; i < std::stoi(arguments[3]); ++i) {
      auto backend = connect::ClusterBackend::open(context, options);
      if (!backend) return backend.error();
      backends.push_back(std::move(*backend));
    }
  }
  for (const auto& backend : backends) backend->submit(increment_request(), false, print_outcome);
  context.run();
  return {ErrorCode::kIo, "the clients have stopped"};
}

}  // namespace
}  // namespace steward

int main(int argc, char** argv) try {
  const std::string why = argc >= 6
                              ? steward::run_clients({argv + 1, argv + argc}).message
                              : "usage: many_clients CLUSTER_FILE KEYS DEADLINE_S COUNT CLIENT...";
  std::fprintf(stderr, "%s\n", why.c_str());
  return 1;
} catch (const std::exception& failure) {
  std::fprintf(stderr, "%s\n", failure.what());
  return 1;
}
