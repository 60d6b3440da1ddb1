// Every command declares its traits once, in its own type:
//
//   struct RenameGroup {
//     Uin group;
//     Uin by;
//     std::string title;
//     ClientMessageId once = {};
//     using Traits = CommandTraits<OnAccount<&RenameGroup::group>, ByUser<&RenameGroup::by>,
//                                  OncePerKey<&RenameGroup::once>, Issuer::kClient>;
//   };
//
// Routing, rate limits, deduplication and the gateway's check of authority read the declaration
// and never look at the names of fields. No trait has a default, and commands.h does not compile
// if a command has no declaration. CONTRIBUTING.md explains how to add a command.
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <variant>

#include "core/ids.h"

namespace homeport::core {

namespace internal {

template <class Pointer, class Value>
inline constexpr bool kPointsTo = false;
template <class Owner, class Value>
inline constexpr bool kPointsTo<Value Owner::*, Value> = true;

// Whether `field` is a pointer to a data member of type Value.
template <auto field, class Value>
concept FieldOfType = kPointsTo<decltype(field), Value>;

struct SubjectTag {};
struct ActorTag {};
struct IdempotencyTag {};

}  // namespace internal

// ---- The subject decides which region and shard execute the command.

enum class SubjectKind : uint8_t { kAccount, kHandlePartition, kName, kShard, kRegion };

// The home of this user or group executes the command.
template <auto field>
requires internal::FieldOfType<field, Uin>
struct OnAccount : internal::SubjectTag {
  static constexpr SubjectKind kKind = SubjectKind::kAccount;
  static constexpr auto kField = field;
};

// The home of this handle partition executes the command. The gateway fills the field in.
template <auto field>
requires internal::FieldOfType<field, Uin>
struct OnHandlePartition : internal::SubjectTag {
  static constexpr SubjectKind kKind = SubjectKind::kHandlePartition;
  static constexpr auto kField = field;
};

// The region and shard to which this account name hashes execute the command.
template <auto field>
requires internal::FieldOfType<field, std::string>
struct OnName : internal::SubjectTag {
  static constexpr SubjectKind kKind = SubjectKind::kName;
  static constexpr auto kField = field;
};

// This shard of the region that receives the command executes it.
template <auto field>
requires internal::FieldOfType<field, ShardId>
struct OnShard : internal::SubjectTag {
  static constexpr SubjectKind kKind = SubjectKind::kShard;
  static constexpr auto kField = field;
};

// Shard 0 of the region that receives the command executes it.
struct OnRegion : internal::SubjectTag {
  static constexpr SubjectKind kKind = SubjectKind::kRegion;
};

// ---- The acting user is the account on whose behalf the command is issued.

template <auto field>
requires internal::FieldOfType<field, Uin>
struct ByUser : internal::ActorTag {
  static constexpr bool kIsUser = true;
  static constexpr auto kField = field;
};

// The command is issued for an application or an operator, not for a user.
struct ByNoUser : internal::ActorTag {
  static constexpr bool kIsUser = false;
};

// ---- Idempotency says what a retry does.

enum class Idempotency : uint8_t { kByKey, kByMessageId, kByNature, kNone };

// The subject's home remembers this idempotency key and repeats the first response. The client
// library fills in a key that is 0.
template <auto field>
requires internal::FieldOfType<field, ClientMessageId>
struct OncePerKey : internal::IdempotencyTag {
  static constexpr Idempotency kKind = Idempotency::kByKey;
  static constexpr auto kField = field;
};

// The command's own evaluation recognises a retry by this client message id.
template <auto field>
requires internal::FieldOfType<field, ClientMessageId>
struct OncePerMessage : internal::IdempotencyTag {
  static constexpr Idempotency kKind = Idempotency::kByMessageId;
  static constexpr auto kField = field;
};

// The command sets a state, so a retry leads to the same state and needs no key. A late retry may
// set that state again after another command has changed it.
struct Idempotent : internal::IdempotencyTag {
  static constexpr Idempotency kKind = Idempotency::kByNature;
};

// Every execution has an effect. Declare this only if a wasted execution is harmless.
struct NotIdempotent : internal::IdempotencyTag {
  static constexpr Idempotency kKind = Idempotency::kNone;
};

// ---- The issuer says who may send the command to a gateway.

enum class Issuer : uint8_t {
  kClient,    // Any client may.
  kOperator,  // Only a peer that proves that it knows the cluster's secret may.
  kGateway,   // No peer may: the gateway issues the command itself.
};

template <std::derived_from<internal::SubjectTag> SubjectTrait,
          std::derived_from<internal::ActorTag> ActorTrait,
          std::derived_from<internal::IdempotencyTag> RetryTrait, Issuer issuer>
struct CommandTraits {
  using Subject = SubjectTrait;
  using Actor = ActorTrait;
  using Retry = RetryTrait;
  static constexpr Issuer kIssuer = issuer;
};

// ---- Reading the declaration.

namespace internal {

template <class Traits>
inline constexpr bool kIsCommandTraits = false;
template <class Subject, class Actor, class Retry, Issuer issuer>
inline constexpr bool kIsCommandTraits<CommandTraits<Subject, Actor, Retry, issuer>> = true;

}  // namespace internal

template <class One>
concept DeclaredCommand = internal::kIsCommandTraits<typename One::Traits>;

// Whether every alternative of a std::variant declares its traits.
template <class Variant>
inline constexpr bool kAllCommandsDeclared = false;
template <class... Ones>
inline constexpr bool kAllCommandsDeclared<std::variant<Ones...>> = (DeclaredCommand<Ones> && ...);

template <class One>
concept AccountCommand = DeclaredCommand<One> &&
    (One::Traits::Subject::kKind == SubjectKind::kAccount);

template <class One>
concept KeyedCommand = DeclaredCommand<One> &&(One::Traits::Retry::kKind == Idempotency::kByKey);

// Returns the user or group whose home executes the command.
template <AccountCommand One>
constexpr Uin AccountOf(const One& command) {
  return command.*One::Traits::Subject::kField;
}

// Returns the acting user, or nullopt if the command has none.
template <DeclaredCommand One>
constexpr std::optional<Uin> ActorOf(const One& command) {
  if constexpr (One::Traits::Actor::kIsUser) {
    return command.*One::Traits::Actor::kField;
  } else {
    return std::nullopt;
  }
}

// Returns whether the acting user is the subject, as opposed to acting on a group, for example.
template <DeclaredCommand One>
constexpr bool ActsOnOwnAccount() {
  if constexpr (AccountCommand<One> && One::Traits::Actor::kIsUser) {
    return One::Traits::Subject::kField == One::Traits::Actor::kField;
  } else {
    return false;
  }
}

// Returns a reference to the idempotency key. It is const if the command is.
template <class One>
requires KeyedCommand<std::remove_const_t<One>>
constexpr auto& IdempotencyKeyOf(One& command) {
  return command.*One::Traits::Retry::kField;
}

}  // namespace homeport::core
