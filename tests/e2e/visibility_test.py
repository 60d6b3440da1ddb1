"""Users see their own writes, and nothing that is not meant for them.

Every user calls with their own token. Arguments select stories by name.
"""

import contextlib
import json

import harness as c
from feed_test import start_webhooks
from harness import becomes, same, texts
from webhook_receiver import Receiver


def sign_up(cluster, stem, home="sh", **options):
    """Returns a new user, and a client with that user's token at the user's home."""
    user = cluster.client(home).user(stem, home, **options)
    return user, cluster.client(home, token=cluster.token(user.uin))


def found_group(cluster, owner, *members, home="sh", closed=True):
    service = cluster.client(home)
    cluster.settle()
    team = service.group(owner, *members, home=home)
    service("close_group", group=team, by=owner, closed=closed)
    cluster.settle()
    return team


def synced(client, user):
    return texts(client("sync", user=user)["messages"])


@contextlib.contextmanager
def slow_replication(cluster):
    cluster.wan("set sh<>hk delay_ms=400")
    yield
    cluster.wan("set sh<>hk delay_ms=15")


# ---- a user's own writes

def post_before_leaving(cluster):
    """The group's home hears that Ann leaves before it hears of her acknowledged post."""
    (ann, hers), (ben, his) = sign_up(cluster, "ann"), sign_up(cluster, "ben", "hk")
    team = found_group(cluster, ben, ann, home="hk")
    with slow_replication(cluster):
        hers.send(ann, "farewell", group=team)
        cluster.client("hk", token=hers.token)("leave", group=team, user=ann)
    cluster.settle()
    same(synced(his, ben), ["farewell"])
    same(his("members", group=team)["members"], [ben.uin])


def own_groups(cluster):
    """The list shows each join and leave at once, even while one replica stands still."""
    ann, hers = sign_up(cluster, "ann")
    rooms = [cluster.client()("create", kind="group", name="room" + next(c.NUMBERS),
                              home="sh")["account"]["uin"] for _ in range(6)]
    for replica in cluster.pids("sh", ["replica"]):
        cluster.settle()
        with c.paused(replica):
            for room in rooms:
                for route, expected in (("join", [room]), ("leave", [])):
                    hers(route, group=room, user=ann)
                    same([one["uin"] for one in hers.pages("groups", user=ann)], expected, route)


def reads_after_joining(cluster):
    """A new member's home may make her wait or retry, but never says that she is no member."""
    ben, _ = sign_up(cluster, "ben", "hk")
    (ann, anns), (cat, cats) = sign_up(cluster, "ann"), sign_up(cluster, "cat")
    team = found_group(cluster, ben, home="hk", closed=False)
    with slow_replication(cluster):
        cluster.client("hk", token=anns.token)("join", group=team, user=ann)
        same(texts(anns.history(ann, team)), [])
        cluster.client("hk", token=cats.token)("join", group=team, user=cat)
        same(set(cats("members", group=team)["members"]), {ann.uin, ben.uin, cat.uin})


def reads_during_cut(cluster):
    """A read that would miss a write gets a retryable error. The other reads are served."""
    (ann, hers), (ben, his) = sign_up(cluster, "ann"), sign_up(cluster, "ben", "hk")
    busy, quiet = (found_group(cluster, ben, ann, home="hk") for _ in range(2))
    new = found_group(cluster, ben, home="hk")
    for text in ("one", "two"):
        hers.send(ann, text, group=busy)
    reads = {"find": {"kind": "group", "name": new.name}, "messages": {"user": ann, "with_": busy}}
    owned = found_group(cluster, ann, home="hk")
    older = hers("messages", user=ann, with_=busy, limit=1)["next"]
    cluster.cut()
    try:
        his("add_member", group=new, by=ben, user=ann)
        hers.send(ann, "stuck", group=busy)
        hers.send(ann, "direct", to=ben)
        becomes(lambda: hers.attempt("show", {"uin": new})[0], 503)
        same(texts(hers.history(ann, quiet)), [])
        same(texts(hers.history(ann, ben)), ["direct"])
        same(hers.overview(ann)[0], (ben.name, 0, "direct"))
        same([hers.attempt(*read)[0] for read in reads.items()], [503, 503])
        same(texts(hers("messages", user=ann, with_=busy, before=older)["messages"]), ["one"])
        same(hers("handles", owner=owned)["names"], [])
    finally:
        cluster.heal()
    same(sorted(texts(hers.history(ann, busy))), ["one", "stuck", "two"])
    cluster.settle()
    same(hers("find", **reads["find"])["account"]["uin"], new.uin)


def own_group_handle(cluster):
    """A group's owner sees its new handle at once, although the group has another home."""
    ann, hers = sign_up(cluster, "ann")
    team = found_group(cluster, ann, home="hk")
    abroad = cluster.client("hk", token=hers.token)
    socket = cluster.websocket("sh", token=hers.token)
    claim = abroad("reserve_handle", owner=team, name="harbour")
    with slow_replication(cluster), contextlib.closing(socket):
        abroad("take_handle", owner=team, name="harbour", claim=claim["claim"],
               proof=claim["proof"])
        pages = [hers("handles", owner=team), socket.ask("handles", {"owner": team.uin})["handles"]]
    same([[one["name"] for one in page["names"]] for page in pages], [["harbour"]] * 2)


