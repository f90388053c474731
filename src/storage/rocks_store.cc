#include "storage/rocks_store.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/table.h>
#include <rocksdb/version.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <random>
#include <stop_token>
#include <thread>

#include "common/pool_sizes.h"
#include "common/process_limits.h"
#include "common/processors.h"
#include "storage/content_sum.h"
#include "storage/file_tape.h"
#include "storage/files.h"
#include "storage/held_files.h"
#include "storage/prose.h"
#include "storage/read_only_tape.h"
#include "storage/rocks_format.h"
#include "storage/rocks_open.h"
#include "storage/seal.h"
#include "storage/set_aside.h"
#include "storage/store_marker.h"
#include "storage/torn_logs.h"

namespace steward::storage {
namespace {

// The first letter of every key of RocksDB but the seal's: what was written by our caller.
constexpr char kData = 'd';

// Nothing else would notice a loss in a store that is not written to.
constexpr std::chrono::seconds kInspectionInterval{1};

// The marker of a store that is being made, of which nothing was said yet.
const std::string kNewMarker = std::string(StoreMarker::kName) + ".new";

// Somebody's photographs: neither damaged nor ours to repair.
Error not_ours(const std::string& path, const std::string& file) {
  return bad_input(path + " holds files that no steward has put there, such as " + file +
                   ", and is left as it is: name a new directory, or an empty one");
}

// This is no damage, so nobody repairs it or sets it aside. `format` continues "the data has".
Error other_format(const std::string& path, const std::string& format) {
  return bad_input("the data in " + path + " has " + format +
                   ", and is left as it is: use the build of steward that wrote it, and see "
                   "docs/protocols/storage.md#stored-formats");
}

// Where the files must be there and make sense, since we have made them.
Error to_open_error(rocksdb::Env& env, const rocksdb::Status& status, const std::string& path) {
  if (has_newer_rocks_format(env, path, status)) {
    return other_format(path, "a newer format than this program's RocksDB " +
                                  rocksdb::GetRocksVersionAsString() + " reads");
  }
  const bool missing = status.IsNotFound() || status.IsPathNotFound();
  if (missing || status.IsInvalidArgument() || status.IsNotSupported()) {
    return damaged(path, status.ToString());
  }
  return to_error(status, path);
}

rocksdb::Options make_options(rocksdb::Env* env, const std::string& path,
                              std::size_t write_buffer_bytes) {
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = rocksdb::NewLRUCache(8 << 20);
  table.cache_index_and_filter_blocks = true;

  rocksdb::Options options;
  options.env = env;
  pin_rocks_format(std::move(table), options);
  options.write_buffer_size = write_buffer_bytes;
  options.max_write_buffer_number = 2;
  // Each flush spans all keys, so the first level is rewritten whole: pages that rest sink below
  // it.
  options.max_bytes_for_level_base = 16 << 20;
  options.target_file_size_base = 8 << 20;
  options.max_background_jobs = static_cast<int>(pool_sizes(usable_processors()).compacting);
  options.bytes_per_sync = 1 << 20;  // or the sync of a table stands before those of the log
  options.max_open_files = static_cast<int>(std::min<std::uint64_t>(128, open_files_limit() / 8));
  options.max_file_opening_threads = 1;      // RocksDB aborts if one of several cannot start.
  options.max_manifest_file_size = 4 << 20;  // HeldFile keeps a copy in memory.
  options.paranoid_checks = true;
  // RocksDB sees only the sound beginning of each log (torn_logs.h), so it has nothing to forgive.
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kTolerateCorruptedTailRecords;
  options.track_and_verify_wals_in_manifest = true;
  options.max_bgerror_resume_count = 0;  // never resume after an error: see write()
  options.info_log = std::make_shared<Prose>(path);
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  return options;
}

Bytes data_key(BytesView key) { return kData + Bytes(key); }

rocksdb::Status fill(const WriteBatch& batch, ContentTracker& tracker, rocksdb::WriteBatch& out) {
  for (const auto& [first, last] : batch.erase_ranges) {
    if (first >= last) continue;  // empty
    tracker.erase_range(first, last);
    auto added = out.DeleteRange(data_key(first), data_key(last));
    if (!added.ok()) return added;
  }
  for (const auto& [key, value] : batch.puts) {
    if (value) {
      tracker.put(key, *value);
    } else {
      tracker.erase(key);
    }
    auto added = value ? out.Put(data_key(key), *value) : out.Delete(data_key(key));
    if (!added.ok()) return added;
  }
  return rocksdb::Status::OK();
}

// The first key after all keys with this prefix, which is not empty.
Bytes end_of_prefix(BytesView prefix) {
  Bytes end(prefix);
  while (end.back() == '\xff') end.pop_back();  // kData is none
  end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1);
  return end;
}

// What is in the directory, but for what a file system puts at its root and what was set aside.
Result<std::vector<std::string>> list(rocksdb::Env& env, const std::string& path) {
  std::vector<std::string> names;
  if (const auto read = env.GetChildren(path, &names); !read.ok()) return to_error(read, path);
  std::erase_if(names, [](const std::string& name) {
    return name == "." || name == ".." || name == "lost+found" || is_set_aside(name) ||
           name == HeldFiles::kTemporary;
  });
  return names;
}

// RocksDB's newest files are those with the highest numbers; one of them has the seal. Others may
// be as large as they like.
constexpr std::uint64_t kMostSearched = 256 << 20;
constexpr std::size_t kSearchedAtOnce = 1 << 20;
constexpr std::size_t kLongestSeal = 64;

std::vector<std::string> logs_and_tables(std::vector<std::string> names) {
  std::erase_if(names, [](const std::string& name) {
    const std::size_t digits = std::min(name.size(), name.find_first_not_of("0123456789"));
    return digits == 0 || (name.substr(digits) != ".log" && name.substr(digits) != ".sst");
  });
  std::sort(names.begin(), names.end(), [](const std::string& a, const std::string& b) {
    return a.size() != b.size() ? a.size() > b.size() : a > b;
  });
  return names;
}

// Of a directory without a marker: whether it is a store that has lost it.
Result<bool> was_a_store(rocksdb::Env& env, const std::string& path,
                         const std::vector<std::string>& names) {
  Bytes buffer(kSearchedAtOnce, '\0');
  std::uint64_t left = kMostSearched;
  for (const std::string& name : logs_and_tables(names)) {
    const std::string file = path + "/" + name;
    bool is_directory = false;
    if (env.IsDirectory(file, &is_directory).ok() && is_directory) continue;
    std::unique_ptr<rocksdb::SequentialFile> in;
    auto status = env.NewSequentialFile(file, &in, rocksdb::EnvOptions());
    Bytes window;
    for (rocksdb::Slice part; status.ok() && left > 0;) {
      status = in->Read(std::min<std::uint64_t>(left, buffer.size()), &part, buffer.data());
      if (!status.ok() || part.empty()) break;
      left -= part.size();
      window.append(part.data(), part.size());
      if (holds_seal(window)) return true;
      window.erase(0, window.size() - std::min(window.size(), kLongestSeal));
    }
    if (!status.ok()) return to_error(status, path);
  }
  return false;
}

class Silence final : public rocksdb::Logger {
 public:
  using Logger::Logv;
  void Logv(const char* /*format*/, va_list /*arguments*/) override {}
};

std::uint64_t draw_store_id() {
  std::random_device random;
  return (std::uint64_t{random()} << 32) | random();
}

// The other three quarters of the descriptors are left to RocksDB and to the network.
std::shared_ptr<HeldFiles> hold_files(const std::string& path, const RocksStore::Options& options) {
  const rocksdb::Env& base = options.env != nullptr ? *options.env : *rocksdb::Env::Default();
  return std::make_shared<HeldFiles>(
      base.GetFileSystem(), HeldFiles::Options{path, options.losses, open_files_limit() / 4});
}

}  // namespace

