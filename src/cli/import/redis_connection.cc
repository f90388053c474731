#include "cli/import/redis_connection.h"

#include <fmt/format.h>
#include <netdb.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <functional>

#include "cli/import/findings.h"
#include "cli/memory_file.h"
#include "crypto/key_file_io.h"
#include "gateway/resp.h"
#include "service/request/reply.h"

namespace steward::cli::importing {
namespace {

// A signal interrupts a call on a socket with a timeout, even one that only stops the process.
bool succeeds(const std::function<bool()>& call) {
  do {
    ERR_clear_error();
    errno = 0;
    if (call()) return true;
  } while (errno == EINTR);
  return false;
}

std::string last_failure() {
  if (errno == EAGAIN || errno == EINPROGRESS) return "it has not answered within --timeout";
  if (errno != 0) return std::strerror(errno);
  const char* const reason = ERR_reason_error_string(ERR_peek_error());
  return reason != nullptr ? reason : "it has closed the connection";
}

// Gives one of OpenSSL's loaders the decoded text of a file. OpenSSL reads a pipe as it is.
bool load_pem(const std::string& path, const std::function<int(const char*)>& load) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored)) return load(path.c_str()) == 1;
  const auto text = crypto::read_public_text(path);
  return text.ok() && load(MemoryFile(text->view()).path().c_str()) == 1;
}

Status load_certificates(SSL_CTX* context, const RedisOptions& options) {
  const bool trusts =
      options.authority.empty()
          ? SSL_CTX_set_default_verify_paths(context) == 1
          : load_pem(options.authority, std::bind_front(SSL_CTX_load_verify_file, context));
  if (!trusts) return bad_input("cannot read a PEM certificate from " + options.authority);
  if (options.certificate.empty()) return {};
  if (!load_pem(options.certificate,
                std::bind_front(SSL_CTX_use_certificate_chain_file, context))) {
    return bad_input("cannot read a PEM certificate from " + options.certificate);
  }
  const auto use_key = [context](const char* path) {
    return SSL_CTX_use_PrivateKey_file(context, path, SSL_FILETYPE_PEM);
  };
  if (!load_pem(options.key, use_key)) {
    return bad_input("cannot read the private key for --tls-cert from " + options.key);
  }
  return {};
}

bool expect_host(SSL* session, std::string host) {
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(session), host.c_str()) == 1) return true;
  return SSL_set1_host(session, host.c_str()) == 1 &&
         SSL_ctrl(session, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, host.data()) ==
             1;
}

const char* remedy_for(BytesView message) {
  const auto has = [message](BytesView code) { return message.find(code) != BytesView::npos; };
  if (has("NOAUTH")) return " (give the password with --password-file)";
  if (has("NOPERM")) return " (the user needs the rights ~* +@read +info +time +select)";
  if (has("MOVED") || has(": ASK ")) return " (name a primary node, while no slots move)";
  if (has("WRONGTYPE")) return " (the source has changed, so stop its writers)";
  return has("LOADING") ? " (repeat the import when it has finished)" : "";
}

}  // namespace

RedisConnection::RedisConnection(const RedisOptions& options)
    : name_(options.address.name()),
      stream_(nullptr, BIO_free_all),
      replies_(
          [this](std::uint64_t /*offset*/, std::span<char> buffer) { return exchange(buffer); }) {
  const RedisAddress& address = options.address;
  Status opened = connect(options);
  if (opened && address.uses_tls) opened = start_tls(options);
  if (!opened) replies_.fail(opened.error());
  if (address.password) log_in(address);
  if (address.database.value_or(0) == 0) return;
  send({"SELECT", std::to_string(*address.database)});
  replies_.simple();
}

Status RedisConnection::connect(const RedisOptions& options) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const std::string port = std::to_string(options.address.port);
  if (const int error = ::getaddrinfo(options.address.host.c_str(), port.c_str(), &hints, &found)) {
    return Error{ErrorCode::kUnavailable, ::gai_strerror(error)};
  }
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, ::freeaddrinfo);
  const timeval timeout{options.timeout / 1s, (options.timeout % 1s).count()};
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    const int socket = ::socket(one->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (socket < 0) continue;
    stream_.reset(BIO_new_socket(socket, BIO_CLOSE));
    STEWARD_CHECK(stream_ != nullptr);
    BIO_set_tcp_ndelay(socket, 1);
    for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO}) {
      ::setsockopt(socket, SOL_SOCKET, option, &timeout, sizeof timeout);
    }
    if (succeeds([&] { return ::connect(socket, one->ai_addr, one->ai_addrlen) == 0; })) return {};
  }
  return Error{ErrorCode::kUnavailable, "cannot connect: " + last_failure()};
}

