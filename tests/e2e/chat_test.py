"""`homeport chat`: two people at two terminals, in two regions; one's region is killed under them. `public`: with the limits
that docs/build/gateway.md names for a public cluster."""

import json
import os
import pty
import subprocess
import sys

import harness as c

LIMITS = {"connection_rate": 100, "user_rate": 20} if "public" in sys.argv else {}


class Terminal:
    def __init__(self, cluster, *args):
        self.process = subprocess.Popen(cluster.command(["chat", *args, "--output", "json"]), stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE)

    def say(self, line):
        self.process.stdin.write(line.encode() + b"\n")
        self.process.stdin.flush()

    def sees(self):
        """The next message."""
        message = json.loads(self.process.stdout.readline())
        return message["from"], message["text"]

    def end(self):
        rest, _ = self.process.communicate(timeout=120)
        c.check(self.process.returncode == 0, f"chat ended with {self.process.returncode}")
        return rest


class RealTerminal(Terminal):
    """A terminal of its own, on which a person types."""
    def __init__(self, cluster, *args):
        self.keyboard, screen = pty.openpty()
        self.command = cluster.command(["chat", *args, "--output", "json"])
        self.screen = screen
        self.open()

    def open(self):
        self.process = subprocess.Popen(self.command, stdin=self.screen, stdout=subprocess.PIPE)

    def say(self, line):
        os.write(self.keyboard, line.encode() + b"\n")

    def end(self):
        os.write(self.keyboard, b"\x04")
        return super().end()


def two_terminals(cluster):
    """They show the same, whoever wrote it and wherever."""
    for name in ("dora", "emil"):
        cluster.run("user", "create", name, "--home", "sh")
    terminals = [RealTerminal(cluster, "dora", "--to", "emil") for _ in range(2)]

    def both_see(sender, text, where=terminals):
        for terminal in where:
            seen = terminal.sees()
            c.check(seen == (sender, text), f"{seen} instead of {text}")

    cluster.run("send", "--from", "emil", "--to", "dora", "are you there?")
    both_see("emil", "are you there?")
    for here, there in (terminals, terminals[::-1]):
        here.say("yes")
        both_see("dora", "yes", [there])
    cluster.run("send", "--from", "dora", "--to", "emil", "from elsewhere")
    both_see("dora", "from elsewhere")

    def delivered():
        with_dora = [o for o in cluster.json("sync", "emil").get("conversations", []) if o["with_name"] == "dora"]
        return with_dora and with_dora[0]["peer_delivered"]
    c.wait_for("emil hears that it has come", delivered)
    for terminal in terminals:
        c.check(terminal.end() == b"", "nothing twice")
    terminals[0].open()
    both_see("emil", "are you there?", terminals[:1])
    terminals[0].end()
    devices = cluster.json("device", "list", "dora")["devices"]
    c.check(len(devices) == 2, f"a terminal stays the same device: {devices}")


def chooses(cluster):
    """Who names nobody at the start does so on the way."""
    def new(name, known):
        return sorted(text.decode() for _, text in cluster.inbox(name)[0][known:])
    bobs, alices = (len(cluster.inbox(name)[0]) for name in ("bob", "alice"))
    cluster.run("chat", "carol", stdin=b"/to bob\nfor bob\n/group club\nfor all\n/to alice\nfor alice")
    c.wait_for("bob has his", lambda: new("bob", bobs) == ["for all", "for bob"])
    c.wait_for("alice has hers", lambda: new("alice", alices) == ["for alice", "for all"])
    for lines, words in ((b"hello\n", "has no recipient"),
                         (b"/to bob\n/to nobody\nnot for bob\n", "no user nobody")):
        try:
            cluster.run("chat", "carol", stdin=lines)
        except c.CommandFailed as failed:
            c.check(words in failed.stderr and "not sent" in failed.stderr, failed.stderr)
        else:
            raise AssertionError(f"{lines} went to somebody")
    cluster.run("chat", "carol", "--to", "bob", stdin=b"/to alice\n")  # with --to a line is a line
    c.wait_for("bob has that alone", lambda: new("bob", bobs) == ["/to alice", "for all", "for bob"])