struct RocksStore::Impl {
  Impl(std::string directory, const Options& options)
      : path(std::move(directory)),
        files(hold_files(path, options)),
        env(rocksdb::NewCompositeEnv(files)),
        db_env(with_torn_logs(*env, path)),
        tape_file_bytes(options.tape_file_bytes),
        write_buffer_bytes(options.write_buffer_bytes) {}
  ~Impl();
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  std::string path;
  std::shared_ptr<HeldFiles> files;
  std::unique_ptr<rocksdb::Env> env;
  std::unique_ptr<rocksdb::Env> db_env;
  std::uint64_t tape_file_bytes;
  std::size_t write_buffer_bytes;
  std::optional<Fd> reader_lock;    // `files` holds the lock of a writer.
  std::unique_ptr<rocksdb::DB> db;  // closed before the lock is given back
  bool read_only = false;
  StoreMarker marker;
  std::mutex mutex;  // guards what follows, and the marker
  Seal seal;
  std::uint64_t synced_writes = 0;
  ContentTracker tracker;
  std::optional<Error> failed;
  std::uint64_t replaced_logs = 0;
  std::jthread inspector;

  std::string file(const std::string& name) const { return path + "/" + name; }

  Status open();
  Status open_read_only();
  Result<bool> find_marker(StoreMarker::Content& content) const;
  Status create();
  Status open_database(bool create);
  Status check(const StoreMarker::Content& marked);
  Status read_all(rocksdb::DB& from, std::optional<Seal>& found);
  rocksdb::Status write(const WriteBatch& batch, bool sync);
  rocksdb::Status replace_cut_logs();
  rocksdb::Status confirm_files();
  void inspect_files();
  void inspect_until(const std::stop_token& stop);
  void give_files_to_owner() const;