Status RedisConnection::start_tls(const RedisOptions& options) {
  const std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)> context(SSL_CTX_new(TLS_client_method()),
                                                             SSL_CTX_free);
  STEWARD_CHECK(context != nullptr);
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  if (Status loaded = load_certificates(context.get(), options); !loaded) return loaded;
  BIO* const filter = BIO_new_ssl(context.get(), /*client=*/1);
  STEWARD_CHECK(filter != nullptr);
  stream_.reset(BIO_push(filter, stream_.release()));
  SSL* session = nullptr;
  BIO_ctrl(filter, BIO_C_GET_SSL, 0, static_cast<void*>(&session));
  if (!expect_host(session, options.address.host)) return bad_input("TLS refuses this host name");
  if (succeeds([session] { return SSL_do_handshake(session) == 1; })) return {};
  if (const long verdict = SSL_get_verify_result(session); verdict != X509_V_OK) {
    return bad_input(fmt::format(
        "its certificate is not trusted ({}): give its authority with --tls-ca, and use a host "
        "name that it lists",
        X509_verify_cert_error_string(verdict)));
  }
  return Error{ErrorCode::kUnavailable, "the TLS handshake has failed: " + last_failure() +
                                            "; a server without TLS needs redis://"};
}

// Only the code of a refusal is shown, because its text may repeat the password.
void RedisConnection::log_in(const RedisAddress& address) {
  if (address.user.empty()) {
    send({"AUTH", *address.password});
  } else {
    send({"AUTH", address.user, *address.password});
  }
  const std::string reply = replies_.line();
  if (reply == "+OK") return;
  replies_.fail(bad_input(fmt::format(
      "it refuses the login with {}: check the user and the password, and whether it needs any",
      in_quotes(reply.substr(0, reply.find(' '))))));
}

void RedisConnection::send(std::initializer_list<BytesView> words) { send(words, {}); }

void RedisConnection::send(std::initializer_list<BytesView> words, std::span<const Bytes> more) {
  gateway::write_array_header(words.size() + more.size(), unsent_);
  for (const BytesView word : words) gateway::write_bulk(word, unsent_);
  for (const Bytes& word : more) gateway::write_bulk(word, unsent_);
}

Result<std::size_t> RedisConnection::exchange(std::span<char> buffer) {
  std::size_t bytes = 0;
  BytesView rest = unsent_;
  const auto write = [&] {
    return BIO_write_ex(stream_.get(), rest.data(), rest.size(), &bytes) == 1;
  };
  const auto read = [&] {
    return BIO_read_ex(stream_.get(), buffer.data(), buffer.size(), &bytes) == 1;
  };
  while (!rest.empty() && succeeds(write)) rest.remove_prefix(bytes);
  if (rest.empty() && succeeds(read)) {
    unsent_.clear();
    return bytes;
  }
  const char* remedy = "; repeat the import";
  if (replies_.offset() == 0) {
    remedy = "; check whether it needs rediss:// or --tls-cert";
  } else if (errno != EAGAIN) {
    remedy =
        "; repeat the import, and if that fails too, raise its client-output-buffer-limit for "
        "normal clients and its maxmemory-clients";
  }
  return Error{ErrorCode::kUnavailable, last_failure() + remedy};
}

UnixMs RedisConnection::read_time() {
  if (replies_.array() != 2) replies_.fail(bad_input("its reply to TIME makes no sense"));
  const auto seconds = static_cast<UnixMs>(kv::parse_integer(replies_.bulk()).value_or(0));
  const auto microseconds = static_cast<UnixMs>(kv::parse_integer(replies_.bulk()).value_or(0));
  return std::min(seconds * 1000 + microseconds / 1000, kLatestTime);
}

Status RedisConnection::status() const {
  if (replies_.ok()) return {};
  const Error& error = replies_.status().error();
  return Error{error.code, name_ + ": " + error.message + remedy_for(error.message)};
}

}  // namespace steward::cli::importing
