// NameSpec: what a unique name is, if everything happened one after the other. With IsLinearizable
// it says whether what people were told of a name could have come of it (docs/internals/names.md).
#pragma once

#include <cstdint>
#include <optional>

#include "core/ids.h"
#include "core/tests/messaging/linearizable.h"

namespace homeport::core {

enum class NameAct { kClaim, kRelease, kLook };

struct NameOperation {
  uint64_t called_at = 0;
  uint64_t answered_at = kNoAnswer;
  NameAct act = NameAct::kClaim;
  Uin user;              // who asks
  bool changed = false;  // release: it had the name; claim: it has it now
  Uin owner;             // look: who has it; claim, when somebody else does: who
  Uin heir = {};         // release: for whom the name is held back; 0: for who had it
};

struct NameState {
  Uin owner;
  Uin before;  // who had it last
  Uin heir;    // who may have it next, if names are held back
  auto operator<=>(const NameState&) const = default;
};

class NameSpec {
 public:
  // `held_back`: for ever, else not at all.
  explicit NameSpec(bool held_back) : held_back_(held_back) {}

  std::optional<NameState> operator()(const NameState& now, const NameOperation& done) const {
    switch (done.act) {
      case NameAct::kClaim: {
        if (!done.changed) {
          const bool is_told = now.owner != Uin()
                                   ? done.owner == now.owner
                                   : done.owner == now.before || done.owner == now.heir;
          return is_told ? std::optional(now) : std::nullopt;
        }
        if (now.owner != Uin() && now.owner != done.user) return std::nullopt;
        const bool held = held_back_ && now.owner == Uin() && now.before != Uin();
        if (held && now.heir != done.user) return std::nullopt;
        return NameState{done.user, Uin(), Uin()};
      }
      case NameAct::kRelease:
        if ((now.owner == done.user) != done.changed) return std::nullopt;
        if (!done.changed) return now;
        return NameState{Uin(), done.user, done.heir != Uin() ? done.heir : done.user};
      case NameAct::kLook:
        return now.owner == done.owner ? std::optional(now) : std::nullopt;
    }
    return std::nullopt;
  }

 private:
  bool held_back_;
};

}  // namespace homeport::core
