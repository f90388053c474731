// `steward budget` sets how much work one command, script or transaction may cause.
#include <fmt/core.h>

#include <cstdint>
#include <memory>
#include <string>

#include "cli/client/store_order.h"
#include "cli/commands.h"
#include "process/exit_code.h"
#include "process/options.h"
#include "service/request/kv.pb.h"
#include "service/request/request_limits.h"

namespace steward::cli {
namespace {

struct BudgetFlags {
  SiteClientOptions client;
  std::string factor;
};

// A factor of 0 asks for the current one.
Result<std::uint32_t> parse_work_factor(const std::string& text) {
  if (text.empty()) return 0U;
  const std::uint64_t factor = process::whole_number(text).value_or(0);
  if (factor >= 1 && factor <= kv::kMaxWorkFactor) return static_cast<std::uint32_t>(factor);
  return bad_input(fmt::format("'{}' is not a valid factor: give a whole number from 1 to {}", text,
                               kv::kMaxWorkFactor));
}

int run_budget(const BudgetFlags& flags) {
  const auto wanted = parse_work_factor(flags.factor);
  if (!wanted) return process::report(wanted.error());
  kv::Request request;
  request.set_work_factor(*wanted);
  const auto response = submit_store_order(flags.client, request);
  if (!response) return process::report(response.error());
  if (response->values().empty()) return process::report(unanswered_order());
  fmt::print("The factor of the budgets of work is {}. The default is 1, and the ceiling is {}.\n",
             response->values(0).integer(), kv::kMaxWorkFactor);
  return process::kExitOk;
}

}  // namespace

void add_budget(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<BudgetFlags>();
  const process::Verb verb = app.add_subcommand(
      "budget",
      "Show or set how much work one command, script or transaction may cause.\n"
      "Raise the factor if a program keeps failing with `too many members`, `too much\n"
      "work`, `too many keys to search` or `script exceeds its limit`. It also\n"
      "multiplies a script's memory. All clients wait while a command runs, so set it\n"
      "back to 1 once the backlog is gone. Only an operator can set it.");
  add_site_client_options(verb, flags->client);
  verb.add_option("factor", flags->factor,
                  fmt::format("The multiple of the default budgets, from 1 to {}. Omit it to show\n"
                              "the current factor",
                              kv::kMaxWorkFactor))
      .not_empty();
  verb.callback([flags, &exit_code] { exit_code = run_budget(*flags); });
}

}  // namespace steward::cli
