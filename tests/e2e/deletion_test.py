"""The export and the deletion of users and groups. Arguments select stories by name."""

import contextlib
import json
import pathlib
import secrets
import time

import harness as c
from harness import BAD_REQUEST, NUMBERS, Account, becomes, forgeries, same, texts
from token_world import check_ends

ERASE_SECONDS = 32


def fill(client, user, peer):
    """Stores a random marker in each kind of the user's data. Returns them by exported table.

    `peer` must have no device, or it would rightly keep a copy of its message.
    """
    marks = {table: secrets.token_urlsafe(24)
             for table in ("account", "inbox", "record", "device", "contact")}
    client("set_profile", user=user, profile=[{"name": "city", "value": marks["account"]}])
    client.send(peer, marks["inbox"], to=user)
    client("put_record", user=user, table="notes", key="one", value=marks["record"])
    client("register_device", user=user, install=str(100 + int(next(NUMBERS))),
           name=marks["device"])
    client("ask_contact", user=user, peer=peer)
    client("ask_contact", user=peer, peer=user)
    client("remark_contact", user=user, peer=peer, remark=marks["contact"])
    return marks


def check_gone(client, user, *marks):
    becomes(lambda: client("show", uin=user)["account"], None)
    becomes(lambda: client("find", kind="user", name=user.name), {"account": None, "bound": None})
    for route in ("sync", "conversations", "groups", "export", "presence"):
        client.refused(400, "was deleted", route, user=user)
    status, response = client.call("get_record", user=user, table="notes", key="one", level="any")
    c.check(status == 400 or response["record"] is None, response)
    feed = json.dumps(client.events()[0])
    same([table for one in marks for table, mark in one.items() if mark in feed], [], "in the feed")


def reuse_name(client, user, home):
    created = client("create", kind="user", name=user.name, home=home,
                     client_message_id=next(NUMBERS))
    namesake = Account(created["account"]["uin"], user.name)
    c.check(namesake.uin != user.uin, "a uin is never reused")
    same(created["account"]["profile"], [])
    tables = {row["table"] for row in client.pages("export", user=namesake)}
    c.check(tables <= {"account", "counters", "executed"}, f"the namesake has rows in {tables}")
    return namesake


# ---- the stories that share a cluster

def export(cluster):
    client, stream = cluster.client("hk"), cluster.stream()
    ann, ben = client.user("ann"), client.user("ben", devices=0)
    marks, team = fill(client, ann, ben), client.group(ben, ann)
    client.send(ann, "her own words", to=ben)
    client("put_record", user=ben, table="notes", key="one", value="not about her")
    stream.send_all([(ben, ann, str(number)) for number in range(250)])
    cluster.settle()
    rows = client.pages("export", user=ann)
    for table, mark in {**marks, "membership": team.name}.items():
        c.check(any(row["table"] == table and mark in json.dumps(row) for row in rows), table)
    same(sorted(texts(row["message"] for row in rows if row["table"] == "inbox")),
         sorted([marks["inbox"], "her own words", *map(str, range(250))]))
    c.check("not about her" not in json.dumps(rows), "another user's record is not exported")
    same(stream.pages("export", user=ann), rows)
    same(json.loads(cluster.run("user", "export", ann.name)), {"rows": rows})
    c.check(marks["inbox"] in json.dumps(client.pages("export", user=ben)),
            "a sender without a device gets its messages, too")

    cursor = client("export", user=ann)["next"]
    client.refused(400, "cursor", "export", user=ben, cursor=cursor)
    for forged in forgeries(cursor):
        client.refused(400, "cursor", "export", user=ann, cursor=forged)
    same(stream("delete_user", user=ann), {"changed": True})
    client.refused(400, "was deleted", "export", user=ann, cursor=cursor)
    stream.close()


def delete_user(cluster):
    client = cluster.client()
    ann, ben, cat = client.user("ann"), client.user("ben", "hk", devices=0), client.user("cat")
    cluster.settle()
    shared, solitary = client.group(ann, ben), client.group(ann)
    joined = client.group(ben, ann, home="hk")
    marks = fill(client, ann, ben)
    cluster.run("name", "claim", "her-handle", "--user", ann.name)
    client("add_member", group=shared, by=ann, user=cat)
    client.send(ann, "this stays", to=ben)
    cluster.settle()
    for options in ((), (f"--confirm={ben.name}",)):
        cluster.refused(BAD_REQUEST, f"--confirm={ann.name}", "user", "delete", ann.name, *options)
    client.refused(400, "", "delete_user", user=shared)
    same(cluster.json("user", "delete", ann.name, f"--confirm={ann.name}"), {"changed": True})
    same(client("delete_user", user=ann), {"changed": False})
    cluster.settle()

    for region in ("sh", "hk"):
        check_gone(cluster.client(region), ann, marks)
    for sender, to in ((ann, ben), (ben, ann)):
        client.refused(400, "was deleted", "send", from_=sender, to=to, text="x",
                       client_message_id=next(NUMBERS))
    client.refused(409, "was deleted", "create", kind="user", name=ann.name, uin=ann)
    same([(one["text"], one["sender_name"]) for one in client.history(ben, ann)],
         [("this stays", "")])
    c.check(ann.name not in json.dumps(client.pages("export", user=ben)), "her name is gone")
    same({one["relation"] for one in client("sync", user=ben)["contacts"]} - {"none"}, set())
    same(client("members", group=joined)["members"], [ben.uin])
    same(client("show", uin=shared)["account"]["owner"], ben.uin, "the earliest member inherits")
    same(client("show", uin=solitary)["account"], None, "an empty group is deleted")
    same(client("handles", owner=ann)["names"], [])
    c.check(ann.uin not in json.dumps(cluster.json("user", "list")), "she is not listed")
    same(client.history(ben, reuse_name(client, ann, "hk")), [])


