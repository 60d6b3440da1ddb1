"""The SDK's store of one device in a fixture: the user `member` of chat_story.py."""

import json
from pathlib import Path
from typing import Any

import chat_story
from compare import differences
from harness import Cluster, check
from programs import run

DEVICE = Path(__file__).resolve().parent / "sdk" / "device.mjs"


def run_device(cluster: Cluster, sdk: Path, action: str, task: Any) -> Any:
    task = {**task, "url": cluster.urls("sh")[0], "token": cluster.token("member")}
    env = {**cluster.env, "NODE_EXTRA_CA_CERTS": str(cluster.certs / "ca.crt")}
    return json.loads(run(["node", DEVICE, sdk, action], json.dumps(task).encode(), env=env))


def record(cluster: Cluster, sdk: Path) -> Any:
    user, peer = (cluster.json("user", "show", name)["uin"] for name in ("member", "owner"))
    groups = [cluster.json("group", "show", name)["uin"] for name in chat_story.GROUPS]
    return run_device(cluster, sdk, "record", {"user": user, "peers": [peer, *groups]})


def check_device_resumes(cluster: Cluster, sdk: Path, recorded: Any) -> None:
    """The device shows what it showed, sends its outbox once, and announces only new messages."""
    devices = len(cluster.json("device", "list", "member")["devices"])
    resumed = run_device(cluster, sdk, "resume", recorded)
    changes = list(differences(recorded["view"], resumed["view"]))
    check(not changes, f"the SDK reads its old store differently: {changes}")
    queued = [one["key"] for one in recorded["view"]["pending"] if one["operation"] == "send"]
    check(resumed["announced"] == [*queued, resumed["key"]], resumed["announced"])
    cluster.settle()
    seen = chat_story.texts(cluster, "owner", "--with", "member")
    check(seen == ["resumed", "sent offline", "edited offline", "*edited twice*"], seen)
    check(len(cluster.json("device", "list", "member")["devices"]) == devices,
          "the old store keeps its device")
