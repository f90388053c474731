#include "gateway/socket/tls.h"

#include <fmt/chrono.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <functional>
#include <string_view>

#include "common/log.h"
#include "crypto/key_file_io.h"
#include "gateway/socket/revocation.h"

namespace steward::gateway {
namespace {

template <auto free_function>
struct Free {
  template <class T>
  void operator()(T* pointer) const {
    free_function(pointer);
  }
};
using Bio = std::unique_ptr<BIO, Free<BIO_free>>;
using Key = std::unique_ptr<EVP_PKEY, Free<EVP_PKEY_free>>;
using Certificate = std::unique_ptr<X509, Free<X509_free>>;
using RevocationList = std::unique_ptr<X509_CRL, Free<X509_CRL_free>>;

constexpr std::time_t kExpiryWarningSeconds = std::time_t{14} * 24 * 3600;

// What is wrong with a file, and OpenSSL's reason where it has one.
Error unusable(const std::string& path, const std::string& what) {
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return bad_input(path + " " + what + (reason == nullptr ? "" : std::string(" (") + reason + ")"));
}

Bio memory_of(BytesView content) {
  return Bio(BIO_new_mem_buf(content.data(), static_cast<int>(content.size())));
}

std::string text_of(const X509_NAME* name) {
  std::array<char, 256> text{};
  X509_NAME_oneline(name, text.data(), text.size());
  return text.data();
}

// Instead of asking on the terminal.
int has_passphrase(char* /*buffer*/, int /*size*/, int /*writing*/, void* asked) {
  *static_cast<bool*>(asked) = true;
  return -1;
}

// Whether reading has stopped at the end of the file. `what` is an error if it is not whole: the
// file may still be being written.
Status check_end(const std::string& path, const std::string& what) {
  const unsigned long reason = ERR_peek_last_error();
  if (ERR_GET_LIB(reason) != ERR_LIB_PEM || ERR_GET_REASON(reason) != PEM_R_NO_START_LINE) {
    return unusable(path, "holds " + what + " that is not whole");
  }
  ERR_clear_error();  // that there are no more
  return {};
}

// Has `use` take every certificate that is left; it says whether it could.
Status use_each(BIO* bio, const std::string& path, const std::function<bool(X509*)>& use) {
  while (const Certificate one{PEM_read_bio_X509(bio, nullptr, nullptr, nullptr)}) {
    if (!use(one.get())) return unusable(path, "holds a certificate that is not accepted");
  }
  return check_end(path, "a certificate or revocation list");
}

// The server's own certificate comes first, then those of its issuers.
Status use_certificates(SSL_CTX* context, const std::string& path) {
  const auto content = crypto::read_public_text(path);
  if (!content) return content.error();
  const Bio bio = memory_of(content->view());
  const Certificate own(PEM_read_bio_X509_AUX(bio.get(), nullptr, nullptr, nullptr));
  if (!own) {
    ERR_clear_error();
    return bad_input(path +
                     " holds no certificate in PEM form (-----BEGIN CERTIFICATE-----); one in DER "
                     "form is changed by `openssl x509 -inform der`");
  }
  if (SSL_CTX_use_certificate(context, own.get()) != 1) {
    return unusable(path, "holds a certificate that is not accepted");
  }
  return use_each(bio.get(), path, [context](X509* issuer) {
    return SSL_CTX_add1_chain_cert(context, issuer) == 1;
  });
}

Status use_key(SSL_CTX* context, const TlsFiles& files) {
  const auto content = crypto::read_secret_text(files.key);
  if (!content) return content.error();
  bool asked = false;
  const Key key(
      PEM_read_bio_PrivateKey(memory_of(content->view()).get(), nullptr, has_passphrase, &asked));
  if (asked) {
    ERR_clear_error();
    return bad_input(files.key +
                     " is protected with a passphrase, for which nobody is asked here: write it "
                     "without one, `openssl pkey -in " +
                     files.key + " -out NEW`");
  }
  if (!key) return unusable(files.key, "holds no private key in PEM form");
  // The second notices a key of another kind than the certificate's.
  if (SSL_CTX_use_PrivateKey(context, key.get()) == 1 && SSL_CTX_check_private_key(context) == 1) {
    return {};
  }
  ERR_clear_error();
  return bad_input(files.key + " is not the key of the first certificate in " + files.certificate +
                   ": give the key that this was made for, and put the gateway's own certificate "
                   "before those of its issuers");
}

constexpr std::string_view kListBegin = "-----BEGIN X509 CRL-----";
constexpr std::string_view kListEnd = "-----END X509 CRL-----";

// Removes a list in PEM or DER form from the start of `text`. Null if there is none.
RevocationList take_list(std::string_view& text) {
  RevocationList list;
  std::size_t size = 0;
  if (text.starts_with(kListBegin)) {
    const std::size_t end = text.find("-----", kListBegin.size());
    if (end == std::string_view::npos || !text.substr(end).starts_with(kListEnd)) return list;
    size = end + kListEnd.size();
    const Bio bio = memory_of(text.substr(0, size));
    list.reset(PEM_read_bio_X509_CRL(bio.get(), nullptr, nullptr, nullptr));
  } else if (text.starts_with(char{V_ASN1_CONSTRUCTED | V_ASN1_SEQUENCE})) {
    const auto* start = reinterpret_cast<const unsigned char*>(text.data());
    const unsigned char* end = start;
    list.reset(d2i_X509_CRL(nullptr, &end, static_cast<long>(text.size())));
    size = static_cast<std::size_t>(end - start);
  }
  if (list) text.remove_prefix(size);
  return list;
}

struct AuthorityFile {
  std::vector<RevocationList> lists;
  std::string rest;  // with a line break in the place of each list
};

// Finds lists wherever they start. OpenSSL's reader silently skips a list in DER form, and one
// that starts in the middle of a line.
AuthorityFile separate_lists(std::string_view text) {
  AuthorityFile file;
  while (!text.empty()) {
    if (RevocationList list = take_list(text)) {
      file.lists.push_back(std::move(list));
      file.rest += '\n';
    } else {
      file.rest += text.front();
      text.remove_prefix(1);
    }
  }
  ERR_clear_error();
  return file;
}

// Everything in DER form has bytes below the tab, and no text has.
bool may_hold_damaged_list(std::string_view rest) {
  return rest.find("X509 CRL-----") != std::string_view::npos ||
         std::ranges::any_of(rest, [](unsigned char byte) { return byte < '\t'; });
}

void warn_if_signed_by_other(X509_CRL* list, const std::vector<Certificate>& authorities,
                             const std::string& path) {
  const X509_NAME* issuer = X509_CRL_get_issuer(list);
  bool named = false;
  bool verified = false;
  for (const Certificate& one : authorities) {
    if (X509_NAME_cmp(X509_get_subject_name(one.get()), issuer) != 0) continue;
    named = true;
    verified = verified || X509_CRL_verify(list, X509_get0_pubkey(one.get())) == 1;
  }
  ERR_clear_error();
  if (!named || verified) return;
  log::warning(
      "a revocation list of {} in {} does not apply to the authority of that name in the file, "
      "whose key has not signed it: get a list from that authority",
      text_of(issuer), path);
}

// A damaged list is an error only if `is_reload`, because earlier releases started with such a
// file.
Status read_authority(SSL_CTX* context, const std::string& path, bool is_reload) {
  const auto content = crypto::read_public_text(path);
  if (!content) return content.error();
  const AuthorityFile file = separate_lists(content->view());
  X509_STORE* store = SSL_CTX_get_cert_store(context);
  std::vector<Certificate> authorities;
  const Status status = use_each(memory_of(file.rest).get(), path, [&](X509* one) {
    if (X509_up_ref(one) != 1) return false;
    authorities.emplace_back(one);
    return SSL_CTX_add_client_CA(context, one) == 1;
  });
  if (!status) return status.error();
  // OpenSSL follows the first issuer that fits, and cross-signed ones may lead to no root.
  std::ranges::stable_partition(
      authorities, [](const Certificate& one) { return X509_self_signed(one.get(), 0) == 1; });
  for (const Certificate& one : authorities) {
    if (X509_STORE_add_cert(store, one.get()) == 1) continue;
    return unusable(path, "holds a certificate that is not accepted");
  }
  if (authorities.empty()) {
    const std::string problem =
        path + " holds no certificate in PEM form (-----BEGIN CERTIFICATE-----)";
    // The last authority can be removed like any other.
    const bool is_blank = file.rest.find_first_not_of(" \t\r\n") == std::string::npos;
    if (!is_reload || !is_blank) return bad_input(problem);
    log::warning("{}, so no client is admitted: add an authority's certificate", problem);
  }
  if (may_hold_damaged_list(file.rest)) {
    const std::string problem =
        path +
        " holds a damaged revocation list or other data that cannot be read, which revokes nobody: "
        "remove it, and append the output of `openssl crl -in LIST`";
    if (is_reload) return bad_input(problem);
    log::warning("{}", problem);
  }
  for (const RevocationList& list : file.lists) {
    if (X509_STORE_add_crl(store, list.get()) != 1) {
      return unusable(path, "holds a revocation list that is not accepted");
    }
    warn_if_signed_by_other(list.get(), authorities, path);
  }
  log::info("read {} (certificates: {}, revocation lists: {})", path, authorities.size(),
            file.lists.size());
  return {};
}

Status read_certificate(SSL_CTX* context, const TlsFiles& files) {
  const Status status = use_certificates(context, files.certificate);
  return status ? use_key(context, files) : status;
}

Error cannot_set_up_tls() { return {ErrorCode::kIo, "cannot set up TLS"}; }

Status copy_certificate(SSL_CTX* context, SSL_CTX* from) {
  STACK_OF(X509)* issuers = nullptr;
  SSL_CTX_get0_chain_certs(from, &issuers);
  const int copied = SSL_CTX_use_cert_and_key(context, SSL_CTX_get0_certificate(from),
                                              SSL_CTX_get0_privatekey(from), issuers, 1);
  return copied == 1 ? Status() : cannot_set_up_tls();
}

Status copy_authority(SSL_CTX* context, SSL_CTX* from) {
  auto* names = SSL_dup_CA_list(SSL_CTX_get_client_CA_list(from));
  if (names == nullptr) return cannot_set_up_tls();
  SSL_CTX_set_client_CA_list(context, names);
  SSL_CTX_set1_cert_store(context, SSL_CTX_get_cert_store(from));
  return {};
}

std::string text_of(const ASN1_TIME* time) {
  std::tm parts{};
  ASN1_TIME_to_tm(time, &parts);
  return fmt::format("{:%F %R} UTC", parts);
}

void warn_of_expiry(const X509* certificate, const std::string& path, std::time_t now,
                    std::vector<std::string>& warnings) {
  const ASN1_TIME* end = X509_get0_notAfter(certificate);
  if (ASN1_TIME_cmp_time_t(end, now + kExpiryWarningSeconds) > 0) return;
  warnings.push_back(fmt::format(
      "the certificate {} in {} {} {}: replace it, because connections that rely on an expired "
      "certificate fail",
      text_of(X509_get_subject_name(certificate)), path,
      ASN1_TIME_cmp_time_t(end, now) < 0 ? "has expired on" : "expires on", text_of(end)));
}

void warn_if_outdated(const X509_CRL* list, const std::string& path, std::time_t now,
                      std::vector<std::string>& warnings) {
  const ASN1_TIME* due = X509_CRL_get0_nextUpdate(list);
  if (due == nullptr || ASN1_TIME_cmp_time_t(due, now) >= 0) return;
  warnings.push_back(
      fmt::format("the revocation list of {} in {} is outdated since {}: it still applies, but "
                  "replace it with a current one",
                  text_of(X509_CRL_get_issuer(list)), path, text_of(due)));
}

}  // namespace

void FreeSession::operator()(ssl_st* session) const { SSL_free(session); }
void TlsServer::FreeContext::operator()(ssl_ctx_st* context) const { SSL_CTX_free(context); }

Result<TlsServer> TlsServer::load(const TlsFiles& files) { return make(files, nullptr, nullptr); }

Result<TlsServer> TlsServer::with_new_certificate() const {
  return make(files_, nullptr, context_.get());
}

Result<TlsServer> TlsServer::with_new_authority() const {
  return make(files_, context_.get(), nullptr);
}

Result<TlsServer> TlsServer::make(const TlsFiles& files, SSL_CTX* certificate_of,
                                  SSL_CTX* authority_of) {
  // OpenSSL writes to sockets in a way that ends the process when the other side is gone.
  std::signal(SIGPIPE, SIG_IGN);
  ERR_clear_error();
  TlsServer server(SSL_CTX_new(TLS_server_method()), files);
  SSL_CTX* context = server.context_.get();
  if (context == nullptr) return cannot_set_up_tls();
  // A new context has the minimum of the system's OpenSSL configuration, which may be higher.
  if (SSL_CTX_get_min_proto_version(context) < TLS1_2_VERSION &&
      SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) != 1) {
    return cannot_set_up_tls();
  }
  // A client that ends without a word has still sent all that it sent: requests are whole or not.
  SSL_CTX_set_options(
      context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                SSL_MODE_RELEASE_BUFFERS);
  // Else one read would go on for as long as new keys come (TLS 1.3, KeyUpdate).
  SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY);
  // Clients keep what resumes a session; here it would take memory.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  constexpr unsigned char kSessions[] = "redis";
  SSL_CTX_set_session_id_context(context, kSessions, sizeof kSessions);
  Status status = certificate_of != nullptr ? copy_certificate(context, certificate_of)
                                            : read_certificate(context, files);
  if (!status) return status.error();
  if (files.authority.empty()) return server;
  status = authority_of != nullptr
               ? copy_authority(context, authority_of)
               : read_authority(context, files.authority, certificate_of != nullptr);
  if (!status) return status.error();
  // A resumed session skips the check of the client's certificate, which may have expired since.
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_cert_verify_callback(context, verify_unless_revoked, nullptr);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  return server;
}

