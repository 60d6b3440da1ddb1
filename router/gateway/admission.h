// Admission: whether a region takes a request, by who is at home where, by what operators ordered
// of regions, and by how far this one has come up. Each answer is Ok, or what the client is told.
//
// Part of a Gateway. Pure; not thread safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/messaging/values/account.h"
#include "core/messaging/values/commands.h"
#include "core/messaging/values/snapshot.h"
#include "core/store/store.h"
#include "core/time.h"
#include "replicator/region.h"
#include "router/directory/directory.h"
#include "router/directory/parked_limit.h"
#include "router/directory/region_states.h"
#include "router/gateway/gateway.h"

namespace homeport::router {

class Admission {
 public:
  // All outlive it.
  Admission(const GatewayOptions* options, core::Incarnation self, const core::StoreView* store,
            const RegionView* region, const RegionStates* states, const Directory* directory);

  // What is asked next is asked now.
  void Begin(core::Instant now) { now_ = now; }

  // A receiver that is not known here, and the region that must know him.
  struct Stranger {
    core::Uin uin;
    core::Incarnation teller;
  };
  // Whether a command is to be executed here; its shard may not serve yet. `stranger` is set when
  // that is so only if there is somebody by that id.
  core::Status Admit(const core::Command& command, std::optional<Stranger>* stranger) const;
  // kBadRequest: it has said that there is nobody.
  core::Status Nobody(core::Uin uin) const;
  // Whether users who live here may be sent to live there. Those who live there already are asked
  // about, too.
  core::Status CheckTarget(core::Incarnation to) const;
  // What is to follow an admitted command: a drained region sends on the account that it creates.
  std::optional<core::MoveHome> MoveAfter(const core::Command& command) const;

  // kUnavailable: it is not up to what it had acknowledged.
  core::Status CheckReady(core::ShardId shard);
  core::Status CheckReady(core::Uin uin);
  core::Status CheckShard(core::ShardId shard) const;
  // Whether it may be said that there is nobody by this id, as far as it is for this region to say.
  core::Status CheckKnowsAll(core::Uin uin);
  // The account is known, homed here and its shard is ready; `noun` is for the sentence.
  core::Status Serves(core::Uin uin, core::AccountKind kind, std::string_view noun);
  core::Status Serves(core::Uin uin, const std::optional<core::AccountInfo>& account,
                      core::AccountKind kind, std::string_view noun);
  // Returns whether nothing has been heard of that region for a few seconds.
  bool IsSilent(core::Incarnation region) const;
  // Returns kUnavailable if the group's home is silent. A user who is no member here may then have
  // joined there, and must not get a final refusal.
  core::Status CheckKnowsMembers(core::Uin group) const;
  // What is known of it here is the last word.
  core::Status ServesLatest(core::Uin uin);

  // ---- claims of names: nobody takes one that no gateway has given out

  std::string Folded(std::string_view name) const;
  std::string Claimed(core::Uin owner, std::string_view name) const;
  uint64_t ProofOf(const std::string& claimed, uint64_t claim) const;

 private:
  struct ByCommand;
  core::Status CheckBirth(core::Uin uin) const;
  // Where it can go now, if this region is drained.
  std::optional<core::Incarnation> DrainTarget(core::Uin uin) const;
  core::Status CheckReceiver(core::Uin to, std::optional<Stranger>* stranger) const;
  // Of accounts with ids like this one, all that a dead region had made is here.
  bool HasAllOfTheDead(core::Uin uin) const;

  const GatewayOptions& options_;
  const core::Incarnation self_;
  const core::StoreView& store_;
  const RegionView& region_;
  const RegionStates& states_;
  const Directory& directory_;
  const core::SnapshotKey sealing_key_;
  core::Instant now_;
  mutable ParkedLimit parked_;
  replicator::RegionStatus last_status_;  // as of asked_at_; used while not ready
  std::optional<core::Instant> asked_at_;
};

}  // namespace homeport::router
