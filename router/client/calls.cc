#include "router/client/calls.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/check.h"
#include "router/overload/load_fields.h"

namespace homeport::router {

using core::Code;
using core::Duration;
using core::Incarnation;
using core::Instant;
using core::MastershipEpoch;
using core::Result;
using core::Status;
using core::Uin;

namespace {

// Added to the number of a request, for the inquiry about its subject.
constexpr uint64_t kInquiry = uint64_t{1} << 62;

// SplitMix64: spreads retries of many clients, nothing more.
uint64_t Mix(uint64_t n) {
  n += 0x9e3779b97f4a7c15;
  n = (n ^ (n >> 30)) * 0xbf58476d1ce4e5b9;
  n = (n ^ (n >> 27)) * 0x94d049bb133111eb;
  return n ^ (n >> 31);
}

// A gateway may hold the answer as long as we are going to wait, no longer.
void SetWait(RequestBody* body, Duration wait) {
  const auto wait_ms = static_cast<uint32_t>(std::clamp<int64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(wait).count(), 0, UINT32_MAX));
  if (auto* sync = std::get_if<SyncRequest>(body)) sync->wait_ms = wait_ms;
  if (auto* records = std::get_if<RecordsRequest>(body)) records->wait_ms = wait_ms;
  if (auto* await = std::get_if<AwaitSequencedRequest>(body)) await->wait_ms = wait_ms;
  if (auto* news = std::get_if<AwaitNewsRequest>(body)) news->wait_ms = wait_ms;
  if (auto* feed = std::get_if<FeedRequest>(body)) feed->wait_ms = wait_ms;
  if (auto* signals = std::get_if<SignalsRequest>(body)) signals->wait_ms = wait_ms;
}

}  // namespace

Calls::Calls(CallsOptions options, std::vector<GatewayAddress> regions)
    : options_(options), regions_(std::move(regions)) {
  CHECK(!regions_.empty(), "a client knows a region");
}

const GatewayAddress* Calls::Find(Incarnation incarnation) const {
  for (const GatewayAddress& region : regions_) {
    if (region.incarnation == incarnation) return &region;
  }
  return nullptr;
}

void Calls::Meet(const std::vector<GatewayAddress>& told, CallsOutput* out) {
  const size_t known = regions_.size();
  for (const GatewayAddress& region : told) {
    if (Find(region.incarnation) == nullptr) regions_.push_back(region);
  }
  if (regions_.size() > known) out->regions = told;
}

Incarnation Calls::FirstTarget(const Route& route) const {
  Incarnation target = route.region;
  if (route.kind == Route::Kind::kHome) {
    const auto known = homes_.find(route.subject);
    if (known != homes_.end()) {
      target = known->second.incarnation;
    } else if (options_.homes_from_ids) {
      target = core::BirthIncarnation(route.subject);
    }
  }
  // Any region can tell where to go.
  return Find(target) != nullptr ? target : regions_.front().incarnation;
}

Incarnation Calls::NextRegion(Incarnation after) const {
  size_t next = 0;
  for (size_t i = 0; i < regions_.size(); ++i) {
    if (regions_[i].incarnation == after) next = i + 1;
  }
  for (size_t i = 0; i < regions_.size(); ++i) {
    const Incarnation region = regions_[(next + i) % regions_.size()].incarnation;
    if (!IsBlocked(region)) return region;
  }
  return regions_[next % regions_.size()].incarnation;
}

bool Calls::IsBlocked(Incarnation region) const {
  const auto& regions = blocked_.regions;
  return std::find(regions.begin(), regions.end(), region) != regions.end();
}

