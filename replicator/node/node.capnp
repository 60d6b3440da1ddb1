@0xe45b4d8fb31901e9;
# A region's row in its regional store, and the heartbeats of its nodes. See
# docs/reference/formats.md.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("homeport::replicator::wire");

const nodeVersion :UInt16 = 1;

struct RecordGroup {
  id @0 :UInt32;
  drainedAt @1 :UInt64;        # 0: active.
  disks @2 :List(UInt64);
  endpoints @3 :List(Text);
}
struct RecordLife {
  disk @0 :UInt64;
  admittedNumber @1 :UInt64;
  admittedRandom @2 :UInt64;
  offeredNumber @3 :UInt64;
  offeredRandom @4 :UInt64;
  mark @5 :UInt64;
}
struct RecordNode {
  number @0 :UInt8;
  zone @1 :Text;
  gateway @2 :Text;
  api @3 :Text;
  http @4 :Text;
  copy @5 :UInt64;
  isDrained @6 :Bool;
  isRemoved @7 :Bool;
}
struct RegionRecord {
  format @0 :UInt16;
  version @1 :UInt64;
  incarnation @2 :UInt16;
  counter @3 :UInt64;
  reservedThrough @4 :UInt64;
  lastGroup @5 :UInt32;
  groups @6 :List(RecordGroup);
  regrantAbove @7 :UInt64;
  keeper @8 :UInt64;
  lives @9 :List(RecordLife);
  nodes @10 :List(RecordNode);
  blockedZone @11 :Text;
  placementChanges @12 :UInt64;
  over @13 :Text;
  tailHost @14 :UInt8;
}

struct PulledStream {
  stream @0 :UInt64;
  committed @1 :UInt64;
  heardMsAgo @2 :Int64;        # -1: never.
  beginsAt @3 :UInt64;
  heldNowhere @4 :UInt64;
}
struct TailProgress {
  stream @0 :UInt64;
  reconciled @1 :UInt64;
  committed @2 :UInt64;
}
struct KeptIntents {
  region @0 :UInt16;
  through @1 :UInt64;
}
struct Claim {
  term @0 :UInt64;
  epoch @1 :UInt64;
  serves @2 :Bool;
  isHealthy @3 :Bool;
  whyNot @4 :Text;
  openEpoch @5 :UInt64;
  open @6 :UInt64;
  relayEpoch @7 :UInt64;
  relayOpen @8 :UInt64;
  applied @9 :UInt64;
  committed @10 :UInt64;
  commandsQueued @11 :UInt64;
  intentsPending @12 :UInt64;
  stallCause @13 :UInt8;       # 0: none. Otherwise 1 + WriteStall::Cause.
  stallDetail @14 :Text;
  pulled @15 :List(PulledStream);
  tails @16 :List(TailProgress);
  kept @17 :List(KeptIntents);
}
struct ShardBeat {
  flushed @0 :UInt64;
  relayFlushed @1 :UInt64;
  seesPrimary @2 :Bool;
  canOpen @3 :Bool;
  claim @4 :Claim;
}
struct Heartbeat {
  format @0 :UInt16;
  node @1 :UInt8;
  copy @2 :UInt64;
  start @3 :UInt64;
  count @4 :UInt64;
  isCaughtUp @5 :Bool;
  isLeaving @6 :Bool;
  isStuck @7 :Bool;
  wantsTogether @8 :Bool;
  lagEntries @9 :UInt64;
  busyPermille @10 :UInt16;
  idsFirst @11 :UInt64;
  idsLast @12 :UInt64;
  shards @13 :List(ShardBeat);
  record @14 :Data;            # A RegionRecord without its lives.
}
