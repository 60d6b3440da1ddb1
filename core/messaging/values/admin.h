// The values of admin commands: the drain or block state of a region, and journal records.
// model/operations.h encodes and stores them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/ids.h"

namespace homeport::core {

enum class RegionOrder : uint8_t {
  kDrain = 1,  // it takes no new users, and those it has are moved away
  kBlock = 2,  // nobody sends clients there, and it serves none
};

struct RegionState {
  Incarnation region;
  RegionOrder order = RegionOrder::kDrain;
  bool on = false;
  uint64_t number = 0;               // of this region's orders of the kind, ascending
  std::string by = {};               // "ann@ops1"
  int64_t at_ms = 0;                 // by the clock of who ordered
  std::vector<Incarnation> to = {};  // drain: the new homes
  Incarnation writer = {};           // the region whose row it is

  // The same order, whoever wrote it down.
  bool SameOrder(const RegionState& other) const;
  // It was given before `other`, which counts.
  bool IsBefore(const RegionState& other) const;
};

enum class JournalState : uint8_t { kRunning = 0, kDone = 1, kStopped = 2, kFailed = 3 };

struct JournalCount {
  std::string name;  // "moved"
  uint64_t count = 0;
  bool operator==(const JournalCount&) const = default;
};
struct JournalRecord {
  uint64_t id = 0;      // random, by who asks: writing it again changes the same record
  uint64_t number = 0;  // what people call it; given at the first writing
  Incarnation writer = {};
  std::string kind = {};     // "drain"
  std::string what = {};     // "sh --to hk,ca"
  std::string by = {};       // "ann@ops1"
  std::string program = {};  // "homeport 0.1.0"
  Incarnation region = {};   // which it was about; 0: none
  int64_t begun_at_ms = 0;
  int64_t changed_at_ms = 0;
  JournalState state = JournalState::kRunning;
  std::vector<JournalCount> counts = {};
  std::vector<std::string> lines = {};
  bool operator==(const JournalRecord&) const = default;
};

struct JournalPlace {
  Incarnation writer;
  uint64_t id = 0;
  bool operator==(const JournalPlace&) const = default;
};

}  // namespace homeport::core
