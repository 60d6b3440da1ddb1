#include "core/messaging/values/reading_order.h"

#include <algorithm>
#include <numeric>
#include <set>

namespace homeport::core {

namespace {

Stamp PlaceIn(const SyncMessage& message) {
  return {message.epoch, Version(message.version)};
}

// Its place among all that its sender sent.
Stamp SentAs(const SyncMessage& message) {
  return {message.sender_epoch, Version(message.id.value())};
}

bool HasSender(const SyncMessage& message) {
  return message.event.kind == GroupEventKind::kNone && !message.is_recall && !message.is_edit &&
         !message.expired;
}

// Indices in the order of the inbox, without earlier copies.
std::vector<size_t> InboxOrderOf(const std::vector<const SyncMessage*>& messages) {
  std::vector<size_t> all(messages.size());
  std::iota(all.begin(), all.end(), size_t{0});
  std::stable_sort(all.begin(), all.end(), [&](size_t a, size_t b) {
    return PlaceIn(*messages[a]) < PlaceIn(*messages[b]);
  });
  std::set<MessageId> seen;
  std::vector<size_t> kept;
  for (auto i = all.rbegin(); i != all.rend(); ++i) {
    if (!HasSender(*messages[*i]) || seen.insert(messages[*i]->id).second) kept.push_back(*i);
  }
  std::reverse(kept.begin(), kept.end());
  return kept;
}

}  // namespace

std::vector<size_t> ReadingOrderOf(const std::vector<const SyncMessage*>& messages) {
  std::vector<size_t> order = InboxOrderOf(messages);
  std::map<std::pair<Uin, Uin>, std::vector<size_t>> places;  // by conversation and sender
  for (size_t i = 0; i < order.size(); ++i) {
    const SyncMessage& message = *messages[order[i]];
    if (HasSender(message)) places[{message.with(), message.sender}].push_back(i);
  }
  for (const auto& [whose, at] : places) {
    std::vector<size_t> sent;
    for (const size_t i : at) sent.push_back(order[i]);
    std::sort(sent.begin(), sent.end(),
              [&](size_t a, size_t b) { return SentAs(*messages[a]) < SentAs(*messages[b]); });
    for (size_t i = 0; i < at.size(); ++i) order[at[i]] = sent[i];
  }
  return order;
}

bool LateMessages::IsLate(const SyncMessage& message) {
  if (!HasSender(message)) return false;
  Stamp& last = last_[{message.with(), message.sender}];
  const Stamp sent = SentAs(message);
  const bool is_late = sent < last;
  last = std::max(last, sent);
  return is_late;
}

}  // namespace homeport::core
