// Strangers: who is written to, and is not known here. Only the region that must know can tell
// whether there is anybody: it is asked once for all who write to the same one, and what is for him
// waits for its word.
//
//   Hold --> held --(OnWord)--------> given back, in the order in which it came
//             +----(no word in time)-> given back, too: he counts as somebody, since he may be
//
// What was said is remembered for a while. Pure; not thread safe.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/aging_map.h"
#include "core/ids.h"
#include "core/time.h"
#include "router/wire/wire.h"

namespace homeport::router {

struct StrangersOptions {
  size_t held_max = 1000;
  size_t held_of_sender_max = 100;
  size_t remembered_max = 20000;
  core::Duration word_within = std::chrono::seconds(1);
  // An account may be created, or a region be back, a moment later.
  core::Duration remembered_for = std::chrono::seconds(5);
};

class Strangers {
 public:
  using Held = std::function<void()>;

  explicit Strangers(StrangersOptions options) : options_(options) {}

  // True: there is nobody by this id. nullopt: nothing was heard lately.
  std::optional<bool> IsNobody(core::Instant now, core::Uin uin);

  bool full() const { return held_ >= options_.held_max; }
  // A word about him is wanted. True: his region is to be asked, as nobody has asked yet.
  bool Expect(core::Instant now, core::Uin uin);
  // Until the word has come, or is late. `sender`: whose next ones are to wait as well; Uin():
  // nobody's. REQUIRES: !full() and !HasMany(sender)
  void Hold(core::Instant now, core::Uin uin, core::Uin sender, Held held);
  // For whom something of this sender waits; then all that he sends is to wait behind it.
  std::optional<core::Uin> WaitsFor(core::Uin sender) const;
  bool HasMany(core::Uin sender) const;
  std::vector<Held> OnWord(core::Instant now, core::Uin uin, bool is_nobody);
  std::vector<Held> TakeExpired(core::Instant now);
  std::optional<core::Instant> NextDeadline() const;

 private:
  struct Word {
    bool is_nobody = false;
    core::Instant until;
  };
  struct Asked {
    core::Instant deadline;
    std::vector<Held> held;
    std::vector<core::Uin> senders;
  };

  const StrangersOptions options_;
  std::map<core::Uin, Asked> asked_;
  std::set<std::pair<core::Instant, core::Uin>> by_deadline_;
  struct Sender {
    core::Uin waits_for;
    size_t held = 0;
  };
  std::map<core::Uin, Sender> senders_;
  size_t held_ = 0;
  core::AgingMap<core::Uin, Word> words_;
};

// Whether a region says that there is nobody, when it is asked by a ShowRequest. Of an error it is
// not known.
bool SaysNobody(const ResponseBody& shown);

}  // namespace homeport::router
