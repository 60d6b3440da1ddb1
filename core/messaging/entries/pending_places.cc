#include "core/messaging/entries/pending_places.h"

#include <algorithm>

namespace homeport::core {

void PendingPlaces::Add(const Line& line, const Cursor& place) {
  Queue& queue = queues_[line];
  if (!queue.places.empty() && place <= queue.places.back()) return;  // applied once more
  if (queue.places.size() >= kPlacesMax) {
    queue.forgotten = queue.places.back();
    queue.places.clear();
  }
  queue.places.push_back(place);
}

std::optional<std::vector<Cursor>> PendingPlaces::Between(const Line& line, const Cursor& after,
                                                          const Cursor& through) {
  const auto known_from = known_from_.find(line.source);
  if (known_from == known_from_.end() || after.seq < known_from->second) return std::nullopt;
  Queue& queue = queues_[line];
  if (after < queue.forgotten) return std::nullopt;
  while (!queue.places.empty() && queue.places.front() <= after) queue.places.pop_front();
  return std::vector<Cursor>(queue.places.begin(),
                             std::upper_bound(queue.places.begin(), queue.places.end(), through));
}

}  // namespace homeport::core
