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
        }
        return Status::BadRequest("the snapshot request is of an unknown kind");
      });
  if (!decoded.ok()) return decoded;
  return ask;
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
