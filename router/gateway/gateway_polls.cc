// Requests whose answer may be held until there is something to tell (long_polls.h).
#include "router/gateway/gateway_impl.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "core/check.h"
#include "core/messaging/query/queries.h"
#include "router/wire/sealed_identity.h"

namespace homeport::router {

using core::AccountKind;
using core::Duration;
using core::Status;
using core::Uin;

template <class Request>
void Gateway::Impl::AnswerOrHold(const Origin& origin, const Request& request, uint32_t wait_ms) {
  const bool last = wait_ms == 0;
  awaits_group = Uin();
  if (auto answer = Try(request, last)) return ReplyOnce(origin, *answer);
  if (polls.full()) {
    return Reply(
        origin,
        Status::Overloaded(1000, "too many clients are waiting for notifications here; try again"));
  }
  constexpr bool kForNews = std::is_same_v<Request, AwaitNewsRequest>;
  Duration wait = std::min<Duration>(std::chrono::milliseconds(wait_ms),
                                     kForNews ? options.news_poll_max : options.long_poll_max);
  if (lease) wait = std::min(wait, authorizer.TimeLeft(*lease) + std::chrono::milliseconds(1));
  const uint64_t id = polls.Add({origin.peer, origin.number, now + wait, request, {}, lease});
  // A revocation wakes the polls of its user.
  constexpr bool kIsOfOther =
      std::is_same_v<Request, AwaitSequencedRequest> || std::is_same_v<Request, SignalsRequest>;
  if (kIsOfOther && lease && lease->user != Uin()) polls.AlsoFor(id, lease->user);
  if (awaits_group != Uin()) polls.AlsoFor(id, awaits_group);
  repeats.Wait(origin);
}

void Gateway::Impl::Answer(const Origin& origin, const SyncRequest& request) {
  if (request.wait_ms > 0) NoteListener(request.user);

  AnswerOrHold(origin, request, request.wait_ms);
}

void Gateway::Impl::Answer(const Origin& origin, const RecordsRequest& request) {
  AnswerOrHold(origin, request, request.wait_ms);
}

void Gateway::Impl::Answer(const Origin& origin, const AwaitSequencedRequest& request) {
  AnswerOrHold(origin, request, request.wait_ms);
}

void Gateway::Impl::Answer(const Origin& origin, AwaitNewsRequest request) {
  if (request.wait_ms > 0 && !request.watches_token) NoteListener(request.user);
  request.acknowledges |= !IsFront(sealing_key, origin.peer);
  if (const auto older = polls.TakeNewsPoll(request.user, request.device)) {
    Release({older->peer, older->number}, NewsAnswer{false, true});
  }
  AnswerOrHold(origin, request, request.wait_ms);
}

void Gateway::Impl::Answer(const Origin&, const CancelRequest&) {
  CHECK(false, "what is cancelled is seen to before it counts as a repeated request");
}

void Gateway::Impl::Cancel(const Origin& origin) {
  ++stats.cancels;
  if (queued_reads.IsRepeated(origin)) {
    queued_reads.StopWaiting(origin);
    return repeats.StopWaiting(origin);
  }
  if (const LongPoll* poll = polls.Find(origin.peer, origin.number)) NoteListener(poll->listener());
  if (polls.Cancel(origin.peer, origin.number) || arrivals.Cancel(origin.peer, origin.number)) {
    repeats.StopWaiting(origin);
    FinishAudit(origin, "cancelled");
  }
}

// ---- what they are answered

Status Gateway::Impl::ServesSync(const core::SyncHead& head) {
  return admission.Serves(head.brought.user, head.user.account, AccountKind::kUser, "user");
}

std::optional<ResponseBody> Gateway::Impl::Try(const SyncRequest& request, bool last) {
  const core::SyncHead head = reads.Begin(request);
  if (Status refused = ServesSync(head); !refused.ok()) return refused;
  auto read = reads.Sync(request, head);
  if (!read.ok()) return read.status();
  awaits_group = read->awaits_group;
  if (read->acknowledges) {
    Acknowledge(head, {request.user, request.device, read->acknowledges->brought});
  }
  SyncResult& page = read->result;
  if (request.device != core::DeviceNumber()) NoteAwaited(request.user, page);
  // Another token than the one brought is news too: the client may have to step back.
  const bool same_token = request.snapshot.empty() || request.snapshot == page.snapshot;
  const bool is_empty = page.messages.empty() && page.contacts.empty() &&
                        page.conversations.empty() && page.undelivered.empty() && !page.more;
  // Older clients cannot see memberships, and would take such a page for the end of the wait.
  const bool has_only_memberships = !page.memberships.empty() && !page.account;
  if (!last && is_empty && (same_token || has_only_memberships)) return std::nullopt;
  return std::move(page);
}

std::optional<ResponseBody> Gateway::Impl::Try(const RecordsRequest& request, bool last) {
  if (Status refused = admission.Serves(request.user, AccountKind::kUser, "user"); !refused.ok()) {
    return refused;
  }
  auto page = reads.Records(request);
  if (!page.ok()) return page.status();
  const bool same_token = request.snapshot.empty() || request.snapshot == page->snapshot;
  if (!last && page->records.empty() && !page->more && same_token) return std::nullopt;
  return std::move(*page);
}

// A place in the group is an acknowledgement, too.
std::optional<ResponseBody> Gateway::Impl::Try(const AwaitSequencedRequest& request, bool last) {
  if (Status refused = admission.Serves(request.group, AccountKind::kGroup, "group");
      !refused.ok()) {
    return refused;
  }
  if (Status refused = region->AcceptsWrites(); !refused.ok()) return refused;
  SequencedAnswer answer{core::FindGroupSeq(*store, options.config.shards, request.group,
                                            request.sender, request.client_message)};
  if (!last && !answer.group_seq) return std::nullopt;
  return answer;
}

std::optional<ResponseBody> Gateway::Impl::Try(const AwaitNewsRequest& request, bool last) {
  if (request.watches_token) return last ? std::optional<ResponseBody>(NewsAnswer{}) : std::nullopt;
  const SyncRequest sync{request.user, request.snapshot, 1, 1, 0, request.device};
  const core::SyncHead head = reads.Begin(sync);
  if (Status refused = ServesSync(head); !refused.ok()) return refused;
  if (request.snapshot.empty()) return NewsAnswer{true, false};
  // Whatever a sync would bring shows in its token.
  const auto read = reads.Sync(sync, head);
  if (!read.ok()) return read.status();
  awaits_group = read->awaits_group;
  if (const auto& what = read->acknowledges; what && request.acknowledges) {
    Acknowledge(head, {request.user, request.device, what->brought});
  } else if (what) {
    // A front waits on by itself, with what its client was only given: that tells no more than
    // that the device is there.
    Acknowledge(head, {request.user, request.device, what->remembered}, what->brought);
  }
  NewsAnswer answer{read->result.snapshot != request.snapshot, false};
  for (const RecordsPlace& place : request.records) {
    const auto page = reads.Records({request.user, place.table, place.snapshot, 1, 1, 0});
    if (!page.ok()) return page.status();
    if (page->snapshot != place.snapshot) answer.records.push_back(place.table);
  }
  if (!last && !answer.news && answer.records.empty()) return std::nullopt;
  return answer;
}

// ---- held ones

void Gateway::Impl::ServePolls() {
  for (size_t tried = 0; tried < options.polls_per_turn_max; ++tried) {
    const auto due = polls.NextDue(now);
    if (!due) return;
    const auto& [id, poll] = *due;
    const bool last = poll->deadline <= now;
    awaits_group = Uin();
    const Origin origin{poll->peer, poll->number};
    const Status ended = CheckLease(origin, poll->lease);
    const std::optional<ResponseBody> answer =
        ended.ok()
            ? std::visit([&](const auto& request) { return Try(request, last); }, poll->request)
            : ended;
    if (!answer) {
      polls.Rest(id);
      if (awaits_group != Uin()) polls.AlsoFor(id, awaits_group);
      continue;
    }
    NoteListener(poll->listener());
    polls.Remove(id);
    ReleaseOnce(origin, *answer);
  }
}

// For gateway_chat.cc.
template void Gateway::Impl::AnswerOrHold(const Origin&, const ConversationsRequest&, uint32_t);
template void Gateway::Impl::AnswerOrHold(const Origin&, const HistoryRequest&, uint32_t);
template void Gateway::Impl::AnswerOrHold(const Origin&, const FeedRequest&, uint32_t);
template void Gateway::Impl::AnswerOrHold(const Origin&, const SignalsRequest&, uint32_t);

}  // namespace homeport::router
