// The verbs under `steward keys`; as commands.h.
#pragma once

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

}  // namespace steward::cli
