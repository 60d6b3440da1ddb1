#pragma once

#include <cstddef>
#include <cstdint>

namespace homeport::cli {

// Reserves `count` consecutive ports of 127.0.0.1 for a minute, which covers the time between
// choosing a cluster's ports and starting its servers. Returns false if one of them is in use or
// already reserved.
//
// A reservation is a closed connection in the state TIME_WAIT, so it outlasts this process and
// needs no clean-up. Servers can bind a reserved port, because they set SO_REUSEADDR.
bool ReservePorts(uint16_t first, size_t count);

}  // namespace homeport::cli
