// What an HTTP frontend adds to a request that it sends for one of its clients.
#pragma once

#include <string>
#include <string_view>

#include "core/time.h"
#include "router/wire/wire.h"

namespace homeport::router {

struct Bearer {
  std::string_view token = {};
  std::string_view address = {};  // The client's HOST:PORT. It serves only the audit log.
  core::Instant deadline = core::Instant::max();  // When the client gives up. Upstream encodes it.
};

std::string EncodeRequestFor(const Bearer& bearer, uint64_t number, const RequestBody& body,
                             core::MastershipEpoch known, core::Incarnation from = {});

// Returns an empty string unless the request holds something that looks like a numeric address.
std::string BearerAddressOf(std::string_view request);

}  // namespace homeport::router