void Calls::Learn(Instant now, const BlockedRegions& blocked) {
  if (blocked.number <= blocked_.number) return;
  blocked_ = blocked;
  std::erase_if(lost_, [&](Incarnation region) { return IsBlocked(region); });
  // What waits there for an answer gets a moment more, not what is left of a long wait.
  std::vector<uint64_t> waiting;
  for (const auto& [due, number] : timers_) {
    const Call& call = calls_.at(number);
    const bool may_go = call.route.kind != Route::Kind::kFixed && IsBlocked(call.target);
    if (call.sent && may_go && due > now + options_.resend_after) waiting.push_back(number);
  }
  for (const uint64_t number : waiting) {
    SetTimer(number, &calls_.at(number), now + options_.resend_after);
  }
}

void Calls::AskWhetherDead(Instant now, Incarnation silent, CallsOutput* out) {
  if (now < ask_others_at_) return;
  ask_others_pause_ =
      std::clamp(2 * ask_others_pause_, options_.ask_others_after, options_.ask_others_after_max);
  ask_others_at_ = now + ask_others_pause_;
  for (const GatewayAddress& region : regions_) {
    const Incarnation other = region.incarnation;
    if (other != silent && !lost_.contains(other) && !IsBlocked(other)) out->greet.push_back(other);
  }
}

void Calls::AskWhetherMoved(Instant now, uint64_t number, Call* call, CallsOutput* out) {
  if (call->route.kind != Route::Kind::kHome) return;
  const Uin subject = call->route.subject;
  // Then silence only says that there is no news.
  if (call->sent && IsHeld(*call, now) && homes_.contains(subject) && !lost_.contains(call->target))
    return;
  call->inquired = NextRegion(call->inquired);
  if (call->inquired == call->target) call->inquired = NextRegion(call->inquired);
  if (call->inquired == call->target) return;
  out->inquiries.push_back(
      {call->inquired, number + kInquiry,
       EncodeRequest(number + kInquiry, ShowRequest{subject}, {}, {}, *call->token)});
}

void Calls::HearWhetherMoved(Instant now, const Response& response, CallsOutput* out) {
  const auto at = calls_.find(response.number - kInquiry);
  const auto* shown = std::get_if<ResolvedAnswer>(&response.body);
  if (at == calls_.end() || shown == nullptr || !shown->account) return;
  const AccountView& account = *shown->account;
  const auto known = homes_.find(at->second.route.subject);
  // Another call of the same user may have heard it first.
  const bool is_known = known != homes_.end() && known->second.incarnation == account.home;
  const bool is_news = account.epoch > EpochOf(at->second.route.subject) ||
                       (known == homes_.end() && !options_.homes_from_ids);
  if (account.home == at->second.target || (!is_news && !is_known)) return;
  if (Find(account.home) == nullptr) return;  // the greetings will tell of it
  FollowMoved(now, at,
              Status::Moved(account.home, account.epoch, "the account's home is another region"),
              out);
}

void Calls::Disconnected(Instant now, Incarnation region) {
  if (IsBlocked(region) || !lost_.insert(region).second) return;
  ask_others_pause_ = Duration(0);
  ask_others_at_ = now + options_.ask_others_after;
}

void Calls::Remember(Uin uin, Incarnation home, MastershipEpoch epoch) {
  const auto [at, is_new] = homes_.try_emplace(uin, Home{home, epoch});
  if (!is_new) {
    if (epoch >= at->second.epoch) at->second = {home, epoch};
    return;
  }
  homes_by_age_.push_back(uin);
  if (homes_by_age_.size() <= options_.homes_max) return;
  homes_.erase(homes_by_age_.front());
  homes_by_age_.pop_front();
}

MastershipEpoch Calls::EpochOf(Uin uin) const {
  const auto known = homes_.find(uin);
  return known != homes_.end() ? known->second.epoch : MastershipEpoch{};
}

