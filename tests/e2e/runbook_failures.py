"""Rows of "When something fails" in docs/operate/operations.md: the fault, what the operator sees, and the remedy. Run by
runbooks.py."""

import glob
import mmap
import os
import re
import shutil

import harness as c
from machines import COORDINATOR
from runbook_steps import await_whole, begin_anew, change_for_all, lives, rejoin, restored, take_over, talks

WORDS = "these words will be damaged"


def swap(one, other):
    os.rename(one, one + ".aside")
    os.rename(other, one)
    os.rename(one + ".aside", other)


def segments(m, replica):
    return sorted(glob.glob(f"{m.directory('sh', replica)}/segment-*"))


def keep_words_for_ca(m):
    """ca is stopped, so they stay in the logs of sh, unpacked and not in the page that is written to."""
    change_for_all(m, '"zstd"', '"plain"')
    m.stop(m.machine("ca"))
    m.run("send", "--from", "alice", "--to", "carol", WORDS, "--via", "sh")
    m.run("send", "--from", "alice", "--to", "alice", "." * 10_000, "--via", "sh")
    talks(m)
    for replica in (1, 2, 3):  # what a replica has in memory it does not read
        m.restart("sh", replica)
        m.await_metric("sh", "homeport_replica_admitted", 1, replica)


def damage_words(m, replica):
    with open(segments(m, replica)[0], "r+b") as file, mmap.mmap(file.fileno(), 0) as segment:
        at = segment.find(WORDS.encode())
        c.check(at > 0, "the words are in the log")
        segment[at] ^= 1


def carol_has_the_words(m):
    c.wait_for("carol has them once",
               lambda: m.says("sync", "carol", "--via", "ca", "--output", "json").count(WORDS) == 1)


def replicas_die(m):
    m.await_metric("sh", "homeport_queue_under_replicated_entries", 0)
    m.stop(m.machine("sh", 1), kill=True)
    m.run("record", "put", "alice", "notes", "one", "acknowledged")
    m.stop(m.machine("sh", 2), kill=True)
    m.await_status("no quorum")
    c.check("NO_QUORUM" in m.says("send", "--from", "alice", "--to", "bob", "hello"), "she is told")
    c.check(b"acknowledged" in m.run("record", "get", "alice", "notes", "one", "--via", "sh"), "reads go on")
    m.start_one("sh", 1)
    m.await_ready("sh")
    talks(m)
    m.start_one("sh", 2)
    await_whole(m, "sh")
    m.await_metric("sh", "homeport_queue_looks_complete", 1)


def checksum_does_not_hold(m):
    keep_words_for_ca(m)
    m.stop(m.machine("sh", 3))
    damage_words(m, 3)
    m.refused(1, "", "queue", "verify", m.directory("sh", 3))
    m.start_one("sh", 3)
    m.await_log("sh", "log_corrupt", 3)
    m.await_metric("sh", "homeport_replica_records_lost_total", 1, 3)
    m.await_metric("sh", "homeport_queue_mended_entries_total", 1)
    for replica in (1, 2):
        damage_words(m, replica)
    m.start_one("ca")
    carol_has_the_words(m)


def held_nowhere(m):
    keep_words_for_ca(m)
    for replica in (1, 2, 3):
        damage_words(m, replica)
    m.start_one("ca")
    for replica in (1, 2, 3):
        m.await_log("sh", "record_corrupt", replica)
        m.await_log("sh", "entries_lost", replica)
    m.await_log("ca", "held_nowhere")
    m.await_metric("ca", "homeport_region_stream_held_nowhere", 1)
    m.await_metric("sh", "homeport_queue_held_nowhere", 1)
    m.await_status("on NO REPLICA of sh")
    talks(m)
    take_over(m, "ca")
    rejoin(m, "ca")
    carol_has_the_words(m)
    m.await_metric("sh", "homeport_queue_held_nowhere", 0)


def promise_is_forgotten(m):
    m.stop(m.machine("sh", 3), kill=True)
    with open(segments(m, 3)[0], "r+b") as segment:
        segment.seek(4096)  # the checksum of its first record
        segment.write(bytes(8))
    m.does_not_start("may have forgotten a promise", "sh", 3)
    said = m.does_not_start("nothing was replaced", "sh", 3, "--replace")
    m.start_one("sh", 3, "--replace", re.search(r"--replace (\w{16})", said)[1])
    restored(m, "sh")


