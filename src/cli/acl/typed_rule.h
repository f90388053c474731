// Turns the words that an operator has typed into those that servers take. No password is in the
// result or in an error.
#pragma once

#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/result.h"
#include "service/access/access.pb.h"

namespace steward::cli {

// The password is the file's only line.
Result<std::string> read_user_password(const std::string& path);

// Adds the word's number to the error, and the word itself unless it may be a password.
Error mistake_in_word(BytesView word, std::size_t number, const Error& error);

// Checks the words against the rule that they change, and replaces passwords by their hashes.
Result<std::vector<std::string>> words_for_servers(const std::vector<std::string>& typed,
                                                   const kv::AccessRule& before, bool of_client);

}  // namespace steward::cli
