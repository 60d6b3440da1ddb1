"""The TypeScript SDK: by itself, as a package, and on real clusters under faults.

The arguments name the stories to run.
"""

import contextlib
import json
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

import harness as c
from edge_test import Edge
from harness import run_stories
from sdk_build import ROOT, SDK, build, node, program, trusting

TOKEN_SECONDS = 8


def run(*command, **options):
    return subprocess.run(command, check=True, timeout=280, **options)


@contextlib.contextmanager
def talking(cluster, urls, homes_change=False, **options):
    """Yields a function that runs a step of talkers.ts. At the end, checks what each device saw."""
    with program(cluster, "talkers.js", urls, **options) as talkers:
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
    command = [ROOT / "examples" / "feed-consumer" / "consumer.js", *cluster.urls(),
               "--cursor-file", pathlib.Path(cluster.root, "cursor"),
               "--token-file", cluster.token_file("service", cluster.service)]
    cluster.run("send", "--from", "bob", "--to", "bob", "first run")
    cluster.run("verify")
    env = trusting(cluster)
    first = run("node", *command, "--no-follow", env=env, stdout=subprocess.PIPE, text=True).stdout
    for words in ('"first run"', "message.edited", "member.added", "record.put", "account.deleted"):
        c.check(words in first, f"{words} is in {first}")
    with node(*command, env=env) as consumer:
        cluster.run("send", "--from", "bob", "--to", "bob", "second run")
        while '"second run"' not in (line := consumer.stdout.readline()):
            c.check(line not in first, f"the consumer resumes, but printed {line!r}")
    c.check(consumer.returncode == 0, "SIGTERM ends the consumer cleanly")


def tour():
    """Uses each feature once, and has the example consumer read the resulting feed."""
    with c.Cluster() as cluster:
        with program(cluster, "tour.js", cluster.urls()[:1]) as tourist:
            c.same(tourist.wait(280), 0, "the exit code of the tour")
        read_feed_in_two_runs(cluster)


def package():
    """Compiles and runs the first example of docs/build/typescript.md in a fresh project."""
    example = re.search(r"(?s)```ts\n(.*?)```", (ROOT / "docs/build/typescript.md").read_text())[1]
    # The example is written for a cluster without tokens.
    with tempfile.TemporaryDirectory() as folder, c.Cluster(secure=False) as cluster:
        # Packing builds, so it works on a copy that no other test is using.
        source, project = pathlib.Path(folder, "source"), pathlib.Path(folder, "project")
        shutil.copytree(SDK, source, ignore=shutil.ignore_patterns("node_modules", "build", "dist"))
        (source / "node_modules").symlink_to(SDK / "node_modules")
        run("npm", "pack", "--silent", cwd=source)
        project.mkdir()
        (project / "package.json").write_text('{"private": true, "type": "module"}')
        (project / "main.ts").write_text(re.sub(r'http://[^"]+', cluster.urls()[0], example))
        run("npm", "install", "--prefer-offline", "--no-audit", "--no-fund", "--no-update-notifier",
            *source.glob("*.tgz"), cwd=project)
        run(SDK / "node_modules" / ".bin" / "tsc", "--strict", "--module", "nodenext",
            "--target", "es2022", "main.ts", cwd=project)
        output = run("node", "main.js", cwd=project, stdout=subprocess.PIPE, text=True).stdout
        c.check(output == "alice: hello\n", output)


def zones():
    """The node that serves alice is killed, then her next one's zone, and then a node freezes."""
    with c.Cluster() as cluster:
        zone_of = {f"https://{one['api']}": one["zone"] for one in cluster.region("sh")["node"]}
        with talking(cluster, cluster.urls()) as step:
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
    with c.Cluster() as cluster:
        with talking(cluster, cluster.urls()[:1], homes_change=True) as step:
            for user, home in [("alice", "hk"), ("bob", "sh"), ("alice", "sh"), ("bob", "hk")] * 2:
                cluster.run("user", "migrate", user, "--to", home)
                step("flow")


def failover():
    """sh dies with messages that alice's devices have and hk has not, and later returns."""
    with c.Cluster(restart=False, wan=True) as cluster:
        box = cluster.wan
        with talking(cluster, cluster.urls()[:1], homes_change=True) as step:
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


def edges():
    """Clients that know only two edges continue through the second, and then directly."""
    with c.Cluster() as cluster:
        relays = [(f"https://{edge.api}", edge.process) for edge in (Edge(cluster), Edge(cluster))]
        with talking(cluster, [url for url, _ in relays]) as step:
            for url, process in relays:
                c.check(url in step("flow")["urls"], f"clients use the edge {url}")
                process.kill()
            step("flow")


def tokens():
    """Over TLS, tokens expire several times, and then alice's are revoked."""
    with c.Cluster() as cluster:
        with talking(cluster, cluster.urls(), token_options=("--ttl", TOKEN_SECONDS)) as step:
            end = time.monotonic() + 2 * TOKEN_SECONDS
            while time.monotonic() < end:
                step("accept")
            cluster.run("user", "revoke", "alice")
            step("flow")


if __name__ == "__main__":
    build()
    run_stories(sys.argv[1:], [unit, tour, package, zones, moves, failover, edges, tokens])
