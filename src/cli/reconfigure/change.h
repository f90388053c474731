// What the commands that change the configuration have in common: their options, and the way from
// an edit to a change that is in force.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/client/operator_client.h"
#include "cli/reconfigure/new_keys.h"
#include "protocol/epochs/draft.h"

namespace steward::cli {

struct ChangeFlags {
  OperatorOptions connection;
  bool json = false;
  bool no_wait = false;
  std::uint32_t timeout_s = 0;  // 0: none
  bool dry_run = false;
  bool allows_long_hosts = false;  // It has no effect.
  std::optional<std::uint64_t> if_epoch;
  std::vector<std::string> settings;
  std::vector<std::string> absent;
  std::string via;
  std::string out;
  std::vector<std::string> public_keys;
  std::string approved;  // the name of the change that a further operator approves
};

// `flags` must outlive the parsing. Each function also adds the options of the one before it.
void add_report_options(process::Verb verb, ChangeFlags& flags);
void add_waiting_options(process::Verb verb, ChangeFlags& flags);
void add_change_options(process::Verb verb, ChangeFlags& flags);

using Edit = std::function<Status(epochs::Draft& draft, NewKeys& keys)>;

class ChangeRun;

// What a command does before its change is drafted, and after it has come into force.
struct ChangeExtras {
  std::function<Status(ChangeRun& run)> prepare = {};
  // It returns a sentence for the operator, or fails if the deadline passes.
  std::function<Result<std::string>(ChangeRun& run,
                                    std::optional<std::chrono::steady_clock::time_point> deadline)>
      await = {};
  bool may_keep_configuration = false;
};

// These return the exit code.
int make_change(const ChangeFlags& flags, const Edit& edit, const ChangeExtras& extras = {});
int resume_change(const ChangeFlags& flags);
int withdraw_change(const ChangeFlags& flags);

}  // namespace steward::cli
