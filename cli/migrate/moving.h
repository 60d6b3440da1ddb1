// Moving: what the commands that move users share: rates, shares, and a Mover that shows progress,
// heeds Ctrl-C and keeps the journal.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "cli/common/journal.h"
#include "cli/migrate/migrator.h"
#include "core/flags/flags.h"
#include "core/io/clock.h"

namespace homeport::cli {

// --rate of a command that moves users; what `rate` has is the default.
void AddRate(flags::App* verb, std::string* rate);
// "200/s" or "200"; "" and "0": 0, as fast as it goes.
Result<double> ParseRate(const std::string& text);
// In [0, 1), and nothing to do with shards: the same users every time, and those of a smaller share
// are among those of a larger one.
double ShareOf(core::Uin uin);

// What came of it.
struct Moved {
  MigratorCounts counts;
  double seconds = 0;
  uint64_t journal = 0;  // number of its record
  bool ok = false;
  Status why;  // else
};

class Mover {
 public:
  // `client` and `journal` outlive it. Begins to count the time.
  Mover(std::string what, MigratorOptions options, router::Client* client, Journal* journal);

  // `why` is asked often, and ends it by a sentence.
  void EndWhen(std::function<std::string()> why) { end_when_ = std::move(why); }
  // False: it was interrupted or ended, or had to stop; nothing more is to be moved.
  bool Move(std::vector<core::MoveHome> moves);
  // Asks again for up to `patience` while the answer is "not now"; but not once it was interrupted
  // or ended. What it asks is to end soon.
  template <class Ask>
  auto AskPatiently(core::Duration patience, Ask ask) {
    const core::Instant until = core::SteadyNow() + patience;
    auto answer = ask();
    while (!answer.ok() && core::IsNotNow(answer.status().code()) && core::SteadyNow() < until &&
           GoesOn()) {
      answer = ask();
    }
    return answer;
  }
  // Whatever failed has gone well since.
  void AllDone();
  // Says what went wrong, and ends the record. `missing`: why not all was done, although nothing
  // failed.
  Moved End(const std::string& missing = "");
  const MigratorCounts& counts() const { return counts_; }
  // What EndWhen's function said; empty: nothing.
  const std::string& why_ended() const { return why_ended_; }

 private:
  bool GoesOn();

  const std::string what_;
  const MigratorOptions options_;
  router::Client& client_;
  Journal& journal_;
  const core::Instant begun_;
  MigratorCounts counts_;  // of all runs
  std::vector<std::string> failures_;
  std::string why_stopped_;
  std::function<std::string()> end_when_ = [] { return std::string(); };
  std::string why_ended_;
  Status first_failure_;
};

}  // namespace homeport::cli
