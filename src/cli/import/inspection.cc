#include "cli/import/inspection.h"

#include <deque>
#include <utility>
#include <vector>

#include "service/request/reply.h"

namespace steward::cli::importing {
namespace {

// A read ends once it has either size, which keeps it within the budget of a transaction.
constexpr std::size_t kMembersPerRead = 2048;
constexpr std::size_t kBytesPerRead = 256 << 10;
constexpr std::size_t kReadsUnderWay = 2;

UnixMs time_in(const kv::Value& reply) {
  const auto& parts = reply.array().values();
  if (parts.size() != 2) return 0;
  const auto part = [&parts](int index) {
    return static_cast<UnixMs>(kv::parse_integer(parts[index].bulk()).value_or(0));
  };
  return part(0) * 1000 + part(1) / 1000;
}

class Inspector {
 public:
  Inspector(Target& target, const Inspection& inspection)
      : target_(target), inspection_(inspection) {}

  Status add(Piece piece) {
    const auto first = static_cast<int>(commands_.size());
    inspection_.ask(piece, commands_);
    open_.members += piece.members();
    open_.bytes += piece.bytes + piece.key.name.size();
    open_.pieces.emplace_back(std::move(piece), first);
    const bool is_full = open_.members >= kMembersPerRead || open_.bytes >= kBytesPerRead;
    return is_full ? send(kReadsUnderWay) : Status();
  }

  // Sends the open read, and waits until at most so many are under way.
  Status send(std::size_t most) {
    commands_.push_back(command_of({"TIME"}));
    open_.pending = target_.start(std::exchange(commands_, {}));
    reads_.push_back(std::exchange(open_, {}));
    for (; reads_.size() > most; reads_.pop_front()) {
      if (Status judged = judge(reads_.front()); !judged) return judged;
    }
    return {};
  }

 private:
  struct Read {
    std::vector<std::pair<Piece, int>> pieces;
    std::size_t members = 0;
    std::size_t bytes = 0;
    Target::Pending pending;
  };

  Status judge(const Read& read) {
    const auto response = target_.finish(read.pending);
    if (!response) return response.error();
    if (Status replies = check_replies(*response, kv::kWrongType); !replies) return replies;
    const UnixMs now = time_in(*response->values().rbegin());
    for (const auto& [piece, first] : read.pieces) {
      if (Status judged = inspection_.judge(piece, *response, first, now); !judged) return judged;
    }
    return {};
  }

  Target& target_;
  const Inspection& inspection_;
  Commands commands_;
  Read open_;
  std::deque<Read> reads_;
};

}  // namespace

Status inspect_pieces(Target& target, const Inspection& inspection,
                      const std::function<Status(const PieceVisitor&)>& produce) {
  Inspector inspector(target, inspection);
  const Status produced = produce([&](Piece piece) { return inspector.add(std::move(piece)); });
  return produced ? inspector.send(0) : produced;
}

Status inspect(Source& source, Target& target, const Inspection& inspection, Tally& tally,
               ImportProgress& progress) {
  return inspect_pieces(target, inspection, [&](const PieceVisitor& add) {
    const auto visit = [&](Piece piece) {
      tally.add(piece);
      progress.show(tally);
      return add(std::move(piece));
    };
    return walk_again(source, {.visit = visit, .needs_values = inspection.needs_values});
  });
}

}  // namespace steward::cli::importing
