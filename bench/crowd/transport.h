// Transport carries the operations of the crowd benchmark to a region. Not thread safe.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "bench/crowd/population.h"

namespace homeport::bench {

struct Operation {
  OperationKind kind = OperationKind::kSend;
  uint32_t user = 0;  // An index into the population.
  core::Uin to;
  uint64_t id = 0;
  core::Instant due;
};

class Transport {
 public:
  // A successful sync also has its next sync token.
  using OnResponse =
      std::function<void(const Operation&, const core::Status&, std::string_view sync_token)>;

  virtual ~Transport() = default;
  // `text` is the body of a message, or the token of a sync. It needs no escaping in JSON.
  virtual void Start(const Operation& operation, const std::string& text) = 0;
  // Reports the responses that arrive within `wait`. It fails if a connection is lost.
  virtual core::Status Poll(core::Duration wait) = 0;
};

// `options` and `people` must outlive the transport.
core::Result<std::unique_ptr<Transport>> ConnectByClient(const CrowdOptions& options,
                                                         const Population* people,
                                                         Transport::OnResponse on_response);
core::Result<std::unique_ptr<Transport>> ConnectByWeb(const CrowdOptions& options,
                                                      const Population* people,
                                                      Transport::OnResponse on_response);

}  // namespace homeport::bench
