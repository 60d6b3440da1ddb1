#include "cli/backup/stream_archive.h"

#include <fmt/format.h>

#include <charconv>
#include <utility>

#include "core/compression.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/messaging/model/rows.h"
#include "daemon/failover/ask_replicas.h"

namespace homeport::cli {
namespace {

constexpr uint64_t kSegmentVersion = 1;
constexpr size_t kFieldBytes = 8;
constexpr size_t kSegmentHeadFields = 4;  // Version, number, end time, size before compression.
constexpr size_t kEntryHeadFields = 4;    // Incarnation, shard, position, size.
constexpr size_t kSegmentFullBytes = 32 << 20;
constexpr uint64_t kSegmentReadBytesMax = 1 << 30;
// A clock that is behind dates an entry earlier than the archiver's clock does.
constexpr int64_t kArchiveLagMs = 600'000;
constexpr std::chrono::seconds kReportSilenceAfter{10};
constexpr std::chrono::milliseconds kIdlePause{20};
constexpr std::chrono::seconds kFinalReadTime{1};
// An empty segment shows that an idle cluster's archive is complete.
constexpr std::chrono::seconds kEmptySegmentEvery{60};

uint64_t FieldOf(std::string_view bytes, size_t index) {
  return core::DecodeNumber(bytes.substr(index * kFieldBytes, kFieldBytes));
}

std::string SegmentName(uint64_t number, int64_t end_ms, std::string_view content) {
  return fmt::format("{:010}-{}-{}.seg", number, end_ms, ChecksumOf(content));
}

Result<std::vector<std::string>> SegmentsIn(const std::string& dir) {
  if (!core::Exists(dir)) return std::vector<std::string>();
  ASSIGN_OR_RETURN(std::vector<std::string> names, core::ListDirectory(dir));
  std::erase_if(names,
                [](const auto& name) { return name.starts_with('.') || !name.ends_with(".seg"); });
  return names;
}

int64_t EndOfSegment(const std::string& name) {
  int64_t end_ms = 0;
  std::from_chars(name.data() + name.find('-') + 1, name.data() + name.size(), end_ms);
  return end_ms;
}

Result<std::string> ReadSegment(const std::string& dir, const std::string& name, uint64_t number) {
  if (!name.starts_with(fmt::format("{:010}-", number))) {
    return Status::Corrupt(fmt::format("segment {} is missing in {}", number, dir));
  }
  ASSIGN_OR_RETURN(const std::string content, core::ReadFile(dir + '/' + name));
  constexpr size_t kHeadBytes = kSegmentHeadFields * kFieldBytes;
  if (content.size() < kHeadBytes || FieldOf(content, 0) != kSegmentVersion ||
      FieldOf(content, 3) > kSegmentReadBytesMax ||
      name !=
          SegmentName(FieldOf(content, 1), static_cast<int64_t>(FieldOf(content, 2)), content)) {
    return Status::Corrupt(fmt::format("{}/{} is damaged: its checksum does not match", dir, name));
  }
  return core::Decompress(std::string_view(content).substr(kHeadBytes), FieldOf(content, 3));
}

}  // namespace

int64_t ArchiveEndOf(const std::string& dir) {
  const Result<std::vector<std::string>> names = SegmentsIn(dir);
  return names.ok() && !names->empty() ? EndOfSegment(names->back()) : 0;
}

Status ReadArchive(const std::string& dir, const Manifest& base, int64_t until_ms,
                   const std::function<Status(const ArchivedEntry&)>& visit) {
  constexpr size_t kHeadBytes = kEntryHeadFields * kFieldBytes;
  ASSIGN_OR_RETURN(const std::vector<std::string> names, SegmentsIn(dir));
  std::map<core::StreamId, core::Seq> positions = base.positions;
  for (size_t i = 0; i < names.size(); ++i) {
    ASSIGN_OR_RETURN(const std::string entries, ReadSegment(dir, names[i], i + 1));
    const Status foreign =
        Status::Corrupt(fmt::format("{}/{} does not continue backup {}", dir, names[i], base.id));
    for (std::string_view rest = entries; !rest.empty();) {
      if (rest.size() < kHeadBytes || FieldOf(rest, 3) > rest.size() - kHeadBytes) return foreign;
      const ArchivedEntry entry{{core::Incarnation(static_cast<uint16_t>(FieldOf(rest, 0))),
                                 core::ShardId(static_cast<uint16_t>(FieldOf(rest, 1)))},
                                core::Seq(FieldOf(rest, 2)),
                                rest.substr(kHeadBytes, FieldOf(rest, 3))};
      if (std::exchange(positions[entry.stream], entry.seq) + 1 != entry.seq) return foreign;
      RETURN_IF_ERROR(visit(entry));
      rest.remove_prefix(kHeadBytes + entry.payload.size());
    }
    if (EndOfSegment(names[i]) - kArchiveLagMs > until_ms) break;
  }
  return {};
}

Result<std::unique_ptr<StreamArchiver>> StreamArchiver::Start(
    const std::string& dir, const Manifest& base, uint16_t shards,
    const std::vector<core::RegionConfig>& regions, std::chrono::milliseconds every) {
  RETURN_IF_ERROR(core::MakeDirectories(dir));
  std::unique_ptr<StreamArchiver> archiver(new StreamArchiver(dir, every));
  for (const core::RegionConfig& region : regions) {
    for (uint16_t shard = 0; shard < shards; ++shard) {
      quorum_queue::QueueReaderOptions options;
      options.reader.stream = {region.incarnation, core::ShardId(shard)};
      const auto applied = base.positions.find(options.reader.stream);
      if (applied != base.positions.end()) options.reader.from = applied->second + 1;
      options.replicas = router::ReplicasOf(region);
      ASSIGN_OR_RETURN(auto reader, quorum_queue::QueueReader::Open(archiver->context_, options));
      archiver->streams_.push_back(
          {options.reader.stream, std::move(reader), region.name, core::SteadyNow()});
    }
  }
  archiver->thread_ = std::thread([raw = archiver.get()] {
    Status ended = raw->Run();
    const std::lock_guard lock(raw->mutex_);
    raw->failure_ = std::move(ended);
  });
  return archiver;
}

StreamArchiver::~StreamArchiver() {
  (void)Finish().ok();
}

Status StreamArchiver::failure() const {
  const std::lock_guard lock(mutex_);
  return failure_;
}

Status StreamArchiver::Finish() {
  is_finishing_ = true;
  if (thread_.joinable()) thread_.join();
  return failure();
}

Status StreamArchiver::Run() {
  core::Instant written_at = core::SteadyNow();
  core::Instant end = core::Instant::max();
  Status polled;
  while (polled.ok() && core::SteadyNow() < end) {
    const size_t before = unwritten_.size();
    polled = Poll();
    const core::Instant now = core::SteadyNow();
    if (is_finishing_) end = std::min(end, now + kFinalReadTime);
    if (unwritten_.size() == before) std::this_thread::sleep_for(kIdlePause);
    const core::Duration wait = unwritten_.empty() ? kEmptySegmentEvery : every_;
    if (unwritten_.size() >= kSegmentFullBytes || now - written_at >= wait) {
      RETURN_IF_ERROR(WriteSegment());
      written_at = now;
    }
  }
  RETURN_IF_ERROR(WriteSegment());
  return polled;
}

Status StreamArchiver::Poll() {
  for (Stream& stream : streams_) {
    const quorum_queue::QueueAnswer read = stream.reader->Next(core::Duration(0));
    const auto* entries = std::get_if<quorum_queue::Entries>(&read);
    if (entries == nullptr) {
      return Status::Unavailable(
          fmt::format("the replicas no longer have the next entry of shard {} of incarnation {}",
                      stream.id.shard().value(), stream.id.incarnation().value()));
    }
    for (const quorum_queue::Entry& entry : *entries) {
      for (const uint64_t field :
           {uint64_t{stream.id.incarnation().value()}, uint64_t{stream.id.shard().value()},
            entry.seq.value(), uint64_t{entry.payload.size()}}) {
        unwritten_ += core::EncodeNumber(field);
      }
      unwritten_ += entry.payload.view();
    }
    NoteProgress(&stream);
    if (unwritten_.size() >= 4 * kSegmentFullBytes) RETURN_IF_ERROR(WriteSegment());
  }
  return {};
}

void StreamArchiver::NoteProgress(Stream* stream) {
  const quorum_queue::ReaderStatus status = stream->reader->Status();
  if (status.heard && status.next > status.committed) stream->complete_at = *status.heard;
  const bool is_silent = core::SteadyNow() - stream->complete_at > kReportSilenceAfter;
  if (std::exchange(stream->is_reported_silent, is_silent) || !is_silent) return;
  Say(fmt::format("warning: the archive of {}/{} is behind, or its replicas do not respond",
                  stream->region, stream->id.shard().value()));
}

Status StreamArchiver::WriteSegment() {
  core::Instant complete_at = core::SteadyNow();
  for (const Stream& stream : streams_) complete_at = std::min(complete_at, stream.complete_at);
  const int64_t end_ms =
      (core::WallNow() - std::chrono::ceil<core::WallMs>(core::SteadyNow() - complete_at)).count();
  std::string content;
  for (const uint64_t field :
       {kSegmentVersion, ++segments_, static_cast<uint64_t>(end_ms), uint64_t{unwritten_.size()}}) {
    content += core::EncodeNumber(field);
  }
  content += core::Compress(std::exchange(unwritten_, {}), core::Effort::kLeast);
  return core::WriteFileAtomically(dir_ + '/' + SegmentName(segments_, end_ms, content), content,
                                   core::Readers::kOwner);
}

}  // namespace homeport::cli
