// Draft: what one stream entry is going to hold, gathered in order, then encoded once.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/arena.h"
#include "core/ids.h"
#include "core/messaging/entries/entry.h"
#include "core/messaging/entries/erasure.h"
#include "core/messaging/entries/intents.h"
#include "core/messaging/model/rows.h"
#include "core/time.h"

namespace homeport::core {

class Draft {
 public:
  explicit Draft(WallMs now) : now_(now) {}

  WallMs now() const { return now_; }
  void Put(std::string_view key, const Stamp& stamp, std::string_view value);
  void Delete(std::string_view key, const Stamp& stamp);
  // As it was deleted before: `value` is what Delete gave it then.
  void DeleteAgain(std::string_view key, const Stamp& stamp, std::string_view value);
  // users[i] gets `item` at version versions[i] of `epoch`. REQUIRES: as many versions as users.
  void Fanout(std::string item, MastershipEpoch epoch, std::vector<Uin> users,
              std::vector<uint64_t> versions);
  // The user's inbox items after `from`, up to and including `through`, are removed.
  void TrimInbox(Uin user, const Stamp& from, const Stamp& through);
  // Likewise the group's messages, by their places.
  void TrimGroup(Uin group, uint64_t from, uint64_t through);
  void AddIntent(Intent intent, std::vector<Target> targets);
  // A lower cursor than before changes nothing.
  void Consumed(Incarnation role, StreamId source, const Cursor& cursor);
  void RaiseIdsThrough(uint64_t ids_through);
  // The stream of a dead region is read up to here.
  void Reconciled(StreamId tail, Seq seq);
  void SetReport(Report report);
  void Erase(ErasedRange range);

  // Until this is called, Note and NoteAfter do nothing.
  void RecordFeed() { records_feed_ = true; }
  // Adds an event to the change feed.
  void Note(FeedNote note);
  // The events of this entry, and of all later ones, follow that entry of another stream.
  void NoteAfter(const Position& entry);
  bool has_notes() const { return !feed_.notes.empty(); }

  bool empty() const { return bytes_ == 0; }
  // Estimate of the encoded size, a little too high; 0 when empty.
  uint64_t bytes() const;
  std::string Encode() const;

 private:
  static constexpr size_t kFirstBytes = 4 << 10;

  struct Row {
    std::string_view key;
    Stamp stamp;
    bool deleted = false;
    std::string_view value;
  };
  struct Copies {
    std::string item;
    MastershipEpoch epoch;
    std::vector<Uin> users;
    std::vector<uint64_t> versions;
  };
  struct Trim {
    Uin user;
    Stamp from;
    Stamp through;
    bool of_group = false;
  };
  struct Addressed {
    Intent intent;
    std::vector<Target> targets;
  };
  void AddRow(Row row);

  WallMs now_;
  Arena memory_{kFirstBytes};  // of the rows' keys and values
  std::vector<Row> rows_;
  std::vector<Copies> copies_;
  std::vector<Trim> trims_;
  std::vector<ErasedRange> erased_;
  bool records_feed_ = false;
  FeedRow feed_{now_.count(), {}, {}};
  std::deque<Addressed> intents_;  // large: not moved when more come
  std::map<std::pair<Incarnation, StreamId>, Cursor> consumed_;
  std::map<StreamId, Seq> reconciled_;
  uint64_t ids_through_ = 0;
  std::optional<Report> report_;
  uint64_t bytes_ = 0;
};

}  // namespace homeport::core
