#include "replicator/tail_reader.h"

#include <fmt/format.h>

#include "core/check.h"
#include "core/format.h"

namespace homeport::replicator {

TailReader::TailReader(StreamId stream, std::vector<uint8_t> replicas, uint64_t session_base)
    : stream_(stream),
      reader_({.stream = stream,
               .session_base = session_base,
               .compress = true,
               .held_nowhere = "tail_held_nowhere"},
              std::move(replicas)) {}

void TailReader::ReadFrom(Instant now, Seq from, Outbox* out) {
  CHECK(idle(), "a tail is read from its beginning once", stream_);
  reader_.Start(now, from, out);
}

void TailReader::GoOn(Instant now, Outbox* out) {
  const std::optional<Seq> gap = reader_.gap();
  if (!gap.has_value() || !empty()) return;
  // The dead region went on for so long that it gave up whoever lacked these. It says again, at
  // the end of the stream, what they held (core/messaging/restate.h).
  out->Warn("tail_trimmed", fmt::format("stream={} first={}", stream_, *gap));
  reader_.Start(now, *gap, out);
}

void TailReader::End() {
  reader_.Stop();
  ended_ = true;
}

}  // namespace homeport::replicator
