// The row of a command, which a gateway looks up once and keeps with the command.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>

#include "common/bytes.h"
#include "service/messages/messages.pb.h"
#include "service/request/command_spec.h"

namespace steward::gateway {

struct Credentials;
struct Session;
struct Shared;

struct LocalCall {
  Shared& shared;
  Session& session;
  const kv::Command& command;
  kv::Value& reply;
};
using LocalHandler = void (*)(const LocalCall&);

// Its password is checked on another thread before its handler runs.
struct LoginCommand {
  LocalHandler handler;
  std::optional<Credentials> (*credentials)(const kv::Command&);
};

// These act on the connection itself, and a transaction does not queue them.
enum class Control : std::uint8_t { kMulti, kExec, kDiscard, kReset, kQuit };

// These depend on what the cluster answers in their round, or has answered before.
enum class Inquiry : std::uint8_t { kInfo, kAclLog, kConfigGet, kConfigSet, kProve };

// One of SUBSCRIBE, PSUBSCRIBE, UNSUBSCRIBE and PUNSUBSCRIBE.
struct SubscriptionVerb {
  std::string_view name;
  bool joins = false;
  bool of_patterns = false;

  kv::Topic topic(const Bytes& argument, const kv::Login& login) const;
};

struct OnlySubcommands {};

using Action =
    std::variant<LocalHandler, LoginCommand, Control, Inquiry, SubscriptionVerb, OnlySubcommands>;

enum class Trait : std::uint8_t {
  kEndsWatching,   // It uses or forgets the watched keys, so their versions have to arrive first.
  kChangesView,    // It may choose another state to read from, so earlier reads are answered first.
  kNamesDatabase,  // If it is refused, later commands must not reach the previous database.
  kChangesUser,    // What is written after it may be another user's.
  kServesSubscribers,  // RESP2 allows it to a connection with subscriptions.
};

struct LocalCommand {
  kv::CommandSpec spec;
  Action action;
  kv::EnumSet<Trait> traits;
  std::string_view arguments;  // HELP shows them for a subcommand.
};

struct CommandRow {
  const kv::CommandSpec* spec = nullptr;  // It is null for an unknown command.
  const LocalCommand* local = nullptr;    // It is null unless the gateway answers the command.

  template <class Kind>
  const Kind* as() const {
    return local == nullptr ? nullptr : std::get_if<Kind>(&local->action);
  }
  template <class Kind>
  bool is(Kind action) const {
    return as<Kind>() != nullptr && *as<Kind>() == action;
  }
  bool has(Trait trait) const { return local != nullptr && local->traits.has(trait); }
  bool is_on(kv::Target target) const { return spec != nullptr && spec->is_on(target); }
  bool watches() const { return is_on(kv::Target::kVersionsOfKeys); }
};

}  // namespace steward::gateway
