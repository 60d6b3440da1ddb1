// Finds values that must be unique in a configuration file, such as addresses and zones.
#pragma once

#include <fmt/format.h>

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/status.h"

namespace homeport::core {

class Uniqueness {
 public:
  // `file` names the file in errors, and must outlive this object.
  explicit Uniqueness(const std::string& file) : file_(&file) {}
  // Returns kBadRequest if another key has given the same value of this kind.
  Status Add(std::string_view kind, const std::string& value, const std::string& key) {
    const auto [first, inserted] = keys_.try_emplace({std::string(kind), value}, key);
    if (inserted) return {};
    return Status::BadRequest(fmt::format("{}: key {}: expected its own {}, found {}, which is {}",
                                          *file_, key, kind, value, first->second));
  }

 private:
  const std::string* file_;
  std::map<std::pair<std::string, std::string>, std::string> keys_;
};

}  // namespace homeport::core
