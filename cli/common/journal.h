// Journal: a command's record of what it does, kept by the cluster
// (docs/internals/admin_commands.md).
//
// The record is written when the command begins, now and then while it works, and when it ends. If
// no region takes it that is said, and the command goes on.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/common/cluster.h"
#include "core/messaging/model/operations.h"
#include "core/time.h"

namespace homeport::cli {

using JournalCounts = std::vector<core::JournalCount>;

// What to try after GiveWay.
inline constexpr const char* kAfterTheOther =
    "run this command again when the other one has finished (see `homeport history`); a command "
    "that crashed counts as finished after 15 s";

class Journal {
 public:
  // `client` outlives it. `region`: which it is about; 0: none. `id`: of a record that another
  // command began; 0: a new one.
  Journal(router::Client* client, std::string kind, std::string what, core::Incarnation region = {},
          uint64_t id = 0);
  // Writes the record for the first time. `lines`: what there is to know from the beginning on.
  void Begin(std::vector<std::string> lines = {});
  // At most every few seconds.
  void Tell(const JournalCounts& counts);
  void End(core::JournalState state, const JournalCounts& counts,
           const std::vector<std::string>& lines = {});
  // kRefused, and the record has ended, when another command that does the same began before this
  // one (who_moves.h): says by whom, and since when.
  Status GiveWay();
  // What it writes from now on goes by this client, which outlives it: with a short time-out no
  // region that falls silent holds up the command.
  void WriteBy(router::Client* client) { client_ = client; }
  // By which others write of the same.
  uint64_t id() const { return record_.id; }
  // What people call it; 0: no region took it.
  uint64_t number() const { return record_.number; }

 private:
  void Write();

  router::Client* client_;
  core::JournalRecord record_;
  std::string at_;  // the region that took it
  core::Instant tell_at_;
};

// As the first region that answers knows it; empty: none does. `troubled` is asked last.
std::vector<core::JournalRecord> LoadJournal(router::Client& client, const std::string& troubled);
// What of `kind` somebody began about `region` and has not ended.
std::optional<core::JournalRecord> FindRunning(router::Client& client, std::string_view kind,
                                               const core::RegionConfig& region);
// "by ann@ops1 since 2026-01-31T12:00:00.000Z"
std::string ByWhom(const core::JournalRecord& record);

// "ann@ops1": who runs this command, and where.
std::string WhoAsks();

}  // namespace homeport::cli
