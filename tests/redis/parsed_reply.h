// A reply of either protocol as a tree. Two trees are equal only if their bytes were.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "common/bytes.h"

namespace steward::test {

struct ParsedReply {
  // Takes one reply from the front. If there is none, the head is empty.
  static ParsedReply take(BytesView& bytes) {
    const auto take_line = [&bytes](std::size_t size) {
      Bytes line(bytes.substr(0, size));
      bytes.remove_prefix(std::min(bytes.size(), line.size() + 2));
      return line;
    };
    ParsedReply reply;
    reply.head = take_line(bytes.find("\r\n"));
    if (reply.is_null() || reply.head.find_first_of("$*~%>") != 0) return reply;
    const std::size_t size = std::stoul(reply.head.substr(1));
    if (reply.head[0] == '$') {
      reply.text = take_line(size);
    } else {
      reply.items.resize(reply.head[0] == '%' ? 2 * size : size);
      for (ParsedReply& item : reply.items) item = take(bytes);
    }
    return reply;
  }
  static ParsedReply last_of(BytesView bytes) {
    ParsedReply reply;
    while (!bytes.empty()) reply = take(bytes);
    return reply;
  }

  bool is_null() const { return head == "_" || head == "$-1" || head == "*-1"; }
  bool is_error() const { return head.starts_with('-'); }
  bool is_bulk() const { return head.starts_with('$') && !is_null(); }

  Bytes shown() const {
    Bytes all = is_bulk() ? head + " " + text : head;
    for (const ParsedReply& item : items) all += " " + item.shown();
    return all;
  }

  Bytes head;  // the first line, with the type
  Bytes text;  // of a bulk string
  std::vector<ParsedReply> items;
};

}  // namespace steward::test
