#include "coordination/backends/etcd_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <optional>
#include <thread>
#include <utility>

#include "coordination/backends/call_queue.h"
#include "coordination/backends/etcd_json.h"
#include "coordination/backends/etcd_login.h"
#include "coordination/backends/etcd_members.h"
#include "coordination/backends/http_transfers.h"
#include "coordination/protocol/settler.h"
#include "core/check.h"
#include "core/format.h"
#include "core/io/files.h"

namespace homeport::coordination {
namespace {

using core::Duration;
using core::Instant;
using core::Status;
using core::SteadyNow;

// An endpoint that has not answered by then is passed over, for what may be asked twice; and for a
// watch that it has not begun.
constexpr Duration kAnotherAfter = std::chrono::seconds(2);
constexpr Duration kLookAtLoginEvery = std::chrono::milliseconds(50);
// A member that has not told its status by then is reported as down.
constexpr Duration kMemberStatusWithin = std::chrono::seconds(1);

class EtcdClient final : public QueuedClient {
 public:
  EtcdClient(const std::string& cluster, std::vector<std::string> endpoints,
             const core::EtcdAccess& access)
      : json_(cluster),
        endpoints_(std::move(endpoints)),
        access_(access),
        login_(access),
        members_(endpoints_.size()) {
    thread_ = std::thread([this] { Run(); });
  }
  ~EtcdClient() override {
    stop_ = true;
    queue_.WakeStore();
    thread_.join();
  }

 private:
  struct Pending {
    Call call;
    HttpTransfers::Id transfer = 0;  // 0: waits until `again_at`
    size_t endpoint = 0;             // where it is under way
    Instant begun_at;                // since when
    Instant again_at;
    Duration pause{0};
    size_t failures = 0;
    bool perhaps_sent = false;
    // Of a watch.
    Instant idle_at;
    bool watches = false;  // etcd has begun it
    // Of an AskStatus: calls to each endpoint, then of rows and of leases.
    StoreStatus status;
    size_t step = 0;
  };

  void Run() {
    HttpTransfers transfers(access_);
    while (!stop_) {
      for (Call& call : queue_.TakeCalls()) Add(std::move(call));
      const Duration wait = Look(transfers, SteadyNow());
      transfers.Wait(queue_.store_fd(), wait);
      ReadWatches(transfers);
      for (auto& [id, end] : transfers.TakeEnded()) {
        if (!login_.OnEnd(SteadyNow(), id, end, &transfers, &failure_)) {
          OnEnd(id, std::move(end));
        } else if (!failure_.empty()) {
          members_.Failed(members_.current());
        }
      }
    }
  }

  void Add(Call call) {
    Pending pending;
    pending.idle_at = call.until;
    if (const auto* watch = std::get_if<Watch>(&call.request)) {
      pending.idle_at = SteadyNow() + watch->wait;
    }
    pending.status.kind = "etcd";
    const uint64_t number = call.number;
    pending.call = std::move(call);
    pending_[number] = std::move(pending);
  }

