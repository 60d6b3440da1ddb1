// Renders the rows of a user's export. docs/build/deletion.md lists the tables.
#pragma once

#include "core/messaging/views/export.h"
#include "router/directory/name_cache.h"

namespace homeport::router {

std::string ExportedJson(const core::ClusterConfig& config, const core::ExportedRow& row,
                         NameCache* names);

}  // namespace homeport::router
