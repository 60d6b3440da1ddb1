#include "daemon/bootstrap/snapshot_wire.h"

#include <fmt/format.h>
#include <xxhash.h>

#include "core/codec.h"
#include "core/compression.h"
#include "daemon/bootstrap/snapshot.capnp.h"

namespace homeport::router {

using core::Result;
using core::Status;

namespace {

Status CheckVersion(uint16_t version) {
  if (version == wire::SNAPSHOT_VERSION) return {};
  return Status::BadRequest(
      fmt::format("a snapshot message has version {}; this program speaks version {}", version,
                  wire::SNAPSHOT_VERSION));
}

uint64_t ChecksumOf(std::string_view rows) {
  return XXH3_64bits(rows.data(), rows.size());
}

void FillFiles(const SnapshotAnswer& answer, wire::SnapshotAnswer::Builder root) {
  if (!answer.bytes.empty()) {
    root.setBytes(core::Data(answer.bytes));
    root.setBytesChecksum(ChecksumOf(answer.bytes));
  }
  if (answer.files.empty()) return;
  root.setFailovers(answer.failovers);
  auto files = root.initFiles(static_cast<unsigned>(answer.files.size()));
  for (unsigned i = 0; i < files.size(); ++i) {
    files[i].setName(core::Data(answer.files[i].name));
    files[i].setSize(answer.files[i].size);
    files[i].setEndHash(answer.files[i].end_hash);
  }
  auto positions = root.initPositions(static_cast<unsigned>(answer.positions.size()));
  unsigned next = 0;
  for (const auto& [stream, seq] : answer.positions) {
    auto position = positions[next++];
    position.setIncarnation(stream.incarnation().value());
    position.setShard(stream.shard().value());
    position.setSeq(seq.value());
  }
}

Status ReadFiles(wire::SnapshotAnswer::Reader root, SnapshotAnswer* answer) {
  answer->bytes = core::View(root.getBytes());
  if (!answer->bytes.empty() && ChecksumOf(answer->bytes) != root.getBytesChecksum()) {
    return Status::Corrupt("a part of a snapshot's file differs from what was sent");
  }
  answer->failovers = root.getFailovers();
  for (const auto file : root.getFiles()) {
    answer->files.push_back(
        {std::string(core::View(file.getName())), file.getSize(), file.getEndHash()});
  }
  for (const auto position : root.getPositions()) {
    const core::StreamId stream(core::Incarnation(position.getIncarnation()),
                                core::ShardId(position.getShard()));
    answer->positions[stream] = core::Seq(position.getSeq());
  }
  return {};
}

}  // namespace

std::string EncodeSnapshotAsk(const SnapshotAsk& ask) {
  return core::Encode<wire::SnapshotAsk>([&](wire::SnapshotAsk::Builder root) {
    root.setVersion(wire::SNAPSHOT_VERSION);
    root.setNumber(ask.number);
    root.setSnapshot(ask.snapshot);
    root.setIsForNode(ask.is_for_node);
    if (const auto* page = std::get_if<SnapshotRowsAfter>(&ask.what)) {
      root.setPage(core::Data(page->key));
    } else if (std::holds_alternative<SnapshotTaken>(ask.what)) {
      root.setTaken();
    } else if (const auto* files = std::get_if<SnapshotFiles>(&ask.what)) {
      root.setFiles(files->shards);
    } else if (const auto* bytes = std::get_if<SnapshotBytes>(&ask.what)) {
      auto part = root.initBytes();
      part.setName(core::Data(bytes->name));
      part.setOffset(bytes->offset);
    } else {
      root.setMake();
    }
  });
}

Result<SnapshotAsk> DecodeSnapshotAsk(std::string_view bytes) {
  SnapshotAsk ask;
  const Status decoded =
      core::Decode<wire::SnapshotAsk>(bytes, [&](wire::SnapshotAsk::Reader root) -> Status {
        RETURN_IF_ERROR(CheckVersion(root.getVersion()));
        ask.number = root.getNumber();
        ask.snapshot = root.getSnapshot();
        ask.is_for_node = root.getIsForNode();
        switch (root.which()) {
          case wire::SnapshotAsk::MAKE:
            return {};
          case wire::SnapshotAsk::PAGE:
            ask.what = SnapshotRowsAfter{std::string(core::View(root.getPage()))};
            return {};
          case wire::SnapshotAsk::TAKEN:
            ask.what = SnapshotTaken{};
            return {};
          case wire::SnapshotAsk::FILES:
            ask.what = SnapshotFiles{root.getFiles()};
            return {};
          case wire::SnapshotAsk::BYTES:
            ask.what = SnapshotBytes{std::string(core::View(root.getBytes().getName())),
                                     root.getBytes().getOffset()};
            return {};
        }
        return Status::BadRequest("the snapshot request is of an unknown kind");
      });
  if (!decoded.ok()) return decoded;
  return ask;
}

bool CreatesSnapshot(std::string_view bytes) {
  const Result<SnapshotAsk> ask = DecodeSnapshotAsk(bytes);
  return ask.ok() && (std::holds_alternative<MakeSnapshot>(ask->what) ||
                      std::holds_alternative<SnapshotFiles>(ask->what));
}

std::string EncodeSnapshotAnswer(const SnapshotAnswer& answer) {
  return core::Encode<wire::SnapshotAnswer>([&](wire::SnapshotAnswer::Builder root) {
    root.setVersion(wire::SNAPSHOT_VERSION);
    root.setNumber(answer.number);
    root.setCode(static_cast<uint16_t>(answer.status.code()));
    root.setMessage(core::Data(answer.status.message()));
    root.setRowsAbout(answer.rows_about);
    root.setRows(core::Data(core::Compress(answer.rows)));
    root.setRowBytes(static_cast<uint32_t>(answer.rows.size()));
    root.setChecksum(ChecksumOf(answer.rows));
    root.setCount(answer.count);
    root.setIsLast(answer.is_last);
    FillFiles(answer, root);
  });
}

Result<SnapshotAnswer> DecodeSnapshotAnswer(std::string_view bytes) {
  SnapshotAnswer answer;
  const Status decoded =
      core::Decode<wire::SnapshotAnswer>(bytes, [&](wire::SnapshotAnswer::Reader root) -> Status {
        RETURN_IF_ERROR(CheckVersion(root.getVersion()));
        answer.number = root.getNumber();
        if (root.getCode() != 0) {
          const auto code = core::CodeFromNumber(root.getCode());
          answer.status = Status(code.value_or(core::Code::kUnavailable),
                                 std::string(core::View(root.getMessage())));
          return {};
        }
        answer.rows_about = root.getRowsAbout();
        answer.count = root.getCount();
        answer.is_last = root.getIsLast();
        RETURN_IF_ERROR(ReadFiles(root, &answer));
        if (root.getRowBytes() > kSnapshotRowsBytesMax) {
          return Status::TooLarge(kSnapshotRowsBytesMax, "a page of a snapshot is too large");
        }
        ASSIGN_OR_RETURN(answer.rows,
                         core::Decompress(core::View(root.getRows()), root.getRowBytes()));
        if (ChecksumOf(answer.rows) == root.getChecksum()) return {};
        return Status::Corrupt("the rows in a snapshot page differ from those that were sent");
      });
  if (!decoded.ok()) return decoded;
  return answer;
}

}  // namespace homeport::router
