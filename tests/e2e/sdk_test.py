"""The TypeScript SDK: by itself, as a package, and on real clusters under faults.

The arguments name the stories to run.
"""

import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request

import api_cluster
import cluster as c
from harness import wan
from harness.etcd import free_ports
from node_cluster import NodeCluster
from sdk_build import ROOT, SDK, build, node
from secure_cluster import SecureCluster, run_stories

PROGRAMS = SDK / "build" / "tests" / "cluster"
TOKEN_SECONDS = 8


def run(*command, **options):
    return subprocess.run(command, check=True, timeout=280, **options)


def urls_of(cluster, scheme="http"):
    config = pathlib.Path(cluster.data, "cluster.toml").read_text()
    addresses = dict.fromkeys(re.findall(r'(?m)^api = "(.+)"$', config))
    return [f"{scheme}://{address}" for address in addresses]


@contextlib.contextmanager
def talking(cluster, urls, homes_change=False, env=None, **settings):
    """Yields a function that runs a step of talkers.ts. At the end, checks what each device saw."""
    with node(PROGRAMS / "talkers.js", json.dumps({"urls": urls, **settings}), env=env) as talkers:
        def step(name):
            print(name, file=talkers.stdin, flush=True)
            report = talkers.stdout.readline()
            c.check(report, f"the step {name} passes")
            print(report, end="", flush=True)
            return json.loads(report)

        step("flow")
        yield step
        c.check(step("finish")["late"] == 0 or homes_change, "messages arrive in the order sent")
        talkers.stdin.close()
        c.check(talkers.wait(timeout=60) == 0, "closed clients let the process end")
    c.wait_for("all regions are equal", cluster.equal)


def unit():
    run("node", "--test", *sorted(SDK.glob("build/tests/*.test.js")))


def read_feed_in_two_runs(cluster):
    command = [ROOT / "examples" / "feed-consumer" / "consumer.js", *urls_of(cluster),
               "--cursor-file", pathlib.Path(cluster.root, "cursor")]
    cluster.run("send", "--from", "bob", "--to", "bob", "first run")
    cluster.run("verify")
    first = run("node", *command, "--no-follow", stdout=subprocess.PIPE, text=True).stdout
    for words in ('"first run"', "message.edited", "member.added", "record.put", "account.deleted"):
        c.check(words in first, f"{words} is in {first}")
    with node(*command) as consumer:
        cluster.run("send", "--from", "bob", "--to", "bob", "second run")
        while '"second run"' not in (line := consumer.stdout.readline()):
            c.check(line not in first, f"the consumer resumes, but printed {line!r}")
    c.check(consumer.returncode == 0, "SIGTERM ends the consumer cleanly")


def tour():
    """Uses each feature once, and has the example consumer read the resulting feed."""
    with api_cluster.running("sh,hk") as cluster:
        run("node", PROGRAMS / "tour.js", json.dumps({"urls": urls_of(cluster)[:1]}))
        read_feed_in_two_runs(cluster)


def package():
    """Compiles and runs the first example of docs/typescript.md in a fresh project."""
    example = re.search(r"(?s)```ts\n(.*?)```", (ROOT / "docs" / "typescript.md").read_text())[1]
    with tempfile.TemporaryDirectory() as folder, api_cluster.running("sh,hk") as cluster:
        # Packing builds, so it works on a copy that no other test is using.
        source, project = pathlib.Path(folder, "source"), pathlib.Path(folder, "project")
        shutil.copytree(SDK, source, ignore=shutil.ignore_patterns("node_modules", "build", "dist"))
        (source / "node_modules").symlink_to(SDK / "node_modules")
        run("npm", "pack", "--silent", cwd=source)
        project.mkdir()
        (project / "package.json").write_text('{"private": true, "type": "module"}')
        (project / "main.ts").write_text(re.sub(r'http://[^"]+', urls_of(cluster)[0], example))
        run("npm", "install", "--prefer-offline", "--no-audit", "--no-fund", "--no-update-notifier",
            *source.glob("*.tgz"), cwd=project)
        run(SDK / "node_modules" / ".bin" / "tsc", "--strict", "--module", "nodenext",
            "--target", "es2022", "main.ts", cwd=project)
        output = run("node", "main.js", cwd=project, stdout=subprocess.PIPE, text=True).stdout
        c.check(output == "alice: hello\n", output)


