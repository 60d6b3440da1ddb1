#include "router/api/forwarder.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "router/api/api.h"
#include "router/requests/arrivals.h"
#include "router/wire/renumber.h"

namespace homeport::router {

using core::Incarnation;
using core::Instant;
using core::Status;

namespace {

constexpr uint64_t kHelloNumber = 0;  // an Upstream counts from 1
constexpr size_t kHomesRememberedMax = 200'000;

const Status* MovedOf(const ResponseBody& body) {
  const auto* status = std::get_if<Status>(&body);
  return status != nullptr && status->code() == core::Code::kMoved ? status : nullptr;
}

// Who was held at one home waits only for the rest of the time at the next.
void ShortenWait(core::Duration left, RequestBody* request) {
  const int64_t left_ms =
      std::max<int64_t>(1, std::chrono::ceil<std::chrono::milliseconds>(left).count());
  std::visit(
      [&](auto& body) {
        if constexpr (requires { body.wait_ms; }) {
          body.wait_ms = static_cast<uint32_t>(std::min<int64_t>(body.wait_ms, left_ms));
        }
      },
      *request);
}

}  // namespace

Forwarder::Forwarder(ForwarderOptions options) : options_(std::move(options)) {
  if (options_.is_edge) {
    for (const Incarnation region : options_.regions) {
      links_.try_emplace(region, Link{Upstream(options_.own_upstream), {}, {}, false, {}, {}});
    }
    return;
  }
  links_.try_emplace(options_.self, Link{Upstream(options_.own_upstream), {}, {}, true, {}, {}});
}

uint64_t Forwarder::Ask(Instant now, const RequestBody& body, WhenMoved when_moved,
                        ForwarderOutput* out, const Bearer& bearer) {
  const uint64_t number = next_number_++;
  Request& request = requests_[number];
  request.at = options_.self;
  if (options_.is_edge) {
    const auto* show = std::get_if<ShowRequest>(&body);
    request.subject = SubjectOfRequest(body).value_or(core::Uin());
    request.at = FirstHopFor(show != nullptr ? show->uin : request.subject);
    if (request.at == Incarnation()) {
      Finish(number, Status::Unavailable("no region responds to this edge"), out);
      return number;
    }
  }
  if (when_moved == WhenMoved::kForward || options_.is_edge) {
    request.body = body;
    request.token = bearer.token;
    request.address = bearer.address;
    request.waits_until = now + WaitOf(body);
    request.deadline = bearer.deadline;
    request.hops_left = options_.hops_max;
  }
  Send(now, number, body, bearer, out);
  return number;
}

void Forwarder::Cancel(Instant now, uint64_t number, ForwarderOutput* out) {
  const auto cancelled = requests_.extract(number);
  if (cancelled.empty()) return;
  const Request& request = cancelled.mapped();
  Link& link = links_.at(request.at);
  link.unsent.erase(number);
  link.asked.erase(request.number_there);
  UpstreamOutput output;
  link.upstream.Cancel(request.number_there, &output);
  Take(now, request.at, std::move(output), out);
}

void Forwarder::Receive(Instant now, Incarnation region, std::string_view bytes,
                        ForwarderOutput* out) {
  if (NumberOf(bytes) == kHelloNumber) return OnHello(now, region, bytes, out);
  Link& link = links_.at(region);
  if (link.is_up) link.heard_at = now;
  UpstreamOutput output;
  link.upstream.Receive(bytes, &output);
  Take(now, region, std::move(output), out);
}

void Forwarder::Reconnected(Instant now, Incarnation region, ForwarderOutput* out,
                            bool is_rerouted) {
  if (IsRemote(region)) Greet(now, region, out);
  UpstreamOutput output;
  links_.at(region).upstream.Reconnected(now, &output, is_rerouted);
  Take(now, region, std::move(output), out);
}

void Forwarder::Tick(Instant now, ForwarderOutput* out) {
  for (auto& [region, link] : links_) {
    if (IsRemote(region)) {
      if (IsSilent(now, link)) GiveUp(now, region, out);
      if (now - link.greeted_at >= options_.greet_every) Greet(now, region, out);
    }
    UpstreamOutput output;
    link.upstream.Tick(now, &output);
    Take(now, region, std::move(output), out);
  }
}

uint64_t Forwarder::malformed() const {
  uint64_t count = 0;
  for (const auto& [region, link] : links_) count += link.upstream.malformed();
  return count;
}

size_t Forwarder::regions_up() const {
  return std::ranges::count_if(links_, [](const auto& link) { return link.second.is_up; });
}

// If the likely home is silent, any other region knows whether it has a successor.
Incarnation Forwarder::FirstHopFor(core::Uin subject) {
  const Incarnation* known = homes_.Find(subject);
  for (const Incarnation region :
       {known != nullptr ? *known : core::BirthIncarnation(subject), options_.self}) {
    if (links_.contains(region) && links_.at(region).is_up) return region;
  }
  for (const auto& [region, link] : links_) {
    if (link.is_up) return region;
  }
  return {};
}

// ---- a request's way

void Forwarder::Send(Instant now, uint64_t number, const RequestBody& body, const Bearer& bearer,
                     ForwarderOutput* out) {
  Request& request = requests_.at(number);
  Link& link = links_.at(request.at);
  UpstreamOutput output;
  request.number_there = link.upstream.Ask(now, body, &output, request.known, bearer);
  link.asked.emplace(request.number_there, number);
  Take(now, request.at, std::move(output), out);
}

void Forwarder::SendOn(Instant now, uint64_t number, ForwarderOutput* out) {
  Request& request = requests_.at(number);
  const core::Duration wait = WaitOf(request.body);
  ShortenWait(request.waits_until - now, &request.body);
  if (request.deadline != Instant::max()) request.deadline += wait - WaitOf(request.body);
  Send(now, number, request.body, {request.token, request.address, request.deadline}, out);
}

void Forwarder::Take(Instant now, Incarnation region, UpstreamOutput from, ForwarderOutput* out) {
  for (std::string& bytes : from.sends) out->sends.push_back({region, std::move(bytes)});
  for (UpstreamOutput::Answered& answer : from.answered) {
    auto& asked = links_.at(region).asked;
    const uint64_t number = asked.at(answer.number);
    asked.erase(answer.number);
    if (const Status* moved = MovedOf(answer.body)) {
      requests_.at(number).may_have_run |= answer.may_have_run;
      Follow(now, number, *moved, out);
    } else {
      Finish(number, std::move(answer.body), out);
    }
  }
}

void Forwarder::Follow(Instant now, uint64_t number, const Status& moved, ForwarderOutput* out) {
  Request& request = requests_.at(number);
  const Incarnation home = moved.home();
  if (request.hops_left == 0 || !options_.regions.contains(home)) return Finish(number, moved, out);
  --request.hops_left;
  if (request.subject != core::Uin()) {
    if (homes_.young_size() >= kHomesRememberedMax) homes_.Age();
    homes_[request.subject] = home;
  }
  request.known = std::max(request.known, moved.epoch());
  request.at = home;
  request.number_there = 0;
  if (!links_.contains(home)) {
    links_[home].heard_at = now;
    Greet(now, home, out);
  }
  Link& link = links_.at(home);
  if (link.is_up) return SendOn(now, number, out);
  if (IsSilent(now, link)) return Finish(number, moved, out);
  link.unsent.emplace(number, moved);
}

void Forwarder::Finish(uint64_t number, ResponseBody body, ForwarderOutput* out) {
  const Request& request = requests_.at(number);
  const auto* error = std::get_if<Status>(&body);
  if (request.may_have_run && error != nullptr && error->code() == core::Code::kOverloaded) {
    body = OverloadedAfterResend();
  }
  const Incarnation at = request.at;
  const bool is_forwarded = IsRemote(at) && MovedOf(body) == nullptr;
  if (options_.is_edge && MovedOf(body) != nullptr) {
    body = Status::Unavailable("this edge cannot reach the home region; try again");
  }
  requests_.erase(number);
  out->answered.push_back({number, std::move(body), is_forwarded ? at : Incarnation()});
}

// ---- whether another region is there

void Forwarder::Greet(Instant now, Incarnation region, ForwarderOutput* out) {
  links_.at(region).greeted_at = now;
  out->sends.push_back({region, EncodeRequest(kHelloNumber, HelloRequest{})});
}

void Forwarder::OnHello(Instant now, Incarnation region, std::string_view bytes,
                        ForwarderOutput* out) {
  const auto response = DecodeResponse(bytes);
  const auto* hello = response.ok() ? std::get_if<HelloAnswer>(&response->body) : nullptr;
  // A region's next life may have the address of its last.
  if (hello == nullptr || hello->incarnation != region) return;
  Link& link = links_.at(region);
  link.is_up = true;
  link.heard_at = now;
  for (const auto& [number, moved] : std::exchange(link.unsent, {})) SendOn(now, number, out);
}

bool Forwarder::IsSilent(Instant now, const Link& link) const {
  return now - link.heard_at >= options_.silence_max;
}

// Also what is held there: its user may have another home long before the wait is over.
void Forwarder::GiveUp(Instant now, Incarnation region, ForwarderOutput* out) {
  Link& link = links_.at(region);
  link.is_up = false;
  for (const auto& [number, moved] : std::exchange(link.unsent, {})) Finish(number, moved, out);
  UpstreamOutput output;
  for (const auto& [number_there, number] : std::exchange(link.asked, {})) {
    link.upstream.Cancel(number_there, &output);
    Finish(number,
           Status::Unavailable("the home region has stopped responding; whether the request was "
                               "carried out is unknown"),
           out);
  }
  Take(now, region, std::move(output), out);
}

}  // namespace homeport::router
