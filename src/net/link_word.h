// What the links of two servers say to each other, among the frames that they carry: whether
// anybody is there, what the cluster file says, that two servers have one key. Such a frame begins
// with a zero byte, as no envelope does.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "wire/link.pb.h"

namespace steward::net {

inline bool is_link_word(BytesView frame) { return !frame.empty() && frame.front() == '\0'; }

std::shared_ptr<const Bytes> make_frame(const wire::LinkWord& word);

// Nullopt for what is none, or a larger one than any that makes sense.
std::optional<wire::LinkWord> read_link_word(BytesView frame);

// What all servers of a cluster must have alike: names, and values as text.
using Settings = std::vector<std::pair<std::string, std::string>>;

void add_settings(const Settings& settings, wire::LinkWord& word);

struct Difference {
  std::string name;
  std::string here;
  std::string there;  // shortened, and without what does not belong on a terminal
};

// In which of our settings another server differs. What only it has goes as one, without a name
// of its making.
std::vector<Difference> compare(const Settings& ours, const wire::LinkWord& theirs);

// A text of somebody else's making, for a line in the log or on a terminal: at most so many bytes
// of it, and no control characters.
std::string printable(const std::string& text, std::size_t most = 64);

}  // namespace steward::net
