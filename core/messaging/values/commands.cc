#include "core/messaging/values/commands.h"

#include <fmt/format.h>

#include "core/config/config.h"

namespace homeport::core {
namespace {

template <DeclaredCommand One>
ShardId ShardOfSubject(const One& command, uint16_t shards) {
  using Subject = typename One::Traits::Subject;
  if constexpr (Subject::kKind == SubjectKind::kRegion) {
    return ShardId(0);
  } else if constexpr (Subject::kKind == SubjectKind::kShard) {
    return ShardId(static_cast<uint16_t>((command.*Subject::kField).value() % shards));
  } else if constexpr (Subject::kKind == SubjectKind::kName) {
    return ShardOfName(command.*Subject::kField, shards);
  } else {
    return ShardOf(command.*Subject::kField, shards);
  }
}

}  // namespace

Status CheckName(std::string_view name) {
  if (name.empty()) return Status::BadRequest("a name must have at least one byte");
  if (name.size() > kNameBytesMax) {
    return Status::TooLarge(kNameBytesMax,
                            fmt::format("a name may have at most {} bytes, but this one has {}",
                                        kNameBytesMax, name.size()));
  }
  for (const char c : name) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x20 || byte == 0x7f) {
      return Status::BadRequest("a name must not contain control characters");
    }
  }
  return {};
}

Uin SubjectOf(const ChangeCommand& command) {
  return std::visit([](const auto& one) { return AccountOf(one); }, command);
}

Issuer IssuerOf(const Command& command) {
  return std::visit([]<class One>(const One&) { return One::Traits::kIssuer; }, command);
}

ShardId ShardOfCommand(const Command& command, uint16_t shards) {
  return std::visit([&](const auto& one) { return ShardOfSubject(one, shards); }, command);
}

}  // namespace homeport::core
