// What the commands that make a region look on at.
#pragma once

#include "core/config/config.h"
#include "core/status.h"
#include "router/client/client.h"

namespace homeport::cli {

// Why a region cannot give its snapshot to one that begins with it; ok when it can.
core::Status CheckSource(router::Client& client, const std::string& region);

// Until it serves. What it says of itself is told when it changes.
core::Status AwaitRegionReady(const core::RegionConfig& region, int wait_s);

}  // namespace homeport::cli
