#include "cli/import/source.h"

#include <fmt/format.h>

#include <utility>

#include "process/output.h"

namespace steward::cli::importing {

Status Doubts::raise(const Error& reason, BytesView remedy) {
  if (!are_allowed_) {
    return Error{reason.code, fmt::format("{}. {}, or accept an incomplete copy with "
                                          "--allow-incomplete",
                                          reason.message, remedy)};
  }
  if (raised_.insert(reason.message).second) process::remark("warning: {}\n", reason.message);
  return {};
}

Status walk_again(Source& source, const Walk& walk) {
  Findings findings;
  const auto changed = [&findings] {
    return source_has_changed("it now holds what cannot be imported:" + findings.obstacles());
  };
  Walk guarded = walk;
  guarded.visit = [&](Piece piece) {
    return findings.has_obstacles() ? changed() : walk.visit(std::move(piece));
  };
  const Status walked = source.walk(guarded, findings);
  return findings.has_obstacles() ? changed() : walked;
}

Error source_has_changed(const std::string& evidence) {
  return {ErrorCode::kCorrupt,
          "the source has changed during the import: " + evidence +
              "\nStop its writers and repeat the import. A copied key that the source has deleted "
              "stays in the cluster, so empty the cluster first if it has no other data"};
}

}  // namespace steward::cli::importing