  // After one failure there are only failures.
  template <class Change>
  Status guarded(const Change& change) {
    const std::lock_guard guard(mutex);
    if (failed) return *failed;
    const rocksdb::Status status = change();
    if (status.ok()) return {};
    failed = to_error(status, path);
    return *failed;
  }
};

Status RocksStore::Impl::open() {
  StoreMarker::Content marked;
  const auto found = find_marker(marked);
  if (!found) return found.error();
  if (!*found) {
    if (Status created = create(); !created) return created;
    db.reset();
    marked = seal.of;
  }
  if (Status sound = check(marked); !sound) return sound;
  db.reset();
  if (Status opened = open_database(false); !opened) return opened;
  give_files_to_owner();
  seal.of.rules = marked.rules;
  synced_writes = seal.of.writes;
  // Opening has made durable what was found, so that from now on it is what there is at least.
  const auto status = marker.open(*env, file(StoreMarker::kName), seal.of);
  if (!status.ok()) return to_error(status, path);
  // A crash during a repair can have left this file.
  if (const std::string left = file(HeldFiles::kTemporary); env->FileExists(left).ok()) {
    env->DeleteFile(left).PermitUncheckedError();
  }
  inspector = std::jthread([this](const std::stop_token& stop) { inspect_until(stop); });
  return {};
}

Status RocksStore::Impl::open_read_only() {
  read_only = true;
  failed = bad_input("the data in " + path + " is open for reading only");
  StoreMarker::Content marked;
  const auto found = find_marker(marked);
  if (!found) return found.error();
  if (!*found) return bad_input(path + " holds no data of a server");
  return check(marked);
}

void RocksStore::Impl::give_files_to_owner() const {
  const auto names = list(*env, path);
  if (!names) return;
  for (const std::string& name : *names) give_to_owner_of(path, file(name));
}

// False: there is nothing here yet.
Result<bool> RocksStore::Impl::find_marker(StoreMarker::Content& content) const {
  const auto read = StoreMarker::read(*env, file(StoreMarker::kName), content);
  if (read.ok()) return true;
  if (read.IsNotSupported()) return other_format(path, read.getState());
  if (!read.IsNotFound()) return to_error(read, path);
  const auto names = list(*env, path);
  if (!names) return names.error();
  const bool begun = std::find(names->begin(), names->end(), kNewMarker) != names->end();
  if (names->empty() || begun) return false;
  const auto ours = was_a_store(*env, path, *names);
  if (!ours) return ours.error();
  if (!*ours && read_only) return false;
  // An interrupted set_aside leaves only what does not show whose it is.
  if (!*ours && !was_set_aside(path))
    return not_ours(path, *std::min_element(names->begin(), names->end()));
  return damaged(path,
                 std::string("the file ") + StoreMarker::kName + " that every store has is lost");
}

