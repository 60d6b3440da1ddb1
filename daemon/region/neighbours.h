// Neighbours: asks the gateways of the other regions, every second, where the replicas of their
// queues are. A region that is down keeps what it said last; before its first word the
// configuration counts. And once each, as early as it answers, how far it is (known_elsewhere.h).
// Besides, whether there are users whom they must know (strangers.h).
//
// To know too few replicas, or some that are gone, makes a reader wait, and never miss anything:
// any replica gives committed entries only. docs/internals/quorum_queue.md, "Readers and groups".
// Used by the region's thread.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/config/config.h"
#include "core/messaging/values/snapshot.h"
#include "core/net/socket.h"
#include "core/time.h"
#include "router/client/region_link.h"
#include "router/wire/views.h"

namespace homeport::router {

struct Response;

class Neighbours {
 public:
  struct News {
    core::Incarnation region;
    std::vector<QueueGroup> groups;
  };

  Neighbours(const core::ClusterConfig& config, core::Incarnation self);
  core::Status Connect(core::Context& context);
  void AddTo(core::Poller* poller) const;
  // Like AddTo, and also adds every socket that is opened later. `poller` must outlive its use.
  void KeepAddingTo(core::Poller* poller);
  // Asks those that it is time to ask. Those whose groups are others than before.
  std::vector<News> Turn(core::Instant now);
  // Of those that have answered for the first time since the last call.
  std::vector<RegionReport> TakeReports() { return std::exchange(reports_, {}); }
  // Asks once; the answer may be lost. REQUIRES: a neighbour.
  void Inquire(core::Incarnation region, core::Uin uin);
  struct Word {
    core::Uin uin;
    bool is_nobody = false;
  };
  std::vector<Word> TakeWords() { return std::exchange(words_, {}); }
  core::Instant NextDeadline() const { return ask_at_; }
  // How long it has not answered; since the first Turn if it never did. REQUIRES: a neighbour.
  core::Duration SilenceOf(core::Incarnation region, core::Instant now) const;

 private:
  struct Neighbour {
    std::unique_ptr<RegionLink> link;
    std::vector<QueueGroup> groups;  // as it said last
    uint64_t heard = 0;              // number of the question that was to
    std::optional<core::Instant> heard_at = {};
    bool has_reported = false;
  };
  bool Take(core::Instant now, Response& response, Neighbour* neighbour);
  const core::ClusterConfig config_;
  const std::string region_;
  const core::SnapshotKey key_;
  core::Poller* poller_ = nullptr;
  std::map<core::Incarnation, Neighbour> neighbours_;
  core::Instant ask_at_{};
  uint64_t asked_ = 0;
  std::optional<core::Instant> begun_;
  std::vector<RegionReport> reports_;
  std::vector<Word> words_;
};

}  // namespace homeport::router
