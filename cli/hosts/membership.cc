#include "cli/hosts/membership.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <utility>

#include "cli/common/versions.h"
#include "cli/local/make_region.h"
#include "coordination/backends/blocking.h"
#include "core/config/membership.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

constexpr std::chrono::seconds kRowTimeout{3};
constexpr int kRowWriteTries = 10;
constexpr std::string_view kFormatKey = "format";
constexpr const char* kPublishedName = "the published membership";
constexpr size_t kNumberedNameMax = 16;

// One row of the coordination store.
class StoreRow {
 public:
  StoreRow(const ClusterConfig& config, std::string_view key) : key_(key) {
    auto client = coordination::OpenCoordination(context_, config);
    opened_ = client.status();
    if (client.ok()) store_.emplace(std::move(client).value());
  }

  // A missing row has an empty value.
  Result<coordination::Row> Read(int tries = 3) {
    if (!store_) return opened_;
    ASSIGN_OR_RETURN(const auto found, store_->Read(coordination::Get{key_}, kRowTimeout, tries));
    return found.rows.empty() ? coordination::Row() : found.rows.front();
  }

  // `edit` must be idempotent, because it also runs again after a write of unknown outcome.
  Status Change(const std::function<Result<std::string>(const std::string&)>& edit) {
    for (int tries = 0; tries < kRowWriteTries; ++tries) {
      ASSIGN_OR_RETURN(const coordination::Row row, Read());
      ASSIGN_OR_RETURN(const std::string value, edit(row.value));
      if (value == row.value) return {};
      const auto written = store_->AskFor<coordination::Compared>(
          coordination::CompareAndSet{coordination::NewToken(),
                                      {{key_, row.revision, coordination::Write{value, {}}}}},
          kRowTimeout);
      if (written.ok() ? written->done : !core::IsNotNow(written.status().code())) {
        return written.status();
      }
    }
    return Status::Unavailable("the coordination store did not accept the row " + key_);
  }

 private:
  const std::string key_;
  core::Context context_;
  Status opened_;
  std::optional<coordination::BlockingStore> store_;
};

int NumberIn(const std::string& text) {
  int number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

}  // namespace

Result<bool> MergePublishedMembership(ClusterConfig* config, int tries) {
  ASSIGN_OR_RETURN(const coordination::Row row,
                   StoreRow(*config, core::kMembershipKey).Read(tries));
  if (row.value.empty()) return false;
  return core::MergeMembership(row.value, kPublishedName, config);
}

Result<bool> PullMembership(ClusterConfig* config, int tries) {
  RETURN_IF_ERROR(MergePublishedMembership(config, tries).status());
  // On a host, `config` also has what its nodes have learned, and the file does not.
  ASSIGN_OR_RETURN(const std::string text, core::ReadTextFile(config->file, core::kConfigBytesMax));
  ASSIGN_OR_RETURN(const ClusterConfig written, core::ParseClusterConfig(text, config->file));
  if (core::FormatMembership(written) == core::FormatMembership(*config)) return false;
  RETURN_IF_ERROR(WriteRegions(*config));
  Say(fmt::format("{} now has the regions that the cluster has published", config->file));
  return true;
}

Status PublishMembership(ClusterConfig config) {
  RETURN_IF_ERROR(CheckFinalized(config, "changing the regions without a restart"));
  RETURN_IF_ERROR(
      FinalizeFormat(config, kMembershipFormat));  // Other operators lack the file that says so.
  return StoreRow(config, core::kMembershipKey)
      .Change([&](const std::string& published) -> Result<std::string> {
        if (!published.empty()) {
          RETURN_IF_ERROR(core::MergeMembership(published, kPublishedName, &config).status());
        }
        return core::FormatMembership(config);
      });
}

Result<int> FinalizedFormatOf(const ClusterConfig& config) {
  const Result<std::string> created_with = core::ReadFile(config.PathOf(kFormatFile));
  if (config.messaging.format >= core::kChatFormat) return kFormatVersion;
  const int first = created_with.ok() ? NumberIn(*created_with) : 0;
  if (first >= kFormatVersion || config.coordination.kind == core::CoordinationKind::kNone)
    return first;
  ASSIGN_OR_RETURN(const coordination::Row row, StoreRow(config, kFormatKey).Read());
  return std::max(first, NumberIn(row.value));
}

Status FinalizeFormat(const ClusterConfig& config, int format) {
  return StoreRow(config, kFormatKey).Change([&](const std::string& before) -> Result<std::string> {
    return std::to_string(std::max(NumberIn(before), format));
  });
}

Status CheckFinalized(const ClusterConfig& config, const std::string& what) {
  ASSIGN_OR_RETURN(const int format, FinalizedFormatOf(config));
  if (format >= kMembershipFormat) return {};
  return Status::Refused(fmt::format(
      "{} needs format {}, which an older version could not read after a rollback; run `homeport "
      "upgrade finalize` first",
      what, kMembershipFormat));
}

std::string NumberedName(const ClusterConfig& config, const std::string& region,
                         core::Incarnation number) {
  for (std::string end = fmt::format("-{}", number.value());; end += 'x') {
    std::string name =
        region.substr(0, kNumberedNameMax - std::min(end.size(), kNumberedNameMax)) + end;
    const auto has_it = [&](const core::RegionConfig* one) {
      return one->name == name || (one->DirectoryName() == name && one->incarnation != number);
    };
    if (std::ranges::none_of(config.AllIncarnations(), has_it)) return name;
  }
}

}  // namespace homeport::cli