def recall_after_move(cluster):
    """Ann has no device, so her views rest on the copies of her recipients, one of whom moves."""
    ann, hers = sign_up(cluster, "ann", devices=0)
    ben, cat = (cluster.client().user(stem, devices=0) for stem in ("ben", "cat"))
    keys = [hers.send(ann, "a mistake", to=peer) for peer in (ben, cat)]
    cluster.settle()
    cluster.move(ben, "hk")
    for key in keys:
        hers("recall", from_=ann, client_message_id=key)
    cluster.settle()
    same(sorted(name for name, *_ in hers.overview(ann)), [ben.name, cat.name])
    for peer in (ben, cat):
        same([(one["text"], one.get("recalled")) for one in hers.history(ann, peer)], [("", True)])


# ---- what is not meant for a user

def check_hidden_after_removal(cluster, write):
    """`write(client, owner, group, key of a post, text)` runs after a member's removal."""
    (ann, hers), (ben, his) = sign_up(cluster, "ann"), sign_up(cluster, "ben", "hk")
    team, secret = found_group(cluster, ann, ben), "for members only"

    def views_with_secret(client, user):
        views = {route: client(route, user=user)
                 for route in ("conversations", "sync", "export", "groups")}
        views["messages"] = client.call("messages", user=user, with_=team)
        views["show"] = client.call("show", uin=team)
        return [route for route, view in views.items() if secret in json.dumps(view)]

    key = hers.send(ann, "for everybody", group=team)
    becomes(lambda: synced(his, ben), ["for everybody"])
    hers("remove_member", group=team, by=ann, user=ben)
    write(hers, ann, team, key, secret)
    cluster.settle()
    c.check(views_with_secret(hers, ann), "a member sees the change")
    same(views_with_secret(his, ben), [], "the former member's views that show the change")


def edit_after_removal(cluster):
    check_hidden_after_removal(cluster, lambda client, owner, _, key, text: client(
        "edit", from_=owner, message=key, text=text))


def title_after_removal(cluster):
    check_hidden_after_removal(cluster, lambda client, owner, team, _, text: client(
        "rename_group", group=team, by=owner, title=text))


def late_push(cluster):
    """Pushes that were held up go to the members at the time of each post."""
    ann, hers = sign_up(cluster, "ann")
    ben, cat = map(cluster.client().user, ("ben", "cat"))
    team = found_group(cluster, ann, ben)
    receiver = Receiver("late-push", events=["message.offline"])

    def pushed_to(user):
        return {(one["data"]["message"] or {}).get("text") for one in receiver.events()
                if one["data"]["user"] == user.uin}

    with start_webhooks(cluster, receiver) as webhooks:
        hers.send(ann, "first", group=team)
        webhooks.await_log("late-push: attempt 1 ")
        hers.send(ann, "second", group=team)
        cluster.settle()
        hers("add_member", group=team, by=ann, user=cat)
        hers.send(ann, "welcome", group=team)
        receiver.listen()
        becomes(lambda: pushed_to(ben), {"first", "second", "welcome"})
        c.wait_for("the new member gets a push", lambda: "welcome" in pushed_to(cat))
        same(pushed_to(cat), {"welcome"})


def recall_while_away(cluster):
    """A device that has a post learns of its recall, though its user was no member at the time."""
    (ann, hers), (ben, his) = sign_up(cluster, "ann"), sign_up(cluster, "ben")
    team = found_group(cluster, ann, ben, closed=False)
    key = hers.send(ann, "a mistake", group=team)
    becomes(lambda: synced(his, ben), ["a mistake"])
    before = his("sync", user=ben, device=1)
    his("leave", group=team, user=ben)
    hers("recall", from_=ann, client_message_id=key)
    cluster.settle()
    his("join", group=team, user=ben)
    cluster.settle()
    later = his("sync", user=ben, device=1, snapshot=before["snapshot"])["messages"]
    same([one["id"] for one in later if one.get("recall")], [before["messages"][-1]["id"]])
    c.check("a mistake" not in synced(his, ben), "a new device does not get the text")


def typing_across_block(cluster):
    ann, ben, cat = clients = dict(sign_up(cluster, stem) for stem in ("ann", "ben", "cat"))
    clients[ann]("block_contact", user=ann, peer=ben)
    team = found_group(cluster, cat, ann, ben)

    def typists():
        for user in (ann, ben):
            clients[user]("typing", from_=user, group=team)
        return [{one["name"] for one in client("signals", user=user, with_=team)["typing"]}
                for user, client in clients.items()]

    becomes(typists, [set(), set(), {ann.name, ben.name}], "as Ann, Ben and Cat see them", 15)


def other_device(cluster):
    """A token that is bound to one device cannot remove another."""
    ann, hers = sign_up(cluster, "ann", devices=2)
    phone, tablet = (cluster.client(token=cluster.token(ann.uin, "--device", number))
                     for number in (1, 2))
    tablet.refused(403, "device", "remove_device", user=ann, device=1)
    same([one["device"] for one in phone("sync", user=ann, device=1)["devices"]], [1, 2])
    same(hers("remove_device", user=ann, device=1), {"changed": True})


if __name__ == "__main__":
    c.main((post_before_leaving, reads_after_joining, recall_after_move, edit_after_removal,
            title_after_removal, late_push, recall_while_away, typing_across_block, other_device,
            own_group_handle, own_groups, reads_during_cut), wan=True)
