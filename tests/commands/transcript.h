// Reads, compares and records the files that README.md describes.
#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <functional>
#include <iomanip>
#include <iostream>
#include <sstream>
#include <string>
#include <vector>

#include "crypto/sha256.h"

namespace steward::transcript {

using Words = std::vector<std::string>;
using Case = std::vector<Words>;

// Three words stand for arguments that a line cannot hold.
inline Case parse_case(const std::string& line) {
  Case commands(1);
  std::istringstream in(line);
  for (std::string word; in >> std::quoted(word);) {
    if (word == "LONG") word.assign(1100, 'x');
    if (word == "PAGE") word.assign(600, 'p');
    if (word == "EMPTY") word.clear();
    word == ";" ? static_cast<void>(commands.emplace_back()) : commands.back().push_back(word);
  }
  return commands;
}

inline std::string printable(std::string text) {
  std::erase(text, '\r');
  for (char& c : text) {
    if (c < ' ' || c > '~') c = c == '\n' ? ' ' : '?';
  }
  return text.substr(0, text.find_last_not_of(' ') + 1);
}

inline std::string digest_of(const std::string& text) {
  if (std::getenv("STEWARD_DETAILS") != nullptr) std::cout << text << '\n';
  return crypto::sha256(text).hex().substr(0, 8);
}

inline std::string recorded_line(const std::string& text) {
  constexpr std::size_t kShown = 200;
  const std::string rest = text.size() > kShown ? "... " + digest_of(text) : "";
  return "  " + printable(text.substr(0, kShown)) + rest + "\n";
}

// `run` returns the recorded lines of a case.
inline void compare(const std::string& file, const std::function<std::string(const Case&)>& run) {
  const std::string path = STEWARD_TRANSCRIPTS "/" + file;
  const bool records = std::getenv("STEWARD_RECORD") != nullptr;
  std::ifstream in(path);
  ASSERT_TRUE(in.is_open()) << path;
  std::string whole;
  for (std::string line; std::getline(in, line);) {
    std::string expected;
    for (std::string next; in.peek() == ' ' && std::getline(in, next);) expected += next + "\n";
    const std::string actual = line.starts_with('>') ? run(parse_case(line.substr(1))) : "";
    EXPECT_TRUE(records || actual == expected) << line << "\n" << expected << "is now\n" << actual;
    whole.append(line).append("\n").append(actual);
  }
  if (records) std::ofstream(path) << whole;
}

}  // namespace steward::transcript
