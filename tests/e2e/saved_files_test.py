"""Files as people save them give the same result as clean ones, and errors about input say where
and why, without secrets or control characters."""

import codecs
import json
import os
import pty
import re
import select
import subprocess
import tty
from pathlib import Path

import harness as c
import irc_reference
from harness import api

USAGE = 2
TOO_LARGE = 17
BAD_REQUEST = 18


def saved_forms(text):
    """Returns the bytes that editors make of a text with LF line ends, by the name of the form."""
    crlf = text.replace("\n", "\r\n")
    return {"clean": text.encode(),
            "bom": codecs.BOM_UTF8 + text.encode(),
            "crlf": crlf.encode(),
            "cr": text.replace("\n", "\r").encode(),
            "trailing-spaces": text.replace("\n", "  \n").encode(),
            "blank-lines": ("\n" + text.replace("\n", "\n \t\n")).encode(),
            "no-last-line-end": text.rstrip("\n").encode(),
            "utf16-le": codecs.BOM_UTF16_LE + crlf.encode("utf-16-le"),
            "utf16-be": codecs.BOM_UTF16_BE + text.encode("utf-16-be")}


def save(cluster, name, content):
    path = Path(cluster.root, name)
    path.write_bytes(content if isinstance(content, bytes) else content.encode())
    return path


