#include "process/own_store.h"

#include <cstdint>
#include <filesystem>

#include "common/log.h"
#include "process/store_kind.h"
#include "server/runtime/store_claim.h"
#include "storage/file_tape.h"
#include "storage/set_aside.h"
#include "storage/store_marker.h"

namespace steward::process {
namespace {

// The store reports another process's lock as kUnavailable, whose exit code means a failed
// connection.
Result<std::unique_ptr<storage::RocksStore>> open_store(
    const std::string& path, const std::shared_ptr<storage::LossRecord>& losses) {
  auto store = storage::RocksStore::open(path, {.losses = losses});
  if (!store && store.error().code == ErrorCode::kUnavailable) {
    return Error{ErrorCode::kIo, store.error().message};
  }
  return store;
}

// Everything except the records is read and checked before the server logs anything else, which may
// take a while.
void announce_reading(const std::string& data) {
  constexpr std::uintmax_t kMuch = 256 << 20;
  std::error_code none;
  if (!std::filesystem::exists(data + "/" + storage::StoreMarker::kName, none)) return;
  std::uintmax_t bytes = 0;
  std::error_code failed;
  std::filesystem::directory_iterator file(data, failed);
  for (; !failed && file != std::filesystem::directory_iterator(); file.increment(failed)) {
    if (file->path().extension() == storage::FileTape::kSuffix) continue;
    std::error_code gone;
    if (const auto size = file->file_size(gone); !gone) bytes += size;
  }
  if (bytes > kMuch) log::info("reading {} MiB of data in {}", bytes >> 20, data);
}

}  // namespace

Result<std::unique_ptr<storage::RocksStore>> open_own_store(
    const std::string& data, const OwnServer& own,
    const std::shared_ptr<storage::LossRecord>& losses) {
  announce_reading(data);
  auto store = open_store(data, losses);
  if (!store) return store;
  const auto archive = (*store)->scan(kArchiveRecord);
  if (!archive) return archive.error();
  if (!archive->empty()) {
    return bad_input(data + " is an archive of `steward graph`, and no server's data");
  }
  const epochs::Epoch& first = *own.chain.epochs().front();
  const Bytes& cluster = own.chain.cluster_id();
  const Status ours =
      first.has_member(own.key())
          ? runtime::claim_store(**store, data, first.config, cluster, own.identity.id)
          : runtime::claim_store(**store, data, cluster, own.key());
  if (!ours) return ours.error();
  return store;
}

Status put_aside(const std::string& data, const Error& why) {
  const auto aside = storage::set_aside(data);
  if (!aside) return aside.error();
  log::warning("{}", why.message);
  log::warning("repairing: the damaged data is now in {}; remove it when nobody needs it any more",
               *aside);
  return {};
}

}  // namespace steward::process
