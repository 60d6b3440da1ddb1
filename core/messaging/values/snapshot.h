// Snapshot: what a client brings back to go on where it was: per sync table a stamp, compared as a
// pair. The token is its opaque form: at most 64 characters, tied to one user and one device, and
// sealed with the cluster's key, so that a changed or made-up one is seen. Design section 8,
// docs/build/messaging.md.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/config.h"
#include "core/ids.h"
#include "core/status.h"

namespace homeport::core {

inline constexpr size_t kSnapshotTextMax = 64;

// Seals tokens. The same in all regions of a cluster.
class SnapshotKey {
 public:
  // Derived from the cluster's secret, so that the secret itself seals nothing else.
  static SnapshotKey FromSecret(std::string_view secret);
  // SipHash-2-4 of `bytes`.
  uint64_t Seal(std::string_view bytes) const;

  // Returns a key that seals as this one does, and also accepts the seals of other secrets.
  SnapshotKey AlsoAccepting(const std::vector<std::string>& secrets) const;
  // Returns whether `is_sealed_by` returns true for this key or for another one that it accepts.
  template <class Predicate>
  bool Accepts(const Predicate& is_sealed_by) const {
    if (is_sealed_by(*this)) return true;
    return others_ != nullptr && std::any_of(others_->begin(), others_->end(), is_sealed_by);
  }

  // Returns a key for a cluster that was restored from a backup. Clients may bring it tokens of the
  // original cluster, which cover writes that it does not have.
  SnapshotKey AfterRestore() const;
  // Returns the error for a token that this key does not accept: kResync after a restore, and
  // otherwise `malformed`.
  Status Refusal(const Status& malformed) const;

 private:
  std::array<unsigned char, 16> key_{};
  bool is_after_restore_ = false;
  std::shared_ptr<const std::vector<SnapshotKey>> others_;
};

// Returns the key of the seals that give authority.
SnapshotKey SealingKeyOf(const ClusterConfig& config);
// Returns the key of sync tokens, which also accepts the retired secrets.
SnapshotKey SyncKeyOf(const ClusterConfig& config);

struct Snapshot {
  Uin user;
  DeviceNumber device;
  // Account and contacts share an epoch: the account's rows are few and sent whole.
  Stamp account;
  Stamp contacts;
  Stamp messages;
  bool operator==(const Snapshot&) const = default;
};
// kCorrupt when a stamp is out of any range we would give out: parts of an epoch below 2^24,
// versions below 2^48. REQUIRES: account and contacts have the same epoch.
Result<std::string> FormatSnapshot(const SnapshotKey& key, const Snapshot& snapshot);
// kBadRequest for anything FormatSnapshot did not make with this key.
Result<Snapshot> ParseSnapshot(const SnapshotKey& key, std::string_view token);

}  // namespace homeport::core
