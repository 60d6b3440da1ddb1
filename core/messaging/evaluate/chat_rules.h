// The evaluator's rules for edits (evaluate_edits.cc) and for deletion (evaluate_deletion.cc). They
// keep no state of their own, and draft into the evaluator's open entry.
#pragma once

#include "core/messaging/entries/intents.h"
#include "core/messaging/evaluate/evaluator.h"

namespace homeport::core {

CommandResult Evaluate(Evaluator::Impl& shard, const EnableFormat& command);

// ---- Edits. An edit travels as its message did, with the whole message and a higher revision. If
// it overtakes the original, it is delivered in its place.

// Returns why a message cannot have this body and content type, or ok.
Status CheckContent(const Evaluator::Impl& shard, std::string_view body,
                    std::string_view content_type);
CommandResult Evaluate(Evaluator::Impl& shard, const EditMessage& command);
// Edits the copy that the `remembered` row at `key` describes. Returns false, and does nothing, if
// that copy is recalled or has this revision or a later one. For a group's copy, `edited_us` is the
// time of the edit on the group's clock.
bool ApplyEdit(Evaluator::Impl& shard, const std::string& key, const Message& message,
               bool to_sender, int64_t edited_us = 0);
// Removes the body from the item that announced the last edit of the owner's copy, if there is one.
void DropEditNotice(Evaluator::Impl& shard, Uin owner, const Remembered& copy, Uin sender);

// ---- Deletion. One entry marks the account as deleted. Intents then erase its rows step by step,
// so the work survives restarts and failovers.

CommandResult Evaluate(Evaluator::Impl& shard, const DeleteUser& command);
CommandResult Evaluate(Evaluator::Impl& shard, const DeleteGroup& command);
// REQUIRES: the account is served here and is not deleted.
// `is_abandoned` says that nobody asked: the account is a group whose last member was deleted.
void BeginDeletion(Evaluator::Impl& shard, Uin uin, bool is_abandoned = false);
// Returns whether the group's deletion in a tail is void, because the tail found it abandoned and
// it has gained members since.
bool OutlivesTail(Evaluator::Impl& shard, const AccountInfo& deleted, const TailNews& tail);
// Consumes any intent for a deleted account that is served here.
void TakeForDeleted(Evaluator::Impl& shard, Uin uin, const Intent& intent);
// Call this on learning of a deletion. A failover may have kept its effects here and lost the
// deletion itself, which the account's home then repeats.
void ConfirmDeletion(Evaluator::Impl& shard, Uin uin);
void ReleaseName(Evaluator::Impl& shard, const Erasure& erasure);
// If the user owned the group, its earliest other member inherits it, or else it is deleted.
void RemoveDeletedMember(Evaluator::Impl& shard, Uin group, Uin user);
// Sends the user's home a change of membership for which the group posts no event.
void SendMembership(Evaluator::Impl& shard, Uin group, Uin user, const Membership& membership);
Status WasDeleted(Uin uin);

// ---- No acknowledged command is dropped silently.

// Tells the sender of a message, an edit or a contact request that `to` did not get it. It does
// nothing for any other intent.
void ReportUndelivered(Evaluator::Impl& shard, Uin to, const Intent& intent,
                       Undelivered::Reason reason);
// The same at the home of `to`, which then also refuses the message's later copies and edits.
void RefuseDelivery(Evaluator::Impl& shard, Uin to, const Message& message,
                    Undelivered::Reason reason);
// Puts such a report into its sender's inbox.
void FileUndelivered(Evaluator::Impl& shard, Uin user, const Undelivered& notice);
// Returns whether a failed region's tail would overwrite the row.
bool IsOpenToTail(Evaluator::Impl& shard, const std::string& key);
// Call this for a command that leaves a field of the row as it is. If a tail changes the field
// later, its row becomes a conflict.
void ConfirmField(Evaluator::Impl& shard, const std::string& key, std::string_view field);
// The fields, besides those of a profile. The hashes of these names are stored.
inline constexpr std::string_view kTitleField = "title", kClosedField = "closed",
                                  kOwnerField = "owner", kBlockedField = "blocked",
                                  kRemarkField = "remark", kWantedField = "wanted",
                                  kUnwantedField = "unwanted", kValueField = "value";

}  // namespace homeport::core
