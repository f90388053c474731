#include "server/runtime/operator_requests.h"

#include <fmt/ranges.h>

#include <ctime>
#include <set>
#include <utility>

#include "common/log.h"

namespace steward::runtime {
namespace {

std::uint64_t unix_second() { return static_cast<std::uint64_t>(std::time(nullptr)); }

}  // namespace

OperatorRequests::OperatorRequests(const ClusterConfig& config,
                                   const crypto::KeyDirectory& directory,
                                   const StateMachine* service, std::string folder,
                                   storage::LossRecord* losses)
    : config_(config),
      directory_(directory),
      service_(service),
      folder_(std::move(folder)),
      losses_(losses) {}

bool OperatorRequests::handles(const wire::ClientMessage& request) const {
  return (config_.topology.shape && request.has_cut_request()) || request.has_passages_request();
}

Status OperatorRequests::check_sender(const Bytes& key, const wire::ClientMessage& request) const {
  if (request.has_cut_request() ? directory_.is_operator(key) : directory_.may_inspect(key)) {
    return {};
  }
  const std::string what = request.has_cut_request() ? "a cut" : "a question about the graph";
  return Error{ErrorCode::kPermission, what + " by somebody who is no operator"};
}

Result<wire::ClientMessage> OperatorRequests::cut(const Bytes& key, const wire::CutRequest& request,
                                                  net::Links& links) const {
  const auto& sites = request.sites();
  if (!links.set_cut({sites.begin(), sites.end()}, request.cut())) {
    return bad_input("a cut of a site that is not in the cluster file");
  }
  log::warning("order of {}: {} the links to sites {}", directory_.with_names(to_hex(key)),
               request.cut() ? "cut" : "heal",
               fmt::format("{}", fmt::join(std::set<SiteId>(sites.begin(), sites.end()), ", ")));
  wire::ClientMessage answer;
  answer.mutable_cut_reply()->set_id(request.id());
  return answer;
}

void OperatorRequests::open_index() {
  if (second_ != 0 || service_ == nullptr) return;
  second_ = unix_second();
  if (const auto account = service_->account(); account && !folder_.empty()) {
    index_.emplace(folder_ + "/" + Passages::kFileName, second_, account->next_number);
  }
}

void OperatorRequests::before_step() {
  if (index_ && second_ != unix_second()) note_updates();
}

void OperatorRequests::note_updates() {
  if (!index_) return;
  if (index_->restore_file() && losses_ != nullptr) losses_->note_loss({Passages::kFileName});
  if (const auto account = service_->account()) {
    index_->note(std::exchange(second_, unix_second()), account->next_number);
  }
}

wire::ClientMessage OperatorRequests::index_reply(const wire::PassagesRequest& request) {
  wire::ClientMessage answer;
  *answer.mutable_passages_reply() = index_ ? index_->answer(request) : wire::PassagesReply();
  return answer;
}

}  // namespace steward::runtime
