#include "cli/common/journal.h"

#include <fmt/format.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <utility>

#include "cli/common/who_moves.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/messaging/model/operations.h"
#include "core/version.h"

namespace homeport::cli {
namespace {

constexpr core::Duration kTellEvery = std::chrono::seconds(5);
// A region that does not take it must not hold up the command.
constexpr core::Duration kTellAgainAfter = std::chrono::minutes(2);

// So that the record is taken whatever an error says.
std::string Cut(std::string text) {
  if (text.size() > core::kJournalWhatMax) text.resize(core::kJournalWhatMax);
  return text;
}

}  // namespace

std::vector<core::JournalRecord> LoadJournal(router::Client& client, const std::string& troubled) {
  std::vector<std::string> regions;
  for (const router::GatewayAddress& one : client.regions()) regions.push_back(one.region);
  std::stable_partition(regions.begin(), regions.end(),
                        [&](const std::string& region) { return region != troubled; });
  for (const std::string& region : regions) {
    auto records = client.JournalOf(region);
    if (records.ok()) return core::MergeJournal(std::move(records).value());
  }
  return {};
}

std::optional<core::JournalRecord> FindRunning(router::Client& client, std::string_view kind,
                                               const core::RegionConfig& region) {
  for (core::JournalRecord& record : LoadJournal(client, region.name)) {
    const bool is_it = record.kind == kind && record.region == region.incarnation;
    if (is_it && record.state == core::JournalState::kRunning) return std::move(record);
  }
  return std::nullopt;
}

std::string ByWhom(const core::JournalRecord& record) {
  return fmt::format("by {} since {}", Printable(record.by), FormatTime(record.begun_at_ms));
}

std::string WhoAsks() {
  std::array<char, 256> host{};
  if (::gethostname(host.data(), host.size() - 1) != 0) host[0] = '?';
  const passwd* user = ::getpwuid(::geteuid());
  std::string who = fmt::format("{}@{}", user != nullptr ? user->pw_name : "?", host.data());
  if (who.size() > core::kLabelBytesMax) who.resize(core::kLabelBytesMax);
  return who;
}

Journal::Journal(router::Client* client, std::string kind, std::string what,
                 core::Incarnation region, uint64_t id)
    : client_(client) {
  record_.id = id != 0 ? id : core::RandomBits() | 1;
  record_.kind = std::move(kind);
  record_.what = Cut(std::move(what));
  record_.by = WhoAsks();
  record_.program = fmt::format("homeport {}", core::kVersion);
  record_.region = region;
}

void Journal::Begin(std::vector<std::string> lines) {
  record_.lines = std::move(lines);
  Write();
}

void Journal::Tell(const JournalCounts& counts) {
  if (at_.empty() || core::SteadyNow() < tell_at_) return;
  record_.counts = counts;
  Write();
}

void Journal::End(core::JournalState state, const JournalCounts& counts,
                  const std::vector<std::string>& lines) {
  record_.state = state;
  record_.counts = counts;
  for (const std::string& line : lines) {
    if (record_.lines.size() < core::kJournalLinesMax) record_.lines.push_back(Cut(line));
  }
  Write();
}

Status Journal::GiveWay() {
  if (at_.empty()) return {};
  const auto records = client_->JournalOf(at_);
  if (!records.ok()) return {};
  const std::optional<Rival> first = FindRival(*records, record_.id);
  if (!first) return {};
  Status refused =
      Status::Refused(fmt::format("{} {}: {} {}", first->what_is_done, ByWhom(first->record),
                                  first->record.kind, Printable(first->record.what)));
  End(core::JournalState::kFailed, {}, {refused.message()});
  return refused;
}

// Where it was written before, if that region still takes it: elsewhere it becomes a record of its
// own, which `homeport history` shows as one with the first.
void Journal::Write() {
  std::vector<std::string> regions;
  for (const router::GatewayAddress& region : client_->regions()) regions.push_back(region.region);
  std::stable_partition(regions.begin(), regions.end(),
                        [&](const std::string& region) { return region == at_; });
  Status failed;
  for (const std::string& region : regions) {
    const Result<uint64_t> number = client_->WriteJournal(region, record_);
    if (number.ok()) {
      at_ = region;
      record_.number = *number;
      tell_at_ = core::SteadyNow() + kTellEvery;
      return;
    }
    failed = number.status();
  }
  tell_at_ = core::SteadyNow() + kTellAgainAfter;
  Say("the journal was not written: " + failed.ToString());
}

}  // namespace homeport::cli
