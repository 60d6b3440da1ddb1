#include "router/front/gateway_door.h"

#include <algorithm>

#include "core/check.h"
#include "router/overload/load_fields.h"
#include "router/wire/renumber.h"
#include "router/wire/wire.h"

namespace homeport::router {

using core::Instant;
using core::Status;

void GatewayDoor::OnRequest(Instant now, ClientPeer peer, std::string bytes, DoorOutput* out) {
  ++stats_.requests;
  const auto number = NumberOf(bytes);
  const RequestFate fate = FateOf(bytes);
  if (!number || fate == RequestFate::kUnreadable || bytes.size() > kRequestBytesMax) {
    ++stats_.malformed;
    const Status why =
        Status::BadRequest("a request must be one frame that holds a Request of client.capnp");
    out->replies.push_back({peer, EncodeResponse(number.value_or(0), why)});
    return;
  }
  if (fate == RequestFate::kCancels) return Cancel({peer, *number}, std::move(bytes), out);
  const auto refuse = [&](const Status& why) {
    out->replies.push_back({peer, EncodeResponse(*number, why)});
  };
  if (const auto wait = buckets_.Take(now, peer.value())) {
    ++stats_.limited;
    return refuse(TooFast(*wait, "this connection"));
  }
  const bool is_full =
      asked_.size() >= options_.requests_max || kept_bytes_ >= options_.kept_bytes_max;
  if (is_congested_ || (is_full && !numbers_.contains({peer, *number}))) {
    ++stats_.overloaded;
    return refuse(Status::Overloaded(1000, "too many requests are in flight here; try again"));
  }
  const auto [at, is_new] = numbers_.try_emplace({peer, *number}, next_number_);
  if (is_new) {
    asked_[next_number_].origin = at->first;
    ++next_number_;
  }
  Asked& asked = asked_.at(at->second);
  by_age_.erase({asked.forget_at, at->second});
  asked.forget_at = now + options_.forget_after;
  by_age_.emplace(asked.forget_at, at->second);
  SetNumber(&bytes, at->second);
  if (options_.keeps_requests) {
    kept_bytes_ += bytes.size() - asked.bytes.size();
    asked.bytes = bytes;
    asked.deadline = DeadlineOf(now, bytes);
  }
  out->requests.push_back(std::move(bytes));
}

void GatewayDoor::Cancel(const Origin& origin, std::string bytes, DoorOutput* out) {
  const auto known = numbers_.find(origin);
  if (known == numbers_.end()) return;
  SetNumber(&bytes, known->second);
  out->requests.push_back(std::move(bytes));
  Forget(asked_.find(known->second));
}

void GatewayDoor::OnAnswer(std::string bytes, DoorOutput* out) {
  const auto number = NumberOf(bytes);
  if (!number) {
    ++stats_.malformed;
    return;
  }
  const auto at = asked_.find(*number);
  if (at == asked_.end()) return;  // forgotten meanwhile, or repeated
  ++stats_.answers;
  const auto [peer, origin_number] = at->second.origin;
  if (at->second.may_have_run && IsOverloadedResponse(bytes)) {
    bytes = EncodeResponse(origin_number, OverloadedAfterResend());
  }
  Forget(at);
  SetNumber(&bytes, origin_number);
  out->replies.push_back({peer, std::move(bytes)});
}

void GatewayDoor::Reconnected(DoorOutput* out) {
  const Status again = Status::Unavailable(
      "the gateway was restarted, so whether the request was carried out is unknown; retry with "
      "the same client message id");
  while (!by_age_.empty()) {
    const auto at = asked_.find(by_age_.begin()->second);
    const auto [peer, number] = at->second.origin;
    out->replies.push_back({peer, EncodeResponse(number, again)});
    Forget(at);
  }
}

void GatewayDoor::Rerouted(DoorOutput* out, Instant now) {
  if (!options_.keeps_requests) return Reconnected(out);
  std::vector<uint64_t> numbers;
  numbers.reserve(by_age_.size());
  for (const auto& [forget_at, number] : by_age_) numbers.push_back(number);
  std::ranges::sort(numbers);
  for (const uint64_t number : numbers) {
    Asked& asked = asked_.at(number);
    if (now > asked.deadline) {
      Forget(asked_.find(number));
      continue;
    }
    asked.may_have_run = PriorityOf(DecodeRequest(asked.bytes).body).is_command;
    SetDeadline(now, asked.deadline, &asked.bytes);
    out->requests.push_back(asked.bytes);
  }
}

void GatewayDoor::Tick(Instant now) {
  while (!by_age_.empty() && by_age_.begin()->first <= now) {
    Forget(asked_.find(by_age_.begin()->second));
  }
}

void GatewayDoor::Forget(AskedMap::iterator at) {
  CHECK(at != asked_.end(), "what is forgotten was asked");
  by_age_.erase({at->second.forget_at, at->first});
  numbers_.erase(at->second.origin);
  kept_bytes_ -= at->second.bytes.size();
  asked_.erase(at);
}

}  // namespace homeport::router
