// Asks the cluster about each piece of a source, with several reads under way.
#pragma once

#include <functional>

#include "cli/import/import_progress.h"
#include "cli/import/target.h"

namespace steward::cli::importing {

struct Inspection {
  // Adds the commands for a piece, whose replies should be about as large as the piece.
  std::function<void(const Piece&, Commands&)> ask;
  // Gets the pieces in their order, each with the index of its first reply. The only error among
  // the replies is WRONGTYPE. Keys may have expired up to `now` in the cluster.
  std::function<Status(const Piece&, const kv::Response&, int first, UnixMs now)> judge;
  bool needs_values = true;
};

using PieceVisitor = std::function<Status(Piece)>;

// Inspects the pieces that `produce` gives to its argument.
Status inspect_pieces(Target& target, const Inspection& inspection,
                      const std::function<Status(const PieceVisitor&)>& produce);

// Adds the source's keys to `tally`.
Status inspect(Source& source, Target& target, const Inspection& inspection, Tally& tally,
               ImportProgress& progress);

}  // namespace steward::cli::importing
