// Makes commands from the grammars in forms/, whose notation forms/directed.txt explains.
#pragma once

#include <map>
#include <random>
#include <string>
#include <vector>

namespace steward::test {

using Words = std::vector<std::string>;

// Asking for a rule that no file has throws, which fails the test.
class CommandForms {
 public:
  // A rule of a later file replaces the one of the same name. `--gtest_random_seed` sets the seed.
  explicit CommandForms(const Words& files);

  std::vector<Words> all(const std::string& rule);  // The rule must not be recursive.
  Words draw(const std::string& rule);
  // Replaces, adds or removes one argument. New ones come from the rule `junk`.
  void damage(Words& command);
  std::size_t below(std::size_t limit) { return random_() % limit; }

 private:
  using Form = std::vector<Words>;  // the choices for each place

  void read(const std::string& file);
  std::vector<Words> all_of_place(const Words& choices);
  std::string literal(const std::string& text);

  std::map<std::string, std::vector<Form>> rules_;
  std::mt19937 random_;
};

}  // namespace steward::test
