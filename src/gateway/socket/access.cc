#include "gateway/socket/access.h"

#include <sys/stat.h>

#include <utility>

#include "common/log.h"

namespace steward::gateway {
namespace {

constexpr std::time_t kWarningPauseSeconds = std::time_t{24} * 3600;

bool log_reload(const Status& status, const char* what) {
  if (status) {
    log::info("took up the changed {}", what);
  } else {
    log::warning("goes on with the {} that it has: {}", what, status.error().message);
  }
  return status.ok();
}

}  // namespace

Access::Watched::Watched(std::vector<std::string> paths)
    : paths_(std::move(paths)), used_(stamps()), seen_(used_) {}

std::vector<Access::Watched::Stamp> Access::Watched::stamps() const {
  std::vector<Stamp> stamps;
  for (const std::string& path : paths_) {
    struct stat info {};
    if (path.empty() || ::stat(path.c_str(), &info) != 0) info = {};
    stamps.push_back({static_cast<std::int64_t>(info.st_ino), info.st_size, info.st_ctim.tv_sec,
                      info.st_ctim.tv_nsec});
  }
  return stamps;
}

bool Access::Watched::has_settled_change() {
  // Certificate and key are two files, and neither is written at once.
  const std::vector<Stamp> before = std::exchange(seen_, stamps());
  if (seen_ != before || seen_ == used_) return false;
  used_ = seen_;
  return true;
}

Access::Access(AccessFiles files)
    : files_(std::move(files)),
      password_file_({files_.passwords}),
      certificate_files_({files_.tls.certificate, files_.tls.key}),
      authority_file_({files_.tls.authority}) {}

Result<Access> Access::load(AccessFiles files) {
  Access access(std::move(files));
  if (!access.files_.passwords.empty()) {
    if (Status status = access.read_passwords(Passwords::IfEmpty::kFail); !status)
      return status.error();
  }
  if (!access.files_.tls.certificate.empty()) {
    if (Status status = access.use(TlsServer::load(access.files_.tls)); !status)
      return status.error();
  }
  access.log_due_warnings();
  return access;
}

Status Access::read_passwords(Passwords::IfEmpty if_empty) {
  auto read = Passwords::read(files_.passwords, if_empty);
  if (!read) return read.error();
  for (const std::string& warning : read->warnings()) log::warning("{}", warning);
  passwords_ = std::make_unique<const Passwords>(std::move(*read));
  return {};
}

Status Access::use(Result<TlsServer> tls) {
  if (!tls) return tls.error();
  tls_ = std::make_unique<const TlsServer>(std::move(*tls));
  return {};
}

Access::Reloaded Access::refresh() {
  Reloaded reloaded;
  reloaded.passwords = password_file_.has_settled_change() &&
                       log_reload(read_passwords(Passwords::IfEmpty::kWarn), "passwords");
  if (!tls_) return reloaded;
  if (certificate_files_.has_settled_change()) {
    log_reload(use(tls_->with_new_certificate()), "certificate and key");
  }
  reloaded.authorities =
      authority_file_.has_settled_change() &&
      log_reload(use(tls_->with_new_authority()), "authorities and revocation lists");
  log_due_warnings();
  return reloaded;
}

std::vector<std::string> Access::take_due_warnings(std::time_t now) {
  if (!tls_) return {};
  std::vector<std::string> warnings = tls_->warnings(now);
  if (warnings == warned_of_ && now - warned_at_ < kWarningPauseSeconds) return {};
  warned_of_ = warnings;
  warned_at_ = now;
  return warnings;
}

void Access::log_due_warnings() {
  for (const std::string& line : take_due_warnings(std::time(nullptr))) log::warning("{}", line);
}

}  // namespace steward::gateway
