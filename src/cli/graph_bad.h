// What is bad, as verbs of `steward graph` are told: on the command line, or in a list such as
// advisories have.
#pragma once

#include <string>
#include <vector>

#include "cli/command_line.h"
#include "cli/graph_names.h"

namespace steward::cli {

inline constexpr const char* kMarkHelp =
    "X: only this is bad (NAME: all its versions, NAME=VERSION, a purl, CPE, SPDX id or checksum); "
    "corrupt:X: and its client from then on; client:NAME[@TIME]; cleared:X: it was looked at and "
    "is right";

struct BadFlags {
  std::vector<std::string> names;
  std::string list;
};

void add_bad_options(Verb verb, BadFlags& flags);

struct Bad {
  struct Absent {
    std::string name;
    std::vector<std::string> versions;  // that are there
  };

  std::vector<accountability::Mark> marks;
  std::size_t listed = 0;
  std::vector<Absent> absent;  // of these
};

// A name on the command line has to be there; one in the list need not.
Result<Bad> find_bad(const ItemNames& names, const BadFlags& flags);

void print_absent(const Bad& bad, std::size_t most);

// Trimmed, without empty ones and comments.
Result<std::vector<std::string>> read_list(const std::string& path);

}  // namespace steward::cli
