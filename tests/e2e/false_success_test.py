"""A request that is not carried out does not report success, and a process ends only for a reason
that it logs.

    false_success_test.py [STORY...]
"""

import json
import os
import re
import resource
import signal
import socket
import subprocess
from pathlib import Path

import harness as c

REFUSED = 23


def create_users(cluster, **homes):
    return [cluster.json("user", "create", name, "--home", home)["uin"]
            for name, home in homes.items()]


def members(cluster, group):
    return {member["name"] for member in cluster.json("group", "show", group)["members"]}


# ---- idempotency keys

def reused_message_ids(cluster):
    create_users(cluster, ann="sh", ben="sh", cat="hk")
    cluster.run("group", "create", "club", "--home", "sh", "--owner", "ann")
    cluster.run("group", "join", "club", "--user", "ben")
    send = ("send", "--from", "ann", "--id", 1)
    first = cluster.json(*send, "--to", "ben", "hello")

    def check_only_retries_succeed():
        cluster.refused(REFUSED, "different recipient", *send, "--to", "cat", "hello")
        cluster.refused(REFUSED, "different recipient", *send, "--group", "club", "hello")
        cluster.refused(REFUSED, "different body", *send, "--to", "ben", "goodbye")
        c.check(cluster.json(*send, "--to", "ben", "hello") == first, "a retry gets the first id")

    check_only_retries_succeed()
    cluster.run("user", "migrate", "ann", "--to", "hk")
    check_only_retries_succeed()
    cluster.run("send", "--from", "cat", "--id", 1, "--to", "ann", "each user has their own ids")
    c.wait_for("all regions are equal", cluster.equal)
    c.wait_for("ben receives the message", lambda: any(cluster.texts("ben")))
    sent = [text for text in cluster.texts("ben") + cluster.texts("cat") if text]
    c.check(sent == ["hello"], f"only the first message was sent: {sent}")


def reused_command_ids(cluster):
    dan, eve = create_users(cluster, dan="sh", eve="sh")
    gateway = cluster.api("sh")
    commands = [("POST", "profile", {"profile": [{"name": "city", "value": "Oslo"}]}),
                ("POST", "profile", {"profile": [{"name": "city", "value": "Rome"}]}),
                ("POST", "devices", {"install": "3", "name": "tablet"}),
                ("POST", f"contacts/{eve}/ask", {"text": "may I?"}),
                ("POST", f"contacts/{eve}/block", {"blocked": True}),
                ("POST", f"contacts/{eve}/block", {"blocked": False}),
                ("PUT", "records/notes/a", {"value": "1"}),
                ("PUT", "records/notes/b", {"value": "1"}),
                ("DELETE", "records/notes/a", None)]

    def request(command, key):
        method, path, body = command
        return gateway.request(method, f"/v1/users/{dan}/{path}?client_message_id={key}", body)

    def state():
        return [cluster.json(*command.split()) for command in (
            "user show dan", "contact list dan", "record list dan notes")]

    firsts = [request(command, key) for key, command in enumerate(commands, 1)]
    c.check(all(status == 200 for status, _ in firsts), firsts)
    c.wait_for("all regions are equal", cluster.equal)
    before = state()
    for key, (used_for, first) in enumerate(zip(commands, firsts), 1):
        for command in commands:
            status, response = request(command, key)
            if command is used_for:
                response.pop("version", None), first[1].pop("version", None)
                c.check((status, response) == first, f"the retry of {command}: {response}")
            else:
                c.check(status == 403 and "already used" in json.dumps(response),
                        f"{command} with the key of {used_for}: {status} {response}")
    c.check(state() == before, "a retry or a refused command has changed something")


# ---- blocks

