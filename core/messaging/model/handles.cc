#include "core/messaging/model/handles.h"

#include <xxhash.h>

#include <algorithm>

#include "core/check.h"
#include "core/config/config.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/row_codec.h"

namespace homeport::core {

Uin HandlePartition(uint16_t number, const HandleOptions& options) {
  CHECK(number < kHandlePartitionsMax && options.born_in > 0, "there is such a partition", number);
  const auto birth = static_cast<uint16_t>(1 + number % options.born_in);
  return Uin(MakeId(Incarnation(birth), kIdCountersEnd + number));
}

Uin PartitionOfHandle(std::string_view folded, const HandleOptions& options) {
  CHECK(options.partitions > 0, "a cluster has partitions of names");
  const uint64_t hash = XXH3_64bits(folded.data(), folded.size());
  return HandlePartition(static_cast<uint16_t>(hash % options.partitions), options);
}

bool IsHandlePartition(Uin uin) {
  return IdCounter(uin.value()) >= kIdCountersEnd;
}

uint16_t NumberOfPartition(Uin partition) {
  CHECK(IsHandlePartition(partition), "only partitions have numbers", partition);
  return static_cast<uint16_t>(IdCounter(partition.value()) - kIdCountersEnd);
}

std::string_view StateName(HandleState state) {
  switch (state) {
    case HandleState::kFree:
      return "free";
    case HandleState::kReserved:
      return "reserved";
    case HandleState::kOwned:
      return "owned";
    case HandleState::kHeld:
      return "held";
  }
  return "unknown";
}

std::string EncodeHandle(const Handle& handle) {
  return Encode<wire::Handle>([&](wire::Handle::Builder out) {
    out.setVersion(kRowVersion);
    out.setState(static_cast<uint8_t>(handle.state));
    out.setOwner(handle.owner.value());
    out.setClaim(handle.claim);
    out.setSpelled(Data(handle.spelled));
    out.setSinceMs(handle.since_ms);
    out.setUntilMs(handle.until_ms);
    out.setHeir(handle.heir.value());
    out.setAsks(handle.asks);
    out.setAskedAtMs(handle.asked_at_ms);
    out.setTakeover(handle.takeover);
    if (handle.others.empty()) return;
    auto others = out.initOthers(static_cast<unsigned>(handle.others.size()));
    for (unsigned i = 0; i < others.size(); ++i) {
      others[i].setOwner(handle.others[i].owner.value());
      others[i].setClaim(handle.others[i].claim);
    }
  });
}

std::optional<Handle> DecodeHandle(std::string_view bytes) {
  return DecodeValue<wire::Handle, Handle>(bytes, [](auto in, Handle* out) -> Status {
    if (in.getState() > static_cast<uint8_t>(HandleState::kHeld)) {
      return Status::BadRequest("unknown state of a handle");
    }
    *out = {static_cast<HandleState>(in.getState()),
            Uin(in.getOwner()),
            in.getClaim(),
            std::string(View(in.getSpelled())),
            in.getSinceMs(),
            in.getUntilMs(),
            Uin(in.getHeir()),
            in.getAsks(),
            in.getAskedAtMs(),
            in.getTakeover()};
    for (const auto one : in.getOthers()) {
      out->others.push_back({Uin(one.getOwner()), one.getClaim()});
    }
    return {};
  });
}

std::string EncodeOwnedHandles(const OwnedHandles& owned) {
  return Encode<wire::OwnedHandles>([&](wire::OwnedHandles::Builder out) {
    out.setVersion(kRowVersion);
    out.setEndedThrough(owned.ended_through);
    auto handles = out.initHandles(static_cast<unsigned>(owned.handles.size()));
    for (unsigned i = 0; i < handles.size(); ++i) {
      const OwnedHandle& one = owned.handles[i];
      handles[i].setName(Data(one.name));
      handles[i].setSpelled(Data(one.spelled));
      handles[i].setClaim(one.claim);
      handles[i].setSinceMs(one.since_ms);
      handles[i].setLostTo(one.lost_to.value());
      handles[i].setTakeover(one.takeover);
      FillStamp(one.at, handles[i].initAt());
    }
  });
}

std::optional<OwnedHandles> DecodeOwnedHandles(std::string_view bytes) {
  return DecodeValue<wire::OwnedHandles, OwnedHandles>(
      bytes, [](auto in, OwnedHandles* out) -> Status {
        out->ended_through = in.getEndedThrough();
        for (const auto one : in.getHandles()) {
          out->handles.push_back({std::string(View(one.getName())),
                                  std::string(View(one.getSpelled())), one.getClaim(),
                                  one.getSinceMs(), Uin(one.getLostTo()), one.getTakeover(),
                                  ReadStamp(one.getAt())});
        }
        return {};
      });
}

void FillHandleNews(const HandleNews& from, wire::HandleNews::Builder to) {
  to.setTelling(static_cast<uint8_t>(from.telling));
  to.setName(Data(from.name));
  to.setClaim(from.claim);
  to.setOwner(from.owner.value());
  if (!from.spelled.empty()) to.setSpelled(Data(from.spelled));
  to.setAsked(from.asked);
  to.setReleased(from.released);
  to.setHeir(from.heir.value());
}

HandleNews ReadHandleNews(wire::HandleNews::Reader from) {
  return {static_cast<HandleTelling>(from.getTelling()),
          std::string(View(from.getName())),
          from.getClaim(),
          Uin(from.getOwner()),
          std::string(View(from.getSpelled())),
          from.getAsked(),
          from.getReleased(),
          Uin(from.getHeir())};
}

std::optional<Handle> FindHandle(const StoreView& store, uint16_t shards,
                                 const HandleOptions& options, std::string_view folded) {
  const Uin partition = PartitionOfHandle(folded, options);
  const auto bytes = ReadLive(store, HandleKey(ShardOf(partition, shards), partition, folded));
  std::optional<Handle> handle = bytes.has_value() ? DecodeHandle(*bytes) : std::nullopt;
  if (!handle.has_value() || handle->state != HandleState::kReserved) return handle;
  const OwnedHandles owned = HandlesOf(store, shards, handle->owner);
  if (owned.Has(folded)) {
    handle->state = HandleState::kOwned;
    handle->since_ms = owned.Find(folded)->since_ms;
  }
  return handle;
}

OwnedHandles HandlesOf(const StoreView& store, uint16_t shards, Uin owner) {
  const auto bytes = ReadLive(store, OwnedHandlesKey(ShardOf(owner, shards), owner));
  if (!bytes.has_value()) return {};
  return DecodeOwnedHandles(*bytes).value_or(OwnedHandles());
}

}  // namespace homeport::core
