// Finds the server that a user means by a permanent name (docs/changing.md#remove-a-server).
// Names are compared without regard to case.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "crypto/secret_file.h"
#include "process/options.h"
#include "protocol/epochs/chain.h"

namespace steward::process {

// The member of the current epoch that has this name. The error begins with `option`. It is
// kNotFound if no epoch has had the name, and otherwise says when the server was removed.
Result<epochs::Member> member_named(const epochs::Chain& chain, const std::string& name,
                                    const std::string& option);
// The same for --server. It also fails if --site names another site.
Result<epochs::Member> member_named(const epochs::Chain& chain, const TypedServer& typed);

// The text of a warning if --server is a number that has meant another server than `member` in an
// earlier epoch. `member` is of the current epoch.
std::optional<std::string> warning_about_number(const epochs::Chain& chain,
                                                const TypedServer& typed,
                                                const epochs::Member& member);

// The same for a --site that is a number of the current epoch.
std::optional<std::string> warning_about_site_number(const epochs::Chain& chain,
                                                     const std::string& typed);

// The labels of these servers of `epoch`, with commas between them.
std::string labels_of(const epochs::Epoch& epoch, const std::set<ServerId>& servers);

struct ServerFolder {
  std::string path;
  ServerId id;  // with which its key was made
};
// Returns `directory` if it has a server's key. Otherwise it searches the folders server-* and
// trusted-* in `directory`, and their folders `keys`. Call check_own_name when the key is loaded.
Result<ServerFolder> find_named_folder(const std::string& directory, const std::string& name,
                                       const crypto::Unlock& unlock);

// Whether the options mean the server with `key`, which was made with the number `made_as`. Until
// a change adds a new key, it has no `seat`, and only the digits of the name can be checked.
Status check_own_name(const TypedServer& typed, BytesView key, ServerId made_as,
                      const std::optional<epochs::Seat>& seat);

}  // namespace steward::process
