// StreamCloser: takes over all streams of one dead region as their writer, and stays: so that all
// that it ever acknowledged is committed, and can be read. What its own daemon does when it finds
// itself dead (router/tail_host.h), for the simulated regions.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "quorum_queue/stream/writer.h"
#include "replicator/region.h"

namespace homeport::replicator {

class StreamCloser {
 public:
  using Send = std::function<void(SendToQueue)>;

  using Entries = std::map<StreamId, std::vector<std::string>>;

  // One grant per shard. `restated` is appended to the streams. `send` outlives it.
  StreamCloser(Incarnation region, std::vector<quorum_queue::Grant> grants, Entries restated,
               Send send)
      : region_(region), restated_(std::move(restated)), send_(std::move(send)) {
    for (uint16_t shard = 0; shard < grants.size(); ++shard) {
      quorum_queue::WriterOptions options;
      options.stream = {region, ShardId(shard)};
      replicas_ = RegionReplicas(grants[shard].groups);
      writers_[options.stream] =
          std::make_unique<quorum_queue::Writer>(options, std::move(grants[shard]));
    }
  }

  void Answer(Instant now, QueueAnswer answer) {
    const auto from = replicas_.SlotOf(answer.replica);
    for (auto& [stream, writer] : writers_) {
      const bool is_its = std::visit(
          [&, id = stream](const auto& one) {
            if constexpr (requires { one.stream; }) return one.stream == id;
            return false;
          },
          answer.answer);
      if (!is_its || !from.has_value()) continue;
      return Step(now, stream, writer.get(),
                  quorum_queue::AnswerReceived{*from, std::move(answer.answer)});
    }
  }
  void Tick(Instant now) {
    for (auto& [stream, writer] : writers_) {
      Step(now, stream, writer.get(), quorum_queue::WriterTick{});
    }
  }
  // The last entry of each stream, once it is closed.
  const std::map<StreamId, Seq>& ends() const { return ends_; }
  bool done() const { return ends_.size() == writers_.size(); }

 private:
  void Step(Instant now, StreamId stream, quorum_queue::Writer* writer,
            quorum_queue::WriterEvent event) {
    std::vector<quorum_queue::WriterEffect> effects;
    writer->Step(now, std::move(event), &effects);
    for (quorum_queue::WriterEffect& effect : effects) {
      if (auto* send = std::get_if<quorum_queue::SendToReplica>(&effect)) {
        send_({region_, replicas_.NumberOf(send->to), std::move(send->request)});
      } else if (const auto* opened = std::get_if<quorum_queue::OpenedEffect>(&effect)) {
        ends_[stream] = opened->open;
        for (std::string& entry : restated_[stream]) {
          ends_[stream] = writer->Submit(std::move(entry)).value();
          Step(now, stream, writer, quorum_queue::WriterFlush{});
        }
      }
    }
  }

  const Incarnation region_;
  Entries restated_;
  const Send send_;
  RegionReplicas replicas_;
  std::map<StreamId, std::unique_ptr<quorum_queue::Writer>> writers_;
  std::map<StreamId, Seq> ends_;
};

}  // namespace homeport::replicator
