#include "cli/import/key_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "cli/import/stream_part.h"

namespace steward::cli::importing {
namespace {

constexpr int kWordsPerMset = 256;
// Each part of a stream is a command of its own, which takes as much work as so many members.
constexpr std::size_t kMembersPerPart = 4;

void add_commands_of(Piece& piece, const Bytes& name, Commands& commands) {
  if (piece.key.is_stream()) {
    for (const Bytes& word : piece.words) {
      commands.push_back(StreamPart::decode(word).command_on(name));
    }
    return;
  }
  const kv::KeyType type = piece.key.type;
  kv::Command& adding = commands.emplace_back(command_of({command_that_adds(type), name}));
  const std::size_t swap = type == kv::KeyType::kSortedSet ? 1 : 0;  // ZADD takes the score first.
  for (std::size_t i = 0; i < piece.words.size(); ++i) {
    adding.add_args(std::move(piece.words[i ^ swap]));
  }
}

// Only an XCLAIM has an array as its reply, which is empty if the entry has left its stream.
Status check_claims(const kv::Response& response, Doubts& doubts) {
  const auto is_lost = [](const kv::Value& reply) {
    return reply.has_array() && reply.array().values().empty();
  };
  if (std::ranges::none_of(response.values(), is_lost)) return {};
  return doubts.raise(
      bad_input("a stream has pending IDs whose entries were deleted or trimmed, and no command "
                "can create those"),
      "Remove them at the source with XAUTOCLAIM or XACK");
}

}  // namespace

Status KeyWriter::add(Piece piece, const BookmarkPtr& bookmark) {
  if (!open_.bookmark) open_.bookmark = bookmark;
  open_.members += piece.members() * (piece.key.is_stream() ? kMembersPerPart : 1);
  open_.members += piece.key.is_string() ? 0U : 2U;
  open_.bytes += piece.bytes + piece.key.name.size();
  // The batches of a list wait for each other, but its pieces are cheap and at most half as large.
  const std::size_t within_key = piece.key.type == kv::KeyType::kList ? 4 : 2;
  const std::size_t factor = piece.is_last ? 1 : within_key;
  const bool is_full =
      open_.members >= factor * batching_.members || open_.bytes >= factor * batching_.bytes;
  piece.key.is_string() ? add_string(piece) : add_members(piece);
  return is_full ? send() : Status();
}

void KeyWriter::add_string(Piece& piece) {
  Commands& commands = open_.commands;
  if (piece.key.deadline != 0) {
    commands.push_back(command_of(
        {"SET", piece.key.name, piece.words.front(), "PXAT", std::to_string(piece.key.deadline)}));
    return;
  }
  if (!open_.mset || commands[*open_.mset].args_size() > kWordsPerMset) {
    open_.mset = commands.size();
    commands.push_back(command_of({"MSET"}));
  }
  commands[*open_.mset].add_args(std::move(piece.key.name));
  commands[*open_.mset].add_args(std::move(piece.words.front()));
}

void KeyWriter::add_members(Piece& piece) {
  const kv::KeyType type = piece.key.type;
  if (piece.rank == 0) {
    name_ = fence_.fresh_name();
    is_partly_sent_ = false;
  }
  // Only lists, streams and the final count depend on the order of the pieces.
  const bool is_ordered = type == kv::KeyType::kList || piece.key.is_stream();
  open_.follows_earlier |= is_partly_sent_ && (is_ordered || piece.is_last);
  add_commands_of(piece, name_, open_.commands);
  if (!piece.is_last) return;
  open_.built.push_back({std::move(piece.key), name_, static_cast<int>(open_.commands.size())});
  open_.commands.push_back(command_of({command_that_counts(type), name_}));
}

Status KeyWriter::send() {
  if (open_.follows_earlier) {
    if (Status awaited = await_building(0); !awaited) return awaited;
  }
  OpenBatch full = std::exchange(open_, {});
  building_.push_back({full.bookmark, std::move(full.built),
                       target_.start(std::move(full.commands), fence_.watch())});
  is_partly_sent_ = true;
  return await_building(batching_.under_way);
}

Status KeyWriter::finish() {
  Status status = open_.commands.empty() ? Status() : send();
  if (status) status = await_building(0);
  return status ? await_renaming(0) : status;
}

Status KeyWriter::await_building(std::size_t most) {
  while (building_.size() > most) {
    const Batch& batch = building_.front();
    const auto response = target_.finish(batch.pending);
    if (!response) return response.error();
    auto renames = renames_for(batch, *response);
    if (!renames) return renames.error();
    if (Status kept = check_claims(*response, source_.doubts()); !kept) return kept;
    // A batch without collections queues up too, so that no bookmark stays behind for long.
    renaming_.push_back(
        {batch.bookmark,
         {},
         renames->empty() ? nullptr : target_.start(*std::move(renames), fence_.watch())});
    building_.pop_front();
    if (Status awaited = await_renaming(batching_.under_way); !awaited) return awaited;
  }
  return {};
}

Status KeyWriter::await_renaming(std::size_t most) {
  for (; renaming_.size() > most; renaming_.pop_front()) {
    if (!renaming_.front().pending) continue;
    const auto response = target_.finish(renaming_.front().pending);
    if (!response) return response.error();
    if (Status replies = check_replies(*response); !replies) return replies;
  }
  return {};
}

Result<Commands> KeyWriter::renames_for(const Batch& batch, const kv::Response& response) const {
  if (Status replies = check_replies(response); !replies) return replies.error();
  Commands commands;
  const UnixMs now = source_.now();
  for (const auto& [key, name, count_reply] : batch.built) {
    const std::int64_t count = response.values(count_reply).integer();
    if (std::cmp_equal(count, key.size)) {
      commands.push_back(command_of({"RENAME", name, key.name}));
      if (key.deadline == 0) continue;
      commands.push_back(command_of({"PEXPIREAT", key.name, std::to_string(key.deadline)}));
    } else if (key.has_expired(now)) {
      commands.push_back(command_of({"DEL", name}));
    } else {
      return source_has_changed(fmt::format(
          "the key {} had {} members, but {} have arrived, unless a file repeats some of them",
          in_quotes(key.name), key.size, count));
    }
  }
  return commands;
}

BookmarkPtr KeyWriter::unfinished() const {
  if (!renaming_.empty()) return renaming_.front().bookmark;
  return building_.empty() ? open_.bookmark : building_.front().bookmark;
}

}  // namespace steward::cli::importing
