#include <algorithm>

#include "core/messaging/evaluate/evaluator_impl.h"
#include "core/messaging/model/executed.h"

namespace homeport::core {

// Commands that have an id are executed once, however late they come again (executed.h).

CommandResult Evaluator::Impl::RunOnce(Uin owner, ClientMessageId once, uint32_t fingerprint,
                                       const std::function<CommandResult()>& run) {
  std::string key = ExecutedKey(shard(), owner);
  const std::optional<Row> row = view.Find(key);
  Executed known;
  if (row.has_value() && !row->deleted) known = DecodeExecuted(row->value).value_or(Executed());
  const auto before = std::find_if(known.begin(), known.end(),
                                   [&](const auto& command) { return command.once == once; });
  if (before != known.end()) {
    if (!IsRetryOf(before->fingerprint, fingerprint)) {
      return Refused(Status::Refused(
          "this client message id was already used for a different command, so nothing was done; "
          "use a new id for each command, and the same id only to retry it"));
    }
    CommandResult result;
    result.changed = before->changed;
    result.device = before->device;
    return result;
  }
  CommandResult result = run();
  if (!result.status.ok()) return result;
  if (known.size() >= kExecutedMax) {
    // Any outsider can send a group commands that change nothing, so a group also keeps its last
    // real changes when they are older than the last kExecutedMax commands.
    const bool is_group = view.ResidenceOf(owner).kind == AccountKind::kGroup;
    auto changes = static_cast<size_t>(std::ranges::count(known, true, &ExecutedCommand::changed));
    for (auto old = known.begin(); static_cast<size_t>(known.end() - old) >= kExecutedMax;) {
      const bool stays = is_group && old->changed && changes-- <= kExecutedMax / 2;
      old = stays ? old + 1 : known.erase(old);
    }
  }
  known.push_back({once, result.device, result.changed, fingerprint});
  const Version version = row.has_value() ? row->stamp.version + 1 : kFirst;
  Put(key, {view.ResidenceOf(owner).at.epoch, version}, EncodeExecuted(known));
  return result;
}

}  // namespace homeport::core
