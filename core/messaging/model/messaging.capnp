@0x9a4f0c6be1d2f37b;
# Stored rows and stream entries of the messaging core. docs/reference/formats.md.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("homeport::core::wire");

struct Stamp {
  takeover @0 :UInt32;
  move @1 :UInt32;
  version @2 :UInt64;
}

# Every replicated row but inbox items: its stamp and value; a deleted row stays as a tombstone.
struct Row {
  takeover @0 :UInt32;
  move @1 :UInt32;
  version @2 :UInt64;
  deleted @3 :Bool;
  value @4 :Data;
}

struct Position { stream @0 :UInt64; seq @1 :UInt64; }

# Mastership is part of the user's record. A group is an account of kind group.
struct Account {
  version @0 :UInt16;
  uin @1 :UInt64;
  kind @2 :UInt8;              # 0 user, 1 group, 2 partition of handles
  name @3 :Data;
  createdAtMs @4 :Int64;
  home @5 :UInt16;             # incarnation
  takeover @6 :UInt32;         # mastership epoch (takeover, move)
  move @7 :UInt32;
  adopted @8 :Bool;
  deps @9 :List(Position);     # of the last Transfer or Adopt; empty when born here
  fields @10 :List(ProfileField);  # of a user
  owner @11 :UInt64;           # of a group; 0: nobody, an open room
  title @12 :Data;             # of a group
  closed @13 :Bool;            # a group that only its owner adds members to
  changed @14 :Stamp;          # the row in which what people see of it changed last; null: this one
  changedAtMs @15 :Int64;      # when that was; 0: not known
  isDeleted @16 :Bool;
}
struct ProfileField { name @0 :Data; value @1 :Data; }
# What a user wants of another, and how much of the other's wanting it took back.
struct ContactHalf { at @0 :Stamp; wants @1 :Bool; takesBack @2 :Stamp; }
struct Contact {
  version @0 :UInt16;
  mine @1 :ContactHalf;
  peers @2 :ContactHalf;
  text @3 :Data;
  blocked @4 :Bool;
  remark @5 :Data;
  changedAtMs @6 :Int64;
  ownAt @7 :Stamp;             # of the row in which blocked or remark changed last
}
struct ContactChange { from @0 :UInt64; half @1 :ContactHalf; text @2 :Data; }
# How far somebody read, or was delivered, in one conversation: a place in the reader's inbox, and what lies there.
struct Mark {
  takeover @0 :UInt32;
  move @1 :UInt32;
  version @2 :UInt64;
  message @3 :UInt64;          # one to one; 0: not known any more
  groupSeq @4 :UInt64;         # of a group
}
struct Membership { at @0 :Stamp; isMember @1 :Bool; }

# A user's conversation with another user, or in a group.
struct Conversation { version @0 :UInt16; read @1 :Mark; peersRead @2 :Mark; peersDelivered @3 :Mark;
  membership @4 :Membership; }
# A record in a team's own table, and what is counted of a user's records in one.
struct Record { version @0 :UInt16; value @1 :Data; changedAtMs @2 :Int64; }
struct RecordTable { version @0 :UInt16; last @1 :UInt64; records @2 :UInt32; bytes @3 :UInt64; }
# What `from` has read and was delivered of what the addressed user sent.
struct Receipt { from @0 :UInt64; read @1 :Mark; delivered @2 :Mark; membership @3 :Membership; undelivered @4 :Undelivered; }

