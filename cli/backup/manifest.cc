#include "cli/backup/manifest.h"

#include <fmt/format.h>
#include <xxhash.h>

#include <utility>

#include "daemon/bootstrap/snapshot_files.h"

namespace homeport::cli {
namespace {

constexpr int kManifestVersion = 1;
constexpr size_t kChecksumDigits = 32;

// The checksum covers the bytes between these, so no JSON is parsed before it is checked.
constexpr std::string_view kManifestHead = R"({"checksum":")";
constexpr std::string_view kManifestMiddle = R"(","backup":)";
constexpr std::string_view kManifestEnd = "}\n";

Manifest ManifestFrom(const Json& json) {
  Manifest manifest;
  manifest.id = json.at("id");
  manifest.cluster = json.at("cluster");
  manifest.taken_ms = json.at("taken_ms");
  manifest.source = json.at("source");
  manifest.incarnation = core::Incarnation(json.at("incarnation").get<uint16_t>());
  manifest.config = json.at("config");
  manifest.token_keys = core::FromBase64(json.at("token_keys").get<std::string>()).value_or("");
  for (const auto& row : json.at("coordination").items()) {
    manifest.coordination[row.key()] =
        core::FromBase64(row.value().get<std::string>()).value_or("");
  }
  for (const Json& file : json.at("files")) {
    manifest.files.push_back(
        {{file.at("name"), file.at("size"), file.at("end_hash")}, file.at("checksum")});
  }
  for (const Json& position : json.at("positions")) {
    const core::StreamId stream(core::Incarnation(position.at(0).get<uint16_t>()),
                                core::ShardId(position.at(1).get<uint16_t>()));
    manifest.positions[stream] = core::Seq(position.at(2).get<uint64_t>());
  }
  manifest.failovers = json.at("failovers");
  manifest.written_bytes = json.at("written_bytes");
  manifest.missing_entries = json.at("missing_entries");
  manifest.unreachable = json.at("unreachable").get<std::vector<std::string>>();
  return manifest;
}

}  // namespace

uint64_t Manifest::Bytes() const {
  uint64_t bytes = 0;
  for (const BackupFile& one : files) bytes += one.file.size;
  return bytes;
}

std::string ChecksumOf(std::string_view bytes) {
  const XXH128_hash_t hash = XXH3_128bits(bytes.data(), bytes.size());
  return fmt::format("{:016x}{:016x}", hash.high64, hash.low64);
}

std::string EncodeManifest(const Manifest& manifest) {
  Json json = {{"version", kManifestVersion},
               {"id", manifest.id},
               {"cluster", manifest.cluster},
               {"taken_ms", manifest.taken_ms},
               {"source", manifest.source},
               {"incarnation", manifest.incarnation.value()},
               {"failovers", manifest.failovers},
               {"written_bytes", manifest.written_bytes},
               {"missing_entries", manifest.missing_entries},
               {"unreachable", manifest.unreachable},
               {"config", manifest.config},
               {"token_keys", Base64(manifest.token_keys)},
               {"coordination", Json::object()},
               {"files", Json::array()},
               {"positions", Json::array()}};
  for (const auto& [key, value] : manifest.coordination) json["coordination"][key] = Base64(value);
  for (const auto& [file, checksum] : manifest.files) {
    json["files"].push_back({{"name", file.name},
                             {"size", file.size},
                             {"end_hash", file.end_hash},
                             {"checksum", checksum}});
  }
  for (const auto& [stream, seq] : manifest.positions) {
    json["positions"].push_back(
        Json::array({stream.incarnation().value(), stream.shard().value(), seq.value()}));
  }
  const std::string body = core::ToText(json);
  return fmt::format("{}{}{}{}{}", kManifestHead, ChecksumOf(body), kManifestMiddle, body,
                     kManifestEnd);
}

Result<Manifest> DecodeManifest(std::string_view text, const std::string& file) {
  const Status damaged = Status::Corrupt(file + " is damaged or incomplete");
  const size_t body_at = kManifestHead.size() + kChecksumDigits + kManifestMiddle.size();
  if (text.size() < body_at + kManifestEnd.size() || !text.ends_with(kManifestEnd)) return damaged;
  const std::string_view body = text.substr(body_at, text.size() - body_at - kManifestEnd.size());
  if (!text.starts_with(fmt::format("{}{}{}", kManifestHead, ChecksumOf(body), kManifestMiddle))) {
    return damaged;
  }
  try {
    const Json json = Json::parse(body);
    if (json.at("version") != kManifestVersion) {
      return Status::BadRequest(file + " was written by a newer version of Homeport");
    }
    Manifest manifest = ManifestFrom(json);
    for (const BackupFile& one : manifest.files) {
      const bool is_checksum =
          one.checksum.size() == kChecksumDigits &&
          one.checksum.find_first_not_of("0123456789abcdef") == std::string::npos;
      if (!is_checksum || !router::IsStoreFileName(one.file.name)) return damaged;
    }
    return manifest;
  } catch (const Json::exception&) {
    return damaged;
  }
}

}  // namespace homeport::cli
