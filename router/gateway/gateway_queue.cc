// Overload control: requests wait for their turn, or are shed. See docs/internals/overload.md.
#include "router/gateway/gateway_impl.h"

#include <utility>

#include "router/overload/load_fields.h"
#include "router/wire/request_traits.h"

namespace homeport::router {

using core::Status;

// A user could name many accounts and hold many tokens, so its share goes by its identity. Only a
// service has a share for each account.
uint64_t Gateway::Impl::SenderOf(const ArrivedRequest& request, const Priority& priority) const {
  constexpr uint64_t kUnauthenticated = 1;
  const std::string& token = request.decoded.token;
  const bool has_certificate = request.caller != nullptr && request.caller->identity;
  if (options.tokens == nullptr || (token.empty() && has_certificate)) return priority.sender;
  const AdmissionLevel level = queue->Level();
  const bool is_shed_anyway =
      priority.account != core::Uin() && level.RankOf(priority) >= level.level;
  if (is_shed_anyway) return priority.sender;
  const auto claims = options.tokens->Verify(token);
  if (!claims.ok()) return kUnauthenticated;
  return (*claims)->is_user() ? sealing_key.Seal((*claims)->subject) : priority.sender;
}

void Gateway::Impl::QueueOrStart(ArrivedRequest&& request, std::string_view bytes) {
  if (!queue) return Start(std::move(request));
  Priority priority = PriorityOf(request.decoded.body, request.decoded.token, IsBulk(bytes));
  // Start checks the sender's authority first, so a client gains only an earlier refusal.
  if (priority.request_class == RequestClass::kOperator) return Start(std::move(request));
  if (queue->is_shedding()) priority.sender = SenderOf(request, priority);
  const Origin origin = request.origin;
  if (!queue->Push(now, {std::move(request), priority, DeadlineOf(now, bytes), bytes.size()})) {
    return Shed(origin, priority.request_class);
  }
  repeats.Wait(origin);
  if (!priority.is_command) queued_reads.Wait(origin);
}

void Gateway::Impl::Start(ArrivedRequest&& request) {
  const Origin& origin = request.origin;
  DecodedRequest& decoded = request.decoded;
  if (!Authorize(origin, request.caller.get(), request.client_address, &decoded)) return;
  // The limit of a user comes after the check, so that nobody else can use it up.
  if (Status refused = rates.TakeOfUser(now, decoded.body); !refused.ok()) {
    ++stats.limited;
    return Reply(origin, refused);
  }
  const auto writer = OwnWriterOf(decoded.body);
  AnswerOrAwaitArrival(origin, std::move(decoded.body), decoded.known,
                       std::min(now + options.arrival_hold, start_by));
  if (writer && options.config.follow_writes > 0) Follow(*writer, decoded.from);
}

void Gateway::Impl::Shed(const Origin& origin, RequestClass of) {
  ++stats.shed_by_class.at(static_cast<size_t>(of));
  ++stats.errors_by_code[static_cast<size_t>(core::Code::kOverloaded)];
  std::string bytes = ShedResponse(origin.number, of, queue->Level());
  stats.reply_bytes += bytes.size();
  out->replies.push_back({origin.peer, origin.number, std::move(bytes),
                          GatewayOutput::Reply::Kind::kNotNow, false, core::Code::kOverloaded});
}

void Gateway::StoodStill(core::Instant now) {
  impl_->stalled_until = now;
}

bool Gateway::StartNext(core::Instant now, GatewayOutput* out) {
  constexpr int kRefusalsPerCall = 64;
  constexpr uint64_t kRetryExpiredAfterMs = 100;
  Impl& self = *impl_;
  if (!self.queue) return false;
  self.Begin(now, out);
  for (int i = 0; i < kRefusalsPerCall; ++i) {
    auto entry = self.queue->Pop(now, self.commands.size());
    self.stats.queued = self.queue->size();
    self.stats.level =
        self.queue->is_shedding() ? std::optional(self.queue->Level()) : std::nullopt;
    if (!entry) return false;
    const Impl::Origin origin = entry->request.origin;
    if (!entry->priority.is_command) {
      if (!self.queued_reads.IsRepeated(origin)) continue;
      self.queued_reads.StopWaiting(origin);
    }
    self.repeats.StopWaiting(origin);
    if (entry->exit == QueueExit::kShed) {
      self.Shed(origin, entry->priority.request_class);
    } else if (entry->exit == QueueExit::kExpired) {
      ++self.stats.expired;
      self.Reply(origin, Status::Overloaded(kRetryExpiredAfterMs,
                                            "the request's timeout passed before it could start"));
    } else if (entry->arrived_at < self.stalled_until && entry->priority.is_command &&
               !std::holds_alternative<core::SendMessage>(entry->request.decoded.body)) {
      self.Reply(origin,
                 Status::Unavailable("this node stalled while the request was waiting; try again"));
    } else {
      ++self.stats.started;
      self.stats.waited += now - entry->arrived_at;
      self.start_by = entry->deadline;
      self.Start(std::move(entry->request));
      break;
    }
  }
  return true;
}

}  // namespace homeport::router
