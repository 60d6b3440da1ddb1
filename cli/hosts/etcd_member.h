// A member of an etcd cluster that `homeport host` runs as a coordination store.
#pragma once

#include "cli/hosts/layout.h"
#include "cli/hosts/subprocess.h"

namespace homeport::cli {

// Returns the command line of the member.
ProgramCall EtcdCallOf(const ClusterConfig& config, const HostProcess& member);
bool HasEtcdData(const HostProcess& member);
// Returns whether the other members say that this one has run. False if they cannot be asked.
bool IsKnownToOtherMembers(const HostProcess& member);
// Tells the other members that this one has lost its data, and prepares it to join them anew. It
// needs etcdctl and a majority of the members. It can be repeated until the member has started.
Status ReplaceEtcdMember(const HostProcess& member);

}  // namespace homeport::cli
