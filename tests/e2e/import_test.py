"""Imports IRC logs into three regions in the production shape and compares what every user gets with an independent
reading of the same logs: counts, and each inbox byte for byte, in order, each message once.

    import_test.py own|real quiet|again|faults|live

`own`: the small log in tests/e2e/data, which has every kind of line. `real`: several real logs (HOMEPORT_IRC_FILES=10
for more: 10 are 10 million deliveries).
`again`: an import that broke off goes on with --run; then the same logs are imported anew.
`faults`: while it runs, replicas are killed with kill -9 all the time, one at a time per region, and a node
of each region once.
`live`: meanwhile 200 of the users follow their inboxes with a device each, cut off and resumed at random: what they
saw live is the same, and their homes have their acknowledgements. The beginnings of 10 logs, so that it takes a minute or two
(HOMEPORT_IRC_LINES=100000 for all of them, which takes four to seven).
"""

import collections
import glob
import itertools
import json
import os
import random
import re
import sys

import followers
import harness as c
import irc_reference


LIVE_FILES = 10
FOLLOWERS = 200
NICK = re.compile(rb"[A-Za-z\[\]\\`_^{|}][A-Za-z0-9\[\]\\`_^{|}-]*")


def files_for(which, most=3):
    if which == "own":
        return sorted(glob.glob(os.path.join(os.path.dirname(__file__), "data", "*.raw.txt")))
    folder = os.environ.get("HOMEPORT_IRC_LOGS", "")
    if not os.path.isdir(folder):
        c.skip("no real chat logs here (HOMEPORT_IRC_LOGS)", optional=True)
    return sorted(glob.glob(os.path.join(folder, "*.raw.txt")))[:int(os.environ.get("HOMEPORT_IRC_FILES", most))]


def beginnings(cluster, files, lines):
    """Copies of the first lines of each."""
    copies = []
    for file in files:
        copies.append(os.path.join(cluster.root, os.path.basename(file)))
        with open(file, "rb") as log, open(copies[-1], "wb") as copy:
            copy.writelines(itertools.islice(log, lines))
    return copies


def kill_things(cluster, importing, seed):
    """Until the import ends: kill a replica or daemon, wait until it is back, go on with the next."""
    chance = random.Random(seed)
    regions = ["sh", "hk", "ca"]
    plan = [("node", r, chance.randint(1, 2)) for r in regions]
    kills = 0
    while importing.poll() is None:
        replica = ("replica", chance.choice(regions), chance.randint(1, 3))
        role, region, number = plan.pop() if plan and kills % 3 == 2 else replica
        old = cluster.kill(role, region, number)
        kills += 1
        cluster.restarted(role, region, number, old)
        # The next victim only when this region has its three replicas again, so that two are never down at once.
        c.wait_for(f"{region} ready again", lambda: importing.poll() is not None or
                   region_ready(cluster, region), 90)
    return kills, plan


def region_ready(cluster, region):
    try:
        status = cluster.json("status", timeout=60)
    except c.CommandFailed:
        return False
    state = next(r for r in status["regions"] if r["region"] == region)
    return state["ready"] and all(r["up"] for r in state["replicas"])


def import_logs(cluster, files, faults, seed, more=()):
    args = ["import", "irc", *files, "--group", "ubuntu", "--homes", "sh,hk,ca", "--output", "json"]
    importing = cluster.start(*args, *more)
    kills, not_killed = (0, [])
    if faults:
        kills, not_killed = kill_things(cluster, importing, seed)
    importing.wait(timeout=1500)
    c.check(importing.returncode == 0, f"import failed: {importing.said()[-2000:]}")
    counts = json.loads(importing.out.read_text())
    if faults:
        print(f"killed {kills} processes during the import")
        c.check(kills >= 3, "the import was over before anything was killed: use more logs")
        c.check(not not_killed or kills < 9, f"daemons that were never killed: {not_killed}")
    return counts


