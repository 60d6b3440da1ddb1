#include "router/tests/model/chat_model.h"

#include <algorithm>

namespace homeport::model {
namespace {

std::map<Cell, uint64_t> EffectsOf(const Command& command) {
  const auto& [verb, actor, target, object, value] = command;
  switch (verb) {
    case Verb::kCreateUser:
      return {{{Field::kExists, target}, 1}, {{Field::kName, target}, value}};
    case Verb::kCreateGroup:
      return {{{Field::kExists, target}, 1},
              {{Field::kOwner, target}, actor},
              {{Field::kMember, target, actor}, 1}};
    case Verb::kDelete:
      return {{{Field::kExists, target}, 0}};
    case Verb::kSend:
    case Verb::kEdit:
    case Verb::kRecall:
      return {{{Field::kText, object}, value}};
    case Verb::kJoin:
    case Verb::kAdd:
      return {{{Field::kMember, target, object}, 1}};
    case Verb::kLeave:
    case Verb::kRemove:
      return {{{Field::kMember, target, object}, 0}};
    case Verb::kTransfer:
      return {{{Field::kOwner, target}, object}};
    case Verb::kRename:
      return {{{Field::kTitle, target}, value}};
    case Verb::kClose:
      return {{{Field::kClosed, target}, value}};
    case Verb::kBlock:
      return {{{Field::kBlocks, actor, target}, value}};
    case Verb::kNote:
      return {{{Field::kNote, actor}, value}};
  }
  return {};
}

Cell RowOf(const Cell& cell) {
  const bool is_of_account = cell.field == Field::kOwner || cell.field == Field::kClosed;
  return is_of_account ? Cell{Field::kTitle, cell.of} : cell;
}

// A condition on values that may be uncertain.
struct Maybe {
  bool may_hold = true;
  bool may_fail = false;
  Maybe operator!() const { return {may_fail, may_hold}; }
  Maybe operator&&(Maybe b) const { return {may_hold && b.may_hold, may_fail || b.may_fail}; }
  Maybe operator||(Maybe b) const { return !(!*this && !b); }
  std::set<uint64_t> values() const { return {may_hold ? 1U : 0U, may_fail ? 0U : 1U}; }
};

}  // namespace

void ChatModel::Expect(bool holds, const std::string& rule, const std::vector<uint64_t>& about) {
  if (holds) return;
  errors_.push_back(rule + ":");
  for (const uint64_t number : about) errors_.back() += " " + std::to_string(number);
}

// ---- What happened.

void ChatModel::Apply(const Command& command, Outcome outcome, size_t region, bool is_isolated) {
  const Time at = now();
  steps_.push_back({command, region, is_isolated, outcome == Outcome::kUnknown});
  if (outcome == Outcome::kRefused) {
    return Expect(Permission().contains(0), "an allowed command was refused", {at});
  }
  Expect(outcome == Outcome::kUnknown || Permission().contains(1),
         "a forbidden command was acknowledged", {at});
  for (const auto& [cell, value] : EffectsOf(command)) {
    for (const auto& [written, other] : writes_[cell]) {
      const Step& write = steps_[written];
      if (!write.may_be_in_tail || at >= write.reconciled_at || other == value ||
          !AtHome(cell, at).contains(value)) {
        continue;
      }
      steps_[at].may_only_confirm = true;
      steps_[at].is_optional |=
          command.verb == Verb::kJoin && write.command.verb == Verb::kRemove;  // E11
    }
    writes_[cell][at] = value;
  }
  if (command.verb == Verb::kJoin && steps_[at].may_only_confirm) {  // E11
    steps_[at].is_optional |= AtHome({Field::kClosed, command.target}, at).contains(1);
    for (const Id owner : AtHome({Field::kOwner, command.target}, at)) {
      steps_[at].is_optional |= Known({Field::kBlocks, owner, command.object}, at, 0).contains(1);
    }
  }
  if (command.verb == Verb::kSend) sent_[command.object] = at;
}

void ChatModel::Settle() {
  for (Step& step : steps_) step.settled_at = std::min(step.settled_at, now());
  is_disturbed_ = false;
}

void ChatModel::Fail(size_t region) {
  for (Step& step : steps_) {
    step.may_be_in_tail |= step.settled_at == kNever && step.region == region;
    step.is_optional |= step.may_be_in_tail && step.may_only_confirm &&
                        step.command.verb >= Verb::kTransfer;  // E12
  }
  failovers_.insert(now());
  Disturb();
}

void ChatModel::Reconcile(const std::set<Cell>& conflicts) {
  for (const Cell& conflict : conflicts) {
    bool is_explained = !conflicts_.insert(conflict).second;
    for (const auto& [cell, writes] : writes_) {
      for (const auto& [at, value] : writes) {
        // A name is claimed in another region than the one that creates the account.
        is_explained |= cell == conflict && cell.field == Field::kName && MetFailover(at);
        if (RowOf(cell) != conflict || !steps_[at].may_be_in_tail) continue;
        is_explained = true;
        steps_[at].is_optional |= steps_[at].command.verb > Verb::kCreateGroup;  // E5
      }
    }
    Expect(is_explained, "a conflict has no write in a tail", {conflict.of, conflict.other});
  }
  for (Step& step : steps_) step.reconciled_at = std::min(step.reconciled_at, now());
}

void ChatModel::ReportUndelivered(Id key, bool is_edit) {
  undelivered_.emplace(key, is_edit);
}

// ---- Values.

uint64_t ChatModel::Get(const Cell& cell) const {
  return writes_.contains(cell) ? writes_.at(cell).rbegin()->second : 0;
}

ChatModel::Values ChatModel::Before(const Cell& cell, Time at,
                                    const std::function<bool(const Step&)>& may_be_missing) const {
  Values values = {0};
  if (!writes_.contains(cell)) return values;
  for (const auto& [written, value] : writes_.at(cell)) {
    if (written >= at) break;
    if (!steps_[written].is_optional && !may_be_missing(steps_[written])) values.clear();
    values.insert(value);
  }
  return values;
}

ChatModel::Values ChatModel::Known(const Cell& cell, Time at, Id user) const {
  return Before(cell, at, [&](const Step& write) {
    if (write.may_be_in_tail && at < write.reconciled_at) return true;               // E4
    return at < write.settled_at && (write.command.actor != user || is_disturbed_);  // E1, E2
  });
}

ChatModel::Values ChatModel::AtHome(const Cell& cell, Time at) const {
  return Before(cell, at, [&](const Step& write) {
    const bool is_in_same_tail = steps_[at].is_isolated && steps_[at].region == write.region;
    return write.may_be_in_tail && at < write.reconciled_at && !is_in_same_tail;  // E4
  });
}

ChatModel::Values ChatModel::Final(const Cell& cell, Time at) const {
  return Before(cell, at, [](const Step&) { return false; });
}

bool ChatModel::IsWrittenSince(const Cell& cell, Time at, uint64_t value) const {
  return writes_.contains(cell) && std::ranges::any_of(writes_.at(cell), [&](const auto& write) {
           return write.first >= at && write.second == value;
         });
}

bool ChatModel::MetFailover(Time at) const {
  const auto next = failovers_.lower_bound(at);
  return next != failovers_.end() && *next <= steps_[at].settled_at;
}

bool ChatModel::MayBeOvertaken(Id key) const {
  const Step& sent = steps_[sent_.at(key)];
  return std::ranges::any_of(writes_.at({Field::kText, key}), [&](const auto& write) {
    return write.second == 0 && (write.first < sent.settled_at || MetFailover(sent_.at(key)));
  });
}

// ---- Rules.

ChatModel::Values ChatModel::Permission() const {
  const Time at = now() - 1;
  const Command& c = steps_[at].command;
  const bool runs_at_group = c.verb >= Verb::kJoin && c.verb <= Verb::kClose;
  const auto is = [&](const Cell& cell, uint64_t value) {
    const bool is_local = cell.of == (runs_at_group ? c.target : c.actor);
    const Values values = is_local ? AtHome(cell, at) : Known(cell, at, c.actor);
    return Maybe{values.contains(value), values != Values{value}};
  };
  // A block by the actor is read at the group's home, which is not the actor's (E1).
  const auto blocks = [&](Id user, Id peer) {
    const Values values = Known({Field::kBlocks, user, peer}, at, 0);
    return Maybe{values.contains(1), values.contains(0)};
  };
  const Maybe either{true, true};
  const auto exists = [&](Id account) {
    return Known({Field::kExists, account}, at, 0) == Values{1} ? Maybe() : either;
  };
  const Maybe owns = is({Field::kOwner, c.target}, c.actor);
  const Maybe is_member = is({Field::kMember, c.target, c.object}, 1);
  const Maybe may_write = !IsGroup(c.target) ? !blocks(c.target, c.actor)
                          : IsRoom(c.target)
                              ? Maybe()
                              : is({Field::kMember, c.target, c.actor}, 1) || !exists(c.target);
  Maybe is_welcome = is({Field::kClosed, c.target}, 0);
  for (const Id owner : AtHome({Field::kOwner, c.target}, at)) {
    is_welcome = is_welcome && !(is({Field::kOwner, c.target}, owner) && blocks(owner, c.object));
  }
  Maybe has_others = !Maybe();
  for (const auto& [cell, writes] : writes_) {
    if (cell.field != Field::kMember || cell.of != c.target || cell.other == c.object) continue;
    has_others = has_others || (is(cell, 1) && exists(cell.other));
  }
  const Maybe may_leave = !(is({Field::kOwner, c.target}, c.object) && is_member && has_others);
  const Maybe both_exist = exists(c.actor) && exists(c.target);
  switch (c.verb) {
    case Verb::kCreateUser:
    case Verb::kCreateGroup:
      return {1};
    case Verb::kDelete:
      return (both_exist && (IsGroup(c.target) ? owns || !exists(c.target) : Maybe())).values();
    case Verb::kSend:
      return (both_exist && may_write).values();
    case Verb::kEdit: {
      // A recall is final, even if a successor accepted an edit while it was in a tail (E4).
      Maybe is_recalled = is({Field::kText, c.object}, 0);
      is_recalled.may_hold |= IsWrittenSince({Field::kText, c.object}, 0, 0);
      return (both_exist && may_write && !is_recalled).values();
    }
    case Verb::kRecall:
      return (exists(c.actor) && (!is({Field::kText, c.object}, 0) || either)).values();
    case Verb::kJoin:
      return (both_exist && (is_member || is_welcome)).values();
    case Verb::kLeave:
      return (both_exist && may_leave).values();
    case Verb::kAdd:
      return (both_exist && owns && exists(c.object) && (is_member || !blocks(c.object, c.actor)))
          .values();
    case Verb::kRemove:
      return (both_exist && owns && may_leave).values();
    case Verb::kTransfer:
      return (both_exist && owns && is_member && !blocks(c.object, c.actor)).values();
    case Verb::kRename:
    case Verb::kClose:
      return (both_exist && owns).values();
    case Verb::kBlock:
    case Verb::kNote:
      return exists(c.actor).values();
  }
  return {};
}

ChatModel::Values ChatModel::Delivery(Time at) const {
  const Command& sent = steps_[at].command;
  if (MayBeDeleted(sent.target)) return {0, 1};  // E3
  if (IsRoom(sent.target)) return {1};
  if (IsGroup(sent.target)) {
    Values values = AtHome({Field::kMember, sent.target, sent.actor}, at);
    if (Final({Field::kExists, sent.actor}, at).contains(0)) values.insert(0);
    const auto is_unknown_leave = [&](const Step& write) {
      return write.command.verb == Verb::kLeave && at < write.settled_at;
    };
    values.merge(Before({Field::kMember, sent.target, sent.actor}, at, is_unknown_leave));  // E14
    return values;
  }
  const Cell block{Field::kBlocks, sent.target, sent.actor};
  Values values;
  for (const uint64_t is_blocked : {0, 1}) {
    if (AtHome(block, at).contains(is_blocked) || IsWrittenSince(block, at, is_blocked)) {
      values.insert(1 - is_blocked);  // E3
    }
  }
  if (MetFailover(at)) values.insert(1);  // E6
  return values;
}

ChatModel::Values ChatModel::WasDelivered(Id key) const {
  const Time at = sent_.at(key);
  if (undelivered_.contains({key, false})) return MetFailover(at) ? Values{0, 1} : Values{0};  // E7
  // Nobody reads a deleted sender's sync.
  Values values = MayBeDeleted(steps_[at].command.actor) ? Delivery(at) : Values{1};
  if (steps_[at].is_optional || MayBeOvertaken(key)) values.insert(0);  // E8
  return values;
}

bool ChatModel::MayHaveRead(Id reader, Id group, Time written) const {
  const Cell member{Field::kMember, group, reader};
  return AtHome(member, written).contains(1) || IsWrittenSince(member, written, 1);
}

ChatModel::Values ChatModel::TextsFor(Id reader, Id key, bool is_device) const {
  const Command& sent = steps_[sent_.at(key)].command;
  const Cell member{Field::kMember, sent.target, reader};
  const bool may_lose_edits = undelivered_.contains({key, true}) || MayBeDeleted(sent.actor);
  Values texts;
  Values earlier;
  for (const auto& [at, text] : writes_.at({Field::kText, key})) {
    if (text == 0 && !steps_[at].is_optional) return {0};
    const bool is_edit = steps_[at].command.verb == Verb::kEdit;
    const bool was_away = is_edit && IsGroup(sent.target) && AtHome(member, at).contains(0);
    const bool may_be_lost = steps_[at].is_optional || (may_lose_edits && Delivery(at).contains(0));
    if (!may_be_lost) texts.clear();
    texts.insert(text);
    earlier.insert(text);
    if (is_device && was_away) texts = earlier;  // E9
    if (was_away && (is_device || Final(member, now()).contains(0))) texts.insert(0);
  }
  if (IsWrittenSince({Field::kText, key}, 0, 0)) texts.insert(0);
  return texts;
}

// ---- Checks.

void ChatModel::CheckRead(Id reader, const Cell& cell, uint64_t value) {
  const bool may_be_gone =
      Known({Field::kExists, cell.of}, now(), 0) != Values{1} || MayBeDeleted(cell.other);
  if (may_be_gone && cell.field != Field::kExists) return;
  Expect(Known(cell, now(), reader).contains(value), "a read misses an acknowledged write",
         {now(), static_cast<uint64_t>(cell.field), cell.of, cell.other, value});
}

void ChatModel::CheckOwnMessage(Id key, const Messages& history) {
  const Command& sent = steps_[sent_.at(key)].command;
  if (is_disturbed_ || Known({Field::kExists, sent.target}, now(), 0) != Values{1}) return;  // E2
  for (const auto& [at, text] : writes_.at({Field::kText, key})) {
    if (MetFailover(at) || Delivery(at).contains(0)) return;
    // An open room shows nothing to a user who is not in it (E10).
    if (IsRoom(sent.target) && AtHome({Field::kMember, sent.target, sent.actor}, at).contains(0))
      return;
  }
  const Text text = Get({Field::kText, key});
  const bool may_be_absent = MayBeOvertaken(key);  // E8
  Expect(history.contains(key) ? history.at(key) == text : may_be_absent,
         "a sender's history misses its own write", {now(), key});
}

void ChatModel::CheckSeen(Id reader, Id key, Text text, const std::string& where) {
  if (!sent_.contains(key)) return Expect(false, where + " has a refused message", {key});
  const Time at = sent_.at(key);
  const Command& sent = steps_[at].command;
  if (reader == sent.actor) return;
  const bool is_recipient =
      reader == sent.target || AtHome({Field::kMember, sent.target, reader}, at).contains(1);
  Expect(is_recipient, where + " shows a message to the wrong user", {reader, key});
  bool is_allowed = text == 0;
  for (const auto& [written, value] : writes_.at({Field::kText, key})) {
    is_allowed |= value == text && Delivery(written).contains(1) &&
                  (reader == sent.target || MayHaveRead(reader, sent.target, written));
  }
  Expect(is_allowed || !is_recipient, where + " shows a forbidden text", {reader, key, text});
}

void ChatModel::CheckInbox(Id reader, const Messages& inbox, const std::string& where,
                           bool is_device) {
  for (const auto& [key, text] : inbox) CheckSeen(reader, key, text, where);
  for (const auto& [key, at] : sent_) {
    const Command& sent = steps_[at].command;
    if (reader == sent.actor || MayBeDeleted(sent.target)) continue;  // E13
    if (inbox.contains(key)) {
      Expect(WasDelivered(key).contains(1), where + " has an undelivered message", {reader, key});
      if (undelivered_.contains({key, false})) continue;  // E7
      Expect(TextsFor(reader, key, is_device).contains(inbox.at(key)),
             where + " misses an edit or a recall", {reader, key, inbox.at(key)});
    } else if (reader == sent.target ||
               Final({Field::kMember, sent.target, reader}, at) == Values{1}) {
      Expect(WasDelivered(key).contains(0), where + " lacks a message", {reader, key});
    }
  }
}

void ChatModel::CheckSent(Id sender, const Messages& history) {
  for (const auto& [key, at] : sent_) {
    const Command& sent = steps_[at].command;
    if (sent.actor != sender || MayBeDeleted(sent.target) || history.contains(key)) continue;
    const bool is_outsider =
        IsRoom(sent.target) && Final({Field::kMember, sent.target, sender}, at).contains(0);  // E10
    Expect(is_outsider || WasDelivered(key).contains(0), "history lacks an own message", {key});
  }
}

void ChatModel::CheckFeed(const std::set<Id>& created) {
  for (const auto& [key, at] : sent_) {
    Expect(!undelivered_.contains({key, false}) || Delivery(at).contains(0),
           "an allowed message was reported as undelivered", {key});
    if (MayBeDeleted(steps_[at].command.target)) continue;
    Expect(WasDelivered(key).contains(created.count(key)),
           created.contains(key) ? "the feed has an undelivered message"
                                 : "a message was dropped silently",
           {key});
  }
}

void ChatModel::CheckPush(Id key, Text text, const std::set<Id>& recipients) {
  for (const Id user : recipients) CheckSeen(user, key, text, "a push");
  if (!sent_.contains(key)) return;
  const Command& sent = steps_[sent_.at(key)].command;
  for (const auto& [cell, writes] : writes_) {
    if (cell.field != Field::kMember || cell.of != sent.target || cell.other == 0) continue;
    const bool is_due = Final(cell, sent_.at(key)) == Values{1} &&
                        Final(cell, now()) == Values{1} && cell.other != sent.actor &&
                        !MayBeDeleted(cell.other);
    Expect(!is_due || recipients.contains(cell.other), "a push misses a member", {cell.other, key});
  }
}

void ChatModel::CheckTitle(Id reader, Id group, Text title) {
  const bool may_be_hidden = Final({Field::kClosed, group}, now()).contains(1) &&
                             Final({Field::kMember, group, reader}, now()).contains(0);
  if (title != 0 || !may_be_hidden) CheckRead(reader, {Field::kTitle, group}, title);
  if (title == 0 || Final({Field::kClosed, group}, now()).contains(0)) return;
  Expect(std::ranges::any_of(writes_[{Field::kTitle, group}],
                             [&](const auto& write) {
                               return write.second == title &&
                                      MayHaveRead(reader, group, write.first);
                             }),
         "a former member sees a later title", {reader, group});
}

void ChatModel::CheckTyping(Id reader, Id typist) {
  const Values one = Final({Field::kBlocks, reader, typist}, now());
  const Values other = Final({Field::kBlocks, typist, reader}, now());
  Expect(one.contains(0) && other.contains(0), "typing disregards the blocks", {reader, typist});
}

void ChatModel::CheckName(uint64_t name, Id holder) {
  for (const auto& [cell, writes] : writes_) {
    if (cell.field != Field::kName || Get(cell) != name || MayBeDeleted(cell.of)) continue;
    Expect(cell.of == holder || conflicts_.contains(cell),  // E5
           "an account has lost its name without a conflict", {cell.of, name});
  }
}

}  // namespace homeport::model