def blocks_and_groups(cluster, home):
    """The blocker lives in `home`. The group and the blocked user are in sh."""
    pest, victim, group = (f"{name}-{home}" for name in ("pest", "victim", "group"))
    create_users(cluster, **{pest: "sh", victim: home})
    cluster.run("group", "create", group, "--home", "sh", "--owner", pest)
    by_pest = (group, "--by", pest, "--user", victim)

    def contact(verb):
        cluster.run("contact", verb, victim, pest)
        c.wait_for("all regions are equal", cluster.equal)

    contact("block")
    cluster.refused(REFUSED, "blocks", "group", "add", *by_pest)
    cluster.run("send", "--from", pest, "--group", group, "unwanted")
    c.check(members(cluster, group) == {pest}, "the blocker was added")

    cluster.run("group", "join", group, "--user", victim)
    cluster.refused(REFUSED, "blocks", "group", "transfer", *by_pest)
    cluster.run("group", "leave", group, "--user", victim)

    contact("unblock")
    cluster.run("group", "add", *by_pest)
    cluster.run("group", "transfer", *by_pest)
    contact("block")
    c.check("unwanted" not in cluster.texts(victim), "the blocked user reached the blocker")
    cluster.run("group", "leave", group, "--user", pest)
    cluster.run("group", "leave", group, "--user", victim)
    c.check(not members(cluster, group), "an owner who is the last member can leave")


# ---- authority

def what_operators_change(cluster):
    status = cluster.json("status") if cluster.pids("hk") else {"regions": []}
    return {
        "files": set(os.listdir(cluster.data)) - {"CHANGE"},  # That file is only a lock.
        "config": cluster.config(),
        "processes": cluster.processes(),
        "orders": [region.get("orders") for region in status["regions"]],
        "failovers": cluster.json("region", "failover", "status", "--via", "sh"),
        "homes": {user["name"]: user["home"]
                  for user in cluster.json("user", "list", "--via", "sh")["users"]},
        "partitions": cluster.json("name", "partition", "list", "--via", "sh"),
        "groups": [(group["group"], group["state"]) for group in cluster.json(
            "queue", "group", "list", "--region", "sh")["regions"][0]["groups"]],
    }


def wrong_secret(cluster):
    """The commands that build on each other are also run with the right secret."""
    wrong = Path(cluster.data, "wrong.toml")

    def is_refused(*commands):
        wrong.write_text(Path(cluster.data, "cluster.toml").read_text().replace(
            cluster.config()["secret"], "5" * 64))
        before = what_operators_change(cluster)
        for command in commands:
            done = subprocess.run([cluster.bin, *command.split(), "--config", wrong],
                                  capture_output=True, text=True, timeout=300)
            c.check(done.returncode == REFUSED and "secret" in done.stderr, done)
        after = what_operators_change(cluster)
        changed = {key: (before[key], after[key]) for key in before if before[key] != after[key]}
        c.check(not changed, f"{commands} with a wrong secret changed {changed}")

    def needs_secret(command):
        is_refused(command)
        cluster.run(*command.split(), timeout=300)
        c.wait_for("all regions are equal", lambda: "kill" in command or cluster.equal())

    is_refused("region failover apply hk --to sh --confirm=hk",
               "region failover abort",
               "region add ca",
               "user migrate ben --to hk",
               "user migrate --from sh --to hk",
               "name partition move 0 --to hk",
               "name partition move 1 --to hk",
               "queue group drain --region sh --group 1",
               "queue group add --region sh --group 1")
    for command in ("region block hk", "region unblock hk", "region drain hk --to sh",
                    "region undrain hk", "region refill hk", "region kill hk"):
        needs_secret(command)
    is_refused("region start hk")
    needs_secret("region failover apply hk --to sh --confirm=hk")
    needs_secret("region rejoin hk")
    is_refused("region failback hk")


# ---- signals and exits

def has(log, words):
    return log.exists() and words in log.read_text(errors="replace")


def rotate(logs, pid, sent):
    for log in logs:
        log.rename(log.with_suffix(".rotated"))
    os.kill(pid, sent)
    for log in logs:
        c.wait_for(f"{log.name} is reopened after {sent.name}", lambda: has(log, "log_reopened"))