def compare(cluster, expected, counts):
    for name, value in expected.counts.items():
        c.check(counts[name] == value, f"{name}: imported {counts[name]}, expected {value}")
    listed = {c.as_bytes(u["name"]) for u in cluster.json("user", "list")["users"]}
    c.check(listed == set(expected.inbox), f"users differ: {listed ^ set(expected.inbox)}")
    # Names are unique whatever their case: of two such nicks one has it.
    nicks = [user for user in expected.inbox if NICK.fullmatch(user)]
    c.check(0.9 * len(nicks) < counts["named"] <= len(nicks), f"{counts['named']} of {len(nicks)} have names")
    compare_names(cluster, expected)
    for user, wanted in expected.inbox.items():
        got, _ = cluster.inbox(os.fsdecode(user))
        if got == wanted:
            continue
        first = next((i for i, (a, b) in enumerate(zip(got, wanted)) if a != b),
                     min(len(got), len(wanted)))
        raise AssertionError(f"inbox of {user}: {len(got)} messages, expected {len(wanted)}; first difference at "
                             f"{first}: got {got[first:first + 2]}, expected {wanted[first:first + 2]}")
    print(f"{counts}: {len(expected.inbox)} inboxes hold exactly what the logs say", flush=True)


def compare_names(cluster, expected, most=40):
    """Who was renamed has the nick of its last rename, and no other, where nobody else's differs only in case."""
    alike = collections.Counter(nick.lower() for nick in expected.user_of)
    renamed = {user: expected.known_as[user] for nick, user in expected.user_of.items() if nick != user}
    alone = [(user, nick) for user, nick in sorted(renamed.items())
             if NICK.fullmatch(user) and NICK.fullmatch(nick) and alike[nick.lower()] == 1]
    c.check(alone, "nobody was renamed")
    for user, nick in alone[:most]:
        names = [one["name"] for one in cluster.json("name", "list", "--user", user.decode())["names"]]
        c.check(names == [nick.decode()], f"{user} has the names {names}, and is known as {nick}")


def said(cluster):
    return cluster.children[-1].said()


def quiet_or_faults(cluster, files, mode, seed):
    expected = irc_reference.read_logs(files)
    counts = import_logs(cluster, files, mode == "faults", seed)
    cluster.run("verify", timeout=600)
    compare(cluster, expected, counts)


def again(cluster, files, seed):
    import_logs(cluster, beginnings(cluster, files, 20), False, seed)
    run = re.search(r"--run (\d+)", said(cluster))[1]
    expected = irc_reference.read_logs(files)
    counts = import_logs(cluster, files, False, seed, ["--run", run])
    cluster.run("verify", timeout=600)
    compare(cluster, expected, counts)
    c.check("sent again" not in said(cluster), said(cluster))

    expected = irc_reference.read_logs(files, before=expected)
    counts = import_logs(cluster, files, False, seed)
    cluster.run("verify", timeout=600)
    compare(cluster, expected, counts)
    c.check("the group ubuntu already exists" in said(cluster), said(cluster))


def live(cluster, files, seed):
    c.check(len(files) >= LIVE_FILES, f"only {len(files)} logs")
    files = beginnings(cluster, files, int(os.environ.get("HOMEPORT_IRC_LINES", "200")))
    inboxes = irc_reference.read_logs(files).inbox
    chosen = sorted(filter(NICK.fullmatch, inboxes), key=lambda user: -len(inboxes[user]))[:FOLLOWERS]
    c.check(len(chosen) == FOLLOWERS, f"only {len(chosen)} users to follow: use more logs")
    expected = irc_reference.read_logs(files, with_device=chosen)
    following = followers.Followers(cluster, {os.fsdecode(user): expected.inbox[user] for user in chosen}, seed)
    try:
        counts = import_logs(cluster, files, False, seed)
        cluster.run("verify", timeout=600)
        following.check()
        print(f"{len(following.all)} users followed live and were cut off {following.cuts} times", flush=True)
    finally:
        following.end()
    compare(cluster, expected, counts)


def main():
    which, mode = sys.argv[1:3]
    files = files_for(which, LIVE_FILES if mode == "live" else 3)
    seed = int(os.environ.get("HOMEPORT_SEED", "20"))
    print(f"files {len(files)}, mode {mode}, seed {seed}", flush=True)
    with c.Cluster("sh,hk,ca", init=["--irc-names"]) as cluster:
        if mode == "live":
            live(cluster, files, seed)
        elif mode == "again":
            again(cluster, files, seed)
        else:
            quiet_or_faults(cluster, files, mode, seed)


if __name__ == "__main__":
    main()
