"""Users move between regions while messages flow, daemons are killed and the mover is killed, too: every acknowledged
message is in its receiver's inbox exactly once, wherever that lives, and a live client is moved without a gap."""

import collections

import harness as c

USERS = 24
BAD_REQUEST = 18
REFUSED = 23


def name(number):
    return f"user{number}"


def homes(cluster):
    return collections.Counter(u["home"] for u in cluster.json("user", "list")["users"] if "moving" not in u)


def check_bad_input(cluster):
    cluster.refused(BAD_REQUEST, "already has the home region sh", "user", "migrate", name(0),
                    "--to", "sh")
    cluster.refused(BAD_REQUEST, "no region nowhere", "user", "migrate", name(0), "--to", "nowhere")
    cluster.refused(BAD_REQUEST, "no user nobody", "user", "migrate", "nobody", "--to", "hk")
    cluster.refused(BAD_REQUEST, "name the same region", "user", "migrate", "--from", "sh", "--to",
                    "sh")
    cluster.refused(BAD_REQUEST, "name is empty", "user", "migrate", name(0), "--to", "")
    cluster.refused(2, "a number of moves", "user", "migrate", "--from", "sh", "--to", "hk", "--rate", "")
    cluster.refused(2, "requires --from", "user", "migrate", name(0), "--to", "hk", "--fraction", "0.1")
    cluster.refused(BAD_REQUEST, "moves per second", "user", "migrate", "--from", "sh", "--to",
                    "hk", "--rate", "fast")
    cluster.refused(2, "name the users", "user", "migrate", "--to", "hk")


def names_file(cluster, numbers):
    path = f"{cluster.root}/names"
    with open(path, "w") as file:
        file.writelines(name(i) + "\n" for i in numbers)
    return path


def check_two_operators(cluster):
    """The first goes on; the second is told by whom and since when, unless it asks for the same."""
    first = cluster.start("user", "migrate", "--from", "sh", "--to", "hk", "--rate", "1/s")
    c.wait_for("somebody has moved", lambda: homes(cluster)["hk"] > 0)
    cluster.refused(REFUSED, "users of sh are being moved by ", "user", "migrate", "--from", "sh",
                    "--to", "ca")
    everybody = names_file(cluster, range(USERS))
    cluster.refused(REFUSED, "users of sh are being moved by ", "user", "migrate", "--users",
                    everybody, "--to", "ca")
    cluster.refused(REFUSED, "users of sh are being moved by ", "region", "drain", "sh", "--to",
                    "ca")
    c.check(homes(cluster)["ca"] == 0, "nobody was moved by the others")
    c.check(all(r["orders"] == [] for r in cluster.json("status")["regions"]), "and nothing was ordered")
    again = cluster.json("user", "migrate", "--from", "sh", "--to", "hk")
    c.wait_for("nobody is left", lambda: homes(cluster)["sh"] == 0)
    c.check(again["failed"] == 0 and homes(cluster)["sh"] == 0, again)
    first.kill()
    first.wait()
    states = [r["state"] for r in cluster.json("history")["history"]]
    c.check(states == ["running", "failed", "failed", "failed", "done"], states)
    move(cluster, "--from", "hk", "--to", "sh")


def check_moving_already(cluster):
    """Who is on the way to a region that stands still is not sent elsewhere, and arrives when it goes on."""
    mover = cluster.start("user", "migrate", "--from", "sh", "--to", "hk", "--rate", "4/s")
    c.wait_for("somebody has moved", lambda: homes(cluster)["hk"] > 0)
    with c.paused(*cluster.pids("hk")):
        moving = c.wait_for("somebody is on the way", lambda: [
            u["name"] for u in cluster.json("user", "list", "--via", "sh")["users"] if "moving" in u])
        cluster.refused(REFUSED, "is already moving to hk, by ", "user", "migrate", moving[0],
                        "--to", "ca", "--via", "sh")
    mover.kill()
    mover.wait()
    c.wait_for("they arrive", lambda: sum(homes(cluster).values()) == USERS)
    move(cluster, "--from", "hk", "--to", "sh")
    c.wait_for("they are back", lambda: homes(cluster)["sh"] == USERS)


def move(cluster, *args):
    """Until nobody is left to move: what is interrupted goes on."""
    for _ in range(20):
        try:
            return cluster.json("user", "migrate", *args, timeout=180)
        except c.CommandFailed as failed:
            passing = ("UNAVAILABLE", "NO_QUORUM", "has not been heard from")
            c.check(any(words in failed.stderr for words in passing), failed)
    raise AssertionError(f"{args}: does not come to its end")


def main():
    with c.Cluster("sh,hk,ca") as cluster:
        everybody = {name(i): "sh" for i in range(USERS)}
        traffic = c.Traffic(cluster, everybody, everybody, ordered=False, native=[name(2), name(3)])
        check_bad_input(cluster)
        check_two_operators(cluster)
        check_moving_already(cluster)
        one = cluster.json("user", "migrate", name(1), "--to", "ca")
        c.check(one["moved"] == 1 and one["failed"] == 0, one)
        c.check(cluster.json("user", "show", name(1), "--via", "ca")["home"] == "ca", "she lives there now")

        listener = c.Listener(traffic, name(0))
        traffic.start()
        # The mover is killed half-way; then both daemons, while it runs again.
        first = cluster.start("user", "migrate", "--from", "sh", "--to", "hk", "--rate", "1/s")
        c.wait_for("somebody has moved", lambda: homes(cluster)["hk"] >= 3)
        first.kill()
        first.wait()
        c.check(homes(cluster)["sh"] > 0, "it was killed half-way")
        second = cluster.start("user", "migrate", "--from", "sh", "--to", "hk", "--rate", "4/s")
        cluster.crash("sh")
        cluster.crash("hk")
        second.wait(timeout=180)
        move(cluster, "--from", "sh", "--to", "hk")
        c.wait_for("all have moved", lambda: homes(cluster) == {"hk": USERS - 1, "ca": 1})
        # Some back, by their names.
        some = range(0, USERS, 3)
        move(cluster, "--users", names_file(cluster, some), "--to", "sh")
        c.wait_for("some are back", lambda: homes(cluster)["sh"] == len(some))
        traffic.flows("after the moves")
        traffic.stop()
        traffic.check()
        listener.check()
        listener.end()


main()
