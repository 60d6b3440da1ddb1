#include "core/messaging/failover/gap_members.h"

#include <vector>

#include "core/messaging/entries/draft.h"
#include "core/messaging/entries/entry_bytes.h"
#include "core/messaging/failover/tail_entry.h"
#include "core/messaging/failover/tail_members.h"
#include "core/messaging/model/keys.h"

namespace homeport::core {
namespace {

bool IsMark(StreamId stream, std::string_view payload) {
  bool is_mark = false;
  const Status read = DecodeEntry(payload, [&](wire::Entry::Reader entry) {
    const auto positions = entry.getReconciled();
    is_mark = positions.size() == 1 && positions[0].getStream() == stream.value();
    return Status();
  });
  return read.ok() && is_mark;
}

// 0: not known.
WallMs JoinedOrLeftAt(const TailRow& member) {
  if (!member.deleted) return WallMs(DecodeMember(member.value).value_or(0));
  const bool is_dated = member.value.size() == sizeof(uint64_t);
  return WallMs(is_dated ? static_cast<int64_t>(DecodeNumber(member.value)) : 0);
}

// Of a group that is restated, as its owner's row and then its account: the key of the former.
// Empty: these rows are no such thing, or the group is younger than the gap.
std::string OwnerKeyIn(const std::vector<TailRow>& rows, ShardId shard, WallMs gap_end) {
  for (size_t i = 1; i < rows.size(); ++i) {
    if (TableOf(rows[i].key) != Table::kAccount) continue;
    const auto group = DecodeAccount(rows[i].value);
    if (!group.has_value() || WallMs(group->created_at_ms) > gap_end) continue;
    if (rows[i - 1].key == MemberKey(shard, group->uin, group->owner)) return rows[i - 1].key;
  }
  return {};
}

}  // namespace

std::string EncodeMembersMark(StreamId stream, WallMs now) {
  Draft mark(now);
  mark.Reconciled(stream, Seq(0));
  return mark.Encode();
}

std::optional<std::string> GapMembers::Pick(std::string_view payload) {
  if (payload.empty()) return std::string();  // a writer's Open
  const Result<TailEntry> entry = ReadTailEntry(stream_, 0, payload);
  if (!entry.ok() || IsMark(stream_, payload)) return std::nullopt;
  if (!gap_end_.has_value()) gap_end_ = entry->written_at;
  Draft picked(entry->written_at);
  PreviewMembers(*entry, stream_.shard(), &picked);
  for (const auto& [group, news] : entry->news) {
    const std::string owner = OwnerKeyIn(news.rows, stream_.shard(), *gap_end_);
    for (size_t at = 0; at < news.rows.size(); ++at) {
      const TailRow& row = news.rows[at];
      const Table table = TableOf(row.key);
      const bool tells_owner = !owner.empty() && (table == Table::kAccount || row.key == owner);
      const bool is_of_gap = table == Table::kMember && JoinedOrLeftAt(row) <= *gap_end_;
      if (!tells_owner && !is_of_gap) continue;
      if (table == Table::kMember) {
        picked.Put(MemberHistoryKey(stream_.shard(), group, UserOfMemberKey(row.key)), row.stamp,
                   HistoryInTail(news.rows, at).Encode());
      }
      if (row.deleted) {
        picked.DeleteAgain(row.key, row.stamp, row.value);
      } else {
        picked.Put(row.key, row.stamp, row.value);
      }
    }
  }
  return picked.empty() ? std::string() : picked.Encode();
}

}  // namespace homeport::core
