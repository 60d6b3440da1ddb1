#include "daemon/region/region_metrics.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/status.h"
#include "core/version.h"
#include "daemon/health/region_problems.h"

namespace homeport::router {

using core::Incarnation;
using core::Instant;

namespace {

constexpr std::string_view kPrefix = "homeport_region_";

double Seconds(core::Duration duration) {
  return std::chrono::duration<double>(duration).count();
}

std::string CodeLabel(size_t code) {
  return std::string(core::CodeName(static_cast<core::Code>(code)));
}

prometheus::Histogram* AddHistogram(prometheus::Registry& registry, const std::string& region,
                                    const std::string& name, const std::string& help,
                                    const prometheus::Histogram::BucketBoundaries& buckets,
                                    prometheus::Labels labels = {}) {
  labels["region"] = region;
  return &prometheus::BuildHistogram()
              .Name(std::string(kPrefix) + name)
              .Help(help)
              .Register(registry)
              .Add(labels, buckets);
}

// How far a region is behind another, over all shards.
struct Lag {
  uint64_t entries = 0;
  double seconds = 0;
  double heard_seconds = 0;
};

// How old the copy of a stream is that lacks entries. Its last applied entry may be old only
// because nothing was written for long.
double Behind(const RegionFigures& figures, const replicator::StreamLag& stream,
              Instant caught_up) {
  const double since_caught_up = Seconds(figures.now - caught_up);
  if (stream.applied_written_at.count() == 0) return since_caught_up;
  const auto age_ms = (figures.wall - stream.applied_written_at).count();
  return std::clamp(static_cast<double>(age_ms) / 1e3, 0.0, since_caught_up);
}

}  // namespace

RegionMetrics::RegionMetrics(std::shared_ptr<prometheus::Registry> registry,
                             const core::ClusterConfig& config, const core::RegionConfig& region)
    : registry_(std::move(registry)), region_(region.name), self_(region.incarnation) {
  for (const auto* known : config.AllIncarnations()) names_[known->incarnation] = known->name;
  for (size_t i = 0; i < region.replicas.size(); ++i) {
    waiting_[static_cast<uint8_t>(region.NumberOfReplica(i) - 1)] = 0;
  }
  accepts_writes_ = &prometheus::BuildGauge()
                         .Name(std::string(kPrefix) + "accepts_writes")
                         .Help("1 while the region can commit and apply writes.")
                         .Register(*registry_)
                         .Add({{"region", region_}});
  auto& problems = prometheus::BuildGauge()
                       .Name(std::string(kPrefix) + "problem")
                       .Help("1 while the region has this problem, which needs an operator.")
                       .Register(*registry_);
  for (const std::string_view cause : kProblemCauses) {
    problems_[cause] = &problems.Add({{"region", region_}, {"cause", std::string(cause)}});
  }
  command_seconds_ = AddHistogram(
      *registry_, region_, "command_seconds",
      "Time from a command's arrival to its response, when it is on 2 of 3 disks and applied.",
      {500e-6, 1e-3, 2e-3, 3e-3, 5e-3, 7e-3, 10e-3, 20e-3, 50e-3, 0.1, 0.2, 0.5, 1, 2, 5});
  for (const core::RegionConfig& from : config.regions) {
    if (from.incarnation == self_) continue;
    replication_seconds_[from.incarnation] = AddHistogram(
        *registry_, region_, "replication_seconds",
        "Time from when another region writes an entry that has a recipient until its rows are "
        "applied here, measured across both regions' clocks.",
        {1e-3,  2e-3,  3e-3,  5e-3,  7e-3,  10e-3, 12e-3, 15e-3, 17e-3, 20e-3, 22e-3, 25e-3,
         30e-3, 35e-3, 40e-3, 50e-3, 70e-3, 90e-3, 95e-3, 0.1,   0.105, 0.11,  0.115, 0.12,
         0.13,  0.15,  0.2,   0.3,   0.5,   1,     2,     5,     10,    30,    60,    300},
        {{"from", from.name}});
  }
  turn_seconds_ =
      AddHistogram(*registry_, region_, "turn_seconds",
                   "Duration of one event-loop iteration, excluding waiting.",
                   {10e-6, 30e-6, 100e-6, 300e-6, 1e-3, 3e-3, 10e-3, 30e-3, 0.1, 0.3, 1});
  flush_seconds_ = AddHistogram(*registry_, region_, "store_flush_seconds",
                                "Time to flush the row store to disk.",
                                {1e-3, 10e-3, 50e-3, 0.1, 0.2, 0.5, 1, 2, 5, 10, 30});
  flushes_failed_ = &prometheus::BuildCounter()
                         .Name("homeport_region_store_flushes_failed_total")
                         .Help("Flushes of the row store that failed.")
                         .Register(*registry_)
                         .Add({{"region", region_}});
  prometheus::BuildGauge()
      .Name("homeport_build_info")
      .Help("Always 1; the labels describe the build.")
      .Register(*registry_)
      .Add({{"version", std::string(core::kVersion)},
            {"compiler", __VERSION__},
            {"cluster", config.cluster},
            {"region", region_},
            {"incarnation", std::to_string(region.incarnation.value())}})
      .Set(1);
}

prometheus::Labels RegionMetrics::LabelsOf(const std::string& label,
                                           const std::string& value) const {
  prometheus::Labels labels = {{"region", region_}};
  if (!label.empty()) labels[label] = value;
  return labels;
}

void RegionMetrics::Set(const std::string& name, const std::string& help, double value,
                        const std::string& label, const std::string& label_value) {
  prometheus::Gauge*& gauge = gauges_[name + ' ' + label_value];
  if (gauge == nullptr) {
    gauge = &prometheus::BuildGauge()
                 .Name(std::string(kPrefix) + name)
                 .Help(help)
                 .Register(*registry_)
                 .Add(LabelsOf(label, label_value));
  }
  gauge->Set(value);
}

void RegionMetrics::RaiseTo(const std::string& name, const std::string& help, uint64_t total,
                            const std::string& label, const std::string& label_value) {
  prometheus::Counter*& counter = counters_[name + ' ' + label_value];
  if (counter == nullptr) {
    counter = &prometheus::BuildCounter()
                   .Name(std::string(kPrefix) + name)
                   .Help(help)
                   .Register(*registry_)
                   .Add(LabelsOf(label, label_value));
  }
  counter->Increment(static_cast<double>(total) - counter->Value());
}

std::string RegionMetrics::RegionName(Incarnation incarnation) const {
  const auto at = names_.find(incarnation);
  return at != names_.end() ? at->second : std::to_string(incarnation.value());
}

void RegionMetrics::UpdateShards(const RegionFigures& figures) {
  for (auto& [replica, shards] : waiting_) shards = 0;
  for (const replicator::ShardStatus& shard : figures.status.shards) {
    const std::string id = std::to_string(shard.shard.value());
    Set("shard_ready", "1 while the shard serves.", shard.ready ? 1 : 0, "shard", id);
    Set("commands_queued", "Commands waiting to be evaluated.",
        static_cast<double>(shard.commands_queued), "shard", id);
    Set("intents_pending", "Intents waiting to be consumed.",
        static_cast<double>(shard.intents_pending), "shard", id);
    Set("writer_window_bytes", "Bytes of entries that are submitted but not yet committed.",
        static_cast<double>(shard.writer.window_bytes), "shard", id);
    Set("writer_grant", "Counter of the grant that this region's writer holds.",
        static_cast<double>(shard.writer.epoch.value() >> quorum_queue::kEpochRandomBits), "shard",
        id);
    Set("replica_refuses", "1 while a replica refuses entries for lack of space.",
        shard.writer.refused_full ? 1 : 0, "shard", id);
    for (const uint8_t replica : shard.waiting_for) ++waiting_[replica];
  }
  for (const auto& [replica, shards] : waiting_) {
    Set("writers_waiting", "Shards whose oldest uncommitted entry this replica has not stored.",
        shards, "replica", std::to_string(replica + 1));
  }
}

void RegionMetrics::UpdateStreams(const RegionFigures& figures) {
  std::map<Incarnation, Lag> lags;
  for (const replicator::StreamLag& stream : figures.status.streams) {
    const Incarnation from = stream.stream.incarnation();
    const std::string id = fmt::format("{}/{}", RegionName(from), stream.stream.shard().value());
    Set("stream_applied", "Position up to which a stream is applied here.",
        static_cast<double>(stream.applied.value()), "stream", id);
    Set("stream_committed", "Highest commit index of a stream that this region knows of.",
        static_cast<double>(stream.committed.value()), "stream", id);
    Set("stream_trimmed", "Position up to which this region has trimmed its copy of a stream.",
        static_cast<double>(stream.trimmed.value()), "stream", id);
    Set("stream_needs_bootstrap",
        "1 if the stream's home has trimmed entries that this region lacks.",
        stream.begins_at.has_value() ? 1 : 0, "stream", id);
    Set("stream_held_nowhere",
        "1 if a committed entry is on no replica of the stream's home. This is an alarm.",
        stream.held_nowhere.has_value() ? 1 : 0, "stream", id);
    const uint64_t entries =
        stream.committed > stream.applied ? stream.committed - stream.applied : 0;
    Instant& caught_up = caught_up_.try_emplace(stream.stream, figures.started).first->second;
    if (entries == 0) caught_up = figures.now;
    Lag& lag = lags[from];
    lag.entries += entries;
    if (from == self_) continue;  // the own writer has nothing to say while it is idle
    // A link that is silent is not one without lag: then the silence counts.
    const double silent = Seconds(figures.now - stream.heard.value_or(figures.started));
    lag.heard_seconds = std::max(lag.heard_seconds, silent);
    lag.seconds = std::max(lag.seconds, entries > 0 ? Behind(figures, stream, caught_up) : silent);
  }
  std::map<Incarnation, int> away;
  for (const replicator::AwayStatus& one : figures.status.away) ++away[one.region];
  for (const auto& [from, lag] : lags) {
    const std::string name = RegionName(from);
    if (from != self_) {
      Set("away_streams",
          "This region's streams that no longer retain entries for a region past the retention "
          "limit.",
          away[from], "from", name);
    }
    Set("lag_entries", "Entries committed in the source region but not applied here.",
        static_cast<double>(lag.entries), "from", name);
    if (from == self_) continue;
    Set("lag_seconds",
        "Replication lag of the worst shard. While entries are missing, it is the age of the last "
        "applied entry or the time since none was missing, whichever is less. Otherwise it is the "
        "time since the last response.",
        lag.seconds, "from", name);
    Set("heard_seconds", "Time since a stream's replicas last responded, for the worst shard.",
        lag.heard_seconds, "from", name);
  }
}

void RegionMetrics::UpdateNodes(const RegionFigures& figures) {
  for (const RegionReport::Node& node : figures.nodes) nodes_.insert(node.number);
  for (const uint8_t number : nodes_) {
    const auto found = std::ranges::find(figures.nodes, number, &RegionReport::Node::number);
    // A node that was removed is missed by nobody.
    const bool is_removed = found == figures.nodes.end();
    const RegionReport::Node node = is_removed ? RegionReport::Node() : *found;
    const std::string label = std::to_string(number);
    Set("node_down", "1 while this node does not hear from the labelled node.",
        !is_removed && !node.is_up, "node", label);
    Set("node_lag_entries", "Committed entries that the node has not applied.",
        static_cast<double>(node.lag_entries), "node", label);
    Set("node_primaries", "Shards for which the node is the primary.",
        static_cast<double>(node.primary_of.size()), "node", label);
  }
}

void RegionMetrics::UpdateOverload(const GatewayStats& gateway) {
  Set("shedding", "1 while overload control sheds requests.", gateway.level ? 1 : 0);
  Set("admission_level",
      "The number of request classes that are admitted, out of 5. A fraction is the share of users "
      "admitted in the next class.",
      gateway.level.value_or(AdmissionLevel()).level / double{kRanksPerClass});
  Set("requests_queued", "Requests waiting to be started.", static_cast<double>(gateway.queued));
  RaiseTo("started_requests_total", "Requests that were started after being queued.",
          gateway.started);
  RaiseTo("queue_wait_seconds_total",
          "Time that the started requests spent queued, in whole seconds.",
          static_cast<uint64_t>(Seconds(gateway.waited)));
  RaiseTo("expired_requests_total",
          "Queued requests that were refused because their timeout had passed.", gateway.expired);
  for (size_t i = 1; i < gateway.shed_by_class.size(); ++i) {
    RaiseTo("shed_requests_total",
            "Requests that overload control refused, without those that callers refused early.",
            gateway.shed_by_class[i], "class",
            std::string(NameOfClass(static_cast<RequestClass>(i))));
  }
}

void RegionMetrics::UpdateTotals(const RegionFigures& figures) {
  const replicator::RegionStats& region = *figures.region;
  RaiseTo("commands_total", "Commands executed.", region.commands);
  RaiseTo("command_batches_total", "Batches of commands passed to their shards.",
          region.command_batches);
  RaiseTo("entries_appended_total", "Entries appended to this region's streams.",
          region.entries_appended);
  RaiseTo("entries_applied_total", "Entries applied from all streams.", region.entries_applied);
  RaiseTo("rows_applied_total", "Rows written to the row store.", region.rows_applied);
  RaiseTo("stale_rows_total", "Rows not applied because the stored row had a higher stamp.",
          region.stale_rows);
  RaiseTo("intents_consumed_total", "Intents consumed by this region's shards.",
          region.intents_consumed);
  RaiseTo("users_adopted_total", "Users and groups that moved to this region.", region.adopted);
  RaiseTo("replayed_bytes_total", "Payload bytes of other regions' streams.",
          region.bytes_replayed);
  for (size_t code = 1; code < region.errors_by_code.size(); ++code) {
    RaiseTo("command_errors_total", "Commands that failed.", region.errors_by_code[code], "code",
            CodeLabel(code));
  }
  const GatewayStats& gateway = *figures.gateway;
  RaiseTo("requests_total", "Requests received from clients.", gateway.requests);
  RaiseTo("request_bytes_total", "Bytes of requests.", gateway.request_bytes);
  RaiseTo("reply_bytes_total", "Bytes of responses.", gateway.reply_bytes);
  RaiseTo("malformed_requests_total", "Requests that could not be decoded.", gateway.malformed);
  RaiseTo("malformed_connections_total",
          "Connections closed because they sent a malformed message.",
          figures.connections_malformed);
  RaiseTo("repeated_requests_total",
          "Repeated requests dropped because the original was still in flight.", gateway.repeated);
  RaiseTo("limited_requests_total", "Requests refused by the rate limit.", gateway.limited);
  UpdateOverload(gateway);
  RaiseTo("moved_total", "Requests sent to another region.", gateway.moved);
  RaiseTo("users_followed_total", "Users moved to the region from which they write.",
          gateway.followed);
  for (size_t code = 1; code < gateway.errors_by_code.size(); ++code) {
    RaiseTo("errors_total", "Requests that returned an error.", gateway.errors_by_code[code],
            "code", CodeLabel(code));
  }
  RaiseTo("acknowledged_total",
          "Commands acknowledged after they were on 2 of 3 disks and applied.",
          figures.acknowledged);
  RaiseTo("replies_dropped_total",
          "Responses dropped because the receiver had disconnected or was too slow.",
          figures.replies_dropped);
  RaiseTo("queue_malformed_total", "Responses from replicas that could not be decoded.",
          figures.queue_malformed);
  RaiseTo("queue_sends_dropped_total", "Requests to replicas that were not connected.",
          figures.queue_sends_dropped);
}

void RegionMetrics::SetLoopStuck(bool is_stuck) {
  problems_.at(kLoopStuck)->Set(is_stuck ? 1 : 0);
  if (is_stuck) accepts_writes_->Set(0);
}

void RegionMetrics::Update(const RegionFigures& figures) {
  Set("ready", "1 while all shards serve.", figures.ready ? 1 : 0);
  accepts_writes_->Set(figures.accepts_writes ? 1 : 0);
  for (const auto& [cause, gauge] : problems_) {
    const auto found = std::ranges::find(figures.problems, cause, &RegionReport::Problem::cause);
    gauge->Set(found != figures.problems.end() ? 1 : 0);
  }
  Set("retention_delay_seconds", "How much later old rows are deleted because a clock was wrong.",
      Seconds(figures.status.retention_delay));
  if (figures.lease_left) {
    Set("lease_left_seconds", "Time until the region's lease expires unless it is renewed.",
        Seconds(*figures.lease_left));
  }
  Set("commands_waiting", "Client commands in flight.",
      static_cast<double>(figures.commands_waiting));
  Set("long_polls", "Clients waiting for a notification.", static_cast<double>(figures.long_polls));
  Set("relay_log_bytes", "Size of the relay log.", static_cast<double>(figures.relay_bytes));
  Set("compaction_debt_bytes",
      "Estimated bytes that compactions of the row store have yet to rewrite.",
      static_cast<double>(figures.compaction_debt_bytes));
  if (figures.users) {
    Set("users", "Registered users whose home is this region.",
        static_cast<double>(*figures.users));
  }
  Set("disk_free_bytes", "Free space on the disk of the region's directory.",
      static_cast<double>(figures.disk_free_bytes));
  UpdateShards(figures);
  UpdateStreams(figures);
  UpdateNodes(figures);
  UpdateTotals(figures);
}

void RegionMetrics::CountNote(const std::string& kind) {
  RaiseTo("notes_total", "Rare events; the log has the details.", ++notes_[kind], "kind", kind);
}
void RegionMetrics::ObserveCommand(core::Duration latency) {
  command_seconds_->Observe(Seconds(latency));
}
void RegionMetrics::ObserveTurn(core::Duration busy) {
  turn_seconds_->Observe(Seconds(busy));
}
void RegionMetrics::ObserveReplication(Incarnation from, core::Duration latency) {
  const auto found = replication_seconds_.find(from);
  if (found != replication_seconds_.end()) found->second->Observe(std::max(0.0, Seconds(latency)));
}
void RegionMetrics::ObserveFlush(double seconds, bool ok) {
  flush_seconds_->Observe(seconds);
  if (!ok) flushes_failed_->Increment();
}

}  // namespace homeport::router
