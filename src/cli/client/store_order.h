// Sends the key-value store an operator's setting, or a few commands, as the client's key alone.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "cli/client/site_client.h"
#include "common/result.h"
#include "service/request/kv.pb.h"

namespace steward::cli {

// An error among the replies is a failure. A change that this operator may not make alone becomes
// an action (actions/action_steps.h). Not thread-safe.
class StoreClient {
 public:
  static Result<StoreClient> open(const SiteClientOptions& options);

  Result<kv::Response> order(kv::Request request) { return send(std::move(request), true); }
  Result<kv::Value> order(const std::vector<Bytes>& command) { return run(command, true); }
  // It sees at least what the earlier answers have seen.
  Result<kv::Value> query(const std::vector<Bytes>& command) { return run(command, false); }

 private:
  StoreClient(std::unique_ptr<SiteClient> client, bool is_tracked)
      : client_(std::move(client)), is_tracked_(is_tracked) {}

  Result<kv::Response> send(kv::Request request, bool is_ordered);
  Result<kv::Value> run(const std::vector<Bytes>& command, bool is_ordered);

  std::unique_ptr<SiteClient> client_;
  bool is_tracked_;
};

// A question is ordered too, so that it shows what was set at another site a moment ago.
Result<kv::Response> submit_store_order(const SiteClientOptions& options, kv::Request request);

// The error for an answer that lacks what the request has asked for.
inline Error unanswered_order() {
  return bad_input(
      "the servers' answer makes no sense: this command needs a cluster that runs the built-in "
      "key-value store");
}

}  // namespace steward::cli
