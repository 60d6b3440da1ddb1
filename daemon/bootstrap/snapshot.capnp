@0xb6c1f0d92e5a7843;
# What a region that begins asks of the one whose snapshot it takes, behind the gateway's socket: two frames, the first of
# them "snapshot"; answered by one. docs/bootstrap.md, docs/formats.md.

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
  }
  isForNode @6 :Bool;          # A node of the same region asks for all tables, under the id of its copy.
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
}
