// Sends the key-value store a request without commands, such as an operator's setting.
#pragma once

#include "cli/client/site_client.h"
#include "common/result.h"
#include "service/request/kv.pb.h"

namespace steward::cli {

// A question is ordered too, so that it shows what was set at another site a moment ago.
Result<kv::Response> submit_store_order(const SiteClientOptions& options, kv::Request request);

// The error for an answer that lacks what the request has asked for.
inline Error unanswered_order() {
  return bad_input(
      "the servers' answer makes no sense: this command needs a cluster that runs the built-in "
      "key-value store");
}

}  // namespace steward::cli