def delete_group(cluster):
    client, stream = cluster.client("hk"), cluster.stream()
    ann, ben = client.user("ann"), client.user("ben", "hk")
    cluster.settle()
    for delete in (lambda: client("delete_group", group=team, by=ann),
                   lambda: stream("delete_group", group=team),
                   lambda: cluster.json("group", "delete", team.name, f"--confirm={team.name}")):
        team = client.group(ann, ben)
        client.send(ann, "group secret", group=team)
        cluster.settle()
        token = client("sync", user=ben)["snapshot"]
        client.refused(403, "does not own", "delete_group", group=team, by=ben)
        same(delete(), {"changed": True})
        cluster.settle()
        same(client("show", uin=team)["account"], None)
        same(client.pages("groups", user=ben), [])
        same([(one["group"], one["member"])
              for one in client("sync", user=ben, snapshot=token)["memberships"]],
             [(team.uin, False)])
        client.refused(400, "was deleted", "send", from_=ben, group=team, text="x",
                       client_message_id=next(NUMBERS))
        seen = [client(route, user=ben) for route in ("sync", "conversations", "export")]
        seen += [client.call("messages", user=ben, with_=team), client.events()]
        c.check("group secret" not in json.dumps(seen), "the group's messages are gone")
    namesake = client("create_group", name=team.name, owner=ben)["account"]["uin"]
    c.check(namesake != team.uin, "a uin is never reused")
    stream.close()


def old_tokens(cluster):
    service = cluster.client()
    ann = service.user("ann")
    cluster.settle()
    tokens = [cluster.token(subject) for subject in (ann.name, ann.uin)]
    tokens.append(cluster.json("token", "--user", ann.name, "--device", 1)["token"])
    cluster.client(token=tokens[-1]).refused(403, "device", "delete_user", user=ann)
    stream = cluster.stream(token=tokens[0])
    sync_token = stream.subscribe(ann)
    becomes(lambda: service("presence", user=ann)["online"], True)
    cluster.client("hk", token=tokens[0])("delete_user", user=ann)
    check_ends(stream.socket, "the user was deleted")
    cluster.settle()
    namesake = reuse_name(service, ann, "hk")
    for region in ("sh", "hk"):
        for token in tokens:
            for user in (ann, namesake):
                cluster.client(region, token=token).refused(401, "", "conversations", user=user)

    def with_new_token(user):
        return cluster.client(token=cluster.token(ann.name)).call("export", user=user)[0]

    becomes(lambda: with_new_token(namesake), 200)
    same(with_new_token(ann), 403, "the namesake's token for the deleted uin")
    c.check(service.call("sync", user=namesake, snapshot=sync_token)[0] != 200, "an old sync token")


# ---- the stories with a cluster of their own

def searchable_cluster(**options):
    return c.Cluster(entries="plain", flush_seconds=1, api_rate=0, **options)


def written_bytes(path):
    """Returns a file without its blocks of zeros, which make up most of a segment."""
    zeros = bytes(1 << 16)
    with path.open("rb") as file:
        return b"".join(block for block in iter(lambda: file.read(len(zeros)), b"")
                        if block != zeros)


def files_with(cluster, marks):
    """Returns {file: the names of the markers in it}, for the cluster's whole directory."""
    found = {}
    for path in pathlib.Path(cluster.data).rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            content = written_bytes(path) if path.is_file() else b""
            # LZ4 may fold the ends of a marker into a match with their surroundings.
            if names := [name for name, mark in marks.items() if mark[4:-4].encode() in content]:
                found[str(path.relative_to(cluster.data))] = names
    return found


def await_on_disks(cluster, marks):
    """The search must find every marker in a log and in a store file of every region.

    Only then does erase_seconds become short, or a log could drop a marker before the search.
    """
    missing = {(region, kind, name) for region in ("sh", "hk") for kind in ("segment-", ".sst")
               for name in marks}

    def search():
        for file, names in files_with(cluster, marks).items():
            missing.difference_update([one for one in missing if file.startswith(one[0])
                                       and one[1] in file and one[2] in names])
        return missing

    becomes(search, set(), "markers that the search has not found")
    cluster.down()
    cluster.set_keys(erase_seconds=ERASE_SECONDS)
    cluster.up()
    cluster.settle()


