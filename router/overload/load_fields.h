// Reads and writes the fields of overload control in an encoded Request or Response, in place, so
// that a hop need not decode what it forwards.
//
// In a malformed message, or one of an older version, the fields read as unset and writing them
// does nothing. Pure and thread safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/time.h"
#include "router/overload/priority.h"

namespace homeport::router {

// A request carries the time that is left, because clocks differ. Instant::max() means no deadline.
core::Instant DeadlineOf(core::Instant now, std::string_view request);
void SetDeadline(core::Instant now, core::Instant deadline, std::string* request);

bool IsBulk(std::string_view request);
void MarkAsBulk(std::string* request);

// Returns nullopt if the server was not shedding load.
std::optional<AdmissionLevel> AdmissionLevelOf(std::string_view response);
void SetAdmissionLevel(const AdmissionLevel& level, std::string* response);

// Returns the encoded ShedError. It is much cheaper than EncodeResponse.
std::string ShedResponse(uint64_t number, RequestClass of, const AdmissionLevel& level);
bool IsOverloadedResponse(std::string_view response);

}  // namespace homeport::router
