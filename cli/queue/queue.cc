#include "cli/queue/queue.h"

#include <fmt/format.h>

#include <charconv>

#include "replicator/relay_streams/relay_record.h"

namespace homeport::cli {

using quorum_queue::ReplicaSlot;

constexpr std::string_view kRelaySuffix = "-relay";

std::string NameOfStream(std::string_view region, core::StreamId stream) {
  return fmt::format("{}/{}{}", region, replicator::ShardOfStream(stream).value(),
                     replicator::IsRelayStream(stream) ? kRelaySuffix : std::string_view());
}

Result<NamedStream> ParseStream(const ClusterConfig& config, std::string_view name) {
  const size_t slash = name.find('/');
  const std::string region(name.substr(0, slash));
  std::string_view number =
      slash == std::string_view::npos ? std::string_view() : name.substr(slash + 1);
  const bool is_relay = number.ends_with(kRelaySuffix);
  if (is_relay) number.remove_suffix(kRelaySuffix.size());
  uint16_t shard = 0;
  const auto parsed = std::from_chars(number.data(), number.data() + number.size(), shard);
  if (number.empty() || parsed.ec != std::errc() || parsed.ptr != number.data() + number.size()) {
    return Status::BadRequest(
        fmt::format("'{}' is not a stream: expected region/shard, as in {}/0", name,
                    config.regions.empty() ? "sh" : config.regions.front().name));
  }
  RETURN_IF_ERROR(CheckRegion(config, region));
  if (shard >= config.shards) {
    return Status::BadRequest(
        fmt::format("there is no shard {}; the shards are 0 to {}", shard, config.shards - 1));
  }
  NamedStream stream;
  stream.region = config.FindRegion(region);
  stream.id = core::StreamId(stream.region->incarnation, core::ShardId(shard));
  if (is_relay) stream.id = replicator::RelayStreamOf(stream.id.incarnation(), stream.id.shard());
  stream.name = NameOfStream(region, stream.id);
  return stream;
}

size_t ReplicaNumber(ReplicaSlot slot) {
  return size_t{quorum_queue::NumberOf(quorum_queue::GroupId(slot.group), slot.slot)} + 1;
}

core::Duration TimeoutOf(const Globals& globals, std::chrono::seconds otherwise) {
  if (globals.timeout_s <= 0) return otherwise;
  return std::chrono::duration_cast<core::Duration>(
      std::chrono::duration<double>(globals.timeout_s));
}

void AddQueue(CommandLine& line) {
  flags::App* noun = line.AddNoun("queue", "Inspect the queue and manage its replica groups");
  AddQueueStatus(line, noun);
  AddQueueInspect(line, noun);
  AddQueueDump(line, noun);
  AddQueueVerify(line, noun);
  AddQueueGroup(line, noun);
}

}  // namespace homeport::cli
