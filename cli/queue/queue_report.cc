#include "cli/queue/queue_report.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/common/output.h"

namespace homeport::cli {

using quorum_queue::ReplicaSlot;
using quorum_queue::StatusAnswer;

QueueReport MakeQueueReport(const std::vector<ReplicaSlot>& asked,
                            const std::map<ReplicaSlot, StatusAnswer>& answers) {
  QueueReport report;
  std::map<core::StreamId, StreamReport> streams;
  for (const ReplicaSlot& slot : asked) {
    ReplicaReport replica;
    replica.slot = slot;
    const auto answer = answers.find(slot);
    if (answer != answers.end()) {
      replica.up = true;
      replica.disk = answer->second.disk;
      replica.full = answer->second.full;
      replica.waiting = !answer->second.admitted;
      replica.recovering = answer->second.recovering;
      replica.log_bytes = answer->second.log_bytes;
      replica.disk_free_bytes = answer->second.disk_free_bytes;
      for (const quorum_queue::StreamStatus& one : answer->second.streams) {
        replica.streams[one.stream] = {one.committed, one.trimmed, one.last, one.entries};
        StreamReport& stream = streams[one.stream];
        stream.stream = one.stream;
        stream.promised = std::max(stream.promised, one.promised);
        stream.chain_epoch = std::max(stream.chain_epoch, one.chain_epoch);
        stream.committed = std::max(stream.committed, one.committed);
        stream.trimmed = std::max(stream.trimmed, one.trimmed);
        stream.last = std::max(stream.last, one.last);
      }
    }
    report.replicas.push_back(std::move(replica));
  }
  for (const auto& [id, stream] : streams) report.streams.push_back(stream);
  return report;
}

std::string Megabytes(uint64_t bytes) {
  return fmt::format("{} MiB", FormatCount(bytes >> 20));
}

std::vector<std::string> WhatIsLacking(const std::string& region,
                                       const std::optional<router::QueueGroups>& known) {
  if (!known) {
    return {fmt::format(
        "{}: it is not known which entries its replicas lack, because its daemon does not respond",
        region)};
  }
  std::vector<std::string> lines;
  for (const router::ReplicaLack& lack : known->lacking) {
    lines.push_back(fmt::format("{}: replica {}{} lacks {} entries, {}, for {:.0f} s", region,
                                lack.replica, lack.silent ? " (down)" : "",
                                FormatCount(lack.entries), Megabytes(lack.bytes),
                                static_cast<double>(lack.for_ms) / 1000));
  }
  if (known->held_nowhere > 0) {
    lines.push_back(fmt::format("{}: ALARM: {} committed entries are held by no replica", region,
                                FormatCount(known->held_nowhere)));
  }
  if (!known->looks_complete) {
    lines.push_back(
        fmt::format("{}: not all streams have been checked since its daemon started", region));
  } else if (lines.empty()) {
    lines.push_back(fmt::format("{}: every replica has all entries", region));
  }
  return lines;
}

}  // namespace homeport::cli
