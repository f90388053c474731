#include "gateway/login/logins.h"

#include <algorithm>
#include <utility>

#include "gateway/login/password_checker.h"

namespace steward::gateway {
namespace {

// Every failure takes as many hashes as any user has, so its duration does not tell who exists.
std::vector<Bytes> hashes_to_try(const Permissions& permissions, BytesView user) {
  static const Bytes of_nobody =
      Bytes(kv::kPasswordHashPrefix) + Bytes(22, 'A') + "$" + Bytes(43, 'A');
  std::vector<Bytes> hashes;
  if (const kv::AccessRule* own = permissions.rule_of(user); own != nullptr && own->enabled()) {
    if (own->nopass()) return {};
    for (const Bytes& hash : own->passwords()) {
      if (!kv::credential_of(hash).empty()) hashes.push_back(hash);
    }
  }
  int most = 0;
  for (const auto& [name, rule] : permissions.table.users()) {
    most = std::max(most, rule.passwords_size());
  }
  hashes.resize(static_cast<std::size_t>(std::min(most, kv::kMaxPasswords)), of_nobody);
  return hashes;
}

std::string_view refuse_login(Shared& shared, const Session& session, const Credentials& given) {
  shared.wrong_passwords.add("a wrong user or password came from " + session.address);
  kv::Refusal refusal;
  refusal.set_reason(kv::Refusal::LOGIN);
  refusal.set_object(Bytes(given.command));
  shared.acl_log.add(refusal, given.user, session, false);
  const kv::AccessRule* rule = shared.permissions.rule_of(given.user);
  if (shared.permissions.hides_users && (rule == nullptr || !rule->nopass())) return kUsersHidden;
  return "WRONGPASS invalid username-password pair or user is disabled.";
}

bool needs_file_password(const Shared& shared, BytesView user) {
  if (user != kv::kDefaultUser || shared.passwords() == nullptr) return false;
  return shared.permissions.rule_of(user)->nopass();
}

}  // namespace

bool is_open_to_all(const Shared& shared) {
  return shared.passwords() == nullptr && !shared.permissions.permit({}).check_login();
}

void log_out(const Shared& shared, Session& session) {
  session.login.Clear();
  session.file_password.reset();
  session.authenticated = is_open_to_all(shared);
}

bool is_in_password_file(const Shared& shared, const Credentials& given) {
  return given.user == kv::kDefaultUser && shared.passwords() != nullptr &&
         shared.passwords()->accept(given.password);
}

bool lacks_file_password(const Shared& shared, const Session& session) {
  return session.authenticated && needs_file_password(shared, user_name(session.login)) &&
         !(session.file_password && shared.passwords()->has(*session.file_password));
}

bool awaits_password_check(Shared& shared, Session& session, const Credentials& given) {
  PasswordChecker::Attempt attempt{Bytes(given.user), Bytes(given.password),
                                   hashes_to_try(shared.permissions, given.user),
                                   session.address.substr(0, session.address.rfind(':'))};
  auto& check = session.password_check;
  if (attempt.hashes.empty()) {
    check.reset();
    return false;
  }
  // The user's passwords may have changed during the check.
  if (!check || check->id != shared.password_checker->id_of(attempt)) {
    check = shared.password_checker->check(std::move(attempt), session.wake);
  }
  return check->state == PasswordCheck::State::kRunning;
}

std::optional<std::string_view> log_in(Shared& shared, Session& session, const Credentials& given) {
  const auto check = std::exchange(session.password_check, nullptr);
  if (check && check->state == PasswordCheck::State::kOverloaded) {
    return "TRYAGAIN the gateway is checking too many passwords: log in again later";
  }
  const bool is_in_file = is_in_password_file(shared, given);
  const bool is_default = given.user == kv::kDefaultUser;
  // A password file decides alone until the rules have arrived.
  if (!shared.permissions.is_known && (!is_default || shared.passwords() == nullptr)) {
    shared.wrong_passwords.add("an unverified user or password came from " + session.address);
    return kRulesUnknown;
  }
  const Bytes credential = check ? check->credential : Bytes();
  const kv::AccessRule* rule = shared.permissions.rule_of(given.user);
  if (rule == nullptr || !kv::allows_login(*rule, credential) ||
      (needs_file_password(shared, given.user) && !is_in_file)) {
    return refuse_login(shared, session, given);
  }
  // The subscriptions would keep the permissions of the previous user.
  if (session.subscriptions() > 0 && given.user != user_name(session.login)) {
    return "ERR a connection with subscriptions cannot change its user: unsubscribe first";
  }
  session.login.set_user(is_default ? Bytes() : Bytes(given.user));
  session.login.set_credential(credential);
  session.file_password = is_in_file ? std::optional(crypto::sha256(given.password)) : std::nullopt;
  session.authenticated = true;
  return std::nullopt;
}

std::string_view author_of(const Shared& shared, const Session& session) {
  if (!session.login.user().empty()) return session.login.user();
  if (shared.permissions.table.users().contains(session.name)) return {};
  // A longer name is still too long.
  return std::string_view(session.name).substr(0, limits::kMaxUserBytes + 1);
}

}  // namespace steward::gateway
