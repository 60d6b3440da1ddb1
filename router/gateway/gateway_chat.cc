// The requests of router/wire/chat.h: whether this region serves them, and when they wait.
#include "core/messaging/query/queries.h"
#include "core/messaging/views/feed.h"
#include "router/gateway/gateway_impl.h"

namespace homeport::router {

using core::AccountKind;
using core::Status;
using core::Uin;

namespace {

// How long a read waits for its user's inbox to be indexed.
constexpr uint32_t kIndexWaitMs = 2000;
// A read that finds this many unindexed items has them indexed for the next one.
constexpr size_t kIndexFromItems = 128;

template <class Page>
ResponseBody BodyOf(core::Result<Page> page) {
  if (!page.ok()) return page.status();
  return ChatResponse(std::move(page).value());
}

}  // namespace

template <class Request>
std::optional<ResponseBody> Gateway::Impl::TryIndexed(const Request& request, bool last) {
  RETURN_IF_ERROR(admission.Serves(request.user, AccountKind::kUser, "user"));
  const core::ConversationIndex index(store, options.config.shards, request.user);
  if (!index.is_complete() || index.unindexed_items() >= kIndexFromItems)
    out->to_index.push_back(request.user);
  awaits_group = index.awaited_group();
  const bool has_posts = awaits_group == Uin() || !admission.CheckKnowsMembers(awaits_group).ok();
  if (index.is_complete() && has_posts) return BodyOf(chat.Read(request, index));
  if (!last) return std::nullopt;
  return Status::Unavailable("the user's conversations are still being indexed; try again");
}

void Gateway::Impl::AfterOwnWrites(const Origin& origin, Uin user, Uin with,
                                   std::function<void()> answer) {
  repeats.Wait(origin);
  own_writes.AwaitSent(
      now, user, with,
      [this, origin, came = now, held = lease, answer = std::move(answer)](Status status) {
        repeats.StopWaiting(origin);
        if (status.ok() && now > came) status = CheckLease(origin, held);
        if (!status.ok()) return Reply(origin, status);
        lease = held;
        answer();
      });
}

void Gateway::Impl::Answer(const Origin& origin, const ConversationsRequest& request) {
  AfterOwnWrites(origin, request.user, {},
                 [=, this] { AnswerOrHold(origin, request, kIndexWaitMs); });
}

void Gateway::Impl::Answer(const Origin& origin, const HistoryRequest& request) {
  // A post that is stuck behind a cut belongs on the first page, and does not hold up older ones.
  AfterOwnWrites(origin, request.user, request.cursor.empty() ? request.with : Uin(),
                 [=, this] { AnswerOrHold(origin, request, kIndexWaitMs); });
}

std::optional<ResponseBody> Gateway::Impl::Try(const ConversationsRequest& request, bool last) {
  return TryIndexed(request, last);
}

std::optional<ResponseBody> Gateway::Impl::Try(const HistoryRequest& request, bool last) {
  std::optional<ResponseBody> page = TryIndexed(request, last);
  const Status* error = page ? std::get_if<Status>(&*page) : nullptr;
  if (error != nullptr && error->code() == core::Code::kRefused)
    RETURN_IF_ERROR(admission.CheckKnowsMembers(request.with));
  return page;
}

void Gateway::Impl::Answer(const Origin& origin, const GroupsRequest& request) {
  const Status served = admission.Serves(request.user, AccountKind::kUser, "user");
  ReplyOnce(origin, served.ok() ? BodyOf(chat.Read(request)) : served);
}

void Gateway::Impl::Answer(const Origin& origin, const ExportRequest& request) {
  AfterOwnWrites(origin, request.user, {}, [=, this] {
    const Status served = admission.Serves(request.user, AccountKind::kUser, "user");
    ReplyOnce(origin, served.ok() ? BodyOf(chat.Read(request)) : served);
  });
}

void Gateway::Impl::Answer(const Origin& origin, FeedRequest request) {
  if (request.cursor == core::kFeedFromNow) {
    const core::Result<FeedPage> start = chat.Read(request);
    if (!start.ok()) return Reply(origin, start.status());
    request.cursor = start->next;
  }
  AnswerOrHold(origin, request, request.wait_ms);
}

std::optional<ResponseBody> Gateway::Impl::Try(const FeedRequest& request, bool last) {
  RETURN_IF_ERROR(admission.CheckReady(core::ShardId(0)));
  core::Result<FeedPage> page = chat.Read(request);
  if (page.ok() && page->events.empty() && !last) return std::nullopt;
  return BodyOf(std::move(page));
}

void Gateway::Impl::Answer(const Origin& origin, const TypingRequest& request) {
  if (core::BirthIncarnation(request.with) == core::Incarnation()) {
    return Reply(origin,
                 Status::BadRequest(std::to_string(request.with.value()) + " is not a valid uin"));
  }
  Status served = request.is_group ? admission.Serves(request.with, AccountKind::kGroup, "group")
                                   : admission.Serves(request.user, AccountKind::kUser, "user");
  if (served.ok() && request.is_group) served = chat.CheckMember(request.with, request.user);
  if (!served.ok()) return Reply(origin, served);
  const Uin other = request.is_group ? request.user : request.with;
  if (signals.SetTyping(now, request.subject(), other, request.is_typing))
    polls.Wake(SignalsOf(request.subject()));
  Reply(origin, ChatResponse(TypingNoted{SignalBoard::kTypingFor.count()}));
}

void Gateway::Impl::Answer(const Origin& origin, const SignalsRequest& request) {
  AnswerOrHold(origin, request, request.wait_ms);
}

std::optional<ResponseBody> Gateway::Impl::Try(const SignalsRequest& request, bool last) {
  const auto account = core::FindAccount(*store, options.config.shards, request.with);
  const bool is_group = account && account->kind == AccountKind::kGroup && request.user != Uin();
  RETURN_IF_ERROR(admission.Serves(request.with, account,
                                   is_group ? AccountKind::kGroup : AccountKind::kUser, "user"));
  core::Result<Signals> found = is_group ? chat.SignalsOfGroup(request, signals)
                                         : chat.SignalsOfUser(request, signals,
                                                              signals.WasSeen(request.with) ||
                                                                  polls.HasListener(request.with));
  awaits_group = request.with;  // A move, a block or a deletion also ends the wait.
  if (found.ok() && found->state == request.state && !last) return std::nullopt;

  return BodyOf(std::move(found));
}

void Gateway::Impl::NoteListener(Uin user) {
  if (user != Uin() && signals.NoteSeen(now, user)) polls.Wake(SignalsOf(user));
}

}  // namespace homeport::router
