#include "router/requests/signal_board.h"

namespace homeport::router {

using core::Instant;
using core::Uin;

bool SignalBoard::Set(const Key& key, Instant end) {
  if (const auto known = ends_.find(key); known != ends_.end()) {
    known->second.end = end;
    return false;
  }
  if (ends_.size() < kSignalsMax) ends_[key] = {end, checks_.emplace(end, key)};
  return true;
}

bool SignalBoard::SetTyping(Instant now, Uin account, Uin other, bool is_typing) {
  if (is_typing) return Set({account, other}, now + kTypingFor);
  const auto known = ends_.extract({account, other});
  if (!known.empty()) checks_.erase(known.mapped().check);
  return !known.empty();
}

std::vector<Uin> SignalBoard::TypistsIn(Uin group) const {
  std::vector<Uin> typists;
  for (auto at = ends_.upper_bound({group, {}});
       at != ends_.end() && at->first.first == group && typists.size() < kTypistsShownMax; ++at) {
    typists.push_back(at->first.second);
  }
  return typists;
}

std::vector<Uin> SignalBoard::Expire(Instant now) {
  std::vector<Uin> accounts;
  while (!checks_.empty() && checks_.begin()->first <= now) {
    const Key key = checks_.extract(checks_.begin()).mapped();
    if (Signal& signal = ends_.at(key); signal.end > now) {
      signal.check = checks_.emplace(signal.end, key);
    } else {
      ends_.erase(key);
      accounts.push_back(key.first);
    }
  }
  return accounts;
}

std::optional<Instant> SignalBoard::NextDeadline() const {
  return checks_.empty() ? std::nullopt : std::optional(checks_.begin()->first);
}

}  // namespace homeport::router
