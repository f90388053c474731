// What the commands that change the configuration have in common: their options, and the way from
// an edit to a change that is in force.
#pragma once

#include <cstdint>
#include <functional>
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
  std::vector<std::string> settings;
  std::vector<std::string> absent;
  std::string via;
  std::string out;
  std::vector<std::string> key_backups;
  std::vector<std::string> public_keys;
  std::string approved;  // the name of the change that a further operator approves
};

// `flags` must outlive the parsing. Each function also adds the options of the one before it.
void add_report_options(process::Verb verb, ChangeFlags& flags);
void add_waiting_options(process::Verb verb, ChangeFlags& flags);
void add_change_options(process::Verb verb, ChangeFlags& flags);

using Edit = std::function<Status(epochs::Draft& draft, NewKeys& keys)>;

// These return the exit code.
int make_change(const ChangeFlags& flags, const Edit& edit);
int resume_change(const ChangeFlags& flags);
int withdraw_change(const ChangeFlags& flags);

}  // namespace steward::cli
