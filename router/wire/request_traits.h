// What the gateway needs to know about a request before it executes it. For a command, the answers
// come from its declared traits (core/messaging/values/command_traits.h).
#pragma once

#include <optional>

#include "core/ids.h"
#include "router/wire/wire.h"

namespace homeport::router {

// Returns who may send the request. This function does not compile if a request type declares
// neither `Traits` nor `kIssuer`, so no request is allowed by default.
core::Issuer IssuerOf(const RequestBody& request);

// Returns the user or group whose home executes a command, or nullopt if the request is not a
// command or its subject is not an account.
std::optional<core::Uin> AccountOfCommand(const RequestBody& request);

// Returns the user on whose behalf a command is issued, or nullopt if there is none.
std::optional<core::Uin> ActorOfCommand(const RequestBody& request);

// Returns the user who changes their own account with a command, or nullopt for other requests.
std::optional<core::Uin> OwnWriterOf(const RequestBody& request);

}  // namespace homeport::router
