@0xb6c1f0d92e5a7843;
# What a region that begins asks of the one whose snapshot it takes, behind the gateway's socket: two frames, the first of
# them "snapshot"; answered by one. docs/internals/bootstrap.md, docs/reference/formats.md.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("homeport::router::wire");

const snapshotVersion :UInt16 = 1;

struct SnapshotAsk {
  version @0 :UInt16;
  number @1 :UInt64;           # of this question; the same when it is asked again
  snapshot @2 :UInt64;         # chosen by who asks
  union {
    make @3 :Void;             # if there is none with this number
    page @4 :Data;             # the rows after this key
    taken @5 :Void;            # it may go
    files @7 :UInt16;          # For a backup: make it, and list its files. The value is the number of shards.
    bytes @8 :FilePart;        # For a backup: read a part of one file.
  }
  isForNode @6 :Bool;          # A node of the same region asks for all tables, under the id of its copy.
}
struct FilePart {
  name @0 :Data;
  offset @1 :UInt64;
}
struct StoreFile {
  name @0 :Data;
  size @1 :UInt64;
  endHash @2 :UInt64;          # XXH3-64 of its last 64 KiB.
}
struct AppliedPosition {
  incarnation @0 :UInt16;
  shard @1 :UInt16;
  seq @2 :UInt64;
}
struct SnapshotAnswer {
  version @0 :UInt16;
  number @1 :UInt64;
  code @2 :UInt16;             # not 0: why not
  message @3 :Data;
  rowsAbout @4 :UInt64;        # that the snapshot has
  rows @5 :Data;               # of a page, zstd-compressed
  rowBytes @6 :UInt32;         # uncompressed
  checksum @7 :UInt64;         # XXH3-64 of them, uncompressed
  count @8 :UInt64;
  isLast @9 :Bool;
  bytes @10 :Data;             # A part of a file, as it is on disk.
  bytesChecksum @11 :UInt64;   # XXH3-64 of `bytes`.
  files @12 :List(StoreFile);
  positions @13 :List(AppliedPosition);
  failovers @14 :UInt32;       # The number of failovers that the snapshot knows.
}