# See values/undelivered.h.
struct Undelivered { reason @0 :UInt8; to @1 :UInt64; message @2 :UInt64; clientMessageId @3 :UInt64; revision @4 :Stamp; }
struct Name { version @0 :UInt16; kind @1 :UInt8; uin @2 :UInt64; }
# A name that is unique in the cluster, at the home of its partition. docs/internals/names.md.
struct Handle {
  version @0 :UInt16;
  state @1 :UInt8;             # 0 free, 1 reserved, 2 owned, 3 held back
  owner @2 :UInt64;            # the last one, when it has none
  claim @3 :UInt64;
  spelled @4 :Data;
  sinceMs @5 :Int64;
  untilMs @6 :Int64;           # held back
  heir @7 :UInt64;             # for whom; 0: for who had it
  asks @8 :UInt32;             # reserved: how often its owner's home was asked, and when last
  askedAtMs @9 :Int64;
  takeover @10 :UInt32;        # owned: of its owner's epoch when the owner's home said so last
  others @11 :List(HandleClaim);  # reserved: who says to own it, too, after a takeover
}
struct HandleClaim { owner @0 :UInt64; claim @1 :UInt64; }
# All handles of a user or group, at its home.
struct OwnedHandles {
  version @0 :UInt16;
  handles @1 :List(OwnedHandle);
  endedThrough @2 :UInt64;     # no claim up to here is taken any more
}
struct OwnedHandle {
  name @0 :Data;
  spelled @1 :Data;
  claim @2 :UInt64;
  sinceMs @3 :Int64;
  lostTo @4 :UInt64;
  takeover @5 :UInt32;         # of the epoch in which it was claimed last, also by its owner's home itself
  at @6 :Stamp;                # of this row when its owner claimed, or released, the name last
}
struct HandleNews {
  telling @0 :UInt8;           # 0 confirm, 1 free, 2 ask, 3 lost
  name @1 :Data;
  claim @2 :UInt64;
  owner @3 :UInt64;
  spelled @4 :Data;
  asked @5 :Bool;              # confirm: the answer to an ask
  released @6 :Bool;           # free: it was owned
  heir @7 :UInt64;
}
struct Member { version @0 :UInt16; joinedAtMs @1 :Int64; }

