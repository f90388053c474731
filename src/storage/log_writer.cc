#include "storage/log_writer.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace steward::storage {
namespace {

std::size_t size_of(const WriteBatch& batch) {
  std::size_t bytes = 0;
  for (const auto& [key, value] : batch.puts) bytes += key.size() + (value ? value->size() : 0);
  for (const auto& [first, last] : batch.erase_ranges) bytes += first.size() + last.size();
  return bytes;
}

}  // namespace

void merge(WriteBatch& into, WriteBatch next) {
  // Ranges go before all puts of a batch, so an earlier put that a later range erases must go.
  for (const auto& [first, last] : next.erase_ranges) {
    std::erase_if(into.puts, [&range_first = first, &range_last = last](const auto& put) {
      return range_first <= put.first && put.first < range_last;
    });
  }
  std::move(next.erase_ranges.begin(), next.erase_ranges.end(),
            std::back_inserter(into.erase_ranges));
  std::move(next.puts.begin(), next.puts.end(), std::back_inserter(into.puts));
  if (!next.tape) return;
  into.tape = std::move(next.tape);
  into.span = next.span;
}

LogWriter::LogWriter(Store& store, Post post, std::size_t max_queued_bytes)
    : store_(store), post_(std::move(post)), max_queued_bytes_(max_queued_bytes) {}

LogWriter::~LogWriter() { stop(); }

void LogWriter::enqueue(WriteBatch batch, bool sync, Done done) {
  const std::size_t bytes = size_of(batch);
  std::unique_lock lock(mutex_);
  if (std::this_thread::get_id() != writer_) {
    room_.wait(lock, [&] {
      return stopping_ || queue_.empty() || queued_bytes_ + bytes <= max_queued_bytes_;
    });
  }
  if (stopping_) {
    lock.unlock();
    done(Error{ErrorCode::kUnavailable, "the log is closed: the server is stopping"});
    return;
  }
  queue_.push_back({std::move(batch), sync, std::move(done), bytes});
  queued_bytes_ += bytes;
  if (queue_.size() > 1) return;
  lock.unlock();
  post_([this] { write_queued(); });
}

void LogWriter::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  room_.notify_all();
  write_queued();
}

void LogWriter::write_queued() {
  const std::lock_guard writing(writing_mutex_);
  std::deque<Entry> group;
  {
    const std::lock_guard lock(mutex_);
    if (queue_.empty()) return;
    group.swap(queue_);
    queued_bytes_ = 0;
    writer_ = std::this_thread::get_id();
  }
  room_.notify_all();
  if (status_.ok()) status_ = write_group(group);
  for (Entry& entry : group) entry.done(status_);
  const std::lock_guard lock(mutex_);
  writer_ = {};
}

Status LogWriter::write_group(std::deque<Entry>& group) {
  WriteBatch merged = std::move(group.front().batch);
  bool sync = group.front().sync;
  for (auto entry = std::next(group.begin()); entry != group.end(); ++entry) {
    merge(merged, std::move(entry->batch));
    sync = sync || entry->sync;
  }
  if (merged.empty() && !sync) return {};
  return store_.write(merged, sync);
}

}  // namespace steward::storage
