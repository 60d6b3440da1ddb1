"""Unique names: eight clients in three regions claim the same names at once. Each name has exactly one winner, whom every
loser is told, also while the names' partitions move; then names are renamed, given away and held back."""

import random
import threading

import harness as c

TAKEN, BAD_REQUEST = 16, 18
REGIONS = ("sh", "hk", "ca")
USERS = [f"user{n}" for n in range(8)]
NAMES = [f"harbour-{n}" for n in range(12)]


def exit_code(cluster, *args):
    try:
        cluster.run(*args)
    except c.CommandFailed as failed:
        return failed.exit_code, failed.stderr
    return 0, ""


def claim_all(cluster, number, results):
    names = list(NAMES)
    random.Random(number).shuffle(names)
    for name in names:
        user = USERS[number]
        results[user, name] = exit_code(cluster, "name", "claim", name, "--user", user, "--via", REGIONS[number % 3],
                                        "--timeout", "60")


def race(cluster):
    uins = {user: cluster.json("user", "show", user)["uin"] for user in USERS}
    results = {}
    claimers = [threading.Thread(target=claim_all, args=(cluster, number, results)) for number in range(len(USERS))]
    for claimer in claimers:
        claimer.start()
    partitions = cluster.json("name", "partition", "list")["partitions"]
    c.check(len(partitions) == 64 and {p["home"] for p in partitions} == set(REGIONS), "partitions live everywhere")
    for partition in partitions[::8]:
        to = REGIONS[(REGIONS.index(partition["home"]) + 1) % 3]
        c.check(cluster.json("name", "partition", "move", partition["partition"], "--to", to)["changed"], f"{partition}")
    for claimer in claimers:
        claimer.join()
    for name in NAMES:
        winners = [user for user in USERS if results[user, name][0] == 0]
        c.check(len(winners) == 1, f"{name} has the owners {winners}")
        c.wait_for(f"{name} is owned", lambda name=name: cluster.json("name", "show", name, "--latest")["state"] == "owned")
        shown = cluster.json("name", "show", name, "--latest")
        c.check(shown["state"] == "owned" and shown["owner_name"] == winners[0], f"{name}: {shown}")
        for user in set(USERS) - set(winners):
            code, why = results[user, name]
            c.check(code == TAKEN and uins[winners[0]] in why, f"{user} claims {name}: {code} {why}")
    c.wait_for("eight partitions moved once", lambda: sum(
        p["epoch"]["move"] for p in cluster.json("name", "partition", "list")["partitions"]) == 8)


def with_handles(cluster):
    cluster.run("user", "create", "cat", "--home", "ca", "--handle", "Catherine")
    c.check(names_of(cluster, "cat") == ["Catherine"], "from the start")
    code, why = exit_code(cluster, "user", "create", "kate", "--home", "sh", "--handle", "catherine")
    c.check(code == TAKEN and "belongs to" in why, why)
    c.check(exit_code(cluster, "user", "create", "kate", "--home", "sh", "--handle", "2short")[0] == BAD_REQUEST, "no name")
    c.check(exit_code(cluster, "user", "show", "kate")[0] != 0, "nothing was made")


def names_of(cluster, user):
    return [one["name"] for one in cluster.json("name", "list", "--owner", user)["names"]]


def change_hands(cluster):
    cluster.run("user", "create", "ann", "--home", "ca")
    cluster.run("user", "create", "bea", "--home", "hk")
    cluster.run("name", "claim", "Lantern", "--user", "ann")
    cluster.run("name", "rename", "lantern", "lighthouse", "--user", "ann")
    c.check(names_of(cluster, "ann") == ["lighthouse"], "renamed")
    c.wait_for("the old name is held back", lambda: exit_code(cluster, "name", "claim", "lantern", "--user", "bea")[0] == TAKEN)
    cluster.run("name", "transfer", "lighthouse", "--user", "ann", "--to", "bea")
    c.check(names_of(cluster, "bea") == ["lighthouse"] and names_of(cluster, "ann") == [], "given away")
    c.check(exit_code(cluster, "name", "claim", "2short", "--user", "bea")[0] == BAD_REQUEST, "a letter comes first")


def ids(cluster):
    seen = set()
    for region in REGIONS * 2:
        block = cluster.json("id", "allocate", "1000", "--region", region)
        new = {int(block["first"]) + n * block["step"] for n in range(block["count"])}
        c.check(len(new) == 1000 and not new & seen, "each id once")
        seen |= new
        c.check(cluster.json("id", "decode", block["first"])["region"] == region, "an id tells where it was born")
    c.check(all(region["used_up"] >= 2000 for region in cluster.json("id", "status")["regions"]), "ids are counted")


def ids_rise_in_a_region(cluster):
    """One shard gives out many; soon all others go on above them."""
    block = cluster.json("id", "allocate", "500000", "--region", "sh")
    last = int(block["first"]) + (block["count"] - 1) * block["step"]
    above = set()

    def in_most_shards():
        one = int(cluster.json("id", "allocate", "1", "--region", "sh")["first"])
        if one > last:
            above.add(one % block["step"])
        return len(above) > block["step"] // 2
    c.wait_for("other shards give out higher ids", in_most_shards, 30)


def main():
    with c.Cluster("sh,hk,ca", shards=3) as cluster:
        for number, user in enumerate(USERS):
            cluster.run("user", "create", user, "--home", REGIONS[number % 3])
        race(cluster)
        change_hands(cluster)
        with_handles(cluster)
        ids(cluster)
        ids_rise_in_a_region(cluster)
        c.wait_for("all regions are equal", cluster.equal, 60)


main()
