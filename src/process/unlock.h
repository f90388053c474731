// What opens protected key files: from flags, the environment, or whoever sits at the terminal.
#pragma once

#include <string>

#include "crypto/secret_file.h"
#include "process/command_line.h"

namespace steward::process {

struct UnlockFlags {
  std::string passphrase_file;
  std::string keyfile;
};

// --passphrase-file, STEWARD_PASSPHRASE_FILE; --keyfile, STEWARD_KEYFILE. `flags` must outlive the
// parsing.
void add_unlock_options(Verb verb, UnlockFlags& flags);

// Reads a file when it is first needed; asks for a passphrase on the terminal, once, when no file
// with one was given. Not thread-safe.
crypto::Unlock make_unlock(const UnlockFlags& flags);

// A passphrase for files to be protected, asked for twice on the terminal, or the first line of a
// file. Refuses what is shorter than kMinPassphraseBytes, and a line that differs invisibly from
// what its author would type.
Result<crypto::FileSecretPtr> ask_new_passphrase();
Result<crypto::FileSecretPtr> read_new_passphrase(const std::string& path);

}  // namespace steward::process
