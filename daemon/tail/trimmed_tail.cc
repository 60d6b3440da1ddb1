#include "daemon/tail/trimmed_tail.h"

#include <fmt/format.h>

#include <iterator>
#include <string>
#include <utility>
#include <variant>

#include "core/format.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/io/log.h"
#include "core/messaging/entries/entry.h"
#include "core/messaging/failover/restate.h"
#include "core/os/rocks_store.h"
#include "quorum_queue/client/queue_reader.h"

namespace homeport::router {

namespace qq = quorum_queue;
using core::Result;
using core::Seq;
using core::Status;

namespace {

constexpr core::Duration kReadWithin = std::chrono::seconds(5);

Result<std::unique_ptr<qq::QueueReader>> ReadFrom(core::Context& context,
                                                  const ClosedStream& stream, Seq from) {
  qq::QueueReaderOptions options;
  options.reader.stream = stream.id;
  options.reader.from = from;
  options.replicas = stream.replicas;
  return qq::QueueReader::Open(context, std::move(options));
}

Result<qq::Entries> EntriesOf(qq::QueueAnswer answer, core::StreamId stream, Seq seq) {
  auto* entries = std::get_if<qq::Entries>(&answer);
  if (entries != nullptr && !entries->empty()) return std::move(*entries);
  return Status::Unavailable(fmt::format("no replica returns entry {} of {}", seq, stream));
}

Result<bool> IsTrimmed(core::Context& context, const ClosedStream& stream, Seq seq) {
  if (seq > stream.writer->Status().committed) return false;  // an old copy ends before the cut
  ASSIGN_OR_RETURN(const auto reader, ReadFrom(context, stream, seq));
  qq::QueueAnswer answer = reader->Next(kReadWithin);
  if (std::holds_alternative<qq::Trimmed>(answer)) return true;
  RETURN_IF_ERROR(EntriesOf(std::move(answer), stream.id, seq).status());
  return false;
}

// The heir reads the last entries before what is restated, which so must not be older than they.
Status ApplyToTheEnd(core::Context& context, const ClosedStream& stream, uint16_t shards,
                     core::Store* store) {
  const core::Takeovers known = core::LoadTakeovers(*store);
  const core::ApplyContext here{
      .self = stream.id.incarnation(), .shards = shards, .takeovers = &known};
  Seq next = core::AppliedSeq(*store, stream.id) + 1;
  ASSIGN_OR_RETURN(const auto reader, ReadFrom(context, stream, next));
  while (next <= stream.writer->Status().committed) {
    ASSIGN_OR_RETURN(const auto entries, EntriesOf(reader->Next(kReadWithin), stream.id, next));
    for (const qq::Entry& entry : entries) {
      core::WriteBatch batch;
      core::ApplySummary summary;
      RETURN_IF_ERROR(core::ApplyEntry(*store, here, stream.id, entry.seq, entry.payload.view(),
                                       &batch, &summary));
      RETURN_IF_ERROR(store->Write(batch));
      next = entry.seq + 1;
    }
  }
  return {};
}

}  // namespace

Status RestateProgress::GoOn(size_t shards, const SayPart& say) {
  for (; parts_ < shards * std::size(core::kRestatedInOrder); ++parts_) {
    RETURN_IF_ERROR(say(parts_ % shards, core::kRestatedInOrder[parts_ / shards]));
    entries_ = 0;
  }
  return {};
}

core::AppendEntry RestateProgress::Resuming(core::AppendEntry append) {
  return [this, append = std::move(append), said = size_t{0}](std::string entry) mutable -> Status {
    if (++said <= entries_) return {};
    RETURN_IF_ERROR(append(std::move(entry)));
    ++entries_;
    return {};
  };
}

Status RestateIfTrimmed(core::Context& context, const core::ClusterConfig& config,
                        const ClosedStream& stream, const core::Takeover& death,
                        core::Restated part, RestateProgress* progress,
                        const std::atomic<bool>& stop) {
  const std::string dir = config.DirectoryOf(*config.FindRegion(stream.id.incarnation()));
  return RestateIfTrimmed(context, config, dir, stream, death, part, progress, stop);
}

Status RestateIfTrimmed(core::Context& context, const core::ClusterConfig& config,
                        const std::string& dir, const ClosedStream& stream,
                        const core::Takeover& death, core::Restated part, RestateProgress* progress,
                        const std::atomic<bool>& stop) {
  const std::string mark = fmt::format("{}/RESTATED-{}", dir, stream.id.shard().value());
  if (core::Exists(mark)) return {};
  ASSIGN_OR_RETURN(const bool is_trimmed, IsTrimmed(context, stream, death.CutOf(stream.id) + 1));
  if (!is_trimmed) return {};
  core::LogWarn("tail_is_restated", {{"stream", fmt::format("{}", stream.id)}});
  ASSIGN_OR_RETURN(const auto store, core::RocksStore::Open(dir + "/store"));
  // Each try of a part must find the same store, to come to the same entries.
  if (!progress->is_within_part()) {
    RETURN_IF_ERROR(ApplyToTheEnd(context, stream, config.shards, store.get()));
    RETURN_IF_ERROR(store->Flush());
  }
  const auto append = [&](std::string payload) -> Status {
    if (stop) return Status::Unavailable("the daemon is stopping");
    return stream.writer->Append(std::move(payload)).status();
  };
  RETURN_IF_ERROR(core::Restate(*store, config.shards, stream.id, death, part, core::WallNow(),
                                progress->Resuming(append)));
  return part == core::Restated::kMessages ? core::WriteFileAtomically(mark, "") : Status();
}

}  // namespace homeport::router
