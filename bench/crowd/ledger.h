// Ledger records the response to each message of a run, and then compares them with the inboxes.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <unordered_map>

#include "bench/crowd/population.h"

namespace homeport::bench {

class Ledger {
 public:
  static constexpr size_t kMarkBytes = 16;
  // Writes the id into the first bytes of a message's body.
  static void Mark(uint64_t id, std::string* body);

  // Thread safe.
  void Record(uint64_t id, core::Code outcome, uint32_t recipients);
  // Returns kCorrupt if an acknowledged message is missing, a refused one has been delivered, or
  // any has been delivered twice. It waits for deliveries as long as they make progress.
  core::Status Verify(const Population& people, router::Client* client);

 private:
  struct Sent {
    core::Code outcome = core::Code::kOk;
    uint32_t recipients = 0;
    uint32_t delivered = 0;
  };

  std::mutex mutex_;
  std::unordered_map<uint64_t, Sent> sent_;
};

}  // namespace homeport::bench
