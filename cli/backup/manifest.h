// A manifest describes one backup. It is written last, so a backup without one does not exist.
// docs/reference/formats.md has the format.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cli/common/cluster.h"
#include "daemon/bootstrap/snapshot_wire.h"

namespace homeport::cli {

struct BackupFile {
  router::StoreFile file;
  std::string checksum;  // Of its whole content. It is also the name of the object that holds it.
};

struct Manifest {
  std::string id;
  std::string cluster;
  int64_t taken_ms = 0;
  std::string source;  // The process whose row store was copied.
  core::Incarnation incarnation;
  std::string config;      // cluster.toml without its secrets.
  std::string token_keys;  // The public keys of an outside issuer, if they are in a file.
  std::map<std::string, std::string> coordination;  // The rows that belong to no lease.
  std::vector<BackupFile> files;
  std::map<core::StreamId, core::Seq> positions;
  uint32_t failovers = 0;
  uint64_t written_bytes = 0;  // What this backup added to the directory.
  // What it may lack of the writes that were acknowledged before it began.
  uint64_t missing_entries = 0;
  std::vector<std::string> unreachable;

  uint64_t Bytes() const;
};

// Returns XXH3-128 as 32 hex digits.
std::string ChecksumOf(std::string_view bytes);
std::string EncodeManifest(const Manifest& manifest);
// Returns kCorrupt, naming `file`, unless the text is exactly what EncodeManifest wrote.
Result<Manifest> DecodeManifest(std::string_view text, const std::string& file);

}  // namespace homeport::cli
