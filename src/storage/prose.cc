#include "storage/prose.h"

#include <fmt/chrono.h>

#include <array>
#include <cstdio>
#include <ctime>

namespace steward::storage {
namespace {

constexpr std::size_t kMaxBytes = 1 << 20;
constexpr std::size_t kOldFiles = 1;

}  // namespace

void Prose::Logv(const char* format, va_list arguments) {
  std::array<char, 4096> text{};
  std::vsnprintf(text.data(), text.size(), format, arguments);
  const std::time_t now = std::time(nullptr);
  std::tm local{};
  ::localtime_r(&now, &local);
  const std::string line = fmt::format("{:%Y-%m-%dT%H:%M:%S} {}\n", local, text.data());
  const std::lock_guard guard(mutex_);
  if (file_ == nullptr) {
    auto file = std::make_unique<log::LogFile>(path_, kMaxBytes, kOldFiles);
    if (!file->open()) return;
    file_ = std::move(file);
  }
  // Nobody rests on it: what cannot be written is left out.
  if (file_->is_full(line.size())) (void)file_->start_anew().ok();
  (void)file_->append(line).ok();
}

}  // namespace steward::storage
