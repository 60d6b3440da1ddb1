#include "core/messaging/failover/conflicts.h"

#include <xxhash.h>

#include <utility>

#include "core/messaging/model/keys.h"
#include "core/messaging/model/row_codec.h"

namespace homeport::core {

namespace {

template <class Builder>
void FillNote(const TakenNote& note, Builder out) {
  out.setTakeover(note.takeover);
  FillStamp(note.stamp, out.initStamp());
  FillStamp(note.as, out.initAs());
}

template <class Reader>
TakenNote ReadNote(Reader in) {
  return {in.getTakeover(), ReadStamp(in.getStamp()), ReadStamp(in.getAs())};
}

}  // namespace

std::optional<TakenNote> Taken::Of(uint32_t takeover) const {
  if (last.takeover == takeover) return last;
  for (const TakenNote& note : others) {
    if (note.takeover == takeover) return note;
  }
  return std::nullopt;
}

void Taken::Add(const TakenNote& note) {
  others.push_back(std::exchange(last, note));
  std::erase_if(others, [&](const TakenNote& other) { return other.takeover == note.takeover; });
}

std::string EncodeTaken(const Taken& taken) {
  return Encode<wire::Taken>([&](wire::Taken::Builder out) {
    out.setVersion(kRowVersion);
    FillNote(taken.last, out);
    if (taken.others.empty()) return;
    auto others = out.initOthers(static_cast<unsigned>(taken.others.size()));
    for (unsigned i = 0; i < others.size(); ++i) FillNote(taken.others[i], others[i]);
  });
}

std::optional<Taken> DecodeTaken(std::string_view bytes) {
  return DecodeValue<wire::Taken, Taken>(bytes, [](auto in, Taken* out) -> Status {
    out->last = ReadNote(in);
    for (const auto other : in.getOthers()) out->others.push_back(ReadNote(other));
    return {};
  });
}

std::vector<ListedConflict> ListConflicts(const StoreView& store, uint16_t shards,
                                          ConflictPlace after, std::optional<ConflictPlace>* next) {
  std::vector<ListedConflict> conflicts;
  next->reset();
  uint64_t bytes = 0;
  for (ShardId shard = after.shard; shard.value() < shards && !next->has_value(); ++shard) {
    const std::string prefix = TablePrefix(shard, Table::kConflict);
    const bool goes_on = shard == after.shard && after.key.starts_with(prefix);
    std::string last = goes_on ? after.key : std::string();
    store.Scan(
        goes_on ? after.key + '\0' : prefix, PrefixEnd(prefix),
        [&](std::string_view key, std::string_view value) {
          if (conflicts.size() >= kConflictPageMax || bytes >= kConflictPageBytesMax) {
            *next = {shard, last};
            return false;
          }
          last = key;
          const std::optional<Row> row = DecodeRow(value);
          if (!row.has_value() || row->deleted) return true;
          auto old = DecodeConflict(row->value);
          if (!old.has_value()) return true;
          std::string of(RowOfConflictKey(key));
          std::optional<Row> now = ReadRow(store, of);
          bytes += old->value.size() + (now.has_value() ? now->value.size() : 0);
          conflicts.push_back({OwnerOfKey(key), std::move(of), std::move(*old), std::move(now)});
          return true;
        });
  }
  return conflicts;
}

uint64_t ConflictNumber(const ListedConflict& conflict) {
  return XXH3_64bits_withSeed(conflict.row.data(), conflict.row.size(), conflict.old.takeover);
}

}  // namespace homeport::core
