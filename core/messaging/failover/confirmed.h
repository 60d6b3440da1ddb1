// Confirmed lists the fields that an account has set to their current values since a failover. Such
// a command changes no row, but it is later than the failed region's tail, which must not undo it.
//
// There is one list for each account and table, in the table `taken`. A full list drops a field
// of the oldest failover.
#pragma once

#include <xxhash.h>

#include <algorithm>
#include <map>
#include <string>
#include <string_view>

#include "core/messaging/model/chat_rows.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"

namespace homeport::core {

class Confirmed {
 public:
  static constexpr size_t kFieldsMax = 128;

  // Returns the key of the list that covers `row`. No account has the uin 0, so it cannot be the
  // key of a row's note.
  static std::string KeyFor(ShardId shard, std::string_view row) {
    return TakenKey(shard, OwnerOfKey(row), OwnerPrefix(shard, TableOf(row), Uin()));
  }

  explicit Confirmed(std::string_view bytes) {
    constexpr size_t kNumber = sizeof(uint64_t);
    for (; bytes.size() >= 2 * kNumber; bytes.remove_prefix(2 * kNumber)) {
      failovers_[DecodeNumber(bytes.substr(0, kNumber))] =
          DecodeNumber(bytes.substr(kNumber, kNumber));
    }
  }
  std::string Encode() const {
    std::string bytes;
    for (const auto& [hash, failover] : failovers_) {
      bytes += EncodeNumber(hash) + EncodeNumber(failover);
    }
    return bytes;
  }

  // Returns whether the field was confirmed after that failover.
  bool Has(std::string_view row, std::string_view field, uint32_t failover) const {
    const auto found = failovers_.find(HashOf(row, field));
    return found != failovers_.end() && found->second >= failover;
  }
  void Add(std::string_view row, std::string_view field, uint32_t failover) {
    if (failovers_.size() >= kFieldsMax) {
      failovers_.erase(
          std::ranges::min_element(failovers_, {}, [](const auto& one) { return one.second; }));
    }
    failovers_[HashOf(row, field)] = failover;
  }

 private:
  static uint64_t HashOf(std::string_view row, std::string_view field) {
    return XXH3_64bits_withSeed(row.data(), row.size(), XXH3_64bits(field.data(), field.size()));
  }

  std::map<uint64_t, uint64_t> failovers_;  // By the hash of the row and the field.
};

}  // namespace homeport::core
