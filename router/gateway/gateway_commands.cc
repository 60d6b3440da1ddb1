// What is written: commands, from the request to the answer.
#include "router/gateway/gateway_impl.h"

#include <utility>
#include <variant>

#include "core/check.h"
#include "core/messaging/model/handles.h"
#include "core/messaging/model/keys.h"
#include "core/messaging/model/rows.h"
#include "core/messaging/values/revocation.h"

namespace homeport::router {

using core::Incarnation;
using core::Instant;
using core::ShardId;
using core::Status;
using core::Uin;
using replicator::Ticket;

namespace {

template <class... Kinds>
bool IsOneOf(const core::Command& command) {
  return (std::holds_alternative<Kinds>(command) || ...);
}

// Returns the user whose message the command sends, edits or recalls, or 0. These commands of one
// user stay in order while any of them is held.
Uin AuthorOf(const core::Command& command) {
  if (const auto* message = std::get_if<core::SendMessage>(&command)) return message->from;
  if (const auto* edit = std::get_if<core::EditMessage>(&command)) return edit->user;
  if (const auto* recall = std::get_if<core::RecallMessage>(&command)) return recall->user;
  return {};
}

ResponseBody UinOf(const core::CommandResult& result) {
  return UinAnswer{result.uin};
}
ResponseBody ChangedOf(const core::CommandResult& result) {
  return ChangedAnswer{result.changed, result.version};
}
ResponseBody NumberOf(const core::CommandResult& result) {
  return WrittenAnswer{result.number};
}
ResponseBody DeviceOf(const core::CommandResult& result) {
  return DeviceAnswer{result.device};
}
ResponseBody SentOf(const core::CommandResult& result) {
  return SentAnswer{result.message};
}
auto AnswerOf(const core::Command& command) {
  if (IsOneOf<core::SendMessage>(command)) return SentOf;
  if (IsOneOf<core::RegisterDevice>(command)) return DeviceOf;
  if (IsOneOf<core::NewUin, core::ClaimName, core::AllocateIds>(command)) return UinOf;
  if (IsOneOf<core::WriteJournal, core::ReserveHandle>(command)) return NumberOf;
  return ChangedOf;
}

}  // namespace

Status Gateway::Impl::CheckCommand(const core::Command& command,
                                   std::optional<Admission::Stranger>* stranger) {
  RETURN_IF_ERROR(admission.Admit(command, stranger));
  // A blocked region still carries out admin commands and revocations.
  const auto* put = std::get_if<core::PutRecord>(&command);
  const bool revokes = put != nullptr && put->table == core::kRevocationTable;
  if (core::IssuerOf(command) != core::Issuer::kOperator && !revokes) {
    RETURN_IF_ERROR(states.CheckUnblocked(self));
    RETURN_IF_ERROR(region->HasRoom());
  }
  return region->AcceptsWrites();
}

void Gateway::Impl::Answer(const Origin& origin, core::Command command) {
  Submit(origin, std::move(command), now);
}

void Gateway::Impl::Submit(const Origin& origin, core::Command command, Instant came) {
  std::optional<Admission::Stranger> stranger;
  const Status refused = CheckCommand(command, &stranger);
  if (!refused.ok()) return Reply(origin, refused);
  const ShardId shard = core::ShardOfCommand(command, options.config.shards);
  if (Status late = admission.CheckReady(shard); !late.ok()) return Reply(origin, late);
  const auto* message = std::get_if<core::SendMessage>(&command);
  core::SendMessage edited;
  if (const auto* edit = std::get_if<core::EditMessage>(&command)) {  // It waits as a post does.
    const auto row =
        core::ReadLive(*store, core::RememberedKey(shard, edit->user, {}, edit->client_message));
    if (const auto sent = row ? core::DecodeRemembered(*row) : std::nullopt) {
      edited = {edit->user, {}, sent->to, true, ""};
      message = &edited;
    }
  }
  const Uin sender = AuthorOf(command);
  const auto about = AwaitedWord(sender, stranger);
  if (!about.ok()) return Reply(origin, about.status());
  if (*about) return HoldForWord(origin, **about, sender, std::move(command), came);
  if (message != nullptr && AwaitsJoining(*message)) {
    if (now - came < StrangersOptions().word_within) {
      return HoldForWord(origin, sender, sender, std::move(command), came);
    }
    if (Status unsure = admission.CheckKnowsMembers(message->to); !unsure.ok())
      return Reply(origin, unsure);
  }
  PendingCommand pending{origin, AnswerOf(command), now, IsOneOf<core::OrderRegion>(command)};
  if (const auto* reserve = std::get_if<core::ReserveHandle>(&command)) {
    pending.claimed = admission.Claimed(reserve->owner, reserve->name);
  }
  const auto* put = std::get_if<core::PutRecord>(&command);
  if (put != nullptr && put->table == core::kRevocationTable) pending.revokes = put->user;
  std::visit(
      [&]<class One>(const One& one) {
        if constexpr (core::AccountCommand<One> && !std::is_same_v<One, core::ReserveHandle>) {
          if (core::ActsOnOwnAccount<One>()) return;
          pending.actor = core::ActorOf(one).value_or(Uin());
          pending.group = core::AccountOf(one);
        }
      },
      command);
  repeats.Wait(origin);
  const auto move = admission.MoveAfter(command);
  Execute(std::move(command), std::move(pending));
  if (!move) out->commands.back().start_by = start_by;
  if (move) Execute(*move);
}

Ticket Gateway::Impl::Execute(core::Command command, PendingCommand pending) {
  const Ticket ticket(next_ticket++);
  commands.emplace(ticket.value(), std::move(pending));
  out->commands.push_back({ticket, std::move(command)});
  return ticket;
}

void Gateway::Impl::Answer(const Origin& origin, core::ChangeCommand command) {
  std::visit([&](auto& one) { Answer(origin, core::Command(std::move(one))); }, command);
}

void Gateway::Impl::Answer(const Origin& origin, core::ReserveHandle command) {
  command.partition =
      core::PartitionOfHandle(admission.Folded(command.name), options.config.messaging.handles);
  Answer(origin, core::Command(std::move(command)));
}

void Gateway::OnDone(Instant now, const replicator::Done& done, GatewayOutput* out) {
  Impl& self = *impl_;
  self.Begin(now, out);
  const auto at = self.commands.find(done.ticket.value());
  CHECK(at != self.commands.end(), "a command is done once", done.ticket);
  const PendingCommand pending = std::move(at->second);
  self.commands.erase(at);
  if (pending.orders_region) {
    self.states.Forget();
    self.Begin(now, out);
  }
  if (self.ids_asked == done.ticket) {
    self.ids_asked.reset();
    self.account_ids.Answer(
        now, done.result.status.ok() ? std::optional(done.result.uin) : std::nullopt);
  }
  if (pending.told && core::IsNotNow(done.result.status.code())) {
    self.acknowledgements.NotTold(now, *pending.told);
  }
  if (pending.follows && done.result.status.ok() && done.result.changed) {
    const auto& [user, to] = *pending.follows;
    self.follow_journal.Moved(now, user, self.options.config.FindRegion(to)->name);
  }
  if (pending.revokes != Uin()) self.polls.Wake(pending.revokes);
  if (pending.sums_up_follows) self.follow_journal.Answered(done.result.status.ok());
  if (pending.answer_of == nullptr) return;
  out->command_latencies.push_back(now - pending.since);
  if (self.queue) self.queue->Finished(now, now - pending.since, done.is_confirmed);

  Status status = done.result.status;
  // Its entry may lie beyond what others take over from here: nobody may count on it.
  if (const Status late = self.region->AcceptsWrites(); status.ok() && !late.ok()) {
    status = Status::NoQuorum(late.message() +
                              "; this write may have been carried out, so retry to find out");
  }
  ResponseBody answer = status.ok() ? pending.answer_of(done.result) : ResponseBody(status);
  if (auto* written = std::get_if<WrittenAnswer>(&answer); written && !pending.claimed.empty()) {
    written->proof = self.admission.ProofOf(pending.claimed, written->number);
  }
  if (status.ok() && pending.actor != Uin()) {
    return self.own_writes.AwaitEcho(now, pending.actor, pending.group,
                                     [&self, origin = pending.origin, answer,
                                      is_confirmed = done.is_confirmed](const Status& echoed) {
                                       self.Release(origin, echoed.ok() ? answer : echoed);
                                       self.out->replies.back().is_confirmed = is_confirmed;
                                     });
  }
  self.Release(pending.origin, std::move(answer));
  out->replies.back().is_confirmed = done.is_confirmed;
}

// ---- ids of accounts

// Out of a block, which the region has committed: no need to wait for a commit of its own.
void Gateway::Impl::Answer(const Origin& origin, core::NewUin command) {
  std::optional<Admission::Stranger> none;
  const Status refused = CheckCommand(command, &none);
  if (!refused.ok()) return Reply(origin, refused);
  const std::optional<Uin> uin = account_ids.Next();
  AskForIds();
  if (!uin) return Answer(origin, core::Command(command));
  Reply(origin, UinAnswer{*uin});
}

void Gateway::Impl::AskForIds() {
  const auto block = account_ids.Ask(now, next_ticket);
  if (block) ids_asked = Execute(*block);
}

// ---- homes that follow

// Behind the write in its user's queue.
void Gateway::Impl::Follow(Uin user, Incarnation from) {
  if (!region->AcceptsWrites().ok() || !directory.ServedHere(user).ok()) return;
  const auto to = follower.OnWrite(now, user, from);
  if (!to || !admission.CheckTarget(*to).ok()) return;
  ++stats.followed;
  const core::MoveHome move{user, *to};
  Execute(move, {.follows = move});
}

void Gateway::Impl::SumUpFollows() {
  std::optional<core::JournalRecord> record = follow_journal.TakeDue(now);
  if (record) Execute(core::WriteJournal{std::move(*record)}, {.sums_up_follows = true});
}

}  // namespace homeport::router
