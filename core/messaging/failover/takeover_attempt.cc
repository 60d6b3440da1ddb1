#include "core/messaging/failover/takeover_attempt.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/check.h"
#include "core/codec.h"
#include "core/config/config.h"
#include "core/messaging/model/rows.h"

namespace homeport::core {
namespace {

void Fill(const TakeoverAttempt& attempt, wire::TakeoverAttempt::Builder out) {
  out.setVersion(kRowVersion);
  out.setId(attempt.id);
  out.setHeir(attempt.heir.value());
  out.setFilling(attempt.filling);
  auto dead = out.initDead(static_cast<unsigned>(attempt.dead.size()));
  for (unsigned i = 0; i < dead.size(); ++i) dead.set(i, attempt.dead[i].value());
  auto cuts = out.initCuts(static_cast<unsigned>(attempt.cuts.size()));
  for (unsigned i = 0; i < cuts.size(); ++i) {
    cuts[i].setStream(attempt.cuts[i].stream.value());
    cuts[i].setSeq(attempt.cuts[i].last.value());
  }
}

Result<TakeoverAttempt> Read(wire::TakeoverAttempt::Reader in) {
  if (in.getVersion() != kRowVersion) return Status::BadRequest("unknown row version");
  const auto dead = in.getDead();
  const auto cuts = in.getCuts();
  if (dead.size() > kRegionsMax || cuts.size() > kRegionsMax * kShardsMax) {
    return Status::Corrupt("failover attempt with more regions than a cluster can have");
  }
  TakeoverAttempt attempt{in.getId(), {}, Incarnation(in.getHeir()), in.getFilling(), {}};
  for (const uint16_t one : dead) attempt.dead.emplace_back(one);
  for (const auto cut : cuts) {
    attempt.cuts.push_back({StreamId::FromValue(cut.getStream()), Seq(cut.getSeq())});
  }
  const bool ascend =
      std::is_sorted(attempt.dead.begin(), attempt.dead.end()) &&
      std::is_sorted(attempt.cuts.begin(), attempt.cuts.end(),
                     [](const Cut& a, const Cut& b) { return a.stream < b.stream; });
  if (!ascend) return Status::Corrupt("failover attempt with its parts out of order");
  return attempt;
}

}  // namespace

bool TakeoverAttempt::Kills(Incarnation region) const {
  return std::binary_search(dead.begin(), dead.end(), region);
}

std::vector<Cut> HighestOf(const std::vector<std::vector<Cut>>& answers) {
  std::map<StreamId, Seq> highest;
  for (const std::vector<Cut>& answer : answers) {
    for (const Cut& position : answer) {
      Seq& last = highest[position.stream];
      last = std::max(last, position.last);
    }
  }
  std::vector<Cut> cuts;
  for (const auto& [stream, last] : highest) cuts.push_back({stream, last});
  return cuts;
}

Takeover TakeoverOf(const TakeoverAttempt& attempt, const Takeovers& committed) {
  CHECK(attempt.filling, "only what has its cuts is committed", attempt.id);
  return {committed.count() + 1, attempt.dead, attempt.heir, attempt.cuts};
}

std::string EncodeTakeoverAttempt(const TakeoverAttempt& attempt) {
  return Encode<wire::TakeoverAttempt>(
      [&](wire::TakeoverAttempt::Builder out) { Fill(attempt, out); });
}

std::optional<TakeoverAttempt> DecodeTakeoverAttempt(std::string_view bytes) {
  TakeoverAttempt attempt;
  const Status status = Decode<wire::TakeoverAttempt>(bytes, [&](auto in) -> Status {
    ASSIGN_OR_RETURN(attempt, Read(in));
    return {};
  });
  if (!status.ok()) return std::nullopt;
  return attempt;
}

std::string EncodeTakeoverState(const TakeoverState& state) {
  return Encode<wire::TakeoverState>([&](wire::TakeoverState::Builder out) {
    out.setVersion(kRowVersion);
    auto committed = out.initCommitted(state.committed.count());
    for (unsigned i = 0; i < committed.size(); ++i) {
      FillTakeover(state.committed.all()[i], committed[i]);
    }
    if (state.attempt.has_value()) Fill(*state.attempt, out.initAttempt());
  });
}

std::optional<TakeoverState> DecodeTakeoverState(std::string_view bytes) {
  TakeoverState state;
  const Status status = Decode<wire::TakeoverState>(bytes, [&](auto in) -> Status {
    if (in.getVersion() != kRowVersion) return Status::BadRequest("unknown row version");
    for (const auto one : in.getCommitted()) {
      ASSIGN_OR_RETURN(Takeover takeover, ReadTakeover(one));
      RETURN_IF_ERROR(state.committed.Learn(std::move(takeover)));
    }
    if (!in.hasAttempt()) return {};
    ASSIGN_OR_RETURN(state.attempt, Read(in.getAttempt()));
    return {};
  });
  if (!status.ok()) return std::nullopt;
  return state;
}

}  // namespace homeport::core
