#include "command_forms.h"

#include <gtest/gtest.h>

#include <fstream>
#include <sstream>
#include <utility>

namespace steward::test {
namespace {

Words split_at(char separator, const std::string& text) {
  Words parts;
  std::istringstream stream(text);
  for (std::string part; std::getline(stream, part, separator);) {
    if (!part.empty()) parts.push_back(part);
  }
  return parts;
}

Words joined(Words front, const Words& back) {
  front.insert(front.end(), back.begin(), back.end());
  return front;
}

}  // namespace

CommandForms::CommandForms(const Words& files)
    : random_(static_cast<unsigned>(GTEST_FLAG_GET(random_seed))) {
  for (const std::string& file : files) read(file);
}

void CommandForms::read(const std::string& file) {
  std::ifstream stream(STEWARD_FORMS "/" + file + ".txt");
  EXPECT_TRUE(stream.is_open()) << file;
  std::string rule;
  for (std::string line; std::getline(stream, line);) {
    if (line.empty() || line[0] == '#') continue;
    if (line[0] != ' ') {
      rule = line.substr(0, line.find(':'));
      rules_[rule].clear();
      line.erase(0, rule.size() + 1);
    }
    Form form;
    for (const std::string& place : split_at(' ', line)) form.push_back(split_at(',', place));
    if (!form.empty()) rules_[rule].push_back(form);
  }
}

std::vector<Words> CommandForms::all(const std::string& rule) {
  std::vector<Words> commands;
  for (const Form& form : rules_.at(rule)) {
    std::vector<Words> fronts(1);
    for (const Words& choices : form) {
      const std::vector<Words> backs = all_of_place(choices);
      for (const Words& front : std::exchange(fronts, {})) {
        for (const Words& back : backs) fronts.push_back(joined(front, back));
      }
    }
    commands.insert(commands.end(), fronts.begin(), fronts.end());
  }
  return commands;
}

std::vector<Words> CommandForms::all_of_place(const Words& choices) {
  std::vector<Words> found;
  for (const std::string& choice : choices) {
    if (choice[0] == '$') {
      for (Words& words : all(choice.substr(1))) found.push_back(std::move(words));
    } else {
      found.push_back(choice == "_" ? Words{} : Words{literal(choice)});
    }
  }
  return found;
}

Words CommandForms::draw(const std::string& rule) {
  const std::vector<Form>& forms = rules_.at(rule);
  Words words;
  for (const Words& choices : forms[below(forms.size())]) {
    const std::string& choice = choices[below(choices.size())];
    if (choice[0] == '$') {
      words = joined(std::move(words), draw(choice.substr(1)));
    } else if (choice != "_") {
      words.push_back(literal(choice));
    }
  }
  return words;
}

void CommandForms::damage(Words& command) {
  auto place = command.begin() + static_cast<std::ptrdiff_t>(1 + below(command.size()));
  const std::size_t way = below(4);
  if (way != 0 && place != command.end()) place = command.erase(place);
  if (way != 1) command.insert(place, draw("junk").at(0));
}

std::string CommandForms::literal(const std::string& text) {
  std::string word;
  for (std::size_t i = 0; i < text.size(); ++i) {
    std::size_t digits = 0;
    if (text[i] == '%') {
      word += static_cast<char>(std::stoi(text.substr(i + 1, 2), &digits, 16));
    } else if (text[i] == '~') {
      word.append(std::stoul(text.substr(i + 1), &digits), 'p');
    } else if (text[i] == '#') {
      word += std::to_string(below(std::stoul(text.substr(i + 1), &digits)));
    } else if (text[i] != '\'') {
      word += text[i];
    }
    i += digits;
  }
  return word;
}

}  // namespace steward::test