# See member_history.h.
struct MemberHistory { version @0 :UInt16; row @1 :Stamp; changes @2 :List(MemberChange); awaited @3 :AwaitedRow; }
struct AwaitedRow { stamp @0 :Stamp; isMember @1 :Bool; failover @2 :UInt32; sinceMs @3 :Int64; }
struct MemberChange {
  atUs @0 :Int64;
  afterSeq @1 :UInt64;
  isMember @2 :Bool;
  isVoluntary @3 :Bool;
  isLate @4 :Bool;
  isPending @5 :Bool;
  isImplied @6 :Bool;
}
# What an operator ordered of a region last, as one region knows it: the highest number counts, then the highest writer.
struct RegionState {
  version @0 :UInt16;
  region @1 :UInt16;
  order @2 :UInt8;             # 1 drain, 2 block
  on @3 :Bool;
  number @4 :UInt64;
  by @5 :Data;                 # user@host
  atMs @6 :Int64;
  to @7 :List(UInt16);         # drain: the new homes
  writer @8 :UInt16;
}
# What an operator's command did, or is doing.
struct JournalRecord {
  version @0 :UInt16;
  id @1 :UInt64;               # random, made by who writes
  number @2 :UInt64;           # given at the first writing
  writer @3 :UInt16;
  kind @4 :Data;               # "drain"
  what @5 :Data;               # its arguments
  by @6 :Data;                 # user@host
  program @7 :Data;
  region @8 :UInt16;           # which it was about; 0: none
  begunAtMs @9 :Int64;
  changedAtMs @10 :Int64;
  state @11 :UInt8;            # 0 running, 1 done, 2 stopped, 3 failed
  counts @12 :List(JournalCount);
  lines @13 :List(Data);
}
struct JournalCount { name @0 :Data; count @1 :UInt64; }
# What a dead region wrote last of a row that was changed elsewhere since it died.
# docs/internals/return.md.
struct Conflict {
  version @0 :UInt16;
  takeover @1 :UInt32;         # in which it died
  writtenAtMs @2 :Int64;       # by the dead region
  deleted @3 :Bool;
  value @4 :Data;
  stamp @5 :Stamp;
}
# One as it is told: the row that it is about, by its whole key, and what stands there now.
struct ListedConflict { version @0 :UInt16; owner @1 :UInt64; row @2 :Data; old @3 :Data; now @4 :Data; }
# That a row of a dead region's tail was looked at, and the stamp that it got here; none: it is in conflict.
struct Taken { version @0 :UInt16; as @1 :Stamp; takeover @2 :UInt32; stamp @3 :Stamp; others @4 :List(TakenNote); }
# The same for the tails of another failover.
struct TakenNote { takeover @0 :UInt32; stamp @1 :Stamp; as @2 :Stamp; }
# Commands that a user or group executed under an id of their client, and what was answered; the last ones.
struct Executed { version @0 :UInt16; commands @1 :List(ExecutedCommand); }
struct ExecutedCommand { id @0 :UInt64; device @1 :UInt16; changed @2 :Bool; fingerprint @3 :UInt32; }
# What is counted of one user or group, and what its devices acknowledged: the one row that every sync reads.
struct Counters {
  version @0 :UInt16;
  account @1 :UInt64;          # version of the last change, per sync table
  contacts @2 :UInt64;
  messages @3 :UInt64;         # at least that of the last inbox item at the last trim
  writes @4 :UInt64;           # of this row: the version of its stamp
  floor @5 :Stamp;             # the inbox begins after it
  lastDevice @6 :UInt16;       # number given out last
  devices @7 :List(DevicePosition);
  contactRows @8 :UInt32;
  unparking @9 :Bool;          # parked intents are left: what arrives is parked behind them
  conversationRows @10 :UInt32;
  told @11 :Stamp;             # senders were told of what was delivered up to here
  telling @12 :Bool;           # more of it is told by and by
  recordTables @13 :UInt16;
  membersChangedUs @14 :Int64;  # A group's clock: the time of its last change of membership.
}
struct DevicePosition { number @0 :UInt16; seenAtMs @1 :Int64; acknowledged @2 :Stamp; }
struct Device { version @0 :UInt16; install @1 :UInt64; name @2 :Data; registeredAtMs @3 :Int64; }
# What a user or group remembers of a client message id.
struct Remembered {
  version @0 :UInt16;
  message @1 :UInt64;
  atMs @2 :Int64;
  groupSeq @3 :UInt64;         # its place in the group that remembers it
  to @4 :UInt64;               # whom the owner sent it
  inboxVersion @5 :UInt64;     # its place in the inbox of the user that remembers it
  recalled @6 :Bool;
  toSender @7 :Bool;           # as in Intent
  fingerprint @8 :UInt32;      # of the body of the owner's own message; 0 if unknown
  content @9 :Content;
}

# Present only for a message that has a content type, has been edited or goes to a group.
struct Content {
  type @0 :Data;
  revision @1 :Stamp;
  editedAtMs @2 :Int64;  # In a Message.
  firstEpoch @3 :Stamp;  # In a Remembered: the epoch of the row before its first edit.
  notice @4 :Stamp;      # In a Remembered: the position of the item that announces the last edit.
  membersKnownUs @5 :Int64;  # In a Message. See rows.h.
}

struct Message {
  id @0 :UInt64;
  sender @1 :UInt64;
  clientMessageId @2 :UInt64;
  sentAtMs @3 :Int64;
  body @4 :Data;
  takeover @5 :UInt32;         # mastership epoch of the sender, when its home accepted it
  move @6 :UInt32;
  content @7 :Content;
}
struct GroupMessage {
  version @0 :UInt16;
  groupSeq @1 :UInt64;
  message @2 :Message;         # of an event: who did it, and when; of what is or was recalled: without a body
  event @3 :GroupEvent;
  recalled @4 :Bool;
  isRecall @5 :Bool;           # tells that the message of this id was recalled
  atMs @6 :Int64;              # when it came into the group; 0: older, as it was sent
  toSender @7 :Bool;           # as in Intent
  isEdit @8 :Bool;  # It announces an edit. With `recalled`, a later change has replaced it.
  postedUs @9 :Int64;  # These two are on the group's clock, or 0.
  editedUs @10 :Int64;
  withheldFrom @11 :List(UInt64);
}
struct GroupEvent { kind @0 :UInt8; subject @1 :UInt64; text @2 :Data; }   # kind 0: none
struct InboxItem {
  version @0 :UInt16;
  union {
    message @1 :Message;                 # one to one
    groupMessage :group { group @2 :UInt64; groupSeq @3 :UInt64; }
  }
  atMs @4 :Int64;                        # when it came into the inbox
  recalled @5 :Bool;                     # as in GroupMessage
  isRecall @6 :Bool;
  to @7 :UInt64;                         # one to one, sent by the inbox's owner: to whom
  isEdit @8 :Bool;  # As in GroupMessage.
  # Such an item also has `isEdit` and `recalled`, so that older versions skip it.
  undelivered @9 :UInt8;
}

