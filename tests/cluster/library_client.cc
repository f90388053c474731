// Sends commands through steward::Client.
//
//   library_client CLUSTER KEYS NAME SITE [--local-reads]
//
// Each line of standard input is a command with tabs between its words. The commands before an
// empty line are in flight together. For each of them the program then prints a line: "+" and the
// reply's text or number, or "-" and the error.
#include <steward/client.h>

#include <cstdlib>
#include <future>
#include <iostream>
#include <sstream>
#include <string_view>

namespace {

using steward::CommandReply;

std::vector<steward::Bytes> words_of(const std::string& line) {
  std::vector<steward::Bytes> words;
  std::istringstream stream(line);
  for (std::string word; std::getline(stream, word, '\t');) words.push_back(word);
  return words;
}

std::string line_of(const steward::Result<CommandReply>& reply) {
  if (!reply) return "-" + reply.error().message;
  const bool is_number = reply->kind == CommandReply::Kind::kInteger;
  return "+" + (is_number ? std::to_string(reply->integer) : reply->text);
}

std::future<std::string> start(steward::Client& client, const std::string& line) {
  const auto promise = std::make_shared<std::promise<std::string>>();
  std::future<std::string> future = promise->get_future();
  client.command(words_of(line), [promise](const steward::Result<CommandReply>& reply) {
    promise->set_value(line_of(reply));
  });
  return future;
}

}  // namespace

int main(int argc, char** argv) {
  const bool local_reads = argc == 6 && std::string_view(argv[5]) == "--local-reads";
  if (argc != 5 && !local_reads) {
    std::cerr << "usage: library_client CLUSTER KEYS NAME SITE [--local-reads]\n";
    return 1;
  }
  const auto site = static_cast<steward::SiteId>(std::strtoul(argv[4], nullptr, 10));
  auto client = steward::Client::open({.cluster = argv[1],
                                       .keys = argv[2],
                                       .name = argv[3],
                                       .site = site,
                                       .local_reads = local_reads});
  if (!client) {
    std::cerr << client.error().message << '\n';
    return 1;
  }
  std::vector<std::future<std::string>> replies;
  for (std::string line; std::getline(std::cin, line);) {
    if (!line.empty()) {
      replies.push_back(start(*client, line));
      continue;
    }
    for (auto& reply : replies) std::cout << reply.get() << '\n';
    std::cout.flush();
    replies.clear();
  }
  return 0;
}
