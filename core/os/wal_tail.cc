#include "core/os/wal_tail.h"

#include <boost/crc.hpp>
#include <cstdint>
#include <optional>
#include <string_view>

#include "core/io/files.h"

namespace homeport::core {
namespace {

// A log is a series of blocks of records: checksum (4 bytes), length (2), type (1) and payload. A
// write that does not fit into its block is split into several records.
constexpr size_t kBlockBytes = 32768;
constexpr size_t kHeaderBytes = 7;
constexpr uint8_t kWholeWrite = 1;
constexpr uint8_t kFirstPart = 2;
constexpr uint8_t kLastPart = 4;

struct Record {
  uint8_t type = 0;
  size_t bytes = 0;
};

uint32_t LittleEndian(std::string_view bytes) {
  uint32_t number = 0;
  for (size_t i = bytes.size(); i-- > 0;) number = number << 8 | static_cast<uint8_t>(bytes[i]);
  return number;
}

uint32_t MaskedCrc32c(std::string_view bytes) {
  boost::crc_optimal<32, 0x1EDC6F41, 0xFFFFFFFF, 0xFFFFFFFF, true, true> crc;
  crc.process_bytes(bytes.data(), bytes.size());
  const uint32_t sum = crc.checksum();
  return (sum >> 15 | sum << 17) + 0xa282ead8;
}

std::optional<Record> IntactRecordAt(std::string_view log, size_t at) {
  const std::string_view rest = log.substr(at, kBlockBytes - at % kBlockBytes);
  if (rest.size() < kHeaderBytes) return std::nullopt;
  const Record record{static_cast<uint8_t>(rest[6]),
                      kHeaderBytes + LittleEndian(rest.substr(4, 2))};
  if (record.type < kWholeWrite || record.type > kLastPart || record.bytes > rest.size() ||
      MaskedCrc32c(rest.substr(6, record.bytes - 6)) != LittleEndian(rest.substr(0, 4))) {
    return std::nullopt;
  }
  return record;
}

size_t EndOfIntactRecords(std::string_view log) {
  size_t at = 0;
  while (at < log.size()) {
    const size_t left_in_block = kBlockBytes - at % kBlockBytes;
    if (left_in_block < kHeaderBytes) {
      at += left_in_block;
    } else if (const auto record = IntactRecordAt(log, at)) {
      at += record->bytes;
    } else {
      break;
    }
  }
  return at;
}

bool AnyWriteBegins(std::string_view log, size_t from) {
  for (size_t at = from; at < log.size(); ++at) {
    const auto record = IntactRecordAt(log, at);
    if (record && (record->type == kWholeWrite || record->type == kFirstPart)) return true;
  }
  return false;
}

}  // namespace

bool OnlyLastWriteIsTorn(const std::string& dir) {
  const auto names = ListDirectory(dir);
  if (!names.ok()) return false;
  bool is_torn = false;
  for (const std::string& name : *names) {
    if (!name.ends_with(".log")) continue;
    const Result<std::string> log = ReadFile(std::string(dir).append("/").append(name));
    if (!log.ok()) return false;
    const size_t from = is_torn ? 0 : EndOfIntactRecords(*log);
    if (AnyWriteBegins(*log, from)) return false;
    is_torn = is_torn || from < log->size();
  }
  return is_torn;
}

}  // namespace homeport::core