# ---- stream entries. An entry of zero bytes is a writer's Open.

struct Put {
  key @0 :Data;                # whole store key
  stamp @1 :Stamp;
  deleted @2 :Bool;
  value @3 :Data;
}
# One inbox item put into many inboxes: users[i] gets it at version versions[i] of epoch.
struct Fanout {
  item @0 :Data;               # an InboxItem
  takeover @1 :UInt32;
  move @2 :UInt32;
  users @3 :List(UInt64);
  versions @4 :List(UInt64);
}
# The items of a user's inbox after `from`, up to and including `through`, are removed.
# Of a group: its messages, whose versions are their places.
struct TrimInbox { user @0 :UInt64; from @1 :Stamp; through @2 :Stamp; ofGroup @3 :Bool; }
# Removes a deleted account's rows in one table, from `first` to before `end`, without tombstones.
# If `first` is a name's key, the row is removed only if it is bound to `owner`.
struct Erase { owner @0 :UInt64; first @1 :Data; end @2 :Data; }

# A step in the deletion of `account`. See intents.h.
struct Erasure { step @0 :UInt8; account @1 :UInt64; key @2 :Data; }

# The changes of one entry, for the change feed. They follow the entries in `after`.
struct FeedRow { version @0 :UInt16; atMs @1 :Int64; after @2 :List(Position); notes @3 :List(FeedNote); }
struct FeedNote {
  type @0 :UInt8;
  isOfGroup @1 :Bool;
  subject @2 :UInt64;
  takeover @3 :UInt32;
  move @4 :UInt32;
  version @5 :UInt64;
  other @6 :UInt64;
  hash @7 :UInt64;
  row @8 :Data;
}

struct Effect { union { put @0 :Put; fanout @1 :Fanout; trimInbox @2 :TrimInbox; erase @3 :Erase; } }

# What one entry beyond a cut says of one user or group. docs/internals/return.md.
struct TailNews {
  takeover @0 :UInt32;         # in which its region died
  writtenAtMs @1 :Int64;
  rows @2 :List(Put);
  messages @3 :List(Message);  # that it sent; each one's remembered row is among `rows`
}

# Addressed to shard(target) of one region incarnation, with the mastership epoch behind that address.
struct Target {
  incarnation @0 :UInt16;
  shard @1 :UInt16;
  takeover @2 :UInt32;
  move @3 :UInt32;
  users @4 :List(UInt64);      # deliver: one; fanout: the members there
}
struct Intent {
  union {
    deliver @0 :Message;                 # into the inbox of a user
    post @1 :Message;                    # into a group, at its home
    fanout :group { group @2 :UInt64; groupSeq @3 :UInt64; again @13 :Bool; }   # a group message to its members
    contact @5 :ContactChange;
    recall @6 :Message;                  # without a body; goes the way of the message
    unpark @7 :Void;                     # from a shard to itself: the next of what is parked for this account
    receipt @8 :Receipt;
    tell @9 :Void;                       # from a user's home to itself: the next senders are told what was delivered
    handle @10 :HandleNews;              # between the home of a name's partition and that of its owner
    tail @11 :TailNews;                  # to the home of a user or group: what a dead region did for it
    accepted @12 :Message;               # as deliver or post, by a region that died since: nobody asks again whether it may be
    erasure @15 :Erasure;
  }
  targets @4 :List(Target);
  toSender @14 :Bool;                    # of a group's message or its recall: its sender has other devices, which get it, too
}
# Everything addressed to this shard in `stream`, up to and including intent `index` of entry `seq`, is consumed,
# in role `role`. The default index is the whole entry.
struct Consumed {
  role @0 :UInt16;
  stream @1 :UInt64;
  seq @2 :UInt64;
  index @3 :UInt32 = 0xffffffff;
}

