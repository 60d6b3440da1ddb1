#include "core/store/store_layer.h"

#include <algorithm>
#include <iterator>
#include <new>
#include <utility>

namespace homeport::core {
namespace {

// A region's keys begin with shard, table and owner, and most scans stay within one owner; nearly
// all others within one table.
constexpr size_t kTableBytes = 3;
constexpr size_t kGroupBytes = 11;
constexpr uint64_t kChangeBytes = 100;  // of a change beside its key and value, about

constexpr auto kIsBefore = [](const auto* change, std::string_view key) {
  return change->key < key;
};

// As std::lower_bound. Most keys come at the end of their group, or before its last, as inbox items
// do, and each step of a search is a miss of the processor's cache.
template <class Group>
auto PlaceIn(Group& group, std::string_view key) {
  auto end = group.end();
  for (int tries = 2; tries > 0 && end != group.begin(); --tries, --end) {
    if (kIsBefore(*std::prev(end), key)) return end;
  }
  return std::lower_bound(group.begin(), end, key, kIsBefore);
}

}  // namespace

// ---- changes

StoreLayer::Ascending& StoreLayer::GroupOf(std::string_view key) {
  const HashedKey name(key.substr(0, kGroupBytes));
  const auto found = groups_.find(name);
  if (found != groups_.end()) return found->second;
  const HashedKey kept(memory_.Copy(name.key), name.hash);
  const HashedKey table(kept.key.substr(0, kTableBytes));
  tables_.try_emplace(table, memory_.resource()).first->second.push_back(kept);
  return groups_.emplace(kept, Ascending(memory_.resource())).first->second;
}

void StoreLayer::Add(const HashedKey& key, std::optional<std::string_view> value, bool is_first) {
  if (value.has_value()) {
    value = memory_.Copy(*value);
    bytes_ += value->size();
  }
  const auto known = changes_.find(key);
  if (known != changes_.end()) {
    Change* const change = known->second;
    change->value = value;
    if (value.has_value() || !change->is_first) return;
    Ascending& group = GroupOf(key.key);
    group.erase(group.front() == change ? group.begin() : PlaceIn(group, key.key));
    changes_.erase(known);
    return;
  }
  bytes_ += kChangeBytes + key.key.size();
  void* const place = memory_.resource()->allocate(sizeof(Change), alignof(Change));
  auto* const change = new (place) Change{memory_.Copy(key.key), value, is_first};
  changes_.emplace(HashedKey(change->key, key.hash), change);
  Ascending& group = GroupOf(change->key);
  group.insert(PlaceIn(group, change->key), change);
}

void StoreLayer::Clear() {
  changes_.clear();
  groups_.clear();
  tables_.clear();
  memory_.Clear();
  bytes_ = 0;
}

// ---- reads

const std::optional<std::string_view>* StoreLayer::Find(const HashedKey& key) const {
  const auto found = changes_.find(key);
  return found == changes_.end() ? nullptr : &found->second->value;
}

// The changes with first <= key < end, ascending. `gathered` holds them when no group does.
StoreLayer::Range StoreLayer::Between(std::string_view first, std::string_view end,
                                      Ascending* gathered) const {
  const auto within = [&](const Ascending& group) {
    const auto from = std::lower_bound(group.begin(), group.end(), first, kIsBefore);
    const auto to = end.empty() ? group.end() : std::lower_bound(from, group.end(), end, kIsBefore);
    return Range{group.data() + (from - group.begin()), group.data() + (to - group.begin())};
  };
  const std::string_view name = first.substr(0, kGroupBytes);
  if (name.size() == kGroupBytes && !end.empty() && end <= PrefixEnd(name)) {
    const auto group = groups_.find(HashedKey(name));
    return group == groups_.end() ? Range{nullptr, nullptr} : within(group->second);
  }
  // Groups do not overlap, and each is in order: only they are sorted, not their keys.
  std::vector<std::pair<std::string_view, Range>> ranges;
  const auto may_have = [&](std::string_view prefix) {
    return prefix >= first.substr(0, prefix.size()) && (end.empty() || prefix < end);
  };
  for (const auto& [table, groups] : tables_) {
    if (!may_have(table.key)) continue;
    for (const HashedKey& group : groups) {
      if (may_have(group.key)) ranges.emplace_back(group.key, within(groups_.at(group)));
    }
  }
  std::sort(ranges.begin(), ranges.end(),
            [](const auto& a, const auto& b) { return a.first < b.first; });
  for (const auto& [prefix, range] : ranges) {
    gathered->insert(gathered->end(), range.first, range.end);
  }
  return {gathered->data(), gathered->data() + gathered->size()};
}

void StoreLayer::Scan(const StoreView& below, std::string_view first, std::string_view end,
                      const std::function<bool(std::string_view, std::string_view)>& visit) const {
  if (!end.empty() && first >= end) return;
  Ascending gathered;
  const Range changes = Between(first, end, &gathered);
  const Change* const* change = changes.first;
  if (change == changes.end) return below.Scan(first, end, visit);
  bool goes_on = true;
  const auto visit_changed = [&] {
    const Change& changed = **change++;
    if (changed.value.has_value()) goes_on = visit(changed.key, *changed.value);
  };
  below.Scan(first, end, [&](std::string_view key, std::string_view value) {
    while (goes_on && change != changes.end && (*change)->key < key) visit_changed();
    if (!goes_on) return false;
    if (change != changes.end && (*change)->key == key) {
      visit_changed();
    } else {
      goes_on = visit(key, value);
    }
    return goes_on;
  });
  while (goes_on && change != changes.end) visit_changed();
}

std::optional<std::pair<std::string, std::string>> StoreLayer::Last(const StoreView& below,
                                                                    std::string_view first,
                                                                    std::string_view end) const {
  if (!end.empty() && first >= end) return std::nullopt;
  Ascending gathered;
  const Range changes = Between(first, end, &gathered);
  std::optional<std::pair<std::string, std::string>> stored = below.Last(first, end);
  for (auto next = changes.end; next != changes.first;) {
    const Change& change = **--next;
    if (stored.has_value() && stored->first > change.key) break;
    if (change.value.has_value())
      return std::make_pair(std::string(change.key), std::string(*change.value));
    if (stored.has_value() && stored->first == change.key) stored = below.Last(first, change.key);
  }
  return stored;
}

void StoreLayer::ForEach(
    const std::function<void(std::string_view, std::optional<std::string_view>)>& visit) const {
  Ascending gathered;
  gathered.reserve(changes_.size());
  const Range changes = Between("", "", &gathered);
  for (auto next = changes.first; next != changes.end; ++next) visit((*next)->key, (*next)->value);
}

WriteBatch StoreLayer::ToBatch() const {
  WriteBatch batch;
  ForEach([&](std::string_view key, std::optional<std::string_view> value) {
    if (value.has_value()) {
      batch.Put(key, *value);
    } else {
      batch.Delete(key);
    }
  });
  return batch;
}

}  // namespace homeport::core
