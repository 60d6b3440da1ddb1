// ScanCache: short ranges of a store that were scanned to their end, for scans of the same range or
// of a part of it. A device that follows its inbox has the same few rows read five times for each
// message, and a database seeks in each of its files for each scan.
//
// Part of buffered_store.h. Not thread safe.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/store/store.h"

namespace homeport::core {

class ScanCache {
 public:
  using Visit = std::function<bool(std::string_view key, std::string_view value)>;
  // Of a range that is kept. So much may be read beyond where a visitor has stopped.
  static constexpr size_t kRowsMax = 4;
  static constexpr size_t kRangeBytesMax = 4 << 10;

  explicit ScanCache(size_t bytes_max) : bytes_max_(bytes_max) {}

  // As store.Scan, but it may show the rows as they were at any time since the last Clear. Of the
  // ranges with one `owner` the latest is kept. `visit` may scan, too.
  // REQUIRES: `end` is not empty.
  void Scan(const StoreView& store, std::string_view owner, std::string_view first,
            std::string_view end, const Visit& visit);
  void Clear();

 private:
  struct Range {
    std::string first;
    std::string end;
    std::vector<std::pair<std::string, std::string>> rows;
  };

  const size_t bytes_max_;
  size_t bytes_ = 0;  // about, of all that were kept since the last Clear
  std::map<std::string, std::shared_ptr<const Range>, std::less<>> ranges_;  // by owner
};

}  // namespace homeport::core