CallId Calls::Start(Instant now, Route route, RequestBody body, Instant deadline,
                    CallsOutput* out) {
  const Incarnation target = FirstTarget(route);
  const Priority priority = PriorityOf(body, *token_, options_.is_bulk);
  const bool is_shed = loads_[target].refusal.Refuses(now, priority).has_value();
  if (is_shed && deadline <= now + kRetryShedAfter) {
    refused_at_ = now;
    return refused_.emplace_back(CallId(next_call_++), priority.request_class).first;
  }
  const uint64_t number = next_number_++;
  Call& call = calls_[number];
  call.id = CallId(next_call_++);
  call.target = target;
  call.priority = priority;
  call.route = std::move(route);
  call.body = std::move(body);
  call.token = token_;
  call.started = now;
  call.deadline = deadline;
  call.next = now;
  const CallId id = call.id;
  if (is_shed) {
    call.shed_by = target;
    WasShed(now, calls_.find(number), out);
    return id;
  }
  Send(now, number, &call, out);
  if (const size_t bytes = out->sends.back().bytes.size(); bytes > kRequestBytesMax) {
    out->sends.pop_back();
    Finish(calls_.find(number),
           Status::TooLarge(kRequestBytesMax,
                            fmt::format("a request may have at most {} bytes, but this one has {}",
                                        kRequestBytesMax, bytes)),
           out);
  }
  return id;
}

bool Calls::IsHeld(const Call& call, Instant now) {
  return call.route.hold_until && *call.route.hold_until > now;
}

void Calls::SetTimer(uint64_t number, Call* call, Instant at) {
  timers_.erase({call->next, number});
  call->next = std::min(at, call->deadline);
  timers_.emplace(call->next, number);
}

void Calls::Send(Instant now, uint64_t number, Call* call, CallsOutput* out) {
  if (call->route.hold_until) SetWait(&call->body, *call->route.hold_until - now);
  // Who names one region means that one, as operators do.
  if (call->route.kind != Route::Kind::kFixed && IsBlocked(call->target)) {
    call->target = NextRegion(call->target);
  }
  call->may_have_run |= call->sent && call->priority.is_command;
  call->sent = true;
  const bool held = IsHeld(*call, now);
  const Duration first =
      call->route.resend_after.value_or(held ? options_.resend_held_after : options_.resend_after);
  call->resend_after =
      std::clamp(call->resend_after * 2, first, std::max(first, options_.resend_after_max));
  SetTimer(number, call, now + call->resend_after);
  // Whoever knows less than we do waits until it has heard of the move.
  const MastershipEpoch epoch =
      call->route.kind == Route::Kind::kHome ? EpochOf(call->route.subject) : MastershipEpoch{};
  out->sends.push_back(
      {call->target, number,
       EncodeRequest(number, call->body, epoch, regions_.front().incarnation, *call->token)});
  SetDeadline(now, call->deadline, &out->sends.back().bytes);
  if (options_.is_bulk) MarkAsBulk(&out->sends.back().bytes);
}

void Calls::Retry(Instant now, CallMap::iterator at, CallsOutput* out) {
  Load& load = loads_[at->second.target];
  const Call& call = at->second;
  const Priority& priority = call.priority;
  // The level expires whenever responses pause, and the whole backlog must not be sent then.
  // A long poll would keep its token for a long time, so it needs none after the overload.
  const bool was_shed_there = call.shed_by == call.target && !IsBlocked(call.target) &&
                              (!IsHeld(call, now) || load.refusal.HasShedLately(now));
  const bool may_be_shed = priority.request_class != RequestClass::kOperator &&
                           (was_shed_there || load.refusal.IsShedding(now));
  if (may_be_shed && (load.refusal.Refuses(now, priority) || !load.retries.Take(now))) {
    at->second.shed_by = call.target;
    return WasShed(now, at, out);
  }
  SendAnew(now, at, out);
}

bool Calls::MayResend(Instant now, const Call& call) {
  if (!call.priority.is_command || call.priority.request_class == RequestClass::kOperator)
    return true;
  Load& load = loads_[call.target];
  return !load.refusal.HasShedLately(now) || load.retries.Take(now);
}

