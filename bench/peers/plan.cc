#include "peers/plan.h"

#include <sstream>

namespace steward::bench {
namespace {

constexpr std::size_t kRequiredWords = 7;

template <class Number>
bool parse_number(const std::string& word, Number& number) {
  std::istringstream in(word);
  return !word.starts_with('-') && in >> number && in.eof();
}

bool parse_ports(const std::string& word, std::vector<std::uint16_t>& ports) {
  std::istringstream in(word);
  for (std::string port; std::getline(in, port, ',');) {
    if (!parse_number(port, ports.emplace_back())) return false;
  }
  return !ports.empty();
}

bool parse_option(const std::string& word, Plan& plan) {
  if (word == "--random") {
    plan.random = true;
  } else if (word == "--poisson") {
    plan.poisson = true;
  } else if (word == "--shared") {
    plan.shared = true;
  } else if (word == "--linearizable") {
    plan.linearizable = true;
  } else if (plan.user.empty() && !word.starts_with('-')) {
    plan.user = word;
  } else {
    return false;
  }
  return true;
}

}  // namespace

std::optional<Plan> parse_plan(const std::vector<std::string>& words) {
  if (words.size() < kRequiredWords) return std::nullopt;
  Plan plan;
  plan.etcd = words[0] == "etcd";
  if (words[2] == "writes") plan.writes_in_ten = 10;
  if (words[2] == "mixed") plan.writes_in_ten = 1;
  const bool is_valid = (plan.etcd || words[0] == "redis") && parse_ports(words[1], plan.ports) &&
                        (plan.writes_in_ten > 0 || words[2] == "reads") &&
                        parse_number(words[3], plan.connections) &&
                        parse_number(words[4], plan.depth) &&
                        parse_number(words[5], plan.seconds) && parse_number(words[6], plan.rate);
  if (!is_valid || plan.connections == 0 || plan.depth == 0) return std::nullopt;
  for (std::size_t i = kRequiredWords; i < words.size(); ++i) {
    if (!parse_option(words[i], plan)) return std::nullopt;
  }
  if (plan.rate == 0 && (plan.poisson || plan.shared)) return std::nullopt;
  return plan;
}

}  // namespace steward::bench
