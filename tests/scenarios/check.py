"""What must hold at the end: every acknowledged message in the inbox of everyone it was for, once, in its sender's order; every record as
it was written last."""

import collections

import harness as c
import load as l

STALL_SECONDS = 2


WRONG = ("lost", "doubled", "altered", "out_of_order", "strange", "stale", "unanswered",
         "differing")


def home_of(backend, region, user):
    """The gateway that serves a user who was born in that region."""

    def at_home():
        nonlocal region
        try:
            status, answer = backend.cluster.api(backend.api(region), forward=False).post("/v1/sync", {"user": user, "snapshot": ""})
        except OSError:  # it died for good: others know who goes on for it
            region = next(other for other in backend.regions if other != region)
            return False
        if status == 421:
            region = answer["home"]["region"]
        return status == 200

    c.wait_for(f"{user} is served", at_home)
    return backend.cluster.api(backend.api(region))


def inbox(home, user):
    """The whole of it, as a client that has nothing gets it: [(sender, number, is of the group, hash of the text, its place among what the sender sent)]."""
    messages, snapshot, more = [], "", True
    while more:
        page = home.must("POST", "/v1/sync", {"user": user, "snapshot": snapshot})
        snapshot, more = page["snapshot"], page["more"]
        for message in page["messages"]:
            sender, number, _ = message["text"].split(":", 2)
            sent = tuple(int(part) for part in message["sent"].split("."))
            messages.append((sender, int(number), message["group"] is not None, hash(message["text"]), sent))
    return messages


def records(home, user):
    """{key: the number that was written last}"""
    found, snapshot, more = {}, "", True
    while more:
        page = home.must("POST", f"/v1/users/{user}/records/{l.TABLE}", {"snapshot": snapshot})
        snapshot, more = page["snapshot"], page["more"]
        found |= {record["key"]: int(record["value"]) for record in page["records"]}
    return found


def read_in(backend, region, user):
    """(inbox, records) of a user who was moved to that region, from its own rows."""
    door = backend.cluster.api(backend.api(region), forward=False)
    c.wait_for(f"{user} is served in {region}",
               lambda: door.post("/v1/sync", {"user": user, "snapshot": ""})[0] == 200)
    return inbox(door, user), records(door, user)


def differing(region, user, at_home, there):
    """Both: (inbox, records). A sentence for each of the two that is not the same."""
    return [f"differing: {region} has other {what} of {user} ({len(b)}) than its home ({len(a)})"
            for what, a, b in zip(("messages", "records"), at_home, there) if a != b]


def compare_records(load, read):
    """`read`: {user: records}. How many were acknowledged, and a sentence for each that is older than what was acknowledged."""
    acknowledged, findings = 0, []
    for client in load.clients:
        for key, puts in client.puts.items():
            acked = max((number for number, was in puts if was), default=0)
            acknowledged += sum(was for _, was in puts)
            has = read[client.user].get(key, 0)
            if has < acked or has not in [0] + [number for number, _ in puts]:
                findings.append(f"stale: record {key} of {client.user} is {has}, and {acked} was acknowledged")
    return acknowledged, findings


def unanswered(load):
    """A sentence for each message and record that was not acknowledged though all was healed, and clients went on asking."""
    findings = []
    for client in load.clients:
        findings += [f"unanswered: message {op.number} of {client.user}, after {op.attempts} attempts" for op in client.ops if not op.acked]
        findings += [f"unanswered: record {key} of {client.user}, number {puts[-1][0]}"
                     for key, puts in client.puts.items() if not puts[-1][1]]
    return findings


def compare(load, read):
    """`read`: {user: inbox}, perhaps without those places. Counts, and a few sentences that name what is wrong."""
    counts = collections.Counter(lost=0, doubled=0, altered=0, out_of_order=0, strange=0)
    findings = []

    def found(kind, sentence):
        counts[kind] += 1
        if counts[kind] <= 5:
            findings.append(f"{kind}: {sentence}")

    ops = load.ops()
    known = {(op.sender, op.number): op for op in ops}
    counts["acknowledged"] = sum(1 for op in ops if op.acked)
    counts["without_outcome"] = len(ops) - counts["acknowledged"]
    moved = load.moved()
    counts["moved"] = len(moved)
    for user, messages in read.items():
        seen = collections.Counter((sender, number) for sender, number, *_ in messages)
        for op in ops:
            mine = op.to == user or (op.to == load.group and op.sender != user)
            if mine and op.acked and not seen[op.sender, op.number]:
                found("lost", f"message {op.number} of {op.sender} to {op.to} was acknowledged and is not in the inbox of {user}")
        for (sender, number), times in seen.items():
            op = known.get((sender, number))
            if op is None or op.to not in (user, load.group):
                found("strange", f"message {number} of {sender} in the inbox of {user} was never sent there")
            if times > 1:
                found("doubled", f"message {number} of {sender} is {times} times in the inbox of {user}")
        last, told = {}, collections.defaultdict(list)
        for sender, number, is_group, text, *sent in messages:
            if (sender, number) in known and known[sender, number].text != text:
                found("altered", f"message {number} of {sender} in the inbox of {user} says something else than was sent")
            # They come in the order of their sender while neither moves.
            if number < last.get((sender, is_group), 0) and not {sender, user} & moved:
                found("out_of_order", f"message {number} of {sender} stands behind {last[sender, is_group]} at {user}")
            last[sender, is_group] = number
            if sent:
                told[sender].append((*sent, number))
        # Whoever moves, the messages tell in which order they were sent.
        for sender, places in told.items():
            numbers = [number for _, number in sorted(places)]
            for before, number in zip(numbers, numbers[1:]):
                if number < before:
                    found("out_of_order", f"message {number} of {sender} tells {user} that it was sent after {before}")
    return counts, findings


def promise(scenario):
    """What a run without findings has shown."""
    spans = {}
    for region, begin, end in scenario.serves:
        spans.setdefault(region, []).append(f"{begin:g}-{end:g}")
    serving = "; ".join(f"{region} served its users at {', '.join(times)} s" for region, times in spans.items())
    return "nothing acknowledged is lost, doubled, altered or out of order; all regions hold the same" + (f"; {serving}" if serving else "")


def serves(load, scenario):
    findings = []
    for region, begin, end in scenario.serves:
        silent = [client.user for client in load.clients if client.born == region and
                  not any(op.acked and begin <= op.acked - load.began <= end for op in list(client.ops))]
        if silent:
            whom = "" if len(silent) == sum(client.born == region for client in load.clients) else f" to {', '.join(silent)}"
            findings.append(f"silent: {region} acknowledged nothing{whom} from {begin} s to {end} s")
    for region in scenario.stalls:
        if load.silence(region) < STALL_SECONDS:
            findings.append(f"harmless: {region} was never silent for {STALL_SECONDS} s: the faults did not reach it")
    return findings
