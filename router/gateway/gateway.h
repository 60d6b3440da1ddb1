// Gateway: answers clients of one region. Checks each request, sends clients of users homed
// elsewhere home (MOVED), hands commands to the Region, reads applied state, holds long polls.
//
//   request --> malformed: BAD_REQUEST, or dropped and counted when not even its number can be read
//           --> a command: served here? accepted? ready? --> Execute --(Done)--> answer
//           --> about who is moving here: held until served, or its deadline, then as the others
//           --> for a receiver not known here: held until the region of its birth says whether
//               there is one (strangers.h)
//           --> sync, awaitSequenced, awaitNews: answered, or held until News or its deadline
//           --> a digest, which reads a whole shard: computed aside --(OnDigest)--> answer
//           --> everything else: answered at once from the region's own copy
//
// Invariants:
//  (1) a request is answered once; a repeated one (same peer and number) that waits still is
//      dropped, and so is a repeated read whose answer is on its way: a connection loses nothing
//  (2) whether "there is none" is answered for what is homed here only when its shard is ready
//  (3) of each device at most one request for news is held
//
// Pure: no sockets or clock. Feed it requests as bytes and the Region's Done and News; send what it
// gives out. Not thread safe. Design sections 4, 8 and 9.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/config/config.h"
#include "core/security/audit_record.h"
#include "core/security/claims.h"
#include "core/store/store.h"
#include "core/time.h"
#include "quorum_queue/protocol/group_orders.h"
#include "replicator/region.h"
#include "router/directory/directory.h"
#include "router/overload/priority.h"
#include "router/requests/long_polls.h"
#include "router/wire/views.h"
#include "router/wire/wire.h"

namespace homeport::router {

struct GatewayOptions {
  core::ClusterConfig config;
  std::string region;
  uint32_t pid = 0;
  size_t long_polls_max = 100000;
  size_t devices_remembered_max = 200000;  // of which it was told lately what they have
  core::Duration long_poll_max = std::chrono::seconds(30);
  core::Duration news_poll_max = std::chrono::minutes(5);  // idle clients come again that often
  // For who is moving here: in all, and how long one waits.
  size_t arrivals_max = 20000;
  size_t arrivals_of_peer_max = 2000;  // of one connection, unless it is a front's
  core::Duration arrival_hold = std::chrono::seconds(2);
  size_t polls_per_turn_max = 1024;  // long polls looked at in one call
  size_t answered_max = 8192;        // reads whose repeats are recognized
  size_t digests_max = 64;           // computed and waiting
  size_t relay_reads_max = 64;       // the same
  // A user is moved only into a region whose gateway was heard of so lately.
  core::Duration silence_max = std::chrono::seconds(5);
  // How old what is known of operators' orders may be.
  core::Duration states_age_max = std::chrono::milliseconds(100);
  // While a shard is not ready, how old what is known about it may be.
  core::Duration status_age_max = std::chrono::milliseconds(100);
  std::shared_ptr<core::Authenticator> tokens = {};  // It is needed if `config` has [auth].
  // Turns overload control on. Receive then only queues most requests, and StartNext starts them.
  bool queues_requests = false;
};

// What the gateway asks of its Region.
class RegionView {
 public:
  virtual ~RegionView() = default;
  virtual bool ready() const = 0;  // all shards; cheap
  virtual replicator::RegionStatus Status() const = 0;
  virtual router::QueueGroups QueueGroups() const = 0;
  // Since when nothing was heard of the gateway of another region.
  virtual core::Duration SilenceOf(core::Incarnation region, core::Instant now) const = 0;
  // kUnavailable: not now, and why. As of the moment that it is asked.
  virtual core::Status AcceptsWrites() const { return {}; }
  // Returns why new commands are refused although those in flight may still be acknowledged, or ok.
  virtual core::Status HasRoom() const { return {}; }
  // Returns what needs an operator, given the result of Status().
  virtual std::vector<RegionReport::Problem> Problems(const replicator::RegionStatus&) const {
    return {};
  }
  // A node adds what it knows of the region's nodes.
  virtual void AddNodes(HelloAnswer*) const {}
  virtual void AddNodes(RegionReport*) const {}
};

struct GatewayOutput {
  struct Reply {
    // What a node must make sure of before it sends the response (router/nodes/responder.h).
    enum class Kind : uint8_t {
      kOfOneShard,   // It holds if this node is still the primary of the request's shard.
      kOfAllShards,  // It says that something is missing or not allowed, by any shard's rows.
      kNotNow,       // It says nothing about the rows.
    };
    ClientPeer peer;
    uint64_t number = 0;
    std::string bytes;  // a wire::Response
    Kind kind = Kind::kOfOneShard;
    bool is_confirmed = false;  // As in replicator::Done.
    core::Code code = core::Code::kOk;
  };
  std::vector<Reply> replies;
  struct Digest {
    replicator::Ticket ticket;
    core::ShardId shard;
  };
  std::vector<replicator::Execute> commands;  // for the Region
  std::vector<Digest> digests;                // to be computed beside the Region
  struct RelayRead {
    replicator::Ticket ticket;
    core::StreamId stream;
    core::Seq from;
  };
  std::vector<RelayRead> relay_reads;  // of the relay log
  // For the gateway of another region: whether there is somebody by this id.
  struct Inquiry {
    core::Incarnation region;
    core::Uin uin;
  };
  std::vector<Inquiry> inquiries;
  // For the queue's keeper.
  std::vector<std::variant<quorum_queue::AddGroupOrder, quorum_queue::DrainGroupOrder>> orders;
  std::vector<core::Duration> command_latencies;  // of commands that were answered, arrival to Done
  struct Audit {
    ClientPeer peer;
    uint64_t number = 0;
    core::AuditRecord record;
  };
  std::vector<Audit> audits;  // Only requests that came with a Caller have any.
  // Users whose inboxes the Janitor should index now. Report the end of that as News of the user.
  std::vector<core::Uin> to_index;
};

struct GatewayStats {
  uint64_t requests = 0;
  uint64_t request_bytes = 0;
  uint64_t reply_bytes = 0;
  uint64_t malformed = 0;
  uint64_t moved = 0;
  uint64_t limited = 0;   // faster than is allowed
  uint64_t followed = 0;  // users sent to where they write from
  uint64_t repeated = 0;  // dropped, because the first waits for its answer or has had it
  std::vector<uint64_t> errors_by_code;  // index: Code
  uint64_t cancels = 0;
  // Overload control.
  std::array<uint64_t, kRequestClasses> shed_by_class = {};
  uint64_t expired = 0;
  uint64_t started = 0;
  core::Duration waited{0};  // The total time that the started requests were queued.
  size_t queued = 0;
  std::optional<AdmissionLevel> level = {};  // It is set while load is shed.
};

class Gateway {
 public:
  // `store` and `region` outlive it and are only read. REQUIRES: options.region is in
  // options.config.
  Gateway(GatewayOptions options, const core::StoreView* store, const RegionView* region);
  ~Gateway();

