// How verbs say what their options are. The parser behind it is known to few files: its headers
// cost each that includes them seconds to compile.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "common/result.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace steward::process {

// A copy is the same option.
class Option {
 public:
  explicit Option(CLI::Option* option) : option_(option) {}

  Option required(bool is = true) const;
  Option envname(const std::string& name) const;
  Option show_default() const;
  Option hidden() const;  // It is accepted, but --help does not list it.
  Option between(int least, int most) const;
  Option between(double least, double most) const;
  Option one_of(const std::vector<std::string>& values) const;
  Option delimiter(char between_values) const;
  Option expected(int values) const;
  // An option that may be repeated then leaves the next word to the positional arguments.
  Option one_value_each() const;
  Option excludes(Option other) const;
  Option needs(Option other) const;
  // Refuses what a variable that was never set leaves of "$FILE".
  Option not_empty() const;
  // `look` sees the value before it is read, and may make other options required.
  Option on_value(std::function<void(const std::string&)> look) const;

  // What the command line gave, once it is parsed. It is empty if the option is absent.
  std::string typed() const;

 private:
  CLI::Option* option_;
};

// A copy is the same verb. What options are read into outlives the parsing.
class Verb {
 public:
  explicit Verb(CLI::App& app) : app_(&app) {}

  Verb add_subcommand(const std::string& name, const std::string& help) const;
  void require_subcommand() const;
  // The program's help lists the subcommands that are added from now on under this heading, which
  // continues the word "Subcommands".
  void begin_group(const std::string& heading) const;

  // For the types at the end of command_line.cc.
  template <class Value>
  Option add_option(const std::string& name, Value& value, const std::string& help) const;
  // For the next two, the options that were added earlier have been read when the function is
  // called. `number_of` gets any text that is not written as a number. Its error ends the program.
  Option add_number_or_name(const std::string& name, std::uint32_t& value,
                            std::function<Result<std::uint32_t>(const std::string&)> number_of,
                            const std::string& help) const;
  // `otherwise` gives the value if neither the command line nor the environment does.
  Option add_option_or(const std::string& name, std::string& value,
                       std::function<std::string()> otherwise, const std::string& help) const;
  Option get_option(const std::string& name) const;
  Option add_flag(const std::string& name, bool& value, const std::string& help) const;

  // What it does, when all options are read.
  void callback(std::function<void()> work) const;

 private:
  CLI::App* app_;
};

struct Program {
  std::string name;
  std::string description;
  std::function<void(Verb)> add_verbs;
  // What the program's help says of each subcommand, by its name, in at most 27 characters.
  std::map<std::string, std::string> labels = {};
};

// Does what the arguments ask for: a verb's callback, or help. Returns 0, or says why it cannot and
// returns the exit code for that.
int run(const Program& program, int argc, const char* const* argv);

// To be called when all options are there. CLI11 by itself reads numbers as C does: 010 as 8, and
// -1 as a very large one.
void read_numbers_as_decimal(CLI::App& app);

}  // namespace steward::process
