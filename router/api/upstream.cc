#include "router/api/upstream.h"

#include <fmt/format.h>

#include <algorithm>
#include <variant>

#include "core/check.h"
#include "router/api/api.h"
#include "router/overload/load_fields.h"

namespace homeport::router {

using core::Duration;
using core::Instant;
using core::Status;

uint64_t Upstream::Ask(Instant now, const RequestBody& request, UpstreamOutput* out,
                       core::MastershipEpoch known, const Bearer& bearer) {
  const uint64_t number = next_number_++;
  now_ = now;
  const Priority priority = PriorityOf(request, bearer.token);
  if (early_refusal_.Refuses(now, priority)) {
    out->answered.push_back({number, ShedError(priority.request_class)});
    return number;
  }
  if (now > bearer.deadline) {
    out->answered.push_back(
        {number, Status::Overloaded(0, "the request's timeout passed before it could start")});
    return number;
  }
  const Duration wait = WaitOf(request);
  const bool held = wait > options_.resend_after;
  const size_t others = held ? held_ : asked_.size() - held_;
  if (others >= (held ? options_.held_max : options_.requests_max)) {
    out->answered.push_back(
        {number, Status::Overloaded(1000, "too many requests are in flight here; try again")});
    return number;
  }
  std::string bytes = EncodeRequestFor(bearer, number, request, known);
  if (bytes.size() > kRequestBytesMax) {
    out->answered.push_back(
        {number,
         Status::TooLarge(kRequestBytesMax,
                          fmt::format("a request may have at most {} bytes, but this one has {}",
                                      kRequestBytesMax, bytes.size()))});
    return number;
  }
  Asked& asked = asked_[number];
  asked.deadline = std::min(now + options_.give_up_after, bearer.deadline) + wait;
  SetDeadline(now, asked.deadline, &bytes);
  out->sends.push_back(bytes);
  asked.bytes = std::move(bytes);
  asked.priority = priority;
  asked.held = held;
  if (held) ++held_;
  SetTimer(number, &asked, now + (held ? options_.resend_held_after : options_.resend_after));
  return number;
}

void Upstream::SetTimer(uint64_t number, Asked* asked, Instant at) {
  timers_.erase({asked->next, number});
  asked->next = std::min(at, asked->deadline);
  timers_.emplace(asked->next, number);
}

void Upstream::Resend(Instant now, Asked* asked, UpstreamOutput* out) {
  if (now > asked->deadline) return;
  asked->was_resent = true;
  SetDeadline(now, asked->deadline, &asked->bytes);
  out->sends.push_back(asked->bytes);
}

void Upstream::Forget(AskedMap::iterator at) {
  timers_.erase({at->second.next, at->first});
  if (at->second.held) --held_;
  asked_.erase(at);
}

void Upstream::Cancel(uint64_t number, UpstreamOutput* out) {
  const auto at = asked_.find(number);
  if (at == asked_.end()) return;
  if (at->second.held) out->sends.push_back(EncodeRequest(number, CancelRequest{}));
  Forget(at);
}

void Upstream::Receive(std::string_view bytes, UpstreamOutput* out) {
  auto response = DecodeResponse(bytes);
  if (!response.ok()) {
    ++malformed_;
    return;
  }
  const auto at = asked_.find(response->number);
  if (at == asked_.end()) return early_refusal_.LearnFromLate(now_, bytes);  // late, or cancelled
  const Asked& asked = at->second;
  early_refusal_.Learn(now_, asked.priority, bytes, std::get_if<Status>(&response->body));
  const bool may_have_run = asked.was_resent && asked.priority.is_command;
  if (may_have_run && IsOverloadedResponse(bytes)) {
    response->body = OverloadedAfterResend();
  }
  Forget(at);
  out->answered.push_back({response->number, std::move(response->body), may_have_run});
}

void Upstream::Reconnected(Instant now, UpstreamOutput* out, bool is_rerouted) {
  std::vector<uint64_t> held;
  for (const auto& [due, number] : timers_) {
    if (asked_.at(number).held || is_rerouted) held.push_back(number);
  }
  std::sort(held.begin(), held.end());
  for (const uint64_t number : held) {
    Asked& asked = asked_.at(number);
    Resend(now, &asked, out);
    if (asked.held) SetTimer(number, &asked, now + options_.resend_held_after);
  }
}

void Upstream::Tick(Instant now, UpstreamOutput* out) {
  now_ = now;
  while (!timers_.empty() && timers_.begin()->first <= now) {
    const uint64_t number = timers_.begin()->second;
    const auto at = asked_.find(number);
    CHECK(at != asked_.end(), "a timer belongs to a request", number);
    if (at->second.deadline <= now) {
      Forget(at);
      out->answered.push_back(
          {number,
           Status::Unavailable(
               "the region does not respond; whether the request was carried out is unknown")});
      continue;
    }
    Resend(now, &at->second, out);
    SetTimer(number, &at->second,
             now + (at->second.held ? options_.resend_held_after : options_.resend_after));
  }
}

std::optional<Instant> Upstream::NextDeadline() const {
  if (timers_.empty()) return std::nullopt;
  return timers_.begin()->first;
}

}  // namespace homeport::router