  void Receive(core::Instant now, ClientPeer peer, std::string_view bytes, GatewayOutput* out);
  // `caller` is the connection on which the request entered the region. It may be null.
  void Receive(core::Instant now, ClientPeer peer, const core::Caller* caller,
               std::string_view bytes, GatewayOutput* out);
  // Starts the next queued request, after refusing those before it that have waited too long.
  // Returns false if there is nothing to do now. NextDeadline says when to call it again.
  bool StartNext(core::Instant now, GatewayOutput* out);
  // As in Dispatcher: the queued commands, except messages, are refused instead of started.
  void StoodStill(core::Instant now);
  // The transport could not take a reply: the same request is answered anew when it comes again.
  void ReplyRefused(ClientPeer peer, uint64_t number);
  void OnDone(core::Instant now, const replicator::Done& done, GatewayOutput* out);
  void OnDigest(core::Instant now, replicator::Ticket ticket, std::vector<core::TableDigest> tables,
                GatewayOutput* out);
  void OnRelayRead(core::Instant now, replicator::Ticket ticket, RelayEntriesAnswer entries,
                   GatewayOutput* out);
  void OnOrderDone(core::Instant now, const quorum_queue::OrderDone& done, GatewayOutput* out);
  // Answers an Inquiry. What has no answer within a second counts as "somebody".
  void OnWord(core::Instant now, core::Uin uin, bool is_nobody, GatewayOutput* out);
  void OnNews(core::Instant now, const replicator::News& news, GatewayOutput* out);
  void Tick(core::Instant now, GatewayOutput* out);
  // What the region did without an operator is in the journal, too.
  void KeepRecord(core::Instant now, core::JournalRecord record, GatewayOutput* out);
  std::optional<core::Instant> NextDeadline() const;

  // Adds to the statistics an error that a node has sent in the gateway's place.
  void CountError(core::Code code);
  // Takes out of the statistics the error of a reply that a node does not send.
  void Withdraw(const GatewayOutput::Reply& reply);
  const GatewayStats& stats() const;
  size_t commands_waiting() const;
  size_t long_polls() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace homeport::router
