// WhoMoves: of commands that move users or resolve conflicts, as the journal has them: which one
// came first, so that the other operator is told by whom and since when.
// docs/internals/admin_commands.md, "Journal".
//
// Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/messaging/model/operations.h"

namespace homeport::cli {

// A command that lives writes every 5 s.
inline constexpr int64_t kSilentMsMax = 15'000;
// The kind of a record, whose arguments begin with the conflict.
inline constexpr const char* kResolveKind = "conflict resolve";

// The line by which a record says whose users its command moves, so that others find it; none when
// there are no regions. `regions`: by name.
std::vector<std::string> MovesUsersOf(const std::vector<std::string>& regions);

struct Rival {
  core::JournalRecord record;
  std::string what_is_done;  // by both: "users of sh are moved", "conflict 0123 is resolved"
};
// Of those that are under way, another one than `own` that began before it and moves users out of
// the same region, or the same user by name, or resolves the same conflict. The same command again
// is none: it goes on with what the first one left. Nor is one that died, once the same command has
// ended since.
std::optional<Rival> FindRival(const std::vector<core::JournalRecord>& records, uint64_t own);

// By which the user `name` may be on the way to the region `to`: the last one that sent it by name
// and did not see it arrive, or sends others there now; nullopt: nobody knows.
std::optional<core::JournalRecord> FindMoverOf(const std::vector<core::JournalRecord>& records,
                                               const std::string& name, const std::string& to,
                                               int64_t now_ms);

// Which resolved a conflict that is gone: the last one that says so, else the last one that began
// to and did not tell how it ended; nullopt: nobody knows. `own`: not this one.
std::optional<core::JournalRecord> FindResolver(const std::vector<core::JournalRecord>& records,
                                                const std::string& conflict, uint64_t own = 0);

// Of a command that moves users and has not ended: it has not written for so long that it must have
// died.
bool FellSilent(const core::JournalRecord& record, int64_t now_ms);

}  // namespace homeport::cli
