#include "daemon/coordination/membership_watch.h"

#include <utility>
#include <variant>

#include "core/config/membership.h"
#include "core/io/clock.h"
#include "core/io/files.h"
#include "core/io/log.h"
#include "core/os/http.h"

namespace homeport::router {
namespace {

constexpr std::chrono::milliseconds kReadMembershipEvery{1000};
constexpr std::chrono::milliseconds kTryLockEvery{200};
constexpr std::chrono::milliseconds kCheckDoneEvery{50};
constexpr std::chrono::seconds kWatchCallTimeout{2};
constexpr std::chrono::seconds kReopenWithin{20};
constexpr std::chrono::seconds kLockTime{30};
constexpr const char* kLockKey = "membership-lock";

}  // namespace

MembershipWatch::MembershipWatch(core::ClusterConfig config, std::function<void()> on_change)
    : on_change_(std::move(on_change)), config_(std::move(config)) {
  auto client = coordination::OpenCoordination(context_, config_);
  if (!client.ok()) return;
  client_ = std::move(client).value();
  thread_ = std::thread([this] { Run(); });
}

MembershipWatch::~MembershipWatch() {
  is_done_ = true;
  if (thread_.joinable()) thread_.join();
}

std::optional<core::ClusterConfig> MembershipWatch::Take() {
  const std::lock_guard lock(mutex_);
  return std::exchange(changed_, std::nullopt);
}

void MembershipWatch::Run() {
  for (coordination::Revision seen; !is_done_; Pause(kReadMembershipEvery)) {
    const coordination::Answer answer = Ask(coordination::Get{std::string(core::kMembershipKey)});
    const auto* found = std::get_if<coordination::Rows>(&answer);
    if (found == nullptr || found->rows.empty()) continue;
    const coordination::Row& row = found->rows.front();
    if (std::exchange(seen, row.revision) != row.revision) Adopt(row.value);
  }
}

void MembershipWatch::Adopt(const std::string& membership) {
  const auto is_new = core::MergeMembership(membership, "the published membership", &config_);
  if (is_new.ok() && !*is_new) return;
  // Other regions rely on a node that has reported a member, so it must survive a restart.
  const auto save = [&] {
    const std::string file = config_.data + '/' + core::kMembershipFile;
    // Several nodes may share the directory.
    const std::string own = file + '.' + std::to_string(core::RandomBits());
    RETURN_IF_ERROR(core::WriteFileAtomically(own, membership));
    if (std::rename(own.c_str(), file.c_str()) != 0)
      return core::Status::Io("cannot write " + file);
    return core::SyncDirectory(config_.data);
  };
  for (core::Status saved; !(saved = is_new.ok() ? save() : is_new.status()).ok();) {
    core::LogError("membership_not_adopted", {{"why", saved.message()}});
    if (!is_new.ok() || is_done_) return;
    Pause(kLockTime);
  }
  const coordination::LeaseId lease = AwaitLock();
  {
    const std::lock_guard lock(mutex_);
    changed_ = config_;
  }
  on_change_();
  if (lease == coordination::LeaseId()) return;
  AwaitReopened();
  Ask(coordination::EndLease{lease});
}

coordination::LeaseId MembershipWatch::AwaitLock() {
  for (; !is_done_ && core::ProcessReadiness().ok; Pause(kTryLockEvery)) {
    const coordination::Answer holder = Ask(coordination::Get{kLockKey});
    const auto* held = std::get_if<coordination::Rows>(&holder);
    if (held == nullptr || !held->rows.empty()) continue;
    const coordination::Answer granted = Ask(coordination::GrantLease{kLockTime});
    const auto* leased = std::get_if<coordination::Leased>(&granted);
    if (leased == nullptr) continue;
    const coordination::Answer written = Ask(coordination::CompareAndSet{
        coordination::NewToken(), {{kLockKey, {}, coordination::Write{"held", leased->lease}}}});
    const auto* compared = std::get_if<coordination::Compared>(&written);
    if (compared != nullptr && compared->done) return leased->lease;
    Ask(coordination::EndLease{leased->lease});
  }
  return {};
}

void MembershipWatch::AwaitReopened() {
  const auto is_reopened = [this] {
    const std::lock_guard lock(mutex_);
    return !changed_ && core::ProcessReadiness().ok;
  };
  const core::Instant end = core::SteadyNow() + kReopenWithin;
  while (!is_done_ && !is_reopened() && core::SteadyNow() < end) Pause(kCheckDoneEvery);
}

coordination::Answer MembershipWatch::Ask(coordination::Request request) {
  const uint64_t asked = client_->Begin(std::move(request), kWatchCallTimeout);
  core::Poller poller;
  poller.AddFd(client_->fd());
  coordination::Answer answer;
  for (uint64_t number = 0; number != asked;) {
    if (client_->Take(&number, &answer)) continue;
    if (is_done_) return core::Status::Unavailable("the process is stopping");
    poller.Wait(std::chrono::microseconds(kCheckDoneEvery).count());
  }
  return answer;
}

void MembershipWatch::Pause(std::chrono::milliseconds duration) const {
  const core::Instant end = core::SteadyNow() + duration;
  while (!is_done_ && core::SteadyNow() < end) std::this_thread::sleep_for(kCheckDoneEvery);
}

}  // namespace homeport::router
