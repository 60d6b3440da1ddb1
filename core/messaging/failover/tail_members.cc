#include "core/messaging/failover/tail_members.h"

#include "core/messaging/model/keys.h"

namespace homeport::core {

MemberHistory HistoryInTail(const std::vector<TailRow>& rows, size_t at) {
  const auto row = [&](size_t i) { return Row{rows[i].stamp, rows[i].deleted, rows[i].value}; };
  const bool has_history =
      at > 0 && UserOfHistoryKey(rows[at - 1].key) == UserOfMemberKey(rows[at].key);
  return MemberHistory::Of(has_history ? std::optional(row(at - 1)) : std::nullopt, row(at));
}

void PreviewMembers(const TailEntry& entry, ShardId shard, Draft* preview) {
  for (const auto& [group, news] : entry.news) {
    for (size_t at = 0; at < news.rows.size(); ++at) {
      const std::string& key = news.rows[at].key;
      if (TableOf(key) != Table::kMember) continue;
      preview->Put(MemberHistoryKey(shard, group, UserOfMemberKey(key)), {},
                   HistoryInTail(news.rows, at).Encode());
    }
  }
}

std::string PreviewMembers(StreamId stream, std::string_view payload) {
  if (payload.empty()) return "";
  const Result<TailEntry> entry = ReadTailEntry(stream, 0, payload);
  if (!entry.ok()) return "";  // The second pass reports it.
  Draft preview(entry->written_at);
  PreviewMembers(*entry, stream.shard(), &preview);
  return preview.empty() ? "" : preview.Encode();
}

bool IsPreview(const TailRow& row) {
  return row.stamp == Stamp() && UserOfHistoryKey(row.key);
}

}  // namespace homeport::core
