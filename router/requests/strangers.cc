#include "router/requests/strangers.h"

#include "core/check.h"

namespace homeport::router {

using core::Instant;
using core::Uin;

std::optional<bool> Strangers::IsNobody(Instant now, Uin uin) {
  const Word* const word = words_.Find(uin);
  if (word == nullptr || word->until <= now) return std::nullopt;
  return word->is_nobody;
}

std::optional<Uin> Strangers::WaitsFor(Uin sender) const {
  const auto at = senders_.find(sender);
  return at == senders_.end() ? std::nullopt : std::optional(at->second.waits_for);
}

bool Strangers::HasMany(Uin sender) const {
  const auto at = senders_.find(sender);
  return at != senders_.end() && at->second.held >= options_.held_of_sender_max;
}

bool Strangers::Expect(Instant now, Uin uin) {
  const auto [at, is_first] = asked_.try_emplace(uin);
  if (!is_first) return false;
  at->second.deadline = now + options_.word_within;
  by_deadline_.emplace(at->second.deadline, uin);
  return true;
}

void Strangers::Hold(Instant now, Uin uin, Uin sender, Held held) {
  CHECK(!full() && !HasMany(sender), "what is held is bounded", uin, sender);
  Expect(now, uin);
  Asked& asked = asked_.at(uin);
  asked.held.push_back(std::move(held));
  ++held_;
  if (sender == Uin()) return;
  const auto [at, is_new] = senders_.try_emplace(sender);
  if (is_new) {
    at->second.waits_for = uin;
    asked.senders.push_back(sender);
  }
  ++at->second.held;
}

std::vector<Strangers::Held> Strangers::OnWord(Instant now, Uin uin, bool is_nobody) {
  if (words_.young_size() >= options_.remembered_max / 2) words_.Age();
  words_[uin] = {is_nobody, now + options_.remembered_for};
  const auto at = asked_.find(uin);
  if (at == asked_.end()) return {};
  std::vector<Held> held = std::move(at->second.held);
  for (const Uin sender : at->second.senders) senders_.erase(sender);
  by_deadline_.erase({at->second.deadline, uin});
  asked_.erase(at);
  held_ -= held.size();
  return held;
}

std::vector<Strangers::Held> Strangers::TakeExpired(Instant now) {
  std::vector<Held> expired;
  while (!by_deadline_.empty() && by_deadline_.begin()->first <= now) {
    for (Held& held : OnWord(now, by_deadline_.begin()->second, false)) {
      expired.push_back(std::move(held));
    }
  }
  return expired;
}

std::optional<Instant> Strangers::NextDeadline() const {
  if (by_deadline_.empty()) return std::nullopt;
  return by_deadline_.begin()->first;
}

bool SaysNobody(const ResponseBody& shown) {
  const auto* answer = std::get_if<ResolvedAnswer>(&shown);
  return answer != nullptr && !answer->account;
}

}  // namespace homeport::router
