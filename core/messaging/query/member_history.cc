#include "core/messaging/query/member_history.h"

#include <algorithm>

#include "core/messaging/model/chat_rows.h"
#include "core/messaging/model/group_places.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/row_codec.h"

namespace homeport::core {
namespace {

std::optional<MemberHistory> DecodeHistory(std::string_view bytes) {
  return DecodeValue<wire::MemberHistory, MemberHistory>(bytes, [](auto in, MemberHistory* out) {
    out->row = ReadStamp(in.getRow());
    const auto awaited = in.getAwaited();
    out->awaited = {ReadStamp(awaited.getStamp()), awaited.getIsMember(), awaited.getFailover(),
                    awaited.getSinceMs()};
    for (const auto one : in.getChanges()) {
      out->Add({one.getAtUs(), one.getIsMember(), one.getAfterSeq(), one.getIsVoluntary(),
                one.getIsLate(), one.getIsPending(), one.getIsImplied()});
    }
    return Status();
  });
}

int64_t ChangedAtMs(const Row& member) {
  if (!member.deleted) return DecodeMember(member.value).value_or(0);
  return member.value.size() == sizeof(uint64_t) ? static_cast<int64_t>(DecodeNumber(member.value))
                                                 : 0;
}

bool WasMember(const MemberHistory& history, const GroupMoment& at, bool counts_late) {
  bool is_member = false;
  for (const MemberChange& change : history.changes) {
    const bool counts = change.after_seq < at.group_seq || (counts_late && change.is_late);
    if (counts && change.at_us <= at.at_us) is_member = change.is_member;
  }
  return is_member;
}

}  // namespace

GroupMoment MomentOf(const GroupMessage& post) {
  return {post.posted_us != 0 ? post.posted_us
                              : EndOfMs(post.at_ms != 0 ? post.at_ms : post.message.sent_at_ms),
          post.group_seq};
}

MemberHistory MemberHistory::Of(const std::optional<Row>& stored,
                                const std::optional<Row>& member) {
  MemberHistory history =
      stored ? DecodeHistory(stored->value).value_or(MemberHistory()) : MemberHistory();
  if (!member || member->stamp <= history.row) return history;
  history.row = member->stamp;
  // A tombstone does not say when the user had joined.
  if (history.changes.empty() && member->deleted) history.Add({0, true});
  const int64_t earliest = history.changes.empty() ? 1 : history.changes.back().at_us + 1;
  history.Add({.at_us = std::max(earliest, StartOfMs(ChangedAtMs(*member))),
               .is_member = !member->deleted,
               .is_implied = true});
  return history;
}

std::string MemberHistory::Encode() const {
  return core::Encode<wire::MemberHistory>([&](wire::MemberHistory::Builder out) {
    out.setVersion(kRowVersion);
    FillStamp(row, out.initRow());
    if (awaited.failover != 0) {
      auto to = out.initAwaited();
      FillStamp(awaited.stamp, to.initStamp());
      to.setIsMember(awaited.is_member);
      to.setFailover(awaited.failover);
      to.setSinceMs(awaited.since_ms);
    }
    auto list = out.initChanges(changes.size());
    for (unsigned i = 0; i < list.size(); ++i) {
      list[i].setAtUs(changes[i].at_us);
      list[i].setIsMember(changes[i].is_member);
      list[i].setAfterSeq(changes[i].after_seq);
      list[i].setIsVoluntary(changes[i].is_voluntary);
      list[i].setIsLate(changes[i].is_late);
      list[i].setIsPending(changes[i].is_pending);
      list[i].setIsImplied(changes[i].is_implied);
    }
  });
}

void MemberHistory::Add(const MemberChange& change) {
  changes.insert(std::ranges::upper_bound(changes, change.at_us, {}, &MemberChange::at_us), change);
  if (changes.size() > kChangesMax) changes.erase(changes.begin());
}

void MemberHistory::Merge(const MemberHistory& tail, uint32_t failover, uint64_t after_seq,
                          bool has_row) {
  const auto live = std::ranges::find_if(changes, [&](const MemberChange& one) {
    if (one.is_implied) return &one == &changes.back() && row.epoch.takeover >= failover;
    return !one.is_late && TakeoverOfPlace(one.after_seq) >= failover;
  });
  const int64_t until_us = live == changes.end() ? INT64_MAX : live->at_us;
  if (has_row && tail.awaited.stamp > awaited.stamp) awaited = tail.awaited;
  for (const MemberChange& change : tail.changes) {
    if (change.at_us == 0) continue;  // It is only a guess.
    const bool is_pending = !has_row || change.is_pending;
    const auto known = std::ranges::find_if(changes, [&](const MemberChange& one) {
      return one.at_us == change.at_us && one.is_member == change.is_member;
    });
    if (known != changes.end()) {
      known->is_pending &= is_pending;
    } else if (change.at_us < until_us) {
      Add({change.at_us, change.is_member, after_seq, change.is_voluntary, true, is_pending});
    }
  }
}

const MemberChange* MemberHistory::LastUntil(int64_t at_us) const {
  const auto next = std::ranges::upper_bound(changes, at_us, {}, &MemberChange::at_us);
  return next == changes.begin() ? nullptr : &*std::prev(next);
}

bool MemberHistory::IsMemberAt(int64_t at_us) const {
  const MemberChange* last = LastUntil(at_us);
  return last != nullptr && last->is_member;
}

bool MemberHistory::has_pending() const {
  return std::ranges::any_of(changes, &MemberChange::is_pending);
}

bool MemberHistory::IsCertainAt(int64_t at_us) const {
  return std::ranges::none_of(changes, [&](const MemberChange& change) {
    return change.is_implied && change.at_us > at_us;
  });
}

bool MemberHistory::WasSent(const GroupMoment& post) const {
  return WasMember(*this, post, /*counts_late=*/false);
}

bool MemberHistory::Receives(const GroupMoment& post) const {
  return IsCertainAt(post.at_us) && (WasSent(post) || WasMember(*this, post, /*counts_late=*/true));
}

bool MemberHistory::MayHold(const GroupMoment& post) const {
  // The history may have been shortened, or begun by an older version, which kept only one change.
  const bool is_partial =
      changes.size() == kChangesMax ||
      std::ranges::any_of(changes, [](const MemberChange& one) { return one.is_implied; });
  if (is_partial && changes.back().at_us > post.at_us) return true;
  // A successor that did not know of the tail's leave may have delivered the post before it failed.
  if (awaited.failover < TakeoverOfPlace(post.group_seq) &&
      post.at_us <= EndOfMs(awaited.since_ms)) {
    MemberHistory known_then = *this;
    std::erase_if(known_then.changes, [](const MemberChange& one) { return one.is_late; });
    if (known_then.IsMemberAt(post.at_us)) return true;
  }
  return WasSent(post) || std::ranges::any_of(changes, [&](const MemberChange& change) {
           return change.is_late && change.is_member && change.at_us <= post.at_us &&
                  change.after_seq >= post.group_seq;
         });
}

bool MemberHistory::MayRead(const GroupMoment& edit) const {
  return WasSent(edit) || Receives(edit) ||
         std::ranges::any_of(changes, [&](const MemberChange& change) {
           return change.is_member && (change.at_us > edit.at_us ||
                                       (!change.is_late && change.after_seq >= edit.group_seq));
         });
}

// No account has the uin 0, so this cannot be the note of a tail's row.
std::string MemberHistoryKey(ShardId shard, Uin group, Uin user) {
  return TakenKey(shard, group, ContactKey(shard, Uin(), user));
}

std::optional<Uin> UserOfHistoryKey(std::string_view key) {
  if (ReplicatedTableOf(key) != Table::kTaken) return std::nullopt;
  const std::string_view inner = key.substr(kOwnerPrefixBytes);
  if (ReplicatedTableOf(inner) != Table::kContact || OwnerOfKey(inner) != Uin())
    return std::nullopt;
  return PeerOfKey(inner);
}

MemberHistory ReadMemberHistory(const StoreView& store, ShardId shard, Uin group, Uin user) {
  return MemberHistory::Of(ReadRow(store, MemberHistoryKey(shard, group, user)),
                           ReadRow(store, MemberKey(shard, group, user)));
}

}  // namespace homeport::core
