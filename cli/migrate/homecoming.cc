#include "cli/migrate/homecoming.h"

#include <fmt/format.h>

#include <utility>

#include "cli/common/region_orders.h"
#include "cli/common/who_moves.h"
#include "cli/migrate/moving.h"

namespace homeport::cli {

int BringHome(const Globals& globals, router::Client* client, const std::string& verb,
              const core::RegionConfig& region, Homecoming home, double per_second) {
  const std::string command = "region " + verb;
  const auto look = ConnectToLook(globals);
  if (!look.ok()) return PrintError(command, look.status());
  Journal journal(client, verb, region.name, region.incarnation);
  journal.Begin(MovesUsersOf(home.from));
  if (Status second = journal.GiveWay(); !second.ok()) {
    return PrintError(command, second, kAfterTheOther);
  }
  journal.WriteBy(look->client.get());
  MigratorOptions moving;
  moving.per_second = per_second;
  Mover mover(verb, moving, client, &journal);
  mover.Move(std::move(home.moves));
  const Moved moved = mover.End();
  if (globals.format == Format::kJson) {
    PrintJson({{"region", region.name},
               {"moved", moved.counts.moved},
               {"failed", moved.counts.failed},
               {"unarrived", moved.counts.unarrived},
               {"seconds", moved.seconds},
               {"journal", moved.journal}});
  } else {
    PrintLine(fmt::format("{} users, groups and handle partitions are back in {}",
                          FormatCount(moved.counts.moved), region.name));
  }
  if (moved.ok) return kExitOk;
  return PrintError(command, moved.why, "run the same command again to retry the rest");
}

}  // namespace homeport::cli
