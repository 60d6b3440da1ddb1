// RegionTakeovers: a region's part in takeovers, towards the coordination store: what the store
// says of them, what the region answers, and, where it is the heir, the steps of the attempt.
//
// Without a store there are no takeovers. Used by the region's thread. docs/internals/failover.md.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordination/protocol/coordination_store.h"
#include "coordination/protocol/mirror.h"
#include "coordination/registry/auto_failover.h"
#include "coordination/registry/takeover_clerk.h"
#include "core/config/config.h"
#include "core/messaging/model/operations.h"
#include "core/net/socket.h"
#include "core/status.h"
#include "core/store/store.h"
#include "core/time.h"
#include "daemon/failover/stream_rescue.h"

namespace homeport::router {

// The regions of a configuration, as those that the store may not know yet.
std::vector<coordination::IncarnationRecord> IncarnationsOf(const core::ClusterConfig& config);

// What the journal keeps of a takeover: its number, and up to where each stream counts.
std::vector<std::string> JournalLinesOf(const core::ClusterConfig& config,
                                        const core::Takeover& takeover);
// How many users the last of `takeovers` gave a new home. Reads all accounts of `store`: not for a
// region's own thread.
uint64_t CountInherited(const core::StoreView& store, uint16_t shards,
                        const core::Takeovers& takeovers);

// Who begins a takeover that no operator asked for.
inline constexpr const char* kNobody = "no operator: its lease was over";

class RegionTakeovers {
 public:
  // How many entries of that region this one knows of, and lacks.
  using Missing = std::function<uint64_t(core::Incarnation)>;

  static core::Result<std::unique_ptr<RegionTakeovers>> Open(core::Context& context,
                                                             const core::ClusterConfig& config,
                                                             const core::RegionConfig& region);
  // Readable when Turn has something to take; nullopt: there never is.
  std::optional<int> fd() const;
  // Asks what is due and takes what was answered. What the store says now, if it says another thing
  // than before. `rows`: the region's own, which have what operators ordered. Only with `may_begin`
  // does it begin an automatic failover.
  std::optional<core::TakeoverState> Turn(core::Instant now, const core::StoreView& rows,
                                          const Missing& missing, bool may_begin = true);
  // For the journal, once: a region was not given up, since too much of it is missing.
  std::optional<core::JournalRecord> TakeRefusal() { return std::exchange(refusal_, {}); }
  std::optional<core::Instant> NextDeadline() const;
  // Of this region, for the store.
  void Tell(coordination::TakeoverAnswer answer);
  // Who began the last takeover, empty when there was none, and the number of the order.
  const std::string& begun_by() const { return begun_by_; }
  uint64_t order() const { return order_; }
  // The id of the attempt in the state that Turn returned last, or else of the last attempt.
  uint64_t last_attempt() const { return last_attempt_; }

 private:
  struct Linked {
    std::unique_ptr<coordination::CoordinationClient> client;
    coordination::Mirror mirror;
    coordination::TakeoverClerk clerk;
    uint64_t watching = 0;  // numbers of the calls under way; 0: none
    uint64_t asking = 0;
    std::optional<coordination::AutoFailover> failover = {};
    std::unique_ptr<coordination::BeginTakeover> begin = {};  // ordered by failover
    uint64_t beginning = 0;
  };
  RegionTakeovers(std::optional<Linked> linked, core::Context& context,
                  const core::ClusterConfig& config, core::Incarnation self)
      : linked_(std::move(linked)),
        context_(context),
        config_(config),
        self_(self),
        configured_(IncarnationsOf(config)),
        max_missing_(config.coordination.failover_max_missing) {}
  void LookForTheDead(core::Instant now, const core::StoreView& rows, const Missing& missing,
                      bool may_begin);
  // Returns how many entries of the failed region this one lacks, once pulling more is no use.
  std::optional<uint64_t> MissingAfterRescue(core::Instant now, const core::StoreView& rows,
                                             const Missing& missing);
  bool MayGiveUp(core::Incarnation dead, uint64_t missing);
  const std::string& NameOf(core::Incarnation region) const;
  std::optional<core::TakeoverState> Look();
  void TellTrouble();

  std::optional<Linked> linked_;
  core::Context& context_;
  const core::ClusterConfig config_;
  const core::Incarnation self_;
  const std::vector<coordination::IncarnationRecord> configured_;
  const uint64_t max_missing_;
  std::unique_ptr<StreamRescue> rescue_;  // While an automatic failover is prepared and begun.
  uint64_t lacked_ = 0;                   // The entries that were missing at the last look.
  core::Instant pull_until_;
  bool has_refused_ = false;  // since that region lacks its lease
  std::optional<core::JournalRecord> refusal_;
  std::optional<core::TakeoverState> known_;
  core::Instant look_at_;  // for the dead, again
  std::string trouble_;    // as it was logged last
  std::string begun_by_;
  uint64_t order_ = 0;
  uint64_t last_attempt_ = 0;
};

}  // namespace homeport::router