  // Begins and ends what is due. How long there is nothing to do.
  Duration Look(HttpTransfers& transfers, Instant now) {
    Instant next = now + std::chrono::seconds(1);
    const bool is_logged_in =
        !pending_.empty() && login_.Prepare(now, endpoints_[members_.current()], &transfers);
    if (is_logged_in) next = std::min(next, Probe(transfers, now).value_or(next));
    if (!pending_.empty() && !is_logged_in) next = now + kLookAtLoginEvery;
    std::vector<uint64_t> over;
    for (auto& [number, pending] : pending_) {
      if (pending.call.until <= now || (pending.watches && pending.idle_at <= now)) {
        over.push_back(number);
        continue;
      }
      if (const auto end = EndOfPatience(pending); end && *end <= now) {
        transfers.Drop(std::exchange(pending.transfer, 0));
        AnotherTime(&pending);
      }
      const bool is_write = !IsRepeatable(pending.call.request);
      if (IsStranded(now, pending)) {
        if (!is_write) {
          transfers.Drop(std::exchange(pending.transfer, 0));
        } else if (now - pending.begun_at >= kAnotherAfter) {
          over.push_back(number);
          continue;
        }
      }
      const bool may_begin =
          is_logged_in && (!is_write || members_.IsTrusted(now, members_.current()));
      if (pending.transfer == 0 && may_begin && pending.again_at <= now) {
        BeginCall(transfers, now, &pending);
      }
      next = std::min(next, pending.call.until);
      if (pending.watches) next = std::min(next, pending.idle_at);
      if (pending.transfer == 0 && may_begin) next = std::min(next, pending.again_at);
      if (const auto end = EndOfPatience(pending)) next = std::min(next, *end);
    }
    for (const uint64_t number : over) {
      Pending& pending = pending_[number];
      const bool unanswered = pending.transfer != 0 && !pending.watches;
      if (unanswered) Pass(pending);
      transfers.Drop(pending.transfer);
      const auto* watch = std::get_if<Watch>(&pending.call.request);
      if (watch != nullptr && pending.watches) {
        Finish(number, Changes{{}, watch->from});
      } else {
        const bool perhaps = pending.perhaps_sent || unanswered;
        Finish(number, NoAnswer(perhaps && IsWrite(pending.call.request), failure_));
      }
    }
    return std::max(next - now, Duration(std::chrono::milliseconds(1)));
  }
  // Begins the probes that are due, and returns when the next one is.
  std::optional<Instant> Probe(HttpTransfers& transfers, Instant now) {
    for (const size_t member : members_.TakeDueProbes(now)) {
      EtcdCall call = json_.CountCall();  // Only a member that has a leader answers it.
      probes_[transfers.Begin(endpoints_[member] + call.path, std::move(call.body), kAnotherAfter,
                              HttpRepeat::kMay)] = member;
    }
    return members_.NextDeadline();
  }
  // Returns whether the call is in flight at a silent member while another one responds.
  bool IsStranded(Instant now, const Pending& pending) const {
    return pending.transfer != 0 && !AsksOneMember(pending) &&
           !members_.IsTrusted(now, pending.endpoint) &&
           members_.IsTrusted(now, members_.current());
  }
  bool AsksOneMember(const Pending& pending) const {
    return std::holds_alternative<AskStatus>(pending.call.request) &&
           pending.step < endpoints_.size();
  }
  // When its endpoint is passed over. What is no watch has a transfer that ends by itself.
  static std::optional<Instant> EndOfPatience(const Pending& pending) {
    const bool is_watch = std::holds_alternative<Watch>(pending.call.request);
    if (!is_watch || pending.transfer == 0 || pending.watches) return std::nullopt;
    return pending.begun_at + kAnotherAfter;
  }

  void BeginCall(HttpTransfers& transfers, Instant now, Pending* pending) {
    Duration timeout = pending->call.until - now;
    const Request& request = pending->call.request;
    EtcdCall call;
    pending->endpoint = members_.current();
    if (std::holds_alternative<AskStatus>(request)) {
      // Each endpoint is asked for itself.
      if (pending->step < endpoints_.size()) pending->endpoint = pending->step;
      call = pending->step < endpoints_.size()    ? EtcdJson::MemberCall()
             : pending->step == endpoints_.size() ? json_.CountCall()
                                                  : EtcdJson::LeasesCall();
    } else {
      call = json_.Encode(request);
    }
    const bool is_watch = std::holds_alternative<Watch>(request);
    const bool may_repeat = IsRepeatable(request);
    if (may_repeat && !is_watch) timeout = std::min(timeout, kAnotherAfter);
    if (AsksOneMember(*pending)) timeout = std::min(timeout, kMemberStatusWithin);
    pending->watches = false;
    pending->begun_at = now;
    pending->transfer =
        transfers.Begin(endpoints_[pending->endpoint] + call.path, std::move(call.body), timeout,
                        may_repeat ? HttpRepeat::kMay : HttpRepeat::kMustNot);
  }

  void OnEnd(HttpTransfers::Id id, HttpEnd end) {
    const bool responded = end.code != 0 && end.code < 500;
    failure_ = end.code == 200 ? "" : ReasonOf(end);
    const bool is_rejected = login_.TakeRejection(end.body);
    if (const auto probe = probes_.extract(id)) {
      return members_.ProbeEnded(SteadyNow(), probe.mapped(), responded);
    }
    const auto it = std::find_if(pending_.begin(), pending_.end(),
                                 [&](const auto& one) { return one.second.transfer == id; });
    if (it == pending_.end()) return;
    auto& [number, pending] = *it;
    pending.transfer = 0;
    if (responded && !AsksOneMember(pending)) members_.Heard(SteadyNow(), pending.endpoint);
    if (is_rejected) return;  // It begins again after the next login.
    const Request& request = pending.call.request;
    if (std::holds_alternative<AskStatus>(request)) return OnStatus(number, &pending, end);
    if (const auto* watch = std::get_if<Watch>(&request)) {
      if (end.too_long) return Finish(number, TooMuchAtOnce(*watch));
      // It goes on until it is dropped: it broke off.
      if (end.code == 0 || end.code == 200) return AnotherTime(&pending);
    }
    if (end.code != 0) return OnAnswer(number, &pending, json_.Decode(request, end.code, end.body));
    pending.perhaps_sent = pending.perhaps_sent || end.sent;
    if (end.sent && !IsRepeatable(request)) {
      Pass(pending);
      return Finish(number, NoAnswer(true, failure_));
    }
    AnotherTime(&pending);
  }

