// Who may send each request. docs/operate/security.md has the table.
//
// A command's rule follows from its declared traits, and every other request has one written out.
// RuleOf does not compile for a request that has neither, so nothing is allowed by default.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/config/config.h"
#include "core/security/identity.h"
#include "router/wire/wire.h"

namespace homeport::router {

struct AccessRule {
  // What the holder of a user's token may do.
  enum class Users : uint8_t {
    kNobody,
    kAnybody,
    kSelf,         // `account` must be the user.
    kSelfOrOwner,  // It must be the user, or a group that the user owns.
    kIfVisible,    // If it is a closed group, the user must be a member.
    kIfMember,     // It must be a group with the user among its members.
  };

  bool is_public = false;  // It needs no authentication at all.
  Users users = Users::kNobody;
  core::Uin account = {};
  core::DeviceNumber device = {};
  bool is_at_home_of_account = false;
  bool services = false;
  std::optional<core::Role> operators = {};  // The least role that is enough.
  bool reads_bodies = false;                 // An operator needs that right, too.
  bool nodes = false;                        // The daemons and nodes of any region may send it.
  bool gateways = false;
  bool is_audited = false;  // An operator's request is recorded even if it is allowed.
};

AccessRule RuleOf(const RequestBody& request);

// Returns the user whose tokens the request revokes, if that is what it does.
std::optional<core::Uin> RevokedBy(const RequestBody& request);

// Describes a request for the audit log. The text holds no message body or record value.
std::string DescribeRequest(const RequestBody& request, const core::ClusterConfig& config);

}  // namespace homeport::router
