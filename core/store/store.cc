#include "core/store/store.h"

#include <cstdint>
#include <cstring>

#include "core/check.h"

namespace homeport::core {
namespace {

// Stands before the key and the value of each op. Never leaves the process.
struct Sizes {
  static constexpr uint32_t kDeletes = UINT32_MAX;
  uint32_t key;
  uint32_t value;
};

}  // namespace

void WriteBatch::Add(const Op& op) {
  const std::string_view value = op.value.value_or("");
  CHECK(op.key.size() < Sizes::kDeletes && value.size() < Sizes::kDeletes, "no row has 4 GiB",
        op.key.size(), value.size());
  const Sizes sizes{static_cast<uint32_t>(op.key.size()),
                    op.value.has_value() ? static_cast<uint32_t>(value.size()) : Sizes::kDeletes};
  bytes_.append(reinterpret_cast<const char*>(&sizes), sizeof sizes).append(op.key).append(value);
  ++size_;
}

void WriteBatch::Clear() {
  bytes_.clear();
  size_ = 0;
}

WriteBatch::Op WriteBatch::Iterator::operator*() const {
  Sizes sizes;
  std::memcpy(&sizes, at_, sizeof sizes);
  const std::string_view key(at_ + sizeof sizes, sizes.key);
  if (sizes.value == Sizes::kDeletes) return {key, std::nullopt};
  return {key, std::string_view(key.data() + key.size(), sizes.value)};
}

WriteBatch::Iterator& WriteBatch::Iterator::operator++() {
  const Op op = **this;
  at_ += sizeof(Sizes) + op.key.size() + (op.value.has_value() ? op.value->size() : 0);
  return *this;
}

std::string PrefixEnd(std::string_view prefix) {
  std::string end(prefix);
  while (!end.empty() && end.back() == '\xff') end.pop_back();
  if (!end.empty()) end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1);
  return end;
}

}  // namespace homeport::core
