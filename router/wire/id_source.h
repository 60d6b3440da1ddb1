// IdSource: ids out of blocks that a region gave out, as many a second as the caller wants: the
// next block is asked for while the current one lasts.
//
//   if (const uint32_t count = ids.Wants(now)) ids.Add(now, *client->AllocateIds("sh", count));
//   const std::optional<uint64_t> id = ids.Next();
//
// A block is made to last about ten minutes at the rate seen. What is not used at the end is lost;
// no id is ever given twice. Pure; not thread safe. docs/internals/names.md.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "core/messaging/values/commands.h"
#include "core/time.h"
#include "router/wire/views.h"

namespace homeport::router {

class IdSource {
 public:
  // nullopt: none is left.
  std::optional<uint64_t> Next() {
    if (used_ == current_.count) {
      if (!next_.has_value()) return std::nullopt;
      current_ = *next_;
      next_.reset();
      used_ = 0;
    }
    ++given_;
    return current_.first + used_++ * current_.step;
  }
  // How many to ask for now; 0: enough are here.
  uint32_t Wants(core::Instant now) const {
    if (next_.has_value() || uint64_t{used_} * 2 < current_.count) return 0;
    if (!added_at_.has_value()) return kFewest;
    const auto ms =
        std::chrono::duration_cast<std::chrono::milliseconds>(now - *added_at_).count() + 1;
    const uint64_t lasting = (given_ - given_before_) * kLastsMs / static_cast<uint64_t>(ms);
    return static_cast<uint32_t>(std::clamp<uint64_t>(lasting, kFewest, core::kIdsMax));
  }
  // REQUIRES: Wants() said so.
  void Add(core::Instant now, const IdBlock& block) {
    next_ = block;
    added_at_ = now;
    given_before_ = given_;
  }

 private:
  static constexpr uint32_t kFewest = 100;
  static constexpr uint64_t kLastsMs = 10 * 60 * 1000;

  IdBlock current_;
  uint32_t used_ = 0;  // of current_
  std::optional<IdBlock> next_;
  uint64_t given_ = 0;
  std::optional<core::Instant> added_at_;  // the last block
  uint64_t given_before_ = 0;              // before it came
};

}  // namespace homeport::router
