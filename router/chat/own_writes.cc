#include "router/chat/own_writes.h"

#include "core/messaging/model/keys.h"
#include "core/messaging/query/queries.h"

namespace homeport::router {

using core::Instant;
using core::Status;
using core::Uin;

namespace {

constexpr size_t kOwnWritesHeldMax = 20'000;
constexpr size_t kIntentBytesSearchedMax = 1 << 20;
// Most progress is reported as news, which is checked at once.
constexpr std::chrono::milliseconds kCursorsCheckedEvery{20};

Status NotReplicatedYet() {
  return Status::Unavailable(
      "the user's last writes have not been replicated to its home yet; try again");
}

}  // namespace

core::StreamId OwnWrites::StreamOf(Uin account) const {
  return {core::FindHome(store_, config_.shards, account).home,
          core::ShardOf(account, config_.shards)};
}

core::Cursor OwnWrites::ConsumedOf(const Queue& queue) const {
  return core::ReadCursor(store_, queue.consumer.incarnation(), queue.source,
                          queue.consumer.shard());
}

std::pair<std::string, std::string> OwnWrites::UnconsumedKeysOf(const Queue& queue) const {
  const auto key_of = [&](const core::Cursor& at) {
    const core::Incarnation role = queue.consumer.incarnation();
    return role == self_
               ? core::PendingKey(queue.consumer.shard(), queue.source, at.seq, at.index)
               : core::RolePendingKey(queue.consumer.shard(), role, queue.source, at.seq, at.index);
  };
  return {key_of(ConsumedOf(queue)) + '\0', key_of({core::Seq(UINT64_MAX)})};
}

core::Cursor OwnWrites::CursorOf(const Queue& queue, std::string_view key) const {
  const core::IntentPlace place = queue.consumer.incarnation() == self_
                                      ? core::PlaceOfPendingKey(key)
                                      : core::PlaceOfRolePendingKey(key);
  return {place.seq, place.index};
}

bool OwnWrites::IsCutOff(const Queue& queue) const {
  const auto stalled = stalled_.find(queue);
  return is_silent_(queue.consumer.incarnation()) ||
         (stalled != stalled_.end() && stalled->second == ConsumedOf(queue));
}

void OwnWrites::AwaitEcho(Instant now, Uin user, Uin group, Resume resume) {
  now_ = now;
  const Queue queue{{self_, core::ShardOf(group, config_.shards)}, StreamOf(user)};
  const auto [first, end] = UnconsumedKeysOf(queue);
  Places places;
  if (const auto last = store_.Last(first, end)) places[queue] = CursorOf(queue, last->first);
  Await(std::move(places), IfCutOff::kSkip, now + kWaitMax, std::move(resume));
}

void OwnWrites::AwaitSent(Instant now, Uin user, Uin with, Resume resume) {
  now_ = now;
  const IfCutOff if_cut_off = with == Uin() ? IfCutOff::kSkip : IfCutOff::kFail;
  Await(FindSent(user, with, /*is_way_back=*/false), if_cut_off, now + kWaitMax,
        [this, user, with, if_cut_off, resume = std::move(resume)](const Status& arrived) {
          if (!arrived.ok()) return resume(arrived);
          Await(FindSent(user, with, /*is_way_back=*/true), if_cut_off, now_ + kWaitMax, resume);
        });
}

OwnWrites::Places OwnWrites::FindSent(Uin user, Uin with, bool is_way_back) const {
  const core::StreamId own = StreamOf(user);
  if (own.incarnation() != self_) return {};
  std::vector<core::StreamId> others;
  if (with != Uin()) others.push_back(StreamOf(with));
  for (const core::RegionConfig& region : config_.regions) {
    for (core::ShardId shard(0); with == Uin() && shard.value() < config_.shards; ++shard) {
      others.emplace_back(region.incarnation, shard);
    }
  }
  // An intent that names the user contains these bytes, so the others need not be decoded.
  std::string uin_bytes = core::EncodeNumber(user.value());
  std::ranges::reverse(uin_bytes);
  Places places;
  size_t bytes = 0;
  for (const core::StreamId other : others) {
    const Queue queue = is_way_back ? Queue{other, own} : Queue{own, other};
    if (with == Uin() && IsCutOff(queue)) continue;
    const auto [first, end] = UnconsumedKeysOf(queue);
    store_.Scan(first, end, [&](std::string_view key, std::string_view value) {
      const auto pending = value.find(uin_bytes) != std::string_view::npos
                               ? core::DecodePendingIntent(value)
                               : std::nullopt;
      if (pending && Carries(*pending, user, with)) places[queue] = CursorOf(queue, key);
      bytes += value.size();
      return bytes < kIntentBytesSearchedMax;
    });
  }
  return places;
}

bool OwnWrites::Carries(const core::AddressedIntent& pending, Uin user, Uin with) const {
  const core::Intent& intent = pending.intent;
  if (intent.kind == core::IntentKind::kFanout) {
    const auto row =
        core::ReadLive(store_, core::GroupMessageKey(core::ShardOf(intent.group, config_.shards),
                                                     intent.group, intent.group_seq));
    const auto post = row ? core::DecodeGroupMessage(*row) : std::nullopt;
    return post && post->message.sender == user && (with == Uin() || with == intent.group);
  }
  if (intent.message.sender != user) return false;
  const auto row =
      core::ReadLive(store_, core::RememberedKey(core::ShardOf(user, config_.shards), user, Uin(),
                                                 intent.message.client_message));
  const auto sent = row ? core::DecodeRemembered(*row) : std::nullopt;
  // A copy in the sender's own inbox is visible already.
  return sent && sent->inbox_version == 0 && (with == Uin() || with == sent->to);
}

void OwnWrites::Await(Places places, IfCutOff if_cut_off, Instant deadline, Resume resume) {
  std::erase_if(places, [&](const auto& place) {
    return ConsumedOf(place.first) >= place.second ||
           (if_cut_off == IfCutOff::kSkip && IsCutOff(place.first));
  });
  if (places.empty()) return resume({});
  if (held_count_ >= kOwnWritesHeldMax || now_ >= deadline) return resume(NotReplicatedYet());
  const auto [queue, cursor] = *places.begin();
  if (IsCutOff(queue)) return resume(NotReplicatedYet());
  if (held_count_++ == 0) check_at_ = now_ + kCursorsCheckedEvery;
  held_[queue].emplace(
      cursor, Held{deadline, ConsumedOf(queue), std::move(places), if_cut_off, std::move(resume)});
}

void OwnWrites::Tick(Instant now) {
  now_ = now;
  check_at_ = now + kCursorsCheckedEvery;
  std::vector<Held> due;
  for (auto& [queue, waiting] : held_) {
    const core::Cursor consumed = ConsumedOf(queue);
    while (!waiting.empty()) {
      auto& [cursor, held] = *waiting.begin();
      if (now >= held.deadline && consumed == held.consumed_at_start) stalled_[queue] = consumed;
      if (consumed < cursor && now < held.deadline && !IsCutOff(queue)) break;
      due.push_back(std::move(held));
      waiting.erase(waiting.begin());
    }
  }
  std::erase_if(held_, [](const auto& one) { return one.second.empty(); });
  held_count_ -= due.size();
  for (Held& held : due)
    Await(std::move(held.remaining), held.if_cut_off, held.deadline, std::move(held.resume));
}

std::optional<Instant> OwnWrites::NextDeadline() const {
  return held_.empty() ? std::nullopt : std::optional(check_at_);
}

}  // namespace homeport::router
