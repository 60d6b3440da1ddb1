// Namers: people of a World who all want the same few names, claim, release and look them up, and
// what must have come of it when everything is at rest (docs/internals/names.md, "Invariants").
//
// What they were told of a name is linearizable, whoever died and came back. If a takeover may have
// forgotten something that they did with it, that holds up to the first takeover, and again once
// all is settled. And in every world: of those who claim a name between the same two takeovers no
// two have it at one time.
#pragma once

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "core/messaging/entries/entry.h"
#include "core/messaging/entries/takeovers.h"
#include "core/messaging/model/handles.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "core/tests/messaging/name_spec.h"
#include "replicator/tests/world.h"

namespace homeport::replicator {

class Namers {
 public:
  // As the world's regions have them.
  Namers(World* world, const core::HandleOptions& options) : world_(*world), options_(options) {}

  static core::HandleOptions Options(uint16_t regions, bool held_back = false) {
    core::HandleOptions options;
    options.born_in = regions;
    options.partitions = 4;
    options.held_back = held_back ? std::chrono::hours(24 * 365) : std::chrono::hours(0);
    options.claim_lease = seconds(1);
    return options;
  }

  void Start(const std::vector<core::Uin>& users, Instant until) {
    until_ = until;
    users_ = users;
    for (const core::Uin user : users) {
      ++busy_;
      Next(user);
    }
  }
  bool Done() const { return busy_ == 0; }
  uint64_t claimed() const { return claimed_; }
  uint64_t lost() const { return lost_; }
  uint64_t looked() const { return looked_; }
  core::Uin SomePartition() {
    const auto number = static_cast<uint16_t>(world_.Random(options_.partitions));
    return core::HandlePartition(number, options_);
  }
  std::vector<core::Uin> Partitions() const {
    std::vector<core::Uin> all;
    for (uint16_t number = 0; number < options_.partitions; ++number) {
      all.push_back(core::HandlePartition(number, options_));
    }
    return all;
  }
  // Names whose whole story was checked.
  uint64_t linearized() const { return linearized_; }

  // With `all_is_back` also: whoever claimed a name last has it, or knows who has; and whoever
  // released one last has not got it back.
  void Check(size_t region, bool all_is_back) {
    world_.RunFor(seconds(5));  // after a takeover names are looked at again
    ASSERT_TRUE(world_.RunUntil([&] { return Reserved(region).empty(); }, seconds(600)))
        << "a name stays reserved: " << Reserved(region);
    ASSERT_TRUE(world_.RunToRest(seconds(60)));
    std::map<std::string, size_t> owners;
    for (const auto& [user, names] : last_) {
      const core::OwnedHandles owned = core::HandlesOf(world_.rows(region), world_.shards(), user);
      for (const core::OwnedHandle& one : owned.handles) {
        if (one.lost_to != core::Uin()) {
          ++lost_;
          continue;
        }
        ++owners[one.name];
        const core::Handle row = RowOf(region, one.name);
        EXPECT_TRUE(row.state == core::HandleState::kOwned && row.owner == user)
            << user << " has " << one.name
            << ", which its partition does not know: " << core::StateName(row.state) << " by "
            << row.owner;
      }
      if (!all_is_back) continue;
      for (const auto& [name, last] : names) {
        if (last.is_open) continue;
        EXPECT_EQ(owned.Find(name) != nullptr, last.has)
            << user << (last.has ? " silently lost " : " got back ") << name << ", by its word of "
            << last.epoch.takeover << "/" << last.epoch.move;
      }
    }
    for (const std::string& name : kNames) {
      const bool is_owned = RowOf(region, name).state == core::HandleState::kOwned;
      EXPECT_EQ(owners[name], is_owned ? 1u : 0u)
          << "owners of " << name << ", by its row " << RowOf(region, name).owner;
    }
    CheckHistories(region);
  }

 private:
  inline static const std::vector<std::string> kNames = {"harbour", "lantern", "compass"};

  // What somebody did with a name last. What a dead region says does not count if a later home has
  // answered; under which epoch it did something is open if its owner has moved on meanwhile.
  struct Last {
    core::MastershipEpoch epoch;
    bool has = false;
    bool is_open = false;
  };
  void Did(size_t region, core::Uin user, const std::string& name, bool has) {
    const core::HomeOf at = core::FindHome(world_.rows(region), world_.shards(), user);
    Last& last = last_[user][name];
    if (world_.IsDead(region) && at.home != world_.incarnation(region)) last.is_open = true;
    if (!world_.IsDead(region) || (!last.is_open && at.epoch >= last.epoch)) last = {at.epoch, has};
  }

