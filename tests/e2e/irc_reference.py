"""An independent reading of IRC logs by the rules of docs/reference/cli.md, to compare with the
importer.

Shares no code with Homeport. `read_logs(files)` says what must have happened: counts, and for each
user the messages it must find in its inbox, in order, as bytes.

    python3 tests/e2e/irc_reference.py FILE...      prints the counts
"""

import codecs
import re
import sys

TIME = rb"(?:\d{4}-\d\d-\d\d[ T]|[A-Za-z]{3} \d\d )?\d\d:\d\d(?::\d\d(?:\.\d{3})?)?Z?"
STAMP = rb"(?:\[%s\]|%s)" % (TIME, TIME)
MODES = b" @+%~&"
VERB = rb" +has (joined [#&]|left|quit).*"
NOTICE = rb"(?:=== |%s -!- )" % STAMP


def any_of(*patterns):
    """Returns a function that gives the groups of the first pattern that matches a whole line."""
    compiled = [re.compile(pattern, re.DOTALL) for pattern in patterns]
    return lambda line: next((m.groups() for p in compiled if (m := p.fullmatch(line))), None)


message_of = any_of(STAMP + rb" <(.+?)>[ \t](.*)",
                    STAMP + rb"\t *(?!(?:-->|<--|--|\*|=!=) *\t)([^\t ][^\t]*?) *\t(.*)")
presence_of = any_of(NOTICE + rb"(.+?) \[.*?\]" + VERB,
                     STAMP + rb"\t *(?:-->|<--) *\t(\S+) .*?\)" + VERB,
                     STAMP + rb" \*\*\* (?=\w+: (\S+))(Joins|Parts|Quits): .*")
rename_of = any_of(rb"(?:%s|%s(?: \*\*\* |\t *-- *\t))" % (NOTICE, STAMP)
                   + rb"(.+?) is now known as \s*(\S.*?)\s*")


def lines_of(content):
    """Returns the lines of a saved file that are not empty, as UTF-8 if the file is UTF-16."""
    if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        content = content.decode("utf-16").encode()
    content = content.replace(b"\r\n", b"\n").removesuffix(b"\r")
    end = b"\r" if content.count(b"\r") > content.count(b"\n") else b"\n"
    lines = (line.removeprefix(codecs.BOM_UTF8) for line in content.split(end))
    return [line for line in lines if line]


class Expected:
    def __init__(self):
        self.counts = dict.fromkeys(
            ["lines", "messages", "users", "joins", "leaves", "renames", "skipped", "deliveries"],
            0)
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
    message = message_of(line)
    if message:
        sender = expected.user(message[0].lstrip(MODES) or message[0])
        if expected.join(sender):
            counts["joins"] += 1
        counts["messages"] += 1
        for member in expected.members:
            if member != sender or sender in expected.with_device:
                expected.inbox[member].append((sender, message[1]))
            counts["deliveries"] += member != sender
        return
    presence = presence_of(line)
    if presence:
        user = expected.user(presence[0])
        if presence[1].lower().startswith(b"join"):
            if expected.join(user):
                counts["joins"] += 1
        elif user in expected.members:
            del expected.members[user]
            counts["leaves"] += 1
        return
    rename = rename_of(line)
    if rename:
        before, nick = expected.user(rename[0]), rename[1]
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
            for line in lines_of(log.read()):
                expected.counts["lines"] += 1
                read_line(line, expected)
    return expected


if __name__ == "__main__":
    print(read_logs(sys.argv[1:]).counts)