  // What is not for now is asked elsewhere, if it may be.
  void OnAnswer(uint64_t number, Pending* pending, Answer answer) {
    const auto* status = std::get_if<Status>(&answer);
    if (status != nullptr && core::IsNotNow(status->code())) {
      if (IsUnknown(*status)) pending->perhaps_sent = true;
      if (IsRepeatable(pending->call.request)) return AnotherTime(pending);
      Pass(*pending);
    }
    Finish(number, std::move(answer));
  }

  void OnStatus(uint64_t number, Pending* pending, const HttpEnd& end) {
    const size_t members = endpoints_.size();
    const std::string_view body = end.code == 200 ? std::string_view(end.body) : "";
    if (pending->step < members) {
      (void)EtcdJson::DecodeMember(endpoints_[pending->step], body, &pending->status);
    } else {
      const bool good = pending->step == members ? EtcdJson::DecodeCount(body, &pending->status)
                                                 : EtcdJson::DecodeLeases(body, &pending->status);
      if (!good) return AnotherTime(pending);
    }
    if (++pending->step == members + 2) Finish(number, std::move(pending->status));
  }

  // Asked again it would be as long. A list comes in pages.
  static Status TooMuchAtOnce(const Watch& watch) {
    return Status::Trimmed(
        core::Seq(watch.from.value() + 1),
        fmt::format("more has changed since revision {} than one response can hold; list again",
                    watch.from));
  }

  // At the next endpoint; after a pause, once all have failed.
  void AnotherTime(Pending* pending) {
    Pass(*pending);
    pending->watches = false;
    pending->again_at = Instant();
    if (++pending->failures % endpoints_.size() != 0) return;
    pending->pause = NextPause(pending->pause);
    pending->again_at = SteadyNow() + pending->pause;
  }
  void Pass(const Pending& pending) { members_.Failed(pending.endpoint); }

  void ReadWatches(HttpTransfers& transfers) {
    std::vector<std::pair<uint64_t, Answer>> told;
    for (auto& [number, pending] : pending_) {
      if (pending.transfer == 0 || !std::holds_alternative<Watch>(pending.call.request)) continue;
      for (const std::string& line : transfers.TakeLines(pending.transfer)) {
        if (login_.TakeRejection(line)) {
          transfers.Drop(std::exchange(pending.transfer, 0));
          pending.watches = false;
          break;
        }
        auto answer = json_.DecodeLine(line);
        if (!answer) {
          pending.watches = true;
          continue;
        }
        transfers.Drop(pending.transfer);
        pending.transfer = 0;
        told.emplace_back(number, std::move(*answer));
        break;
      }
    }
    for (auto& [number, answer] : told) OnAnswer(number, &pending_[number], std::move(answer));
  }

  void Finish(uint64_t number, Answer answer) {
    pending_.erase(number);
    queue_.PutAnswer(number, std::move(answer));
  }

  const EtcdJson json_;
  const std::vector<std::string> endpoints_;
  const core::EtcdAccess access_;
  EtcdLogin login_;
  std::string failure_;  // Why the last request failed. It is empty if that one succeeded.
  EtcdMembers members_;
  std::map<HttpTransfers::Id, size_t> probes_;  // The member that each probe in flight went to.
  std::map<uint64_t, Pending> pending_;
  std::atomic<bool> stop_{false};
  std::thread thread_;
};

}  // namespace

core::Result<std::unique_ptr<CoordinationClient>> OpenEtcd(const std::string& cluster,
                                                           std::vector<std::string> endpoints) {
  return OpenEtcd(cluster, std::move(endpoints), {});
}

core::Result<std::unique_ptr<CoordinationClient>> OpenEtcd(const std::string& cluster,
                                                           std::vector<std::string> endpoints,
                                                           const core::EtcdAccess& access) {
  for (const std::string* file :
       {&access.ca_file, &access.cert_file, &access.key_file, &access.password_file}) {
    if (!file->empty()) RETURN_IF_ERROR(core::ReadFile(*file).status());
  }
  if (endpoints.empty()) return Status::BadRequest("etcd needs at least one endpoint");
  for (const std::string& endpoint : endpoints) {
    if (endpoint.starts_with("http://") || endpoint.starts_with("https://")) continue;
    return Status::BadRequest("expected an etcd endpoint like http://127.0.0.1:2379, not " +
                              endpoint);
  }
  return std::unique_ptr<CoordinationClient>(
      std::make_unique<EtcdClient>(cluster, std::move(endpoints), access));
}

}  // namespace homeport::coordination