  using OnAnswer = std::function<void(size_t region, const core::CommandResult&)>;

  void Next(core::Uin user) {
    if (world_.now() >= until_) {
      --busy_;
      return;
    }
    const std::string name = kNames[world_.Random(kNames.size())];
    world_.At(milliseconds(world_.Random(300)), [=, this] {
      if (world_.Chance(200)) return Look(name, Begin(core::NameAct::kLook, user));
      const bool has = has_[user][name];
      core::NameOperation change = has ? BeginRelease(user) : Begin(core::NameAct::kClaim, user);
      change.changed = true;  // or it never takes effect
      NoteIfEarly(name, change);
      if (has) return Release(name, change);
      Claim(name, change);
    });
  }
  void NoteIfEarly(const std::string& name, const core::NameOperation& operation) {
    if (world_.takeovers() == 0) early_[name][operation.called_at] = operation;
  }
  // Live regions have given it the name, and there was no takeover since it asked.
  void Holds(const std::string& name, core::Uin user) {
    for (const auto& [other, takeovers] : holders_[name]) {
      EXPECT_TRUE(other == user || takeovers != world_.takeovers())
          << user << " and " << other << " have " << name << " in one epoch line, after takeover "
          << takeovers;
    }
    holders_[name][user] = world_.takeovers();
  }
  core::NameOperation Begin(core::NameAct act, core::Uin user) {
    core::NameOperation begun;
    begun.called_at = ++last_tick_;
    begun.act = act;
    begun.user = user;
    return begun;
  }
  // Where names are held back some are given away.
  core::NameOperation BeginRelease(core::Uin user) {
    core::NameOperation release = Begin(core::NameAct::kRelease, user);
    if (options_.held_back.count() > 0 && world_.Chance(700)) {
      release.heir = users_[world_.Random(users_.size())];
    }
    return release;
  }
  void End(const std::string& name, core::NameOperation done, bool changed, core::Uin owner = {}) {
    done.answered_at = ++last_tick_;
    done.changed = changed;
    done.owner = owner;
    history_[name].push_back(done);
    NoteIfEarly(name, done);
    Next(done.user);
  }

  void Claim(const std::string& name, const core::NameOperation& claim) {
    const core::Uin user = claim.user;
    const core::Uin partition = core::PartitionOfHandle(name, options_);
    const core::ReserveHandle reserve{partition, user, name};
    const uint32_t takeovers = world_.takeovers();
    Do(name, reserve, [=, this](size_t region, const core::CommandResult& reserved) {
      if (reserved.status.code() == core::Code::kTaken) {
        // What the dead say does not count.
        if (world_.IsDead(region)) return Next(user);
        return End(name, claim, false, core::Uin(reserved.status.detail()));
      }
      ASSERT_TRUE(reserved.status.ok()) << reserved.status;
      const core::TakeHandle take{user, name, reserved.number};
      Do(name, take, [=, this](size_t at, const core::CommandResult& taken) {
        if (taken.status.code() == core::Code::kRefused) {  // the claim has ended
          world_.At(milliseconds(100), [=, this] { Claim(name, claim); });
          return;
        }
        ASSERT_TRUE(taken.status.ok()) << taken.status;
        has_[user][name] = true;
        Did(at, user, name, true);
        const bool by_the_living = !world_.IsDead(region) && !world_.IsDead(at);
        if (by_the_living && takeovers == world_.takeovers()) Holds(name, user);
        ++claimed_;
        End(name, claim, true);
      });
    });
  }
  void Release(const std::string& name, const core::NameOperation& release) {
    const core::Uin user = release.user;
    holders_[name].erase(user);
    const core::ReleaseHandle command{user, name, release.heir,
                                      core::ClientMessageId(++last_once_)};
    Do(name, command, [=, this](size_t region, const core::CommandResult& released) {
      ASSERT_TRUE(released.status.ok()) << released.status;
      has_[user][name] = false;
      if (released.changed) Did(region, user, name, false);
      if (!released.changed && world_.IsDead(region)) return Next(user);
      End(name, release, released.changed);
    });
  }

