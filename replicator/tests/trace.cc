#include "replicator/tests/trace.h"

#include <fmt/format.h>

#include <array>
#include <cstdlib>
#include <set>
#include <string>
#include <tuple>

#include "core/format.h"
#include "core/messaging/entries/entry_bytes.h"
#include "core/messaging/entries/intents.h"
#include "core/messaging/entries/tail.h"
#include "core/messaging/failover/conflicts.h"
#include "core/messaging/model/handles.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/query/records.h"
#include "core/text.h"

namespace homeport::replicator {
namespace {

using core::FormatPlace;
using core::Table;

bool IsTracing() {
  static const bool is_tracing = std::getenv("HOMEPORT_TRACE") != nullptr;
  return is_tracing;
}

double SecondsOf(core::Instant now) {
  return std::chrono::duration<double>(now.time_since_epoch()).count();
}

std::string TextOfHandles(const core::OwnedHandles& owned) {
  std::string text = fmt::format("ended_through={}", owned.ended_through);
  for (const core::OwnedHandle& one : owned.handles) {
    text += fmt::format(" [{} claim={} at={} lost_to={}]", one.name, one.claim, FormatPlace(one.at),
                        one.lost_to);
  }
  return text;
}

std::string TextOfValue(const core::TailRow& row) {
  if (row.deleted) return "deleted";
  switch (core::TableOf(row.key)) {
    case Table::kAccount: {
      const auto account = core::DecodeAccount(row.value).value_or(core::AccountInfo());
      return fmt::format("home={} adopted={}", account.home, account.adopted);
    }
    case Table::kRecord:
      return core::DecodeRecord(row.value).value_or(core::Record()).value;
    case Table::kConflict: {
      const auto conflict = core::DecodeConflict(row.value).value_or(core::Conflict());
      return fmt::format("failover={} of={}", conflict.takeover, FormatPlace(conflict.stamp));
    }
    case Table::kTaken: {
      const auto taken = core::DecodeTaken(row.value).value_or(core::Taken()).last;
      return fmt::format("failover={} of={} as={}", taken.takeover, FormatPlace(taken.stamp),
                         FormatPlace(taken.as));
    }
    case Table::kHandle: {
      const auto handle = core::DecodeHandle(row.value).value_or(core::Handle());
      return fmt::format("{} {} owner={} claim={} others={}", core::NameOfHandleKey(row.key),
                         core::StateName(handle.state), handle.owner, handle.claim,
                         handle.others.size());
    }
    case Table::kOwnedHandles:
      return TextOfHandles(core::DecodeOwnedHandles(row.value).value_or(core::OwnedHandles()));
    case Table::kRemembered: {
      const auto sent = core::DecodeRemembered(row.value).value_or(core::Remembered());
      return fmt::format("key={} message={}", core::ClientMessageOfRememberedKey(row.key),
                         sent.message);
    }
    default:
      return "";
  }
}

std::string TextOfRow(const core::TailRow& row) {
  const Table table = core::TableOf(row.key);
  const bool has_owner = table != Table::kName && table != Table::kJournal &&
                         table != Table::kRegionState && table != Table::kKept &&
                         table != Table::kParked;
  return fmt::format("{} {} @{} {}", core::TableName(table),
                     has_owner ? core::OwnerOfKey(row.key) : core::Uin(), FormatPlace(row.stamp),
                     TextOfValue(row));
}

void PrintIntent(const std::string& prefix, core::wire::Intent::Reader reader) {
  core::Intent intent;
  if (!core::ReadIntent(reader, &intent) || reader.getTargets().size() == 0) return;
  const core::Target target = core::ReadTarget(reader.getTargets()[0]);
  const std::string to = fmt::format("{} to {} in {}:", prefix, target.users.at(0),
                                     reader.getTargets()[0].getIncarnation());
  if (intent.kind == core::IntentKind::kHandle) {
    constexpr std::array kTellings = {"confirm", "free", "ask", "lost"};
    const core::HandleNews& news = intent.handle;
    fmt::print("{} {} {} owner={} claim={} asked={} released={}\n", to,
               kTellings.at(static_cast<size_t>(news.telling)), news.name, news.owner, news.claim,
               news.asked, news.released);
  } else if (intent.kind == core::IntentKind::kTail) {
    for (const core::TailRow& row : intent.tail.rows) {
      fmt::print("{} tail of failover {}: {}\n", to, intent.tail.takeover, TextOfRow(row));
    }
  } else if (intent.message.id != core::MessageId()) {
    fmt::print("{} from {} key={} message={}\n", to, intent.message.sender,
               intent.message.client_message, intent.message.id);
  }
}

void PrintEntry(const std::string& prefix, std::string_view payload) {
  const core::Status decoded = core::DecodeEntry(payload, [&](core::wire::Entry::Reader entry) {
    for (const auto effect : entry.getEffects()) {
      if (!effect.isPut()) continue;
      fmt::print("{} put {}\n", prefix, TextOfRow(core::ReadTailRow(effect.getPut())));
    }
    for (const auto intent : entry.getIntents()) PrintIntent(prefix, intent);
    return core::Status();
  });
  if (!decoded.ok()) fmt::print("{} {}\n", prefix, decoded.message());
}

}  // namespace

void TraceAppend(core::Instant now, const quorum_queue::Append& append) {
  if (!IsTracing()) return;
  static std::set<std::tuple<core::StreamId, core::WriterEpoch, core::Seq>> printed;
  std::string_view rest = append.run.body.view();
  core::Seq seq = append.run.first;
  for (const uint32_t size : append.run.sizes) {
    if (size > 0 && printed.emplace(append.stream, append.epoch, seq).second) {
      PrintEntry(fmt::format("{:.3f} {}#{}", SecondsOf(now), append.stream, seq),
                 rest.substr(0, size));
    }
    rest.remove_prefix(size);
    ++seq;
  }
}

void TraceRetry(core::Instant now, size_t region, const core::Status& why) {
  if (!IsTracing()) return;
  fmt::print("{:.3f} retry after {}: {}\n",
             std::chrono::duration<double>(now.time_since_epoch()).count(), region + 1,
             why.ToString());
}

void TraceTakeover(core::Instant now, const core::Takeover& takeover) {
  if (!IsTracing()) return;
  fmt::print("{:.3f} failover {}: successor {}, cuts", SecondsOf(now), takeover.number,
             takeover.heir);
  for (const core::Cut& cut : takeover.cuts) fmt::print(" {}#{}", cut.stream, cut.last);
  fmt::print("\n");
}

}  // namespace homeport::replicator