void Calls::WasShed(Instant now, CallMap::iterator at, CallsOutput* out) {
  Call& call = at->second;
  call.sent = false;
  call.last_error = ShedError(call.priority.request_class);
  if (call.deadline <= now + kRetryShedAfter) return GiveUp(at, out);
  // A region sheds before it checks whether it is still the home.
  if (++call.refusals % options_.refusals_until_others == 0 &&
      loads_[call.target].inquiries.Take(now)) {
    AskWhetherMoved(now, at->first, &call, out);
  }
  const auto jitter = static_cast<int64_t>(Mix(options_.seed ^ ++stats_.retries) % 128);
  const Instant due = now + kRetryShedAfter + Duration(kRetryShedAfter) / 256 * jitter;
  // Rounding lets a large backlog share its wake-ups.
  const auto rounded =
      std::chrono::ceil<std::chrono::duration<int64_t, std::centi>>(due.time_since_epoch());
  SetTimer(at->first, &call, Instant(rounded));
}

// Under a new number, so that late answers to the old one are no longer heard.
void Calls::SendAnew(Instant now, CallMap::iterator at, CallsOutput* out) {
  timers_.erase({at->second.next, at->first});
  at->second.resend_after = Duration(0);
  auto node = calls_.extract(at);
  node.key() = next_number_++;
  const auto inserted = calls_.insert(std::move(node));
  Send(now, inserted.position->first, &inserted.position->second, out);
}

void Calls::Refused(Call* call) const {
  if (call->route.kind == Route::Kind::kAny) call->target = NextRegion(call->target);
  if (call->route.kind != Route::Kind::kHome) return;
  if (call->asked_for != Incarnation()) {
    call->target = std::exchange(call->asked_for, Incarnation());
  } else if (++call->refusals % options_.refusals_until_others == 0) {
    const Incarnation other = NextRegion(call->target);
    if (other != call->target) call->asked_for = std::exchange(call->target, other);
  }
}

void Calls::RetryLater(Instant now, uint64_t number, Call* call, Duration at_least) {
  ++stats_.retries;
  call->sent = false;
  call->retry_after =
      std::clamp(call->retry_after * 2, options_.retry_after_min, options_.retry_after_max);
  const Duration wait = std::max(call->retry_after, std::min(at_least, options_.retry_after_max));
  // Between 3/4 and 5/4 of it, so that many who were refused together do not come back together.
  const auto spread = static_cast<int64_t>(Mix(options_.seed ^ number) % 128) - 64;
  SetTimer(number, call, now + wait + wait / 256 * spread);
}

std::vector<uint64_t> Calls::GoingTogether(uint64_t number) const {
  const Call& moved = calls_.at(number);
  if (moved.route.kind != Route::Kind::kHome) return {number};
  std::vector<uint64_t> numbers;
  for (const auto& [due, other] : timers_) {
    const Call& call = calls_.at(other);
    const bool goes_along = call.sent && call.route.subject == moved.route.subject &&
                            call.target == moved.target && call.asked_for == Incarnation() &&
                            call.redirects < options_.redirects_at_once_max &&
                            std::holds_alternative<core::SendMessage>(call.body);
    if (other == number || goes_along) numbers.push_back(other);
  }
  std::ranges::sort(numbers, {}, [&](uint64_t one) { return calls_.at(one).id; });
  return numbers;
}