def attempt(program, *args):
    """Returns the exit code and everything that the program printed."""
    done = subprocess.run([program, *map(str, args)], stdin=subprocess.DEVNULL, timeout=120,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return done.returncode, done.stdout.decode(errors="replace")


def config_text(cluster):
    return Path(cluster.data, "cluster.toml").read_text()


def config_errors(cluster, content, code=BAD_REQUEST):
    """Both programs refuse this configuration and name its file. Returns what each printed."""
    path = content if isinstance(content, Path) else save(cluster, "edited.toml", content)
    errors = []
    for command in ([cluster.bin, "status"], [cluster.bin + "d", "--region", "sh"]):
        exit_code, said = attempt(*command, "--config", path)
        c.check(exit_code == code and path.name in said, f"{command}: {exit_code} {said[:1000]}")
        errors.append(said)
    return errors


def check_config_error(cluster, content, words, code=BAD_REQUEST):
    for said in config_errors(cluster, content, code):
        c.check(words in said and len(said) < 4000, f"expected {words!r}: {said[:1000]}")


def user_names(cluster):
    return {user["name"] for user in cluster.json("user", "list")["users"]}


# ---- files

def configurations(cluster):
    for form, content in saved_forms(config_text(cluster)).items():
        # Only a client that has read the secret correctly may list the journal.
        code, said = attempt(cluster.bin, "history", "--config", save(cluster, form, content))
        c.check(code == 0, f"a configuration saved as {form}: {said}")
    check_config_error(cluster, config_text(cluster).encode("utf-32"), "UTF-32")
    check_config_error(cluster, "a = 1\nb = 2\nc".encode("utf-16")[:-1], "edited.toml:3")
    check_config_error(cluster, "a = 1\rb = 2\rc = \r", "edited.toml:3")


def lists_of_users(cluster):
    names = ["ann", "zoë"]
    for name in names:
        cluster.run("user", "create", name, "--home", "sh")
    for number, (form, content) in enumerate(saved_forms("\n".join(names) + "\n").items()):
        home = ("hk", "sh")[number % 2]
        cluster.run("user", "migrate", "--users", save(cluster, form, content), "--to", home)
        homes = [cluster.json("user", "show", name, "--via", home)["home"] for name in names]
        c.check(homes == [home, home], f"a list saved as {form} moved its users to {homes}")
    unknown = save(cluster, "unknown.txt", "ann\r\n\r\nnobody\r\n")
    cluster.refused(BAD_REQUEST, "unknown.txt:3", "user", "migrate", "--users", unknown,
                    "--to", "sh")
    c.check(cluster.json("user", "show", "ann")["home"] == "hk", "a refused list moves nobody")


# In each log A and B talk, B becomes C and says one more line, and then quits.
IRC_LOGS = {
    "ubuntu": "=== {b} [~b@example.org]  has joined #tea\n"
              "[17:05] <{a}> kettle?\n"
              "[17:05] <{b}> oolong 🍵\n"
              "=== {b} is now known as {c}\n"
              "[17:06] <{c}> ready\n"
              "=== {c} [~b@example.org]  has quit (bye)\n",
    "seconds": "=== {b} [~b@example.org]  has joined #tea\n"
               "[17:05:10] <@{a}> kettle?\n"
               "[17:05:20] <+{b}> oolong 🍵\n"
               "=== {b} is now known as {c}\n"
               "[17:06:30] <{c}> ready\n"
               "=== {c} [~b@example.org]  has left #tea []\n",
    "irssi": "--- Log opened Tue Mar 04 17:04:00 2025\n"
             "17:04 -!- {b} [~b@example.org] has joined #tea\n"
             "17:05 <@{a}> kettle?\n"
             "17:05 < {b}> oolong 🍵\n"
             "17:05  * {a} pours\n"
             "17:06 -!- {b} is now known as {c}\n"
             "17:06 < {c}> ready\n"
             "17:07 -!- {c} [~b@example.org] has quit [Quit: bye]\n",
    "weechat": "2025-03-04 17:04:00\t-->\t{b} (~b@example.org) has joined #tea\n"
               "2025-03-04 17:05:10\t@{a}\tkettle?\n"
               "2025-03-04 17:05:20\t{b}\toolong 🍵\n"
               "2025-03-04 17:05:30\t *\t{a} pours\n"
               "2025-03-04 17:06:00\t--\t{b} is now known as {c}\n"
               "2025-03-04 17:06:30\t{c}\tready\n"
               "2025-03-04 17:07:00\t<--\t{c} (~b@example.org) has quit (Quit: bye)\n",
    "znc": "[17:04:00] *** Joins: {b} (~b@example.org)\n"
           "[17:05:10] <{a}> kettle?\n"
           "[17:05:20] <{b}> oolong 🍵\n"
           "[17:05:30] * {a} pours\n"
           "[17:06:00] *** {b} is now known as {c}\n"
           "[17:06:30] <{c}> ready\n"
           "[17:07:00] *** Quits: {c} (~b@example.org) (Quit: bye)\n",
}


def irc_logs(cluster):
    cases = [(client, "clean") for client in IRC_LOGS]
    cases += [("ubuntu", form) for form in saved_forms("") if form != "clean"]
    cases += [("weechat", "utf16-le"), ("irssi", "cr"), ("znc", "bom")]
    for number, (client, form) in enumerate(cases):
        nicks = {role: f"{role}{role}{number:02}" for role in "abc"}
        text = IRC_LOGS[client].format(**nicks)
        log = save(cluster, f"{client}-{form}.log", saved_forms(text)[form])
        counts = cluster.json("import", "irc", log, "--group", log.stem, "--homes", "sh")
        wanted = {"messages": 3, "users": 2, "joins": 2, "leaves": 1, "renames": 1, "deliveries": 3}
        c.check(wanted.items() <= counts.items(), f"{log.name}: {counts}")
        # Spaces at the end of a message belong to the message.
        end = "  " if form == "trailing-spaces" else ""
        inbox = [(nicks["b"].encode(), (body + end).encode()) for body in ("oolong 🍵", "ready")]
        c.wait_for(f"the messages of {log.name}", lambda: cluster.inbox(nicks["a"])[0] == inbox)
        reference = irc_reference.read_logs([log])
        c.check(reference.counts.items() <= counts.items()
                and reference.inbox[nicks["a"].encode()] == inbox,
                f"the reference reads {log.name} differently: {reference.counts}")


def refused_irc_logs(cluster):
    good = save(cluster, "good.log", "[17:05] <early> hello\n")
    before = user_names(cluster)
    for name, content, code, words in (
            ("notes.txt", "buy tea\nboil water\n", BAD_REQUEST, "notes.txt has no message"),
            ("empty.log", "", BAD_REQUEST, "empty.log has no message"),
            ("long.log", f"[17:05] <x> a\n[17:06] <x> {'y' * 65537}\n", TOO_LARGE, "long.log:2"),
            ("nick.log", f"[17:05] <{'n' * 65}> a\n", TOO_LARGE, "nick.log:1")):
        exit_code, said = attempt(*cluster.command(
            ["import", "irc", good, save(cluster, name, content), "--group", "refused"]))
        c.check(exit_code == code and words in said, f"{name}: {exit_code} {said}")
        c.check("--run" not in said, f"{name}: resuming would fail in the same way: {said}")
    c.check(user_names(cluster) == before, "a refused import has created users")


# ---- errors

def suggestions(cluster):
    for words, suggestion in (("stauts", "status"),
                              ("user craete ann --home sh", "create"),
                              ("region failover aply sh", "apply"),
                              ("status --outptu json", "--output"),
                              ("user create ann --hoem sh", "--home"),
                              ("sync ann --snapshto=x", "--snapshot")):
        code, said = attempt(*cluster.command(words.split()))
        c.check(code == USAGE and f"Did you mean {suggestion}?" in said, f"{words}: {code} {said}")
    code, said = attempt(cluster.bin + "d", "--config", "none", "--regoin", "sh")
    c.check(code == USAGE and "Did you mean --region?" in said, said)

    good = config_text(cluster)
    for text, key in (("inbox_retention_huors = 1\n" + good, "inbox_retention_hours"),
                      ("api-rate = 1\n" + good, "api_rate"),
                      (good.replace("\nshards =", "\nshard ="), "shards"),
                      (good.replace("\ngateway =", "\ngatewy =", 1), "gateway"),
                      (good.replace("\nzone =", "\nzoen =", 1), "zone"),
                      (good.replace("\nendpoints =", "\nendpoint ="), "endpoints"),
                      (good.replace("[coordination]", "[cordination]"), "coordination")):
        check_config_error(cluster, text, f"did you mean {key}?")
    for origin in ("example.org", "https://example.org/app", "https://*.example.org"):
        check_config_error(cluster, f'api_origins = "{origin}"\n' + good, "api_origins")


def json_bodies(cluster):
    address = cluster.config()["region"][0]["api"]
    for body, words in ((b'{"from": "1",\n "to" "2"}', "line 2, column 9"),
                        (b'{"from": "1",}', "line 1, column 14"),
                        (b'{"from": "1"', "end of input"),
                        (b'{"text": "private\x01"}', "control character"),
                        (b'{"form": "1", "to": "2", "client_message_id": "1", "text": "private"}',
                         "did you mean from?"),
                        (b'{"from": "1", "to": "2", "client_message_id": "1", "txet": "private"}',
                         "did you mean text?"),
                        (b"[" * 20000, "nested at most")):
        status, response = api.Api(address).post("/v1/send", body)
        said = json.dumps(response)
        c.check(status == 400 and words in said and "private" not in said, f"{body[:80]}: {said}")


def secrets(cluster):
    good, secret = config_text(cluster), cluster.config()["secret"]
    upper = save(cluster, "upper.toml", good.replace(secret, secret.upper()))
    c.check(attempt(cluster.bin, "history", "--config", upper)[0] == 0, "hex digits have no case")

    line = f'secret = "{secret}"'
    said = []
    for mistake in (f'secret = "{secret[:-1]}"', f'secret = "{secret} "', f'secret = "0x{secret}"',
                    f'secret = "{secret[:20]}-{secret[20:40]}-{secret[40:]}"',
                    f"secret = {secret}", f'secret = "{secret}', f"secret = “{secret}”",
                    f'secret = ["{secret}"]', f'secert = "{secret}"', f"{line}\n{line}",
                    f'{line}\n{secret} = 1', f'{line}\napi_rate = "{secret}"'):
        said += config_errors(cluster, good.replace(line, mistake))
    endpoint = cluster.config()["coordination"]["endpoints"][0]
    said += config_errors(cluster, good.replace(endpoint, endpoint.replace("//", "//me:sesame@")))
    said.append(attempt(*cluster.command(["status", "--secret", secret]))[1])
    said.append(attempt(*cluster.command(["status", "--verbose"]))[1])
    said += [log.read_text(errors="replace") for log in Path(cluster.data, "logs").iterdir()]
    parts = ["sesame", *(secret[at:at + 16] for at in range(0, len(secret) - 15))]
    for text in said:
        c.check(not any(part in text.lower() for part in parts), f"a secret is in: {text[-1000:]}")


def limits(cluster):
    key = "k." * 50000 + "k"
    for text in (f"{key} = 1\n", f"[{key}]\n", f"x = {{ {key} = 1 }}\n"):
        check_config_error(cluster, text, "dotted parts")
    check_config_error(cluster, "x = " + "[" * 50000, "nested")
    huge = save(cluster, "huge", "")
    os.truncate(huge, (1 << 30) + 1)  # A sparse file.
    check_config_error(cluster, huge, "larger than", TOO_LARGE)
    cluster.refused(TOO_LARGE, "larger than", "user", "migrate", "--users", huge, "--to", "hk")
    cluster.refused(TOO_LARGE, "larger than", "import", "irc", huge, "--group", "huge")
    huge.unlink()
    cluster.refused(USAGE, "--timeout", "status", "--timeout", "1e30")


# ---- control characters

# A name may hold no ASCII control character, but U+009B also begins a control sequence.
NAME = "mark\x9b2J"
TEXT = "mark\x1b[2J\x07\x08\r\x7f\x9b2J"
CONTROL = re.compile(rb"[\x00-\x08\x0b-\x1f\x7f]|\xc2[\x80-\x9f]")


def on_terminal(cluster, *args, until=None):
    """Returns what a command prints on a terminal before it ends, or has printed `until`."""
    ours, theirs = pty.openpty()
    tty.setraw(theirs)
    with subprocess.Popen(cluster.command(args), stdin=subprocess.PIPE, stdout=theirs,
                          stderr=theirs) as process:
        os.close(theirs)
        printed = b""
        try:
            while not (until and until in printed):
                c.check(select.select([ours], [], [], 120)[0], f"{args} hangs after {printed}")
                printed += os.read(ours, 65536)
        except OSError:
            pass  # The command has ended.
        finally:
            process.kill()
            os.close(ours)
    return printed.replace(b"\r\x1b[K", b"")  # With this, a progress bar redraws its line.


def control_characters(cluster):
    user, group = f"{NAME}-user", f"{NAME}-group"
    cluster.run("user", "create", "reader", "--home", "sh")
    writes = [("user", "create", user, "--home", "sh"),
              ("user", "set", user, f"status={TEXT}", f"{NAME}=1"),
              ("device", "register", user, "--install", 1, "--name", NAME),
              ("contact", "ask", user, "reader", "--text", TEXT),
              ("contact", "remark", "reader", user, TEXT),
              ("group", "create", group, "--home", "sh", "--owner", user, "--title", NAME),
              ("group", "join", group, "--user", "reader"),
              ("group", "rename", group, "--by", user, "--title", TEXT),
              ("name", "claim", "marked", "--user", user),
              ("record", "put", user, "notes", TEXT, TEXT),
              ("send", "--from", user, "--group", group, TEXT),
              ("send", "--from", user, "--to", "reader", TEXT)]
    reads = [("user", "show", user), ("user", "list"), ("device", "list", user),
             ("contact", "list", "reader"), ("group", "show", group), ("group", "list"),
             ("name", "show", "marked"), ("record", "get", user, "notes", TEXT),
             ("record", "list", user, "notes"), ("sync", "reader"),
             ("user", "migrate", user, "--to", "hk")]
    errors = [("user", "show", f"{NAME}-unknown"), ("user", "create", user, "--home", "hk"),
              ("send", "--from", TEXT, "--to", "reader", "hi"), ("status", TEXT),
              ("user", "create", "nobody", "--home", TEXT),
              ("name", "claim", "marked", "--user", "reader"),
              ("user", "migrate", "--users", save(cluster, "marked.txt", TEXT), "--to", "hk")]
    for args in writes:
        printed = on_terminal(cluster, *args)
        c.check(not CONTROL.search(printed) and b"BAD_REQUEST" not in printed, f"{args}: {printed}")
    c.wait_for("the messages arrive",
               lambda: [body for _, body in cluster.inbox("reader")[0]].count(TEXT.encode()) == 2)
    for output in ("table", "json"):
        for args in reads + errors + [("history",), ("queue", "inspect", "sh/0", "--count", 9999)]:
            printed = on_terminal(cluster, *args, "--output", output)
            c.check(not CONTROL.search(printed), f"{args} as {output}: {printed}")
            c.check(b"mark" in printed or args not in reads[:-1], f"{args} as {output}: {printed}")
        for args in (("sync", "reader", "--follow"), ("chat", "reader", "--to", user)):
            printed = on_terminal(cluster, *args, "--output", output, until=b"[2J")
            c.check(b"[2J" in printed and not CONTROL.search(printed), f"{args}: {printed}")
    c.check(cluster.run("record", "get", user, "notes", TEXT) == TEXT.encode() + b"\n",
            "a pipe gets a record's value unchanged")

    with cluster.start_daemon("--region", TEXT) as daemon:
        daemon.wait(120)
    for log in [daemon.out, daemon.err, *Path(cluster.data, "logs").iterdir()]:
        c.check(not CONTROL.search(log.read_bytes()), f"{log.name!r}: {log.read_bytes()[-1000:]}")


def daemon_on_saved_configuration(cluster):
    """`region add` edits the file, and the supervisor and the daemons read it again."""
    config = Path(cluster.data, "cluster.toml")
    config.write_bytes(saved_forms(config.read_text())["utf16-le"])
    cluster.run("region", "add", "hk", timeout=300)
    c.check([region["name"] for region in cluster.config()["region"]] == ["sh", "hk"],
            "the edited configuration has both regions")


def main():
    # Only without TLS does a command show that it has read the secret correctly.
    with c.Cluster("sh", secure=False, shards=1) as cluster:
        for check in (configurations, daemon_on_saved_configuration, lists_of_users, irc_logs,
                      refused_irc_logs, suggestions, json_bodies, limits, control_characters,
                      secrets):
            check(cluster)
            print(f"ok: {check.__name__}", flush=True)


if __name__ == "__main__":
    main()
