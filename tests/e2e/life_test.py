"""Many users write to one another at a rate. Meanwhile some move, a whole region is killed, another one goes on for it,
and it comes back and gets its users again. At the end every inbox holds all that was acknowledged, once."""

import atexit
import json
import os
import subprocess

import harness as c

USERS = int(os.environ.get("HOMEPORT_LIFE_USERS", "2000"))
RATE = int(os.environ.get("HOMEPORT_LIFE_RATE", "400"))


class Life:
    def __init__(self, cluster):
        program = os.path.join(os.environ["HOMEPORT_BIN"], "homeport-life")
        self.process = subprocess.Popen(
            [program, "--config", f"{cluster.data}/cluster.toml", "--users", str(USERS), "--rate", str(RATE)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        atexit.register(self.process.kill)  # also when the test fails
        c.check(json.loads(self.process.stdout.readline())["users"] == USERS, "they are born")

    def end(self):
        self.process.stdin.close()
        balance = json.loads(self.process.stdout.readline())
        print(f"balance: {balance}", flush=True)
        c.check(self.process.wait(60) == 0 and balance["failed"] == 0, "all that was acknowledged is there, once")
        return balance


def go_home(cluster):
    """Again while some have not arrived in time, as an operator would."""
    moved = 0
    for _ in range(5):
        done = subprocess.run(cluster.command(["region", "failback", "sh", "--output", "json"]), capture_output=True, timeout=600)
        home = json.loads(done.stdout)
        print(f"failback: {home}", flush=True)
        c.check(home["failed"] == 0, done.stderr)
        moved += home["moved"]
        if done.returncode == 0:
            break
    c.check(done.returncode == 0 and moved >= USERS / 5, done.stderr)


def main():
    with c.Cluster("sh,hk,ca", secure=False, restart=False) as cluster:  # homeport-life has no TLS.
        life = Life(cluster)
        moved = cluster.json("user", "migrate", "--from", "hk", "--fraction", 0.75, "--to", "ca", timeout=300)
        print(f"migrated: {moved}", flush=True)
        c.check(moved["failed"] == 0 and moved["moved"] + moved["there_already"] > USERS / 5, moved)
        cluster.kill_region("sh")
        print("sh is killed", flush=True)
        done = cluster.json("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh", "--max-missing", 10**9)
        print(f"failover: {done}", flush=True)
        back = cluster.json("region", "rejoin", "sh", timeout=600)
        print(f"rejoined: {back}", flush=True)
        c.check(back["left"] == 0, back)
        go_home(cluster)
        life.end()
        c.wait_for("all regions are equal", cluster.equal, 120)


main()