def edit_after_return(cluster):
    """A post that was withheld from a former member does not hide its later edit."""
    cluster.run("user", "create", "finn", "--home", "sh")
    cluster.run("group", "create", "team", "--home", "sh", "--owner", "alice")
    cluster.run("group", "join", "team", "--user", "finn")
    cluster.run("send", "--from", "alice", "--group", "team", "--id", 77, "first")
    cluster.settle()
    cluster.run("group", "leave", "team", "--user", "finn")
    cluster.run("edit", "--from", "alice", "--id", 77, "second")
    cluster.settle()
    finn = Terminal(cluster, "finn", "--group", "team")
    posts = (one for one in map(json.loads, finn.process.stdout) if "event" not in one)
    c.same(next(posts).get("recalled"), True)
    cluster.run("group", "join", "team", "--user", "finn")
    cluster.run("edit", "--from", "alice", "--id", 77, "third")
    c.same(next(posts)["text"], "third")
    finn.end()


def undelivered(cluster):
    """Alice's home acknowledges a line before it hears that Bob blocks her."""
    cluster.cut()
    cluster.run("contact", "block", "bob", "alice", "--via", "hk")
    cluster.run("chat", "alice", "--to", "bob", stdin=b"too late\n")
    cluster.heal()
    cluster.settle()
    (notice,) = cluster.json("sync", "alice")["undelivered"]
    line = f"message {notice['id']} was not delivered to {notice['to']}: blocked"
    for command in (["sync"], ["chat"], ["chat", "--output", "json"]):
        done = cluster.attempt(*command, "alice")
        c.same((done.returncode, done.stderr.decode().count(line)), (0, 1), " ".join(command))


def main():
    with c.Cluster("sh,hk,ca", wan=True, **LIMITS) as cluster:
        for name, home in (("alice", "sh"), ("bob", "hk"), ("carol", "ca")):
            cluster.run("user", "create", name, "--home", home)
        cluster.run("group", "create", "club", "--home", "ca")
        for name in ("alice", "bob", "carol"):
            cluster.run("group", "join", "club", "--user", name)
        cluster.run("send", "--from", "bob", "--to", "alice", "before you came")
        alice = Terminal(cluster, "alice", "--to", "bob")
        bob = Terminal(cluster, "bob", "--to", "alice", "--via", "ca")
        c.check(alice.sees() == ("bob", "before you came"), "what was kept comes first")
        for i in range(5):
            alice.say(f"ping {i} é")
            c.check(bob.sees() == ("alice", f"ping {i} é"), "bob sees it live")
            bob.say(f"pong {i}")
            c.check(alice.sees() == ("bob", f"pong {i}"), "alice sees it live")

        cluster.kill_region("hk")
        alice.say("while bob's region is down")
        bob.say("so is mine")
        c.check(bob.sees() == ("alice", "while bob's region is down"), "bob sees it after the restart")
        c.check(alice.sees() == ("bob", "so is mine"), "and what he said meanwhile is sent, once")

        # Piped lines, all sent before it ends; a group.
        lines = "".join(f"line {i}\n" for i in range(100)) + "the last, without an end"
        cluster.run("chat", "carol", "--group", "club", stdin=lines.encode())
        got = [alice.sees() for _ in range(101)]
        c.check(got == [("carol", line) for line in lines.splitlines()], got)
        c.check(alice.end() == b"", "nothing else")
        bob.end()
        c.wait_for("bob has them, too", lambda: (b"carol", b"the last, without an end") in cluster.inbox("bob")[0])
        chooses(cluster)
        two_terminals(cluster)
        try:
            cluster.run("chat", "alice", "--to", "bob", stdin=b"x" * 70000 + b"\n")
            c.wait_for("a long line is cut in two", lambda: [len(b) for _, b in cluster.inbox("bob")[0][-2:]] == [65536, 70000 - 65536])
            cluster.run("chat", "alice", "--to", "bob", stdin="中".encode() * 30000)
            c.wait_for("between two characters", lambda: [len(b) for _, b in cluster.inbox("bob")[0][-2:]] == [65535, 90000 - 65535])
            cluster.run("chat", "alice", stdin=b"/to bob\n" + b"x" * 65536 + b"/to carol\n")
            c.wait_for("its rest is no command", lambda: cluster.inbox("bob")[0][-1][1] == b"/to carol")
        except c.CommandFailed as failed:
            raise AssertionError("a long line is sent in two") from failed
        try:
            cluster.run("chat", "nobody", "--to", "bob")
        except c.CommandFailed as failed:
            c.check("nobody" in failed.stderr, failed.stderr)
        else:
            raise AssertionError("nobody chats")
        edit_after_return(cluster)
        undelivered(cluster)


main()
