// The verbs under `steward keys`; as commands.h.
#pragma once

#include <string>
#include <vector>

#include "process/command_line.h"

namespace steward::cli {

void add_keys_show(process::Verb keys, int& exit_code);
void add_keys_verify(process::Verb keys, int& exit_code);
void add_keys_protect(process::Verb keys, int& exit_code);
void add_keys_new(process::Verb keys, int& exit_code);
void add_keys_refresh(process::Verb keys, int& exit_code);
void add_keys_redeal(process::Verb keys, int& exit_code);
void add_keys_test_signature(process::Verb keys, int& exit_code);    // export-test-signature
void add_keys_verify_signature(process::Verb keys, int& exit_code);  // verify-signature

// The share files that changes of the configuration have added to a server's folder.
std::vector<std::string> later_shares_in(const std::string& folder);

}  // namespace steward::cli
