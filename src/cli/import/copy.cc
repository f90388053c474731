#include "cli/import/copy.h"

#include <memory>
#include <utility>

#include "cli/import/check.h"
#include "cli/import/fence.h"
#include "cli/import/import_progress.h"
#include "cli/import/key_writer.h"
#include "process/output.h"

namespace steward::cli::importing {
namespace {

class Copier {
 public:
  Copier(Source& source, Target& target, const Tally& checked)
      : source_(source),
        target_(target),
        checked_(checked),
        fence_(target),
        tally_(source.now()),
        start_(std::make_shared<Bookmark>(Bookmark{0, tally_})) {}

  Result<Tally> run(const AfterCopy& after_copy) {
    // The leftovers of an interrupted import go first, because they take room.
    if (Status fenced = fence_.renew(); !fenced) return fenced.error();
    Status copied = check_room(source_, target_, checked_);
    if (copied) copied = copy_with_repeats();
    if (has_lost_fence_) return copied.error();
    if (copied) copied = after_copy(tally_);
    const Status removed = fence_.remove();
    // Another import explains a difference better than the comparison does.
    if (!removed && removed.error().code == ErrorCode::kCorrupt) return removed.error();
    if (!copied) return copied.error();
    if (!removed) return removed.error();
    return tally_;
  }

 private:
  Status copy_with_repeats() {
    Batching batching = kFastBatching;
    for (int failures = 1;; ++failures) {
      const std::uint64_t from = start_->position;
      Status copied = copy_rest(batching);
      fence_.set_building(!copied);
      if (copied || written_) return copied;
      if (start_->position != from) failures = 1;
      if (copied.error().code == ErrorCode::kTooLarge && batching.under_way > 0) {
        process::remark("the cluster is nearly full, so the import goes on in smaller steps\n");
        batching = kFrugalBatching;
      } else if (is_unanswered(copied.error()) && failures < kMostAttempts) {
        process::remark("a write is not confirmed ({}), so its keys begin again\n",
                        copied.error().message);
      } else {
        return copied;
      }
      Status fenced = fence_.renew();
      has_lost_fence_ = !fenced;
      if (!fenced) return fenced;
    }
  }

  Status copy_rest(Batching batching) {
    ImportProgress progress("copying", checked_.bytes());
    KeyWriter writer(source_, target_, fence_, batching);
    BookmarkPtr latest = start_;
    tally_ = start_->tally;
    written_ = {};
    const auto visit = [&](Piece piece) {
      if (piece.position) latest = std::make_shared<Bookmark>(Bookmark{*piece.position, tally_});
      tally_.add(piece);
      progress.show(tally_);
      return written_ = writer.add(std::move(piece), latest);
    };
    Status copied = walk_again(source_, {.visit = visit, .from = start_->position});
    if (copied) copied = written_ = writer.finish();
    if (!written_) start_ = writer.unfinished();
    return copied;
  }

  Source& source_;
  Target& target_;
  const Tally& checked_;
  Fence fence_;
  Tally tally_;
  BookmarkPtr start_;  // All keys before it are complete.
  Status written_;     // It tells a failure of the cluster from one of the source.
  bool has_lost_fence_ = false;
};

}  // namespace

Result<Tally> copy_source(Source& source, Target& target, const Tally& checked,
                          const AfterCopy& after_copy) {
  return Copier(source, target, checked).run(after_copy);
}

}  // namespace steward::cli::importing
