"""Who may call each route of docs/openapi.yaml. A route without an entry here fails the walk."""

import harness as c
from token_world import PRIVATE_TEXT

# Who may call a route. OWNER is the user whom its arguments name.
PUBLIC, ANY_USER, OWNER, SERVICE = "public", "any user", "owner", "service"


def expectations(w, owner):
    """Returns {operationId: (who may call it, arguments)}, in an order in which all succeed."""
    me, peer, stem = owner.uin, w.user("peer").uin, "fresh" + next(w.numbers)
    team, _ = w.group(owner, closed=True)
    user, pair, by = {"user": me}, {"user": me, "peer": peer}, {"group": team, "by": me}
    handle, record = {"owner": me, "name": stem}, {**user, "table": "drafts", "key": "k"}
    w.send("sh", w.mallory, owner, PRIVATE_TEXT)
    w.settle()
    place = w.must("sh", owner.token, "sync", user)["messages"][-1]["place"]
    return {
        "hello": (PUBLIC, {}),
        "new_uin": (SERVICE, {}),
        "claim_name": (SERVICE, {"kind": "user", "name": stem + "a",
                                 "uin": w.must("sh", w.service, "new_uin", {})["uin"]}),
        "create": (SERVICE, {"kind": "user", "name": stem, "uin": w.reserve_uin("user", stem)}),
        "create_group": (SERVICE, {"name": stem, "uin": w.reserve_uin("group", stem), "owner": me}),
        "find": (ANY_USER, {"kind": "user", "name": owner.name}),
        "show": (ANY_USER, {"uin": me}),
        "find_handle": (ANY_USER, {"name": stem}),
        "handles": (ANY_USER, {"owner": me}),
        "reserve_handle": (OWNER, handle),
        "take_handle": (OWNER, {**handle, "claim": "1", "proof": "1"}),
        "release_handle": (OWNER, handle),
        "send": (OWNER, {"from": me, "group": team, "client_message_id": "1", "text": "hello"}),
        "sequenced": (OWNER, {"group": team, "sender": me, "client_message_id": "1",
                              "wait_ms": 30000}),
        "edit": (OWNER, {"from": me, "message": "1", "text": "edited"}),
        "recall": (OWNER, {"from": me, "client_message_id": "1"}),
        "sync": (OWNER, user),
        "news": (OWNER, user),
        "conversations": (OWNER, user),
        "messages": (OWNER, {**user, "with": w.mallory.uin}),
        "groups": (OWNER, user),
        "typing": (OWNER, {"from": me, "to": peer}),
        "signals": (OWNER, {**user, "with": w.mallory.uin}),
        "presence": (SERVICE, user),
        "export": (OWNER, user),
        "feed": (SERVICE, {"cursor": "now"}),
        "mark_read": (OWNER, {**user, "with": w.mallory.uin, "through": place}),
        "set_profile": (OWNER, {**user, "profile": [{"name": "city", "value": "Xi'an"}]}),
        "register_device": (OWNER, {**user, "install": "7"}),
        "remove_device": (OWNER, {**user, "device": 1}),
        "ask_contact": (OWNER, pair),
        "remark_contact": (OWNER, {**pair, "remark": "from work"}),
        "block_contact": (OWNER, pair),
        "delete_contact": (OWNER, pair),
        "put_record": (OWNER, {**record, "value": "v"}),
        "records": (OWNER, {**user, "table": "drafts"}),
        "get_record": (OWNER, record),
        "delete_record": (OWNER, record),
        "join": (OWNER, {"group": w.room, **user}),
        "leave": (OWNER, {"group": w.room, **user}),
        "members": (OWNER, {"group": team}),
        "rename_group": (OWNER, {**by, "title": "Other plans"}),
        "close_group": (OWNER, by),
        "add_member": (OWNER, {**by, "user": w.alice.uin}),
        "remove_member": (OWNER, {**by, "user": w.alice.uin}),
        "transfer_group": (OWNER, {**by, "to": me}),
        "delete_group": (OWNER, by),
        "revoke": (OWNER, user),
        "delete_user": (OWNER, user),
    }


def walk(w, where, *ports):
    """Calls every route without a token, with another user's, and with the right one.

    `ports` are the monitoring ports that count the refusals, if not those of the daemons.
    """
    owner = w.user("owner")
    expected = expectations(w, owner)
    differing = set(w.routes) ^ {*expected, "stream"}  # The story `streams` tests that one.
    c.check(not differing, f"routes without an expectation, or the reverse: {differing}")
    before = w.must("sh", owner.token, "sync", owner.inbox)

    with w.cluster.counted("no_token", *ports, times=len(expected) - 1):
        for name, (who, args) in expected.items():
            w.expect(200 if who == PUBLIC else 401, where, None, name, args, "no token:")
            c.check(who == PUBLIC or w.headers["WWW-Authenticate"] == "Bearer", w.headers)

    foreign = {name: 200 if who in (PUBLIC, ANY_USER) else 403
               for name, (who, _) in expected.items()}
    stream = w.stream(where, w.mallory.token)
    with w.cluster.counted("forbidden", times=2 * list(foreign.values()).count(403)):
        for name, (_, args) in expected.items():
            w.expect(foreign[name], where, w.mallory.token, name, args, "another user:")
            response = stream.ask(name, args)
            c.check(response.get("error", {"status": 200})["status"] == foreign[name],
                    f"another user: {name} on a WebSocket at {where}: {response}")
    stream.close()
    c.check(w.must("sh", owner.token, "sync", owner.inbox) == before, "a refusal changes nothing")

    # The same requests succeed with the right token, so only the token was wrong above.
    for name, (who, args) in expected.items():
        if who == SERVICE:
            w.expect(403, where, owner.token, name, args, "no service scope:")
        response = w.must(where, w.service if who == SERVICE else owner.token, name, args)
        if name == "reserve_handle":
            expected["take_handle"][1].update(response)
        if name == "revoke":
            w.expect(401, where, owner.token, "sync", owner.inbox, "revoked:")
            c.wait_for("a token from after the revocation works",
                       lambda: w.call(where, owner.new_token(), "sync", owner.inbox)[0] == 200)
            owner.token = owner.new_token()
    w.expect(401, where, owner.token, "sync", owner.inbox, "deleted:")
