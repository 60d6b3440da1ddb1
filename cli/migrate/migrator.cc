#include "cli/migrate/migrator.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

#include "core/io/clock.h"

namespace homeport::cli {
namespace {

constexpr core::Duration kTurn = std::chrono::milliseconds(20);
constexpr size_t kFailuresKept = 5;
// Who is asked together shares the entries of the logs, and their syncs: one by one, 240 users a
// second took a third of what the region they move to can do; docs/reference/performance.md.
constexpr double kSecondsTogether = 0.1;

}  // namespace

MigratorPort PortOf(router::Client* client) {
  return {[client](const core::MoveHome& move, router::Client::ChangedCallback callback) {
            client->ChangeAsync(move, std::move(callback));
          },
          [client](core::Duration wait) { client->Poll(wait); }};
}

Migrator::Migrator(MigratorOptions options, MigratorPort port, std::vector<core::MoveHome> moves)
    : options_(options),
      port_(std::move(port)),
      moves_(std::move(moves)),
      begun_(core::SteadyNow()) {}

bool Migrator::MayAsk(core::Instant now) const {
  if (!why_stopped_.empty() || counts_.asked >= moves_.size()) return false;
  // Who has left and is not heard of keeps his place.
  if (counts_.asked - done() + counts_.unarrived >= options_.in_flight_max) return false;
  if (options_.per_second <= 0) return true;
  const double seconds = std::chrono::duration<double>(now - begun_).count();
  const double together = std::max(1.0, options_.per_second * kSecondsTogether);
  const double groups = std::floor(seconds * options_.per_second / together) + 1;
  return static_cast<double>(counts_.asked) < groups * together;
}

void Migrator::Run(const std::function<bool()>& on_turn) {
  begun_ = core::SteadyNow();
  std::optional<core::Instant> give_up_at;
  bool goes_on = true;
  while (done() < (goes_on ? moves_.size() : counts_.asked)) {
    while (goes_on && MayAsk(core::SteadyNow())) Ask(moves_[counts_.asked++]);
    port_.poll(kTurn);
    if (!on_turn() && !give_up_at) give_up_at = core::SteadyNow() + options_.ended_wait;
    goes_on = goes_on && !give_up_at && why_stopped_.empty();
    if (give_up_at && core::SteadyNow() >= *give_up_at) return GiveUpWaiting();
  }
}

void Migrator::GiveUpWaiting() {
  const uint64_t left = counts_.asked - done();
  if (left == 0) return;
  waits_.reset();
  counts_.failed += left;
  failures_.push_back(
      fmt::format("{} accounts whose home did not respond in time; they may still move", left));
}

void Migrator::Ask(const core::MoveHome& move) {
  port_.ask(move, [this, waits = std::weak_ptr(waits_), move](const core::Result<bool>& changed) {
    if (waits.expired()) return;
    if (!changed.ok()) return Failed(move, changed.status());
    refused_in_a_row_ = 0;
    if (*changed) return Confirm(move);
    ++counts_.there_already;
  });
}

// Its new home answers once it serves: there is nothing left to do.
void Migrator::Confirm(const core::MoveHome& move) {
  port_.ask(move, [this, waits = std::weak_ptr(waits_), move](const core::Result<bool>& changed) {
    if (waits.expired()) return;
    if (!changed.ok()) return Unarrived(move, changed.status());
    ++counts_.moved;
  });
}

void Migrator::Failed(const core::MoveHome& move, const core::Status& why) {
  ++counts_.failed;
  Note(move, why);
  if (why.code() != core::Code::kRefused) return;
  if (++refused_in_a_row_ >= options_.refused_max) {
    why_stopped_ = fmt::format("{} moves in a row were refused", refused_in_a_row_);
  }
}

void Migrator::Unarrived(const core::MoveHome& move, const core::Status& why) {
  ++counts_.unarrived;
  Note(move, why);
  if (counts_.unarrived >= options_.unarrived_max) {
    why_stopped_ = fmt::format(
        "{} accounts have left their old home, but their new home has not confirmed that it serves "
        "them; they will be served once it does",
        counts_.unarrived);
  }
}

void Migrator::Note(const core::MoveHome& move, const core::Status& why) {
  if (first_failure_.ok()) first_failure_ = why;
  if (failures_.size() < kFailuresKept) {
    failures_.push_back(fmt::format("{}: {}", move.subject.value(), why.ToString()));
  }
}

}  // namespace homeport::cli
