// Snapshot wire: what a region that begins and the one that lends it a snapshot say to one another,
// as plain structs, and their bytes (snapshot.capnp).
//
// Decoding takes any bytes. Pure; thread safe.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/ids.h"
#include "core/status.h"

namespace homeport::router {

// First of the two frames of a question; a client's request is one.
inline constexpr std::string_view kSnapshotFrame = "snapshot";
inline constexpr uint64_t kSnapshotPageBytes = 1 << 20;
// One row may be larger than a page.
inline constexpr uint64_t kSnapshotRowsBytesMax = 64 << 20;

struct MakeSnapshot {};
struct SnapshotRowsAfter {
  std::string key;
};
struct SnapshotTaken {};
// A backup copies the snapshot's files instead of its rows. This request also creates the snapshot.
struct SnapshotFiles {
  uint16_t shards = 0;
};
// Requests up to kSnapshotPageBytes of one file.
struct SnapshotBytes {
  std::string name;
  uint64_t offset = 0;
};
struct StoreFile {
  std::string name;
  uint64_t size = 0;
  // A table file ends with an id of its own, so this tells it from any other of the same name.
  uint64_t end_hash = 0;
};
struct SnapshotAsk {
  uint64_t number = 0;
  uint64_t snapshot = 0;
  std::variant<MakeSnapshot, SnapshotRowsAfter, SnapshotTaken, SnapshotFiles, SnapshotBytes> what;
  bool is_for_node = false;  // A node of the same region asks. `snapshot` is the id of its copy.
};
struct SnapshotAnswer {
  uint64_t number = 0;
  core::Status status;  // kRefused: there is no such snapshot any more
  uint64_t rows_about = 0;
  std::string rows;  // as core/messaging/region_snapshot.h has them
  uint64_t count = 0;
  bool is_last = false;
  std::string bytes = {};
  std::vector<StoreFile> files = {};
  std::map<core::StreamId, core::Seq> positions = {};  // How far each stream is applied.
  uint32_t failovers = 0;
};

std::string EncodeSnapshotAsk(const SnapshotAsk& ask);
core::Result<SnapshotAsk> DecodeSnapshotAsk(std::string_view bytes);
// Returns whether the bytes are a request that creates a snapshot.
bool CreatesSnapshot(std::string_view bytes);
std::string EncodeSnapshotAnswer(const SnapshotAnswer& answer);
// kCorrupt when the rows are not those that were sent.
core::Result<SnapshotAnswer> DecodeSnapshotAnswer(std::string_view bytes);

}  // namespace homeport::router