  // As a client that wants the latest: the partition's home says who has it, that one's home
  // whether it does.
  void Look(const std::string& name, const core::NameOperation& look) {
    const auto home = HomeOf(core::PartitionOfHandle(name, options_));
    if (!home.has_value()) {
      return world_.At(milliseconds(50), [=, this] { Look(name, look); });
    }
    const core::Handle found = core::FindHandle(world_.rows(*home), world_.shards(), options_, name)
                                   .value_or(core::Handle());
    const bool is_claimed =
        found.state == core::HandleState::kReserved || found.state == core::HandleState::kOwned;
    if (!is_claimed) return EndLook(name, look, {});
    world_.At(milliseconds(world_.Random(80)), [=, this] { LookAt(found.owner, name, look); });
  }
  void LookAt(core::Uin owner, const std::string& name, const core::NameOperation& look) {
    const auto home = HomeOf(owner);
    if (!home.has_value()) {
      return world_.At(milliseconds(50), [=, this] { LookAt(owner, name, look); });
    }
    const bool has = core::HandlesOf(world_.rows(*home), world_.shards(), owner).Has(name);
    EndLook(name, look, has ? owner : core::Uin());
  }
  void EndLook(const std::string& name, const core::NameOperation& look, core::Uin owner) {
    ++looked_;
    End(name, look, false, owner);
  }
  // The live region that serves it, born or not.
  std::optional<size_t> HomeOf(core::Uin uin) {
    for (size_t region = 0; region < world_.regions(); ++region) {
      if (!world_.Answers(region) || world_.IsDead(region)) continue;
      if (!world_.region(region).ready()) continue;
      const core::HomeOf at = core::FindHome(world_.rows(region), world_.shards(), uin);
      if (at.home == world_.incarnation(region) && at.adopted) return region;
    }
    return std::nullopt;
  }

  // As World::Do, and remembers where it may have been written.
  void Do(const std::string& name, const core::Command& command, const OnAnswer& on_answer) {
    DoAt(world_.Random(world_.regions()), name, command, on_answer);
  }
  void DoAt(size_t at, const std::string& name, const core::Command& command,
            const OnAnswer& on_answer) {
    const auto again = [=, this](size_t next) {
      world_.At(milliseconds(1 + world_.Random(150)),
                [=, this] { DoAt(next, name, command, on_answer); });
    };
    if (!world_.Runs(at) || (is_settled_ && world_.IsDead(at)))
      return again(world_.Random(world_.regions()));
    world_.Try(at, command, [=, this](const core::CommandResult& result) {
      const core::Code code = result.status.code();
      if (code == core::Code::kMoved) return again(result.status.home().value() - 1u);
      const bool is_answer = code != core::Code::kNoQuorum && code != core::Code::kUnavailable &&
                             code != core::Code::kOverloaded;
      NoteWrite(at, name, command, is_answer);
      if (is_answer) return on_answer(at, result);
      // One that does not know yet that it is dead would say the same for ever.
      const bool stays = world_.Answers(at) && !world_.IsDead(at);
      again(stays ? at : world_.Random(world_.regions()));
    });
  }

