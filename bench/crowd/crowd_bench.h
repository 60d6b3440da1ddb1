// Measures one region under the load of many users. bench/README.md describes the method.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string>

#include "core/config/config.h"
#include "core/status.h"

namespace homeport::bench {

enum class CrowdProtocol : uint8_t { kClient, kHttp, kWebSocket };

struct CrowdOptions {
  core::ClusterConfig config;  // Its first region is measured.
  std::string file;            // If it is set, the crowd's accounts are kept there for later runs.
  uint32_t users = 100'000;
  double skew = 0.6;  // The exponent of the Zipf distribution of senders and receivers.
  double group_share = 0.02;
  uint32_t group_size = 10;
  double sync_share = 0.2;
  uint32_t body_bytes = 100;
  CrowdProtocol protocol = CrowdProtocol::kClient;
  uint32_t connections = 512;
  uint32_t in_flight = 4096;
  double rate = 0;      // Operations per second. 0 means a closed loop with `in_flight`.
  double hot_rate = 0;  // The sends per second of one further user.
  uint32_t timeout_ms = 0;
  double warmup_seconds = 2;
  double seconds = 10;
  bool verifies = false;
  std::function<std::string(core::Uin)> token_of;  // Null unless the cluster needs tokens.
};

enum class OperationKind : uint8_t { kSend, kGroupSend, kSync, kHotSend };
inline constexpr std::array kOperationNames = {"send", "group_send", "sync", "hot_send"};

// The counts are of the operations that were due during the measurement.
struct OperationFigures {
  uint64_t offered = 0;
  uint64_t acknowledged = 0;
  uint64_t refused = 0;  // With OVERLOADED.
  uint64_t failed = 0;
  double per_s = 0;          // The acknowledgements that arrived during the measurement.
  double goodput_per_s = 0;  // Those of them that came within 500 ms of when they were due.
  double p50_ms = 0;         // From when an operation was due to its acknowledgement.
  double p99_ms = 0;
};
using CrowdFigures = std::array<OperationFigures, kOperationNames.size()>;

// Fails if a request fails for good, or if the verification finds a difference.
core::Result<CrowdFigures> RunCrowdBench(const CrowdOptions& options);

}  // namespace homeport::bench
