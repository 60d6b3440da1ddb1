// AgingMap: a hash map of two generations, for caches: what is touched is young, and what was not
// touched between two calls of Age is dropped by the second. References stay good until then.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

namespace homeport::core {

template <class Key, class Value>
class AgingMap {
 public:
  // nullptr: it is not here.
  Value* Find(const Key& key) {
    if (const auto young = young_.find(key); young != young_.end()) return young->second.get();
    const auto old = old_.find(key);
    if (old == old_.end()) return nullptr;
    Value* const value = young_.emplace(key, std::move(old->second)).first->second.get();
    old_.erase(old);
    return value;
  }
  // Made when it is not here.
  Value& operator[](const Key& key) {
    Value* const found = Find(key);
    return found != nullptr ? *found : *(young_[key] = std::make_unique<Value>());
  }
  void Erase(const Key& key) {
    young_.erase(key);
    old_.erase(key);
  }
  void Age() {
    old_ = std::move(young_);
    young_.clear();
  }
  size_t young_size() const { return young_.size(); }
  size_t size() const { return young_.size() + old_.size(); }

 private:
  // With open addressing, a lookup touches no value but the one that it finds.
  using Generation = boost::unordered_flat_map<Key, std::unique_ptr<Value>, std::hash<Key>>;

  Generation young_;
  Generation old_;
};

}  // namespace homeport::core