def await_erased(cluster, marks, ignored=()):
    """Keeps up the light traffic that trimming needs, until no file has a marker."""
    began, client = time.monotonic(), cluster.client("hk")
    users = [client.user("other", home) for home in ("sh", "hk") for _ in range(4)]
    while True:
        for user in users:
            client.send(user, "later traffic", to=user)
        elapsed = time.monotonic() - began
        left = {file: names for file, names in files_with(cluster, marks).items()
                if not file.startswith(ignored)}
        if not left:
            return print(f"erased after {elapsed:.0f} s, with erase_seconds = {ERASE_SECONDS}")
        c.check(elapsed < ERASE_SECONDS, f"after {elapsed:.0f} s, these files hold data: {left}")
        time.sleep(0.5)


def disks():
    with searchable_cluster() as cluster:
        client, stream = cluster.client(), cluster.stream()
        ann, ben = client.user(secrets.token_hex(12)), client.user("ben", devices=0)
        team = client.group(ben)
        stream.send_all([(ben, ann, "erased in several steps")] * 600)
        stream.close()
        marks = fill(client, ann, ben) | {"name": ann.name}
        marks |= {name: secrets.token_urlsafe(24) for name in ("group", "edit", "key")}
        client.send(ben, marks["group"], group=team)
        client("edit", from_=ben, message=client.send(ben, "typo", to=ann), text=marks["edit"])
        kept = {"kept": secrets.token_urlsafe(24)}
        client("put_record", user=ben, table="notes", key="one", value=kept["kept"])
        client("put_record", user=ann, table="notes", key=marks["key"], value="x")
        await_on_disks(cluster, marks | kept)
        client("delete_user", user=ann)
        client("delete_group", group=team)
        await_erased(cluster, marks)
        c.wait_for("another user's data stays", lambda: files_with(cluster, kept))
        cluster.down()
        same(files_with(cluster, marks), {}, "after the shutdown")
        cluster.up()
        check_gone(client, ann, marks)
        cluster.settle()


def cut_off():
    """A region that has not heard of a deletion goes on writing to the user."""
    with searchable_cluster(wan=True) as cluster:
        sh, hk = cluster.client("sh"), cluster.client("hk")
        ann, ben = sh.user("ann"), hk.user("ben", "hk", devices=0)
        team = hk.group(ben, home="hk")
        cluster.settle()
        marks = fill(sh, ann, ben)
        await_on_disks(cluster, marks)
        cluster.cut()
        sh("delete_user", user=ann)
        same(hk("show", uin=ann)["account"]["name"], ann.name, "hk is cut off")
        marks["late"] = secrets.token_urlsafe(24)
        hk.send(ben, marks["late"], to=ann)
        hk("add_member", group=team, by=ben, user=ann)
        cluster.heal()
        cluster.settle()
        for client in (sh, hk):
            check_gone(client, ann, marks)
        becomes(lambda: hk("members", group=team)["members"], [ben.uin])
        await_erased(cluster, marks)


def failover():
    """The successor deletes Ann, whom the failed region's tail changes. The tail deletes Cat."""
    with searchable_cluster(wan=True) as cluster:
        sh, hk = cluster.client("sh"), cluster.client("hk")
        ann, ben, cat = sh.user("ann"), sh.user("ben", devices=0), sh.user("cat")
        team = sh.group(ben, ann, cat)
        marks = [fill(sh, ann, ben), fill(sh, cat, ben)]
        await_on_disks(cluster, marks[0])
        cluster.cut()
        marks.append(fill(sh, ann, ben))
        sh("delete_user", user=cat)
        cluster.fail_over()
        marks.append(fill(hk, cat, ben))
        hk("delete_user", user=ann)
        check_gone(hk, ann, marks[0])

        cluster.rejoin()
        cluster.fail_back()
        sh = cluster.client("sh")
        for client in (sh, hk):
            for user in (ann, cat):
                check_gone(client, user, *marks)
        same(sh("members", group=team)["members"], [ben.uin])
        same(cluster.json("conflict", "list")["conflicts"], [])
        for user in (ann, cat):
            reuse_name(sh, user, "sh")
        cluster.settle()
        # The operator must erase the failed incarnation's directory. See docs/build/deletion.md.
        await_erased(cluster, {f"{table} {number}": mark for number, one in enumerate(marks)
                               for table, mark in one.items()}, ignored=("sh/",))


def promotion():
    """A node that was down during a deletion does not bring the user back as a primary."""
    with c.Cluster("sh", api_rate=0) as cluster:
        client = cluster.client()
        ben, *users = (client.user("user", devices=0) for _ in range(4))
        cluster.settle()
        marks = [fill(client, user, ben) for user in users]
        for number, client in enumerate(cluster.lose_each_zone()):
            client("delete_user", user=users[number])
            for deleted in range(number + 1):
                check_gone(client, users[deleted], marks[deleted])
        cluster.settle()


SHARED = (export, delete_user, delete_group, old_tokens)

if __name__ == "__main__":
    c.main(SHARED, (disks, cut_off, failover, promotion))
