#include "process/unlock.h"

#include <fcntl.h>
#include <termios.h>
#include <unistd.h>

#include <memory>

#include "common/text.h"
#include "crypto/key_file_io.h"
#include "process/group_keys_option.h"

namespace steward::process {
namespace {

constexpr std::size_t kMaxLineBytes = 1024;
constexpr char kInterrupt = '\x03';

// The terminal without echo. Signals are off so that Ctrl-C cannot leave it like that; it ends the
// line instead.
class SilentTerminal {
 public:
  SilentTerminal() : fd_(::open("/dev/tty", O_RDWR | O_CLOEXEC)) {
    if (fd_ < 0 || ::tcgetattr(fd_, &before_) != 0) return;
    termios silent = before_;
    silent.c_lflag &= ~static_cast<tcflag_t>(ECHO | ISIG);
    silent.c_cc[VEOL] = kInterrupt;
    usable_ = ::tcsetattr(fd_, TCSAFLUSH, &silent) == 0;
  }
  ~SilentTerminal() {
    if (usable_) ::tcsetattr(fd_, TCSAFLUSH, &before_);
    if (fd_ >= 0) ::close(fd_);
  }
  SilentTerminal(const SilentTerminal&) = delete;
  SilentTerminal& operator=(const SilentTerminal&) = delete;

  bool usable() const { return usable_; }

  Result<crypto::SecretBytes> ask(const std::string& question) {
    say(question);
    crypto::SecretBytes line = crypto::SecretBytes::zeros(kMaxLineBytes);
    const ssize_t got = ::read(fd_, line.data(), line.size());
    say("\n");
    if (got <= 0) return bad_input("no passphrase was given");
    BytesView text = line.view().substr(0, static_cast<std::size_t>(got));
    if (text.find(kInterrupt) != BytesView::npos) return bad_input("interrupted");
    if (text.back() != '\n') return bad_input("the passphrase is too long");
    text.remove_suffix(1);
    return crypto::SecretBytes(text);
  }

 private:
  void say(BytesView text) { (void)!::write(fd_, text.data(), text.size()); }

  int fd_;
  termios before_{};
  bool usable_ = false;
};

Result<crypto::FileSecretPtr> as_secret(Result<crypto::SecretBytes> line) {
  if (!line) return line.error();
  return std::make_shared<const crypto::FileSecret>(
      crypto::FileSecret{crypto::SecretKind::kPassphrase, std::move(*line)});
}

Error too_short() {
  return bad_input("a passphrase needs at least " + std::to_string(crypto::kMinPassphraseBytes) +
                   " characters; five random words are good");
}

// Whether the text is UTF-8 without control characters other than tabs, and was decoded without
// loss.
bool can_be_typed(BytesView text) {
  while (!text.empty()) {
    const std::size_t size = text.front() == '\t' ? 1 : character_bytes(text);
    if (size == 0 || text.starts_with("\uFFFD")) return false;
    text.remove_prefix(size);
  }
  return true;
}

Result<crypto::FileSecretPtr> ask_passphrase(const std::string& path) {
  SilentTerminal terminal;
  if (!terminal.usable()) {
    return Error{ErrorCode::kPermission,
                 path +
                     " is protected with a passphrase: give --passphrase-file FILE or "
                     "STEWARD_PASSPHRASE_FILE (there is no terminal to ask on)"};
  }
  return as_secret(terminal.ask("passphrase of " + path + ": "));
}

// Remembers what it was told.
class Unlocker {
 public:
  explicit Unlocker(UnlockFlags flags) : flags_(std::move(flags)) {}

  Result<crypto::FileSecretPtr> find(const std::string& path, crypto::SecretKind kind) {
    crypto::FileSecretPtr& known = kind == crypto::SecretKind::kKeyfile ? keyfile_ : passphrase_;
    if (known != nullptr) return known;
    Result<crypto::FileSecretPtr> found = get(path, kind);
    if (found.ok()) known = *found;
    return found;
  }

 private:
  Result<crypto::FileSecretPtr> get(const std::string& path, crypto::SecretKind kind) const {
    if (kind == crypto::SecretKind::kPassphrase) {
      return flags_.passphrase_file.empty() ? ask_passphrase(path)
                                            : crypto::read_passphrase_file(flags_.passphrase_file);
    }
    if (!flags_.keyfile.empty()) return crypto::read_keyfile(flags_.keyfile);
    return Error{ErrorCode::kPermission,
                 path + " is protected with a keyfile: give --keyfile FILE or STEWARD_KEYFILE"};
  }

  const UnlockFlags flags_;
  crypto::FileSecretPtr passphrase_;
  crypto::FileSecretPtr keyfile_;
};

}  // namespace

void add_unlock_options(Verb verb, UnlockFlags& flags) {
  verb.add_option("--passphrase-file", flags.passphrase_file,
                  "File whose first line is the passphrase of encrypted key files. By\n"
                  "default the passphrase is read from the terminal")
      .envname("STEWARD_PASSPHRASE_FILE");
  verb.add_option("--keyfile", flags.keyfile, "File whose contents decrypt encrypted key files")
      .envname("STEWARD_KEYFILE");
  add_group_keys_option(verb);
}

crypto::Unlock make_unlock(const UnlockFlags& flags) {
  return
      [unlocker = std::make_shared<Unlocker>(flags)](
          const std::string& path, crypto::SecretKind kind) { return unlocker->find(path, kind); };
}

Result<crypto::FileSecretPtr> ask_new_passphrase() {
  SilentTerminal terminal;
  if (!terminal.usable()) {
    return bad_input("--passphrase asks on a terminal, and there is none: use --passphrase-file");
  }
  auto first = terminal.ask("new passphrase: ");
  if (!first) return first.error();
  if (first->size() < crypto::kMinPassphraseBytes) return too_short();
  const auto again = terminal.ask("once more: ");
  if (!again) return again.error();
  if (again->view() != first->view()) return bad_input("the two passphrases differ");
  return as_secret(std::move(first));
}

Result<crypto::FileSecretPtr> read_new_passphrase(const std::string& path) {
  auto secret = crypto::read_passphrase_file(path);
  if (!secret) return secret;
  const BytesView passphrase = (*secret)->bytes.view();
  if (passphrase.size() < crypto::kMinPassphraseBytes) return too_short();
  if (const auto blank = crypto::blank_around(passphrase)) {
    return bad_input(path + ": the passphrase " + *blank +
                     ", which you would have to type too: remove the blank");
  }
  if (!can_be_typed(passphrase)) {
    return bad_input(path +
                     ": the passphrase has bytes that cannot be typed: save the file as UTF-8, or "
                     "use random bytes as a keyfile");
  }
  return secret;
}

}  // namespace steward::process
