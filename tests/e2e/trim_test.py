"""Trimming on real processes: logs are imported and messages sent while replicas and daemons are killed; what every user
gets is what the logs say, all regions are equal, and the logs of replicas and regions end small.
"""

import glob
import os
import random

import harness as c
import import_test
import irc_reference

SEGMENT_BYTES = 16 << 20
# Of messages sent on top of the import: several segments of each replica and relay log.
BULK_SECONDS = 1
BULK_ROUNDS = 3
# The one written to, what it had not released when it was begun, and one more.
SEGMENTS_MAX = 3


def segments(cluster):
    """By log directory: how many segments it has, and the number of the last, which counts all there ever were."""
    found = {}
    for directory in glob.glob(os.path.join(cluster.data, "*", "replica-*")) + glob.glob(
            os.path.join(cluster.data, "*", "relay")):
        names = sorted(os.path.basename(p) for p in glob.glob(os.path.join(directory, "**", "segment-*"), recursive=True))
        if names:
            found[os.path.relpath(directory, cluster.data)] = (len(names), int(names[-1].split("-")[1], 16))
    return found


def untrimmed(cluster):
    """Entries of own streams that are not trimmed, over all regions."""
    streams = cluster.json("status", timeout=60)["streams"]
    return sum(s["committed"] - s["trimmed"] for s in streams if s["at"] == s["of"])


def send_bulk(cluster, chance):
    bulk = cluster.start("bench", "messages", "--size", "4000", "--seconds", BULK_SECONDS, "--output", "json")
    regions = ["sh", "hk", "ca"]
    region = chance.choice(regions)
    replica = chance.randint(1, 3)
    old = cluster.kill("replica", region, replica)
    cluster.restarted("replica", region, replica, old)
    bulk.wait(timeout=300)
    c.check(bulk.returncode == 0, f"bench failed: {bulk.said()[-2000:]}")
    daemon = chance.choice(regions)
    cluster.crash(daemon)
    c.wait_for(f"{daemon} ready again", lambda: import_test.region_ready(cluster, daemon), 90)


def main():
    seed = int(os.environ.get("HOMEPORT_SEED", "7"))
    chance = random.Random(seed)
    print(f"seed {seed}", flush=True)
    files = import_test.files_for("own")
    expected = irc_reference.read_logs(files)
    # Only single daemons have relay logs.
    with c.Cluster("sh,hk,ca", nodes=0, on_disk=True, segment_bytes=SEGMENT_BYTES, flush_seconds=1) as cluster:
        counts = import_test.import_logs(cluster, files, False, seed)
        for _ in range(BULK_ROUNDS):
            send_bulk(cluster, chance)
        cluster.run("verify", timeout=600)
        for user, wanted in expected.inbox.items():
            got, _ = cluster.inbox(os.fsdecode(user))
            c.check(got == wanted, f"inbox of {user}: {len(got)} messages, expected {len(wanted)}")
        c.check(counts["users"] == len(expected.inbox), f"{counts} imported")
        # Of the last work only reports and what a restart left remain: a few entries per stream.
        c.wait_for("all streams trimmed", lambda: untrimmed(cluster) < 6 * 12, 60)
        found = segments(cluster)
        print(f"segments now, and ever: {found}", flush=True)
        c.check(len(found) == 12, f"nine replicas and three relay logs, found {sorted(found)}")
        for log, (now, ever) in found.items():
            c.check(now <= SEGMENTS_MAX, f"{log} has {now} segments")
        c.check(max(ever for _, ever in found.values()) > SEGMENTS_MAX, "nothing was ever released: send more")
        cluster.run("verify", timeout=600)
        # A start from what is left.
        cluster.down()
        cluster.up()
        cluster.run("verify", timeout=600)
        print("nothing is missing, and the logs are small")


main()