std::vector<std::string> TlsServer::warnings(std::time_t now) const {
  std::vector<std::string> found;
  warn_of_expiry(SSL_CTX_get0_certificate(context_.get()), files_.certificate, now, found);
  STACK_OF(X509)* issuers = nullptr;
  SSL_CTX_get0_chain_certs(context_.get(), &issuers);
  for (int i = 0; i < sk_X509_num(issuers); ++i) {
    warn_of_expiry(sk_X509_value(issuers, i), files_.certificate, now, found);
  }
  const auto* trusted = X509_STORE_get0_objects(SSL_CTX_get_cert_store(context_.get()));
  for (int i = 0; i < sk_X509_OBJECT_num(trusted); ++i) {
    const X509_OBJECT* one = sk_X509_OBJECT_value(trusted, i);
    if (const X509* authority = X509_OBJECT_get0_X509(one)) {
      warn_of_expiry(authority, files_.authority, now, found);
    } else if (const X509_CRL* list = X509_OBJECT_get0_X509_CRL(one)) {
      warn_if_outdated(list, files_.authority, now, found);
    }
  }
  std::ranges::sort(found);  // OpenSSL reorders the store when it searches it
  return found;
}

TlsSession TlsServer::new_session(int socket) const {
  TlsSession session(SSL_new(context_.get()));
  if (session && SSL_set_fd(session.get(), socket) != 1) session.reset();
  if (session) SSL_set_accept_state(session.get());
  return session;
}

Status TlsServer::check_client(SSL* session) const {
  const std::unique_ptr<X509_STORE_CTX, Free<X509_STORE_CTX_free>> verification(
      X509_STORE_CTX_new());
  X509_STORE_CTX* const check = verification.get();
  if (check == nullptr ||
      X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(context_.get()),
                          SSL_get0_peer_certificate(session),
                          SSL_get_peer_cert_chain(session)) != 1 ||
      X509_STORE_CTX_set_default(check, "ssl_client") != 1) {
    return cannot_set_up_tls();
  }
  X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(check),
                                   SSL_get_security_level(session));
  const bool is_valid = verify_unless_revoked(check, nullptr) == 1;
  ERR_clear_error();
  if (is_valid) return {};
  return bad_input(X509_verify_cert_error_string(X509_STORE_CTX_get_error(check)));
}

}  // namespace steward::gateway