  // It stands in the region's stream up to here, if at all; without an answer nobody knows where.
  void NoteWrite(size_t at, const std::string& name, const core::Command& command,
                 bool is_answered) {
    // A reservation that nobody heard of is used by nobody.
    if (!is_answered && std::holds_alternative<core::ReserveHandle>(command)) return;
    if (!is_answered) {
      const auto* const take = std::get_if<core::TakeHandle>(&command);
      const core::Uin user = take ? take->user : std::get<core::ReleaseHandle>(command).user;
      last_[user][name].is_open = true;
    }
    const core::StreamId stream(world_.incarnation(at),
                                core::ShardOfCommand(command, world_.shards()));
    const core::Seq through =
        is_answered ? core::AppliedSeq(world_.rows(at), stream) : core::kNoCut;
    core::Seq& last = writes_[name].try_emplace(stream, core::Seq(0)).first->second;
    last = std::max(last, through);
  }
  bool MayHaveLost(const core::Takeovers& takeovers, const std::string& name) const {
    const auto written = writes_.find(name);
    if (written == writes_.end()) return false;
    return std::any_of(written->second.begin(), written->second.end(),
                       [&](const auto& last) { return last.second > takeovers.CutOf(last.first); });
  }
  void CheckHistories(size_t region) {
    const core::Takeovers takeovers = core::LoadTakeovers(world_.rows(region));
    bool forgot = false;
    for (const std::string& name : kNames) {
      if (MayHaveLost(takeovers, name)) {
        forgot = true;
        std::vector<core::NameOperation> early;
        for (const auto& [called_at, operation] : early_[name]) early.push_back(operation);
        ExpectLinearizable(name + " before the first takeover", {}, early);
      } else {
        ++linearized_;
        ExpectLinearizable(name, {}, history_[name]);
      }
    }
    if (forgot) CheckFromHereOn(region);
  }
  // All go on for a while, from what the rows say.
  void CheckFromHereOn(size_t region) {
    std::map<std::string, core::NameState> settled;
    for (const std::string& name : kNames) {
      settled[name] = StateOf(RowOf(region, name));
      for (const core::Uin user : users_) has_[user][name] = settled[name].owner == user;
    }
    history_.clear();
    is_settled_ = true;
    Start(users_, world_.now() + seconds(2));
    ASSERT_TRUE(world_.RunUntil([&] { return Done(); }, seconds(60))) << "names are served again";
    for (const std::string& name : kNames) {
      ExpectLinearizable(name + " after all was settled", settled[name], history_[name]);
    }
  }
  static core::NameState StateOf(const core::Handle& row) {
    if (row.state == core::HandleState::kOwned) return {row.owner, {}, {}};
    if (row.state != core::HandleState::kHeld) return {};
    return {{}, row.owner, row.heir != core::Uin() ? row.heir : row.owner};
  }
  void ExpectLinearizable(const std::string& what, const core::NameState& from,
                          const std::vector<core::NameOperation>& history) const {
    EXPECT_TRUE(core::IsLinearizable(history, from, core::NameSpec(options_.held_back.count() > 0)))
        << what << " is not linearizable, from owner " << from.owner << " and heir " << from.heir
        << ":\n"
        << Story(history);
  }
  static std::string Story(const std::vector<core::NameOperation>& history) {
    std::string story;
    for (const core::NameOperation& one : history) {
      static constexpr const char* kActs[] = {"claims", "releases", "looks"};
      story += fmt::format("{}-{}: {} {}: {}, owner {}, heir {}\n", one.called_at, one.answered_at,
                           one.user.value(), kActs[static_cast<int>(one.act)], one.changed,
                           one.owner.value(), one.heir.value());
    }
    return story;
  }

  core::Handle RowOf(size_t region, const std::string& name) const {
    const core::Uin partition = core::PartitionOfHandle(name, options_);
    const auto bytes =
        core::ReadLive(world_.rows(region),
                       core::HandleKey(core::ShardOf(partition, world_.shards()), partition, name));
    return bytes.has_value() ? core::DecodeHandle(*bytes).value() : core::Handle();
  }
  std::string Reserved(size_t region) const {
    for (const std::string& name : kNames) {
      if (RowOf(region, name).state == core::HandleState::kReserved) return name;
    }
    return "";
  }

  World& world_;
  const core::HandleOptions options_;
  Instant until_{};
  std::vector<core::Uin> users_;
  size_t busy_ = 0;
  std::map<core::Uin, std::map<std::string, bool>> has_;  // by what it was told last
  std::map<core::Uin, std::map<std::string, Last>> last_;
  uint64_t claimed_ = 0;
  uint64_t lost_ = 0;
  uint64_t looked_ = 0;
  uint64_t linearized_ = 0;
  // By name: what was answered, and how far of each stream the writes stand that it came of.
  std::map<std::string, std::vector<core::NameOperation>> history_;
  std::map<std::string, std::map<core::StreamId, core::Seq>> writes_;
  // By name and call, as it stood at the first takeover: what was under way has no answer.
  std::map<std::string, std::map<uint64_t, core::NameOperation>> early_;
  // By name: who has it and has not begun to release it, and after how many takeovers it got it.
  std::map<std::string, std::map<core::Uin, uint32_t>> holders_;
  bool is_settled_ = false;  // nobody asks the dead any more
  uint64_t last_tick_ = 0;
  uint64_t last_once_ = uint64_t{1} << 40;  // beyond those of messages
};

}  // namespace homeport::replicator