def zones():
    """The node that serves alice is killed, then her next one's zone, and then a node freezes."""
    with NodeCluster() as cluster:
        cluster.up()
        zone_of = {f"http://{one['api']}": one["zone"] for one in cluster.region("sh")["node"]}
        with talking(cluster, urls_of(cluster)) as step:
            def serving_zone():
                cluster.await_whole()
                return zone_of[c.wait_for("alice is online", lambda: step("flow")["urls"][0])]

            cluster.signal_zone(serving_zone(), signal.SIGKILL, "node")
            step("flow")
            zone = serving_zone()
            cluster.run("zone", "kill", f"sh/{zone}")
            step("restart")
            step("flow")
            cluster.run("zone", "start", f"sh/{zone}")
            zone = serving_zone()
            cluster.signal_zone(zone, signal.SIGSTOP, "node")
            step("flow")
            cluster.signal_zone(zone, signal.SIGCONT, "node")


def moves():
    with api_cluster.running("sh,hk") as cluster:
        with talking(cluster, urls_of(cluster)[:1], homes_change=True) as step:
            for user, home in [("alice", "hk"), ("bob", "sh"), ("alice", "sh"), ("bob", "hk")] * 2:
                cluster.run("user", "migrate", user, "--to", home)
                step("flow")


def failover():
    """sh dies with messages that alice's devices have and hk has not, and later returns."""
    with c.Cluster(regions="sh,hk", options=("--no-restart", "--wan", "--shards", 2)) as cluster:
        box = wan.of(cluster)
        with talking(cluster, urls_of(cluster)[:1], homes_change=True) as step:
            box("cut sh<>hk")
            step("accept")
            cluster.kill_region("sh")
            box("reset sh<>hk")
            box("heal sh<>hk")
            cluster.run("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")
            step("flow")
            cluster.run("region", "rejoin", "sh", timeout=300)
            cluster.run("region", "failback", "sh", timeout=300)
            c.check(step("flow")["late"] > 0, "the tail arrived after later messages")


def start_edge(cluster):
    api, http = (f"127.0.0.1:{port}" for port in free_ports(2))
    process = cluster.start_daemon("--role", "edge", "--api", api, "--http", http)

    def is_ready():
        with contextlib.suppress(OSError), urllib.request.urlopen(f"http://{http}/readyz", None, 5):
            return True

    c.wait_for("the edge is ready", is_ready)
    return f"http://{api}", process


def edges():
    """Clients that know only two edges continue through the second, and then directly."""
    with NodeCluster(nodes=0) as cluster:
        cluster.up()
        relays = [start_edge(cluster) for _ in range(2)]
        with talking(cluster, [url for url, _ in relays]) as step:
            for url, process in relays:
                c.check(url in step("flow")["urls"], f"clients use the edge {url}")
                process.kill()
            step("flow")


def tokens():
    """Over TLS, tokens expire several times, and then alice's are revoked."""
    with SecureCluster() as cluster:
        env = {**os.environ, "NODE_EXTRA_CA_CERTS": str(cluster.certs / "ca.crt")}
        issuer = cluster.command(["token", "--ttl", TOKEN_SECONDS])
        with talking(cluster, urls_of(cluster, "https"), env=env, issuer=issuer) as step:
            end = time.monotonic() + 2 * TOKEN_SECONDS
            while time.monotonic() < end:
                step("accept")
            cluster.run("user", "revoke", "alice")
            step("flow")


if __name__ == "__main__":
    build()
    run_stories(sys.argv[1:], [unit, tour, package, zones, moves, failover, edges, tokens])