# What the writing region's store had on its disk. docs/internals/replication.md, "Trim".
struct Report {
  version @0 :UInt16;          # of an unknown one: passed over, which only delays trimming
  positions @1 :List(StreamPosition);
  away @2 :List(Away);
}
struct StreamPosition { stream @0 :UInt64; applied @1 :UInt64; consumed @2 :UInt64; }
struct Away { region @0 :UInt16; stream @1 :UInt64; since @2 :UInt64; kept @3 :UInt64; }

# D is dead, B is its heir; docs/internals/failover.md. In each stream of the heir, and in the row of those that a region knows.
struct Takeover {
  number @0 :UInt32;           # 1, 2, 3 ...
  heir @1 :UInt16;
  dead @2 :List(UInt16);       # ascending
  cuts @3 :List(Position);     # by stream, ascending: the last entry of each dead stream that counts
}

struct Entry {
  version @0 :UInt16;
  writtenAtMs @1 :Int64;
  effects @2 :List(Effect);
  intents @3 :List(Intent);
  consumed @4 :List(Consumed);
  idsThrough @5 :UInt64;       # this shard gave out no id counter above it; 0: unchanged
  report @6 :Report;           # optional
  takeover @7 :Takeover;       # optional; then alone in its entry
  reconciled @8 :List(Position);   # by stream: how far its heir has read a dead region's tail
  feed @9 :Data;  # A FeedRow, if the entry has events.
}

# ---- local rows (never replicated)

# All takeovers that this region has learned, in order.
struct Takeovers { version @0 :UInt16; all @1 :List(Takeover); }

# What the coordination store says of takeovers; an attempt is also the row of the freeze that a region made for it.
struct TakeoverAttempt {
  version @0 :UInt16;
  id @1 :UInt64;
  dead @2 :List(UInt16);       # ascending
  heir @3 :UInt16;
  filling @4 :Bool;
  cuts @5 :List(Position);     # by stream, ascending
}
struct TakeoverState { version @0 :UInt16; committed @1 :List(Takeover); attempt @2 :TakeoverAttempt; }

# How much this region's own streams grew, and when, counted in time that its daemon ran.
struct Retention {
  version @0 :UInt16;
  uptimeMs @1 :UInt64;
  streams @2 :List(RetentionStream);     # by shard
}
# The offsets of recent timestamps from the daemon's running time. See clock_history.h.
struct ClockHistory { version @0 :UInt16; runningMs @1 :Int64; spans @2 :List(ClockSpan); }
struct ClockSpan { untilMs @0 :Int64; offsetMs @1 :Int64; }
struct RetentionStream { bytes @0 :UInt64; points @1 :List(RetentionPoint); }
struct RetentionPoint { seq @0 :UInt64; uptimeMs @1 :UInt64; bytes @2 :UInt64; }

# An intent addressed to a shard of this region, waiting to be consumed.
struct PendingIntent {
  version @0 :UInt16;
  target @1 :Target;
  union {
    deliver @2 :Message;
    post @3 :Message;
    fanout :group { group @4 :UInt64; groupSeq @5 :UInt64; again @14 :Bool; }
    contact @6 :ContactChange;
    recall @7 :Message;
    unpark @8 :Void;
    receipt @9 :Receipt;
    tell @10 :Void;
    handle @11 :HandleNews;
    tail @12 :TailNews;
    accepted @13 :Message;
    erasure @17 :Erasure;
  }
  toSender @15 :Bool;
  parkedAtMs @16 :Int64;       # of a parked one
}