void Calls::FollowMoved(Instant now, CallMap::iterator at, const Status& moved, CallsOutput* out) {
  Call& call = at->second;
  // Another region says so, too.
  if (std::exchange(call.asked_for, Incarnation()) == moved.home()) {
    Remember(call.route.subject, moved.home(), moved.epoch());
    call.target = moved.home();
    return RetryLater(now, at->first, &call, Duration(0));
  }
  if (call.route.kind == Route::Kind::kFixed || ++call.redirects > options_.redirects_max) {
    return Finish(at, moved, out);
  }
  if (call.route.kind == Route::Kind::kAny) call.route.kind = Route::Kind::kName;
  if (Find(moved.home()) == nullptr) {  // it was added since: who knows of it says where it is
    out->greet.push_back(call.target);
    call.last_error = moved;
    return RetryLater(now, at->first, &call, Duration(0));
  }
  ++stats_.redirects;
  if (call.route.kind == Route::Kind::kHome) {
    Remember(call.route.subject, moved.home(), moved.epoch());
  }
  out->redirects.push_back({call.target, moved.home(), call.route.subject});
  if (call.redirects > options_.redirects_at_once_max) {
    call.target = moved.home();
    call.last_error = moved;
    return RetryLater(now, at->first, &call, Duration(0));
  }
  const uint64_t told = at->first;
  for (const uint64_t number : GoingTogether(told)) {
    const auto one = calls_.find(number);
    if (number != told) ++one->second.redirects;
    one->second.target = moved.home();
    SendAnew(now, one, out);
  }
}

void Calls::Receive(Instant now, Incarnation region, std::string_view bytes, CallsOutput* out) {
  Result<Response> response = DecodeResponse(bytes);
  if (!response.ok()) {
    ++stats_.malformed;
    return;
  }
  Learn(now, response->blocked);
  if (response->number == 0) {  // to a greeting
    if (const auto* hello = std::get_if<HelloAnswer>(&response->body)) Meet(hello->regions, out);
    return;
  }
  if (response->number >= kInquiry) return HearWhetherMoved(now, *response, out);
  const auto at = calls_.find(response->number);
  const bool expected = at != calls_.end() && at->second.sent &&
                        (at->second.target == region || at->second.route.kind == Route::Kind::kAny);
  if (!expected) {
    ++stats_.stray;
    return loads_[region].refusal.LearnFromLate(now, bytes);
  }
  Call& call = at->second;
  const auto* error = std::get_if<Status>(&response->body);
  Load& load = loads_[region];
  load.refusal.Learn(now, call.priority, bytes, error);
  call.sent = false;
  call.shed_by = {};
  if (error == nullptr || error->code() != Code::kOverloaded)
    load.retries.Admitted(call.last_error.has_value(), load.refusal.IsShedding(now));
  if (error == nullptr) {
    if (call.route.kind == Route::Kind::kHome) {
      // Who serves what the remembered home refused is the later one. Else the answer may be late.
      const Uin subject = call.route.subject;
      const bool is_later = call.asked_for != Incarnation();
      Remember(subject, region, is_later ? EpochOf(subject) : MastershipEpoch{});
    }
    return Finish(at, std::move(response->body), out);
  }
  call.target = region;
  if (error->code() == Code::kMoved) return FollowMoved(now, at, *error, out);
  if (!IsNotNow(error->code())) return Finish(at, *error, out);
  if (ShedClassOf(*error)) {
    call.shed_by = region;
    // The call stays with its home, because a detour would bypass the retry budget.
    if (call.route.kind != Route::Kind::kHome || call.asked_for != Incarnation()) Refused(&call);
    return WasShed(now, at, out);
  }
  Refused(&call);
  call.may_have_run |= call.priority.is_command && error->code() != Code::kOverloaded;
  call.last_error = *error;
  const uint64_t asked_ms = error->code() == Code::kOverloaded ? error->detail() : 0;
  RetryLater(now, at->first, &call, std::chrono::milliseconds(std::min<uint64_t>(asked_ms, 60000)));
}

void Calls::Reconnected(Instant now, Incarnation region, CallsOutput* out) {
  lost_.erase(region);
  out->greet.push_back(region);
  std::vector<uint64_t> held;
  for (const auto& [due, number] : timers_) {
    const Call& call = calls_.at(number);
    if (call.sent && call.target == region && IsHeld(call, now)) held.push_back(number);
  }
  std::sort(held.begin(), held.end());
  for (const uint64_t number : held) {
    ++stats_.resends;
    Call& call = calls_.at(number);
    call.resend_after = Duration(0);  // a fresh start, not one more silence
    Send(now, number, &call, out);
  }
}