def identity_is_damaged(m):
    m.stop(m.machine("sh", 3))
    directory = m.directory("sh", 3)
    os.truncate(f"{directory}/IDENTITY", 10)
    m.does_not_start("move it away by hand", "sh", 3, "--replace")
    os.remove(f"{directory}/IDENTITY")
    m.does_not_start("is not empty", "sh", 3, "--replace")
    os.rename(directory, directory + ".damaged")
    os.mkdir(directory)
    m.does_not_start("--replace", "sh", 3)
    m.start_one("sh", 3, "--replace")
    restored(m, "sh")


def wrong_mount(m):
    m.stop(m.machine("sh"), kill=True)
    take_over(m, "sh")
    m.start_one("sh")
    m.await_log("sh", "region_is_dead")
    former = rejoin(m, "sh")
    lives(m, "alice", "sh")
    for region in ("sh", former):
        m.stop_region(region)
    for replica, other, more in ((0, (former, 0), ()), (1, (former, 1), ()), (1, ("sh", 2), ("--replace",))):
        swap(m.directory("sh", replica), m.directory(*other))
        m.does_not_start("belongs to", "sh", replica, *more)
        swap(m.directory("sh", replica), m.directory(*other))
    m.start_region("sh")
    m.await_ready("sh")


def replica_from_a_backup(m):
    backup = f"{m.root}/backup"
    m.stop(m.machine("sh", 3))
    shutil.copytree(m.directory("sh", 3), backup)
    m.start_one("sh", 3)
    m.await_metric("sh", "homeport_replica_admitted", 1, 3)
    for replica in (2, 3):
        m.stop(m.machine("sh", replica))
    swap(m.directory("sh", 3), backup)
    m.start_one("sh", 3)
    m.await_log("sh", "replica_is_amnesiac")
    c.check("waiting" in m.says("queue", "status", "--region", "sh"), "until both others take part")
    m.start_one("sh", 2)
    restored(m, "sh")


def daemon_from_a_backup(m):
    backup = f"{m.root}/backup"
    m.stop_region("sh")
    shutil.copytree(m.directory("sh"), backup)
    m.start_region("sh")
    m.await_ready("sh")
    talks(m)
    m.stop_region("sh")
    swap(m.directory("sh"), backup)
    m.start_region("sh")
    m.await_log("sh", "lives_are_older")
    m.await_metric("sh", "homeport_replica_admitted", 0, 1)
    m.stop(m.machine("sh"))
    swap(m.directory("sh"), backup)
    m.start_one("sh")
    m.await_ready("sh")


def not_all_was_read(m):
    """The daemon's disk is lost, and its replicas are started again after the takeover."""
    m.run("record", "put", "alice", "notes", "one", "acknowledged")
    m.running[m.machine("sh")].kill()
    m.running[m.machine("sh")].wait()
    shutil.rmtree(m.directory("sh"))
    take_over(m, "sh")
    for replica in (1, 2, 3):
        m.restart("sh", replica)
    begin_anew(m, "sh")
    said = m.says("region", "rejoin", "sh", "--wait", 5)
    c.check("not all entries were reconciled" in said, said)
    m.run("region", "failback", "sh")
    lives(m, "alice", "sh")
    c.check(b"acknowledged" in m.run("record", "get", "alice", "notes", "one", "--via", "sh"), "that is no loss")


def starting_without_the_store(m):
    m.stop(COORDINATOR, kill=True)
    m.restart("sh")
    m.await_log("sh", "coordination_away")
    m.await_log("sh", "ids_not_reserved")
    m.await_ready("sh")
    talks(m)
    m.refused(19, "coordination", "region", "failover", "plan", "sh", "--to", "hk", "--timeout", 1)
    m.launch(COORDINATOR, "--role", "coordinator")
    c.wait_for("it has ids again", lambda: "ids_reserved" in m.log("sh").split("coordination_away")[-1])


def store_refuses(m):
    """A wrong endpoint: what answers there is no etcd."""
    address = m.table("hk")["http"].replace("127.0.0.1", "localhost")  # none may be in the file twice
    wrong = f'[coordination]\nkind = "etcd"\nendpoints = ["http://{address}"]\n'
    m.text = m.text.replace(m.store_table, wrong)
    m.restart("sh")
    m.await_log("sh", "coordination_refused")
    talks(m)
    change_for_all(m, wrong, m.store_table)


RUNBOOKS = (replicas_die, checksum_does_not_hold, held_nowhere, promise_is_forgotten, identity_is_damaged, wrong_mount,
            replica_from_a_backup, daemon_from_a_backup, not_all_was_read, starting_without_the_store, store_refuses)
