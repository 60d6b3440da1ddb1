#include "core/store/scan_cache.h"

#include "core/check.h"

namespace homeport::core {
namespace {

constexpr size_t kKeptBytes = 600;  // of a range beside its keys and values, about

}  // namespace

void ScanCache::Scan(const StoreView& store, std::string_view owner, std::string_view first,
                     std::string_view end, const Visit& visit) {
  CHECK(!end.empty(), "only ranges with an end are kept");
  const auto known = ranges_.find(owner);
  if (known != ranges_.end() && known->second->first <= first && end <= known->second->end) {
    const std::shared_ptr<const Range> range = known->second;  // `visit` may replace it
    for (const auto& [key, value] : range->rows) {
      if (key >= first && (key >= end || !visit(key, value))) return;
    }
    return;
  }
  Range range{std::string(first), std::string(end), {}};
  size_t bytes = 0;
  bool is_short = true;
  bool is_wanted = true;
  store.Scan(first, end, [&](std::string_view key, std::string_view value) {
    bytes += key.size() + value.size();
    is_short = is_short && range.rows.size() < kRowsMax && bytes <= kRangeBytesMax;
    if (is_short) range.rows.emplace_back(key, value);
    is_wanted = is_wanted && visit(key, value);
    return is_wanted || is_short;
  });
  if (!is_short) return;
  if (bytes_ >= bytes_max_) Clear();
  bytes_ += bytes + kKeptBytes;
  ranges_.insert_or_assign(std::string(owner), std::make_shared<const Range>(std::move(range)));
}

void ScanCache::Clear() {
  ranges_.clear();
  bytes_ = 0;
}

}  // namespace homeport::core
