#include "core/messaging/model/takeover_codec.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "core/config/config.h"
#include "core/messaging/model/rows.h"

namespace homeport::core {

void FillTakeover(const Takeover& takeover, wire::Takeover::Builder builder) {
  builder.setNumber(takeover.number);
  builder.setHeir(takeover.heir.value());
  auto dead = builder.initDead(static_cast<unsigned>(takeover.dead.size()));
  for (unsigned i = 0; i < dead.size(); ++i) dead.set(i, takeover.dead[i].value());
  auto cuts = builder.initCuts(static_cast<unsigned>(takeover.cuts.size()));
  for (unsigned i = 0; i < cuts.size(); ++i) {
    cuts[i].setStream(takeover.cuts[i].stream.value());
    cuts[i].setSeq(takeover.cuts[i].last.value());
  }
}

Result<Takeover> ReadTakeover(wire::Takeover::Reader reader) {
  const auto dead = reader.getDead();
  const auto cuts = reader.getCuts();
  if (dead.size() > kRegionsMax || cuts.size() > kRegionsMax * kShardsMax) {
    return Status::Corrupt("failover with more regions than a cluster can have");
  }
  Takeover takeover;
  takeover.number = reader.getNumber();
  takeover.heir = Incarnation(reader.getHeir());
  for (const uint16_t one : dead) takeover.dead.emplace_back(one);
  for (const auto cut : cuts) {
    takeover.cuts.push_back({StreamId::FromValue(cut.getStream()), Seq(cut.getSeq())});
  }
  const bool ascend =
      std::is_sorted(takeover.dead.begin(), takeover.dead.end()) &&
      std::is_sorted(takeover.cuts.begin(), takeover.cuts.end(),
                     [](const Cut& a, const Cut& b) { return a.stream < b.stream; });
  if (!ascend) return Status::Corrupt("failover with its parts out of order");
  return takeover;
}

std::string EncodeTakeovers(const Takeovers& takeovers) {
  return Encode<wire::Takeovers>([&](wire::Takeovers::Builder out) {
    out.setVersion(kRowVersion);
    auto all = out.initAll(takeovers.count());
    for (unsigned i = 0; i < all.size(); ++i) FillTakeover(takeovers.all()[i], all[i]);
  });
}

std::optional<Takeovers> DecodeTakeovers(std::string_view bytes) {
  Takeovers takeovers;
  const Status status = Decode<wire::Takeovers>(bytes, [&](wire::Takeovers::Reader in) -> Status {
    if (in.getVersion() != kRowVersion) return Status::BadRequest("unknown row version");
    for (const auto one : in.getAll()) {
      ASSIGN_OR_RETURN(Takeover takeover, ReadTakeover(one));
      RETURN_IF_ERROR(takeovers.Learn(std::move(takeover)));
    }
    return {};
  });
  if (!status.ok()) return std::nullopt;
  return takeovers;
}

}  // namespace homeport::core
