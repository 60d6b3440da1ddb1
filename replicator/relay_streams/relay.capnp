@0xc804b4ccd7b68b48;
# The records of a relay stream, and the row that indexes it. See docs/reference/formats.md.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("homeport::replicator::wire");

const relayVersion :UInt16 = 1;

struct FailoverView {
  state @0 :Data;              # An encoded TakeoverState.
  lastAttempt @1 :UInt64;
}
struct RelayedRun {
  stream @0 :UInt64;
  first @1 :UInt64;
  epoch @2 :UInt64;
  sizes @3 :List(UInt32);
  body @4 :Data;
}
struct RelayRecord {
  version @0 :UInt16;
  union {
    run @1 :RelayedRun;
    view @2 :FailoverView;
  }
}

struct RelayEnd {
  stream @0 :UInt64;
  last @1 :UInt64;
  epoch @2 :UInt64;
  byOthers @3 :UInt64;
}
struct RelayPoint {
  record @0 :UInt64;
  ends @1 :List(RelayEnd);
}
struct RelayIndex {
  version @0 :UInt16;
  points @1 :List(RelayPoint); # Ascending. The store has applied all records up to the last one.
  view @2 :FailoverView;       # As of the last point.
}