// Nobody has heard of the store before the marker has its name, so that a server that is killed in
// here just begins again.
Status RocksStore::Impl::create() {
  StoreMarker::Content begun;
  if (StoreMarker::read(*env, file(kNewMarker), begun).ok() && begun.writes > 0) {
    return damaged(path, "the file " + std::string(StoreMarker::kName) +
                             " has the name again that it had at first");
  }
  seal.of = {draw_store_id(), 0};
  const auto made = StoreMarker::create(*env, file(kNewMarker), seal.of);
  if (!made.ok()) return to_error(made, path);
  // Before RocksDB's files: those without it are those of a store that lost it.
  if (const auto durable = sync_names(*env, path); !durable.ok()) return to_error(durable, path);
  if (Status opened = open_database(true); !opened) return opened;
  std::optional<Seal> found;
  if (Status read = read_all(*db, found); !read) return read;
  if (tracker.sum().pairs > 0) {
    return damaged(path, "it holds records, but not the file " + std::string(StoreMarker::kName) +
                             " that every store has");
  }
  auto status = write({}, true);
  if (status.ok()) status = env->RenameFile(file(kNewMarker), file(StoreMarker::kName));
  if (status.ok()) status = sync_names(*env, path);
  return status.ok() ? Status() : to_error(status, path);
}

Status RocksStore::Impl::open_database(bool create) {
  rocksdb::Options options = make_options(db_env.get(), path, write_buffer_bytes);
  options.create_if_missing = create;
  const auto status = open_rocks(options, path, RocksAccess::kReadWrite, db);
  if (!status.ok()) return to_open_error(*env, status, path);
  return {};
}

// Reads everything, and changes nothing. It leaves the database open for reading.
Status RocksStore::Impl::check(const StoreMarker::Content& marked) {
  rocksdb::Options options = make_options(db_env.get(), path, write_buffer_bytes);
  if (read_only) options.info_log = std::make_shared<Silence>();
  const auto status = open_rocks(options, path, RocksAccess::kReadOnly, db);
  if (!status.ok()) return to_open_error(*env, status, path);
  std::optional<Seal> found;
  if (Status read = read_all(*db, found); !read) return read;
  if (!found) return damaged(path, "the record of what it should hold is lost");
  if (found->of.store != marked.store) return damaged(path, "it holds files of another store");
  const auto noted = synced_beyond_tear(*env, path, marked.store);
  if (!noted) return noted.error();
  if (const std::uint64_t synced = std::max(marked.writes, *noted); found->of.writes < synced) {
    return damaged(path, "its newest writes are lost: " + std::to_string(found->of.writes) +
                             " of at least " + std::to_string(synced) + " are there");
  }
  if (!(found->content == tracker.sum())) {
    return damaged(path, "some of its records are lost, old, or in another's place: " +
                             std::to_string(tracker.sum().pairs) + " are there, of " +
                             std::to_string(found->content.pairs));
  }
  seal = *found;
  return {};
}

// Fills the tracker.
Status RocksStore::Impl::read_all(rocksdb::DB& from, std::optional<Seal>& found) {
  tracker = {};
  rocksdb::ReadOptions options;
  options.verify_checksums = true;
  options.fill_cache = false;
  const std::unique_ptr<rocksdb::Iterator> it(from.NewIterator(options));
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    const BytesView key(it->key().data(), it->key().size());
    const BytesView value(it->value().data(), it->value().size());
    if (key.starts_with(kData)) {
      tracker.put(key.substr(1), value);
    } else if (key == kSealKey) {
      found = decode_seal(value);
    } else {
      return damaged(path, "it holds a record that no server writes");
    }
  }
  return it->status().ok() ? Status() : to_open_error(*env, it->status(), path);
}

rocksdb::Status RocksStore::Impl::write(const WriteBatch& batch, bool sync) {
  rocksdb::WriteBatch encoded;
  auto status = encoded.PutLogData(sync_note(seal.of.store, synced_writes));
  if (status.ok()) status = fill(batch, tracker, encoded);
  ++seal.of.writes;
  seal.content = tracker.sum();
  if (status.ok()) status = encoded.Put(Bytes(kSealKey), encode(seal));
  rocksdb::WriteOptions options;
  options.sync = sync;
  if (status.ok()) status = db->Write(options, &encoded);
  if (status.ok() && sync) synced_writes = seal.of.writes;
  return status;
}

// RocksDB has the content of its logs in memory, and a flush makes the logs obsolete. The caller
// holds the mutex.
rocksdb::Status RocksStore::Impl::replace_cut_logs() {
  const std::uint64_t cut = files->cut_logs();
  return std::exchange(replaced_logs, cut) == cut ? rocksdb::Status::OK() : db->Flush({});
}

// A sync proves nothing about a file that has lost its name. The caller holds the mutex.
rocksdb::Status RocksStore::Impl::confirm_files() {
  const Status whole = files->confirm();
  return whole ? replace_cut_logs() : rocksdb::Status::IOError(whole.error().message);
}