void Calls::Rerouted(Instant now, Incarnation region, CallsOutput* out) {
  if (lost_.erase(region) > 0) out->greet.push_back(region);
  std::erase_if(out->sends, [&](const CallsOutput::Send& send) { return send.region == region; });
  std::vector<std::pair<CallId, uint64_t>> waiting;
  for (const auto& [due, number] : timers_) {
    const Call& call = calls_.at(number);
    if (call.sent && call.target == region) waiting.emplace_back(call.id, number);
  }
  std::ranges::sort(waiting);
  for (const auto& [id, number] : waiting) {
    Call& call = calls_.at(number);
    call.resend_after = Duration(0);
    Send(now, number, &call, out);
  }
}

void Calls::SendRefused(Instant now, uint64_t number) {
  const auto at = calls_.find(number);
  if (at != calls_.end()) RetryLater(now, number, &at->second, Duration(0));
}

void Calls::GiveUp(CallMap::iterator at, CallsOutput* out) {
  const Call& call = at->second;
  if (call.last_error && call.last_error->code() == Code::kOverloaded &&
      (call.may_have_run || (call.sent && call.priority.is_command))) {
    return Finish(at, OverloadedAfterResend(), out);
  }
  if (call.last_error) return Finish(at, *call.last_error, out);
  const GatewayAddress* region = Find(call.target);
  Status status = Status::Unavailable(fmt::format(
      "region {} ({}) did not respond within {} ms; is it running? Whether the request was carried "
      "out is unknown",
      region->region, region->endpoint,
      std::chrono::duration_cast<std::chrono::milliseconds>(call.deadline - call.started).count()));
  Finish(at, std::move(status), out);
}

void Calls::Finish(CallMap::iterator at, Result<ResponseBody> answer, CallsOutput* out) {
  out->finished.push_back({at->second.id, std::move(answer)});
  timers_.erase({at->second.next, at->first});
  calls_.erase(at);
}

void Calls::Tick(Instant now, CallsOutput* out) {
  for (const auto& [call, of] : refused_) out->finished.push_back({call, ShedError(of)});
  refused_.clear();
  if (!lost_.empty() && !calls_.empty()) AskWhetherDead(now, *lost_.begin(), out);
  while (!timers_.empty() && timers_.begin()->first <= now) {
    const auto at = calls_.find(timers_.begin()->second);
    CHECK(at != calls_.end(), "a timer belongs to a call", timers_.begin()->second);
    Call& call = at->second;
    if (call.deadline <= now) {
      GiveUp(at, out);
    } else if (!call.sent) {
      Retry(now, at, out);
    } else if (call.asked_for != Incarnation()) {
      Refused(&call);
      SendAnew(now, at, out);
    } else if (!MayResend(now, call)) {
      SetTimer(at->first, &call, now + kRetryShedAfter);
    } else {
      ++stats_.resends;
      // The same number: a late answer of either region is as good.
      const Incarnation silent = call.target;
      if (call.route.kind == Route::Kind::kAny) call.target = NextRegion(silent);
      Send(now, at->first, &call, out);
      const bool goes_home =
          call.route.kind == Route::Kind::kHome || call.route.kind == Route::Kind::kName;
      if (goes_home && call.target == silent) {
        AskWhetherDead(now, silent, out);
        AskWhetherMoved(now, at->first, &call, out);
      }
    }
  }
}

std::optional<Instant> Calls::NextDeadline() const {
  if (!refused_.empty()) return refused_at_ + std::chrono::milliseconds(1);
  if (timers_.empty()) return std::nullopt;
  const Instant next = timers_.begin()->first;
  return lost_.empty() ? next : std::min(next, ask_others_at_);
}

}  // namespace homeport::router
