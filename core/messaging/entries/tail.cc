#include "core/messaging/entries/tail.h"

#include <algorithm>

#include "core/messaging/model/keys.h"
#include "core/messaging/model/row_codec.h"

namespace homeport::core {
namespace {

constexpr uint64_t kRowBytes = 80;
constexpr uint64_t kMessageBytes = 80;

}  // namespace

bool TailNews::HasAccount() const {
  return std::any_of(rows.begin(), rows.end(),
                     [](const TailRow& row) { return TableOf(row.key) == Table::kAccount; });
}

uint64_t TailNews::bytes() const {
  uint64_t bytes = 0;
  for (const TailRow& row : rows) bytes += kRowBytes + row.key.size() + row.value.size();
  for (const Message& message : messages) bytes += kMessageBytes + ContentBytes(message);
  return bytes;
}

TailRow ReadTailRow(wire::Put::Reader from) {
  return {std::string(View(from.getKey())), ReadStamp(from.getStamp()), from.getDeleted(),
          std::string(View(from.getValue()))};
}

void FillTailNews(const TailNews& from, wire::TailNews::Builder to) {
  to.setTakeover(from.takeover);
  to.setWrittenAtMs(from.written_at.count());
  auto rows = to.initRows(static_cast<unsigned>(from.rows.size()));
  for (unsigned i = 0; i < rows.size(); ++i) {
    rows[i].setKey(Data(from.rows[i].key));
    FillStamp(from.rows[i].stamp, rows[i].initStamp());
    rows[i].setDeleted(from.rows[i].deleted);
    rows[i].setValue(Data(from.rows[i].value));
  }
  auto messages = to.initMessages(static_cast<unsigned>(from.messages.size()));
  for (unsigned i = 0; i < messages.size(); ++i) FillMessage(from.messages[i], messages[i]);
}

TailNews ReadTailNews(wire::TailNews::Reader from) {
  TailNews news;
  news.takeover = from.getTakeover();
  news.written_at = WallMs(from.getWrittenAtMs());
  for (const auto row : from.getRows()) news.rows.push_back(ReadTailRow(row));
  for (const auto message : from.getMessages()) news.messages.push_back(ReadMessage(message));
  return news;
}

}  // namespace homeport::core