def log_rotation(cluster):
    create_users(cluster, ann="sh", ben="sh")
    logs = {}
    for process in cluster.processes():
        parts = (process["role"], process["region"], process.get(process["role"]))
        name = "-".join(str(part) for part in parts if part)
        logs[process["pid"]] = Path(cluster.data, "logs", f"{name}.log")
    supervisor = json.loads(Path(cluster.data, "up.json").read_text())["supervisor"]
    before = cluster.processes()
    for sent in (signal.SIGHUP, signal.SIGUSR1):
        for pid, log in logs.items():
            rotate([log], pid, sent)
        rotate(logs.values(), supervisor, sent)
        cluster.run("send", "--from", "ann", "--to", "ben", sent.name)
    c.check(cluster.processes() == before, "log rotation has ended a process")
    gateway_rotation(cluster)
    cluster.down()
    for log in [*logs.values(), Path(cluster.data, "logs", "supervisor.log")]:
        c.check(has(log, "event=stopping signal=Terminated"), f"{log} does not say why it ends")


def gateway_rotation(cluster):
    zeromq, address, http = (f"127.0.0.1:{port}" for port in c.free_ports(3))
    log = Path(cluster.root, "gateway.log")

    def serves():
        return cluster.fetch(address, "/v1/hello")[0] == 200

    with cluster.start_daemon("--region", "sh", "--role", "gateway", "--gateway", f"tcp://{zeromq}",
                              "--api", address, "--http", http, "--log-file", log) as gateway:
        for sent in (signal.SIGHUP, signal.SIGUSR1):
            gateway.wait_for("the gateway serves", serves)
            rotate([log], gateway.pid, sent)
        gateway.wait_for("the gateway still serves", serves)


def exits(cluster):
    """The cluster is down."""
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    log = Path(cluster.root, "exit.log")
    replica = ("--region", "sh", "--role", "replica", "--replica", 1, "--log-file", log)

    def check_reason(daemon, pattern):
        code = daemon.wait(120)
        text = log.read_text() if log.exists() else ""
        c.check(re.search(pattern, text), f"the log lacks {pattern} after exit {code}: {text}")
        log.unlink()
        return code

    for sent, pattern, code in (
            (signal.SIGTERM, "event=stopping signal=Terminated", 0),
            (signal.SIGINT, "event=stopping signal=Interrupt", 0),
            (signal.SIGQUIT, "event=stopping signal=Quit", 0),
            (signal.SIGABRT, "event=ended .*SIGABRT", -signal.SIGABRT),
            (signal.SIGXCPU, "event=ended .*SIGXCPU", -signal.SIGXCPU)):
        with cluster.start_daemon(*replica) as daemon:
            daemon.wait_for("the replica starts", lambda: has(log, "replica_started"))
            daemon.send_signal(sent)
            c.check(check_reason(daemon, pattern) == code, f"the exit code after {sent.name}")

    broken = Path(cluster.root, "broken.toml")
    broken.write_text("shards =\n")
    for config, pattern in ((broken, "broken.toml:1"), (broken.with_stem("absent"), "absent.toml")):
        with cluster.start_daemon(*replica, config=config) as daemon:
            c.check(check_reason(daemon, f"event=ended .*{pattern}") > 0, config)
    with cluster.start_daemon("--region", "mars", "--log-file", log) as daemon:
        c.check(check_reason(daemon, "event=ended .*mars") > 0, "an unknown region")
    host, port = cluster.config()["region"][0]["replica"][0]["http"].split(":")
    with socket.create_server((host, int(port))), cluster.start_daemon(*replica) as daemon:
        c.check(check_reason(daemon, f"event=ended .*{port}") > 0, "a port that is taken")


def blocks(cluster):
    for home in ("sh", "hk"):
        blocks_and_groups(cluster, home)


def authority():
    """Only without TLS does the secret give authority."""
    with c.Cluster(secure=False, shards=1) as cluster:
        create_users(cluster, ben="sh", cat="hk")
        wrong_secret(cluster)


def signals():
    with c.Cluster("sh", shards=1) as cluster:
        log_rotation(cluster)
        exits(cluster)


SHARED = (reused_message_ids, reused_command_ids, blocks)

if __name__ == "__main__":
    c.main(SHARED, (authority, signals))
