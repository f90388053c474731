// Who may use a gateway: those who know a password, those with a certificate of some authority, or
// anybody. Read from files, and again when these change.
#pragma once

#include <array>
#include <cstdint>
#include <ctime>
#include <memory>
#include <string>
#include <vector>

#include "common/result.h"
#include "gateway/login/passwords.h"
#include "gateway/socket/tls.h"

namespace steward::gateway {

struct AccessFiles {
  std::string passwords;  // empty: none is asked for
  TlsFiles tls;           // without a certificate: no TLS
};

class Access {
 public:
  // After either of these, the open connections have to be checked again.
  struct Reloaded {
    bool passwords = false;
    bool authorities = false;
  };

  static Result<Access> load(AccessFiles files);

  // Null where none is asked for, and where there is no TLS. Valid until refresh().
  const Passwords* passwords() const { return passwords_.get(); }
  const TlsServer* tls() const { return tls_.get(); }
  bool anybody() const { return !passwords_ && files_.tls.authority.empty(); }

  // To be called every second or so. Reads files again once they have changed, and rest: the
  // passwords, the certificate with its key, and the authority, each by itself. What cannot be used
  // then is logged, and what was read of it before stays. A file without passwords is usable
  // then, and admits nobody. It also logs the due warnings.
  Reloaded refresh();

  // The warnings of the TLS files, if they have changed or were last returned a day ago.
  std::vector<std::string> take_due_warnings(std::time_t now);

 private:
  // Files that are read together.
  class Watched {
   public:
    explicit Watched(std::vector<std::string> paths);

    // True once for each change, when the files are as they were at the call before.
    bool has_settled_change();

   private:
    // Of one file: its number, size, and time of change in seconds and nanoseconds.
    using Stamp = std::array<std::int64_t, 4>;
    std::vector<Stamp> stamps() const;

    std::vector<std::string> paths_;
    std::vector<Stamp> used_;  // when they were read
    std::vector<Stamp> seen_;  // at the last call
  };

  explicit Access(AccessFiles files);
  Status read_passwords(Passwords::IfEmpty if_empty);
  Status use(Result<TlsServer> tls);
  void log_due_warnings();

  AccessFiles files_;
  Watched password_file_;
  Watched certificate_files_;
  Watched authority_file_;
  std::unique_ptr<const Passwords> passwords_;
  std::unique_ptr<const TlsServer> tls_;
  std::vector<std::string> warned_of_;
  std::time_t warned_at_ = 0;
};

}  // namespace steward::gateway
