#include "common/log.h"

#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>

#include <atomic>
#include <memory>
#include <mutex>
#include <system_error>

#include "common/journal.h"
#include "common/log_file.h"

namespace steward::log {
namespace {

spdlog::level::level_enum to_spdlog(Level level) {
  switch (level) {
    case Level::kDebug:
      return spdlog::level::debug;
    case Level::kInfo:
      return spdlog::level::info;
    case Level::kWarning:
      return spdlog::level::warn;
    case Level::kError:
      return spdlog::level::err;
  }
  return spdlog::level::off;
}

Level from_spdlog(spdlog::level::level_enum level) {
  for (const Level ours : {Level::kDebug, Level::kInfo, Level::kWarning}) {
    if (to_spdlog(ours) == level) return ours;
  }
  return Level::kError;
}

// Counts the lines that could not be written, and says so before the next one that can.
class Sink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  explicit Sink(const std::string& path)
      : file(path, kMaxFileBytes, kOldFiles), is_standard_error_(path.empty()) {}

  LogFile file;

 private:
  using Line = spdlog::details::log_msg;

  void sink_it_(const Line& line) override {
    if (const int error = file.take_reopen_error(); error != 0) {
      warn(line, fmt::format("the log file could not be opened again and goes on under its old "
                             "name: {}",
                             std::generic_category().message(error)));
    }
    const std::string text = format(line);
    if (file.is_full(text.size())) {
      if (const Status renamed = file.start_anew(); !renamed) {
        warn(line,
             "the log file could not be renamed, and was emptied: " + renamed.error().message);
      }
    }
    if (lost_ > 0 && warn(line, fmt::format("lines missing here: {} ({})", lost_, why_))) {
      lost_ = 0;
    }
    if (lost_ > 0 || !write(text)) ++lost_;
  }

  void flush_() override {}

  std::string format(const Line& line) const {
    spdlog::memory_buf_t text;
    formatter_->format(line, text);
    const std::string_view whole(text.data(), text.size());
    return is_standard_error_ ? for_standard_error(from_spdlog(line.level), whole)
                              : std::string(whole);
  }

  bool write(const std::string& text) {
    const Status written = file.append(text);
    if (!written) why_ = written.error().message;
    return written.ok();
  }

  bool warn(const Line& before, const std::string& text) {
    return write(format({before.logger_name, spdlog::level::warn, text}));
  }

  const bool is_standard_error_;
  std::uint64_t lost_ = 0;
  std::string why_;
};

// Never destroyed, so that there is a log until the very end. Null before configure.
std::unique_ptr<spdlog::logger>& logger() {
  static auto& logger = *new std::unique_ptr<spdlog::logger>();
  return logger;
}

std::atomic<LogFile*> current_file = nullptr;  // of the logger

}  // namespace

Status configure(Level level, const std::string& prefix, const std::string& file) {
  const auto sink = std::make_shared<Sink>(file);
  if (const Status opened = sink->file.open(); !opened) {
    return bad_input("cannot write the log " + file + ": " + opened.error().message);
  }
  current_file = &sink->file;
  logger() = std::make_unique<spdlog::logger>(prefix, sink);
  logger()->set_pattern("%Y-%m-%dT%H:%M:%S.%e %L %n: %v");
  logger()->set_level(to_spdlog(level));
  return {};
}

void reopen() noexcept {
  if (LogFile* file = current_file; file != nullptr) file->reopen();
}

void write(Level level, std::string_view line) {
  if (!enabled(level)) return;
  logger()->log(to_spdlog(level), spdlog::string_view_t(line.data(), line.size()));
}

bool enabled(Level level) { return logger() != nullptr && logger()->should_log(to_spdlog(level)); }

}  // namespace steward::log
