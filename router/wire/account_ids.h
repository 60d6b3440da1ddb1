// AccountIds: ids of one region for accounts that are to be created, out of blocks (id_source.h):
// no account waits for an id of its own. Says when the next block is to be asked for.
//
//   if (const auto block = ids.Ask(now, number)) ... ids.Answer(now, first id of the block);
//   const std::optional<core::Uin> uin = ids.Next();
//
// Pure; not thread safe.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "core/messaging/values/commands.h"
#include "core/time.h"
#include "router/wire/id_source.h"

namespace homeport::router {

class AccountIds {
 public:
  explicit AccountIds(uint16_t shards) : shards_(shards) {}

  // nullopt: none is here, ask for a single one.
  std::optional<core::Uin> Next() {
    const std::optional<uint64_t> id = ids_.Next();
    return id ? std::optional(core::Uin(*id)) : std::nullopt;
  }
  // The block to be asked for now, if any; the next one only after Answer(). Each `number` asks
  // another shard, so that their shares are used up together.
  std::optional<core::AllocateIds> Ask(core::Instant now, uint64_t number) {
    if (asked_ > 0) return std::nullopt;
    asked_ = ids_.Wants(now);
    if (asked_ == 0) return std::nullopt;
    return core::AllocateIds{asked_, core::ShardId(static_cast<uint16_t>(number % shards_))};
  }
  // `first`: of the block; nullopt: it was refused.
  void Answer(core::Instant now, std::optional<core::Uin> first) {
    const uint32_t count = std::exchange(asked_, 0);
    if (first) ids_.Add(now, {first->value(), count, shards_});
  }

 private:
  const uint16_t shards_;
  IdSource ids_;
  uint32_t asked_ = 0;  // of the block that is under way
};

}  // namespace homeport::router
