#include "bench/crowd/ledger.h"

#include <fmt/format.h>

#include <charconv>
#include <thread>
#include <utility>

namespace homeport::bench {

void Ledger::Mark(uint64_t id, std::string* body) {
  fmt::format_to_n(body->data(), body->size(), "{:016x}", id);
}

void Ledger::Record(uint64_t id, core::Code outcome, uint32_t recipients) {
  const std::lock_guard lock(mutex_);
  sent_[id] = {outcome, recipients};
}

core::Status Ledger::Verify(const Population& people, router::Client* client) {
  const auto count = [this](core::Uin reader, const router::SyncedMessage& message) {
    if (message.sender == reader || message.body.size() < kMarkBytes) return;
    uint64_t id = 0;
    std::from_chars(message.body.data(), message.body.data() + kMarkBytes, id, 16);
    if (const auto sent = sent_.find(id); sent != sent_.end()) ++sent->second.delivered;
  };
  std::vector<std::string> sync_tokens;
  for (uint64_t missing_before = 0;; std::this_thread::sleep_for(std::chrono::seconds(3))) {
    RETURN_IF_ERROR(SyncInboxes(people, 1, client, &sync_tokens, count));
    uint64_t missing = 0;
    uint64_t doubled = 0;
    uint64_t refused = 0;
    for (const auto& [id, sent] : sent_) {
      missing += sent.outcome == core::Code::kOk && sent.delivered < sent.recipients;
      doubled += sent.delivered > sent.recipients;
      refused += sent.outcome == core::Code::kOverloaded && sent.delivered > 0;
    }
    if (missing + doubled + refused == 0) return {};
    if (std::exchange(missing_before, missing) != missing) continue;
    return core::Status::Corrupt(
        fmt::format("{} acknowledged messages are missing, {} were delivered twice, and {} were "
                    "delivered although they were refused",
                    missing, doubled, refused));
  }
}

}  // namespace homeport::bench
