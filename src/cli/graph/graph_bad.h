// What is bad, as verbs of `steward graph` are told: on the command line, or in a list such as
// advisories have.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/graph/graph_names.h"
#include "process/command_line.h"

namespace steward::cli {

inline constexpr const char* kMarkHelp =
    "What is bad. Each mark has one of these forms:\n"
    "X marks only that item, given as NAME (all versions), NAME=VERSION,\n"
    "a purl, a CPE, an SPDX id or a checksum.\n"
    "corrupt:X marks X and everything that its client made afterwards.\n"
    "client:NAME[@TIME] marks everything that a client made from TIME on.\n"
    "cleared:X states that X was inspected and is correct.";

struct BadFlags {
  std::vector<std::string> names;
  std::string list;
};

void add_bad_options(process::Verb verb, BadFlags& flags);

struct Bad {
  struct Absent {
    std::string name;
    std::vector<std::string> versions;  // that are there
  };

  struct Near {
    std::string like;  // the name that was asked for
    std::string reason;
  };

  struct Unread {
    std::size_t line = 0;  // from 1
    std::string text;
  };

  std::vector<accountability::Mark> marks;
  std::map<accountability::ItemIndex, Near> near;
  std::size_t listed = 0;
  std::string first_listed;
  std::string reading;         // of the list; empty without one
  std::vector<Absent> absent;  // of those that are listed
  std::vector<Unread> unread;  // the first lines that were not understood
  std::size_t unread_count = 0;
  std::vector<Unread> comments;  // the first ones that name a package without a version
  std::size_t comment_count = 0;
};

// A name on the command line has to be there; one in the list need not.
Result<Bad> find_bad(const ItemNames& names, const BadFlags& flags);

// The lines are trimmed, except for the tabs before a row. Empty ones and comments are left out.
Result<std::vector<std::string>> read_list(const std::string& path);

}  // namespace steward::cli
