"""An independent reading of IRC logs by the import rules of docs/cli.md, for comparison with the importer.

Shares no code with Homeport. `read_logs(files)` says what must have happened: counts, and for each user the
messages it must find in its inbox, in order, as bytes.

    python3 tests/e2e/irc_reference.py FILE...      prints the counts
"""

import re
import sys

MESSAGE = re.compile(rb"\[\d\d:\d\d\] <(.+?)> (.*)", re.DOTALL)
PRESENCE = re.compile(rb"=== (.+?) \[.*?\] +has (joined #|left|quit)", re.DOTALL)
RENAME = re.compile(rb"=== (.+?) is now known as (.+)", re.DOTALL)


class Expected:
    def __init__(self):
        self.counts = dict.fromkeys(
            ["lines", "messages", "users", "joins", "leaves", "renames", "skipped", "deliveries"], 0)
        self.user_of = {}   # nick -> user; the user is named after its first nick
        self.known_as = {}  # user -> nick, by the last rename
        self.members = {}   # user -> None, in order of joining
        self.inbox = {}     # user -> [(sender, body)]
        self.with_device = set()  # users who get what they send themselves, too

    def user(self, nick):
        if nick not in self.user_of:
            self.user_of[nick] = self.known_as[nick] = nick
            self.inbox.setdefault(nick, [])
            self.counts["users"] += 1
        return self.user_of[nick]

    def join(self, user):
        if user not in self.members:
            self.members[user] = None
            return True
        return False


def read_line(line, expected):
    counts = expected.counts
    message = MESSAGE.fullmatch(line)
    if message:
        sender = expected.user(message.group(1))
        if expected.join(sender):
            counts["joins"] += 1
        counts["messages"] += 1
        for member in expected.members:
            if member != sender or sender in expected.with_device:
                expected.inbox[member].append((sender, message.group(2)))
            counts["deliveries"] += member != sender
        return
    presence = PRESENCE.match(line)
    if presence:
        user = expected.user(presence.group(1))
        if presence.group(2).startswith(b"joined"):
            if expected.join(user):
                counts["joins"] += 1
        elif user in expected.members:
            del expected.members[user]
            counts["leaves"] += 1
        return
    rename = RENAME.fullmatch(line)
    if rename:
        before, nick = expected.user(rename.group(1)), rename.group(2)
        after = expected.user_of.setdefault(nick, before)
        if after != before and before in expected.members:
            # One person, two users: the other one is in the channel from here on.
            del expected.members[before]
            counts["leaves"] += 1
            counts["joins"] += expected.join(after)
        if expected.known_as[after] != nick:
            expected.known_as[after] = nick
            counts["renames"] += 1
        return
    counts["skipped"] += 1


def read_logs(files, before=None, with_device=()):
    """`before`: what an earlier import into the same group had led to; it is changed."""
    expected = Expected()
    expected.with_device = set(with_device)
    if before:
        expected.members, expected.inbox = before.members, before.inbox
    for name in files:
        with open(name, "rb") as log:
            for line in log.read().split(b"\n"):
                if line.endswith(b"\r"):
                    line = line[:-1]
                if line:
                    expected.counts["lines"] += 1
                    read_line(line, expected)
    return expected


if __name__ == "__main__":
    print(read_logs(sys.argv[1:]).counts)