// It also runs after a failed write, because earlier writes may exist only in the lost files.
void RocksStore::Impl::inspect_files() {
  if (files->inspect_all()) (void)guarded([this] { return replace_cut_logs(); });
}

void RocksStore::Impl::inspect_until(const std::stop_token& stop) {
  std::mutex unshared;
  std::unique_lock lock(unshared);
  std::condition_variable_any never;
  while (!never.wait_for(lock, stop, kInspectionInterval, [&] { return stop.stop_requested(); })) {
    inspect_files();
  }
}

// RocksDB may still finish a flush while it closes, so the last inspection comes after that.
RocksStore::Impl::~Impl() {
  db.reset();
  (void)files->inspect_all();
  files->close();
}

RocksStore::RocksStore(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

// Best effort: the marker may always lag behind.
RocksStore::~RocksStore() {
  impl_->inspector = {};
  impl_->inspect_files();
  if (impl_->db && !impl_->failed) (void)impl_->marker.sync();
  if (!impl_->read_only) impl_->give_files_to_owner();
}

Result<std::unique_ptr<RocksStore>> RocksStore::open(const std::string& path) {
  return open(path, {});
}

Result<std::unique_ptr<RocksStore>> RocksStore::open(const std::string& path,
                                                     const Options& options) {
  if (auto created = options.read_only ? Status() : create_directory(path); !created) {
    return created.error();
  }
  auto lock = lock_directory(path, options.read_only);
  if (!lock) return lock.error();
  auto impl = std::make_unique<Impl>(path, options);
  if (options.read_only) {
    impl->reader_lock.emplace(std::move(*lock));
  } else {
    impl->files->guard(std::move(*lock));
  }
  if (Status opened = options.read_only ? impl->open_read_only() : impl->open(); !opened) {
    return opened.error();
  }
  return std::unique_ptr<RocksStore>(new RocksStore(std::move(impl)));
}

Status RocksStore::write(const WriteBatch& batch, bool sync) {
  if (Status before = batch.tape ? batch.tape->sync(batch.span) : Status(); !before) {
    const std::lock_guard guard(impl_->mutex);
    impl_->failed = impl_->failed.value_or(before.error());
  }
  const Status written = impl_->guarded([&] {
    auto status = impl_->write(batch, sync);
    if (status.ok() && sync) status = impl_->marker.advance(impl_->seal.of.writes);
    return status.ok() && sync ? impl_->confirm_files() : status;
  });
  if (written && sync && batch.tape) batch.tape->drop_before(batch.span.first);
  return written;
}

Result<std::shared_ptr<Tape>> RocksStore::open_tape(TapeSpan span) const {
  auto tape = FileTape::open({impl_->files, impl_->path, impl_->tape_file_bytes}, span);
  if (!tape) return tape.error();
  if (impl_->read_only) {
    return std::shared_ptr<Tape>(std::make_shared<ReadOnlyTape>(std::move(*tape), span.end));
  }
  (*tape)->remove_files_beyond_end();
  return std::shared_ptr<Tape>(std::move(*tape));
}

std::uint32_t RocksStore::required_rules() const { return impl_->marker.rules(); }

Status RocksStore::require_rules(std::uint32_t rules) {
  return impl_->guarded([&] {
    const auto status = impl_->marker.require_rules(rules);
    return status.ok() ? impl_->confirm_files() : status;
  });
}

Result<std::vector<std::pair<Bytes, Bytes>>> RocksStore::scan(BytesView prefix) const {
  const Bytes first = data_key(prefix);
  const Bytes end = end_of_prefix(first);
  const rocksdb::Slice upper_bound = end;
  rocksdb::ReadOptions options;
  options.verify_checksums = true;
  options.fill_cache = false;  // scans are for start-up; each pair is read once
  options.iterate_upper_bound = &upper_bound;

  std::vector<std::pair<Bytes, Bytes>> found;
  const std::unique_ptr<rocksdb::Iterator> it(impl_->db->NewIterator(options));
  for (it->Seek(first); it->Valid(); it->Next()) {
    found.emplace_back(it->key().ToString().substr(1), it->value().ToString());
  }
  if (!it->status().ok()) return to_error(it->status(), impl_->path);
  return found;
}

}  // namespace steward::storage
