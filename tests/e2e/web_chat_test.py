"""examples/web-chat in headless Chromium, started as `make chat` starts it.

The arguments name the stories to run. If HOMEPORT_SCREENSHOTS names a folder, pictures go there.
"""

import base64
import contextlib
import os
import pathlib
import re
import sys

import harness as c
from browser import Browser, require_chromium
from harness import run_stories
from sdk_build import ROOT, build, node

LAPTOP, PHONE = (1100, 720), (375, 720)
MARKUP = '<b>bold</b> <img src="data:," onerror="document.title=1"> &amp; ' + "w" * 100
DELIVERED = ".message:not(.pending) .text"


class Page(Browser):
    def texts(self, selector):
        return self.run("return [...document.querySelectorAll(arguments[0])]"
                        ".map((node) => node.textContent)", selector)

    def shows(self, selector, texts):
        try:
            c.wait_for(f"{selector} shows {texts}", lambda: self.texts(selector) == texts, 90)
        except AssertionError:
            print(self.run("return document.body.innerText"), self.log("browser"))
            raise

    def click(self, selector, text):
        script = """const node = [...document.querySelectorAll(arguments[0])]
                      .findLast((node) => node.textContent === arguments[1] && node.offsetParent);
                    node?.click();
                    return Boolean(node);"""
        c.wait_for(f"{text} can be clicked", lambda: self.run(script, selector, text))

    def type(self, selector, text):
        script = """const input = document.querySelector(arguments[0]);
                    input.focus();
                    input.select();
                    return document.activeElement === input;"""
        c.wait_for(f"{selector} has the focus", lambda: self.run(script, selector))
        self.devtools("Input.insertText", text=text)

    def say(self, text, button="Send"):
        self.type("#draft", text)
        self.click("button", button)

    def reload(self, conversation):
        self.command("refresh")
        self.click("nav .name", conversation)

    def resize(self, size):
        self.devtools("Emulation.setDeviceMetricsOverride", width=size[0], height=size[1],
                      deviceScaleFactor=1, mobile=False)

    def check_layout(self, name):
        c.check(self.run("return [...document.querySelectorAll('html, .scroller')]"
                         ".every((node) => node.scrollWidth <= node.clientWidth)"), f"{name} fits")
        if folder := os.environ.get("HOMEPORT_SCREENSHOTS"):
            picture = base64.b64decode(self.devtools("Page.captureScreenshot")["data"])
            pathlib.Path(folder, f"{name}.png").write_bytes(picture)


@contextlib.contextmanager
def chatting():
    """Yields the cluster, alice's laptop with her conversation with bob, and bob's phone."""
    # The example creates its own cluster, which has nodes but no TLS.
    with (c.Cluster(secure=False, create=False) as cluster,
          node(ROOT / "examples/web-chat/local.js", "--data", cluster.data) as chat,
          Page(["browser"]) as alice, Page(["browser"]) as bob):
        origin = next(found[0] for line in chat.stdout if (found := re.search(r"http://.*/", line)))
        for page, name, home, size in ((alice, "alice", "sh", LAPTOP), (bob, "bob", "hk", PHONE)):
            page.resize(size)
            page.open(origin)
            page.type("[name=user]", name)
            page.check_layout(f"sign-in-{name}")
            page.click("button", "Sign in")
            page.shows("#status", [f"Connected · home {home}"])
            page.shows(".unread", ["1", "1"])
        alice.type("#find-name", "bob")
        alice.click("button", "Open")
        alice.shows("#signals", ["Online"])
        yield cluster, alice, bob
        errors = [entry for page in (alice, bob) for entry in page.log("browser")
                  if entry["level"] == "SEVERE" and entry["source"] != "network"]
        c.check(not errors, errors)
    c.check(chat.returncode == 0, "the example stops cleanly")


def check_typing(bob, alice):
    def is_seen():
        bob.type("#draft", "Well")
        return alice.texts("#signals") == ["bob is typing…"]

    c.wait_for("alice sees bob type", is_seen, 90)


def features():
    with chatting() as (cluster, alice, bob):
        alice.say(MARKUP)
        bob.shows(".conversation:first-child .preview", [MARKUP])
        bob.check_layout("list-phone")
        alice.say("tpyo")
        bob.shows(".unread", ["2", "1", "1"])
        bob.click("nav .name", "alice")
        bob.shows(".unread", ["1", "1"])
        for page in (alice, bob):
            page.shows(DELIVERED, [MARKUP, "tpyo"])
            page.shows("b, img", [])
        check_typing(bob, alice)
        alice.click("button", "Edit")
        alice.say("typo", "Save")
        bob.shows(DELIVERED, [MARKUP, "typo"])
        alice.click("button", "Recall")
        bob.shows(DELIVERED, [MARKUP, "Message recalled"])
        bob.check_layout("markup-phone")

        page_of_texts = [str(number) for number in range(30)]
        alice.run("for (draft.value of arguments[0]) composer.requestSubmit()", page_of_texts)
        everything = [MARKUP, "Message recalled", *page_of_texts]
        bob.shows(DELIVERED, everything)
        bob.reload("alice")
        bob.shows(DELIVERED, page_of_texts)
        bob.click("button", "Earlier messages")
        bob.shows(DELIVERED, everything)
        c.check(len(cluster.json("device", "list", "bob")["devices"]) == 1, "one device for bob")

        bob.click("button", "←")
        for page in (alice, bob):
            page.type("#find-name", "#lobby")
            page.click("button", "Open")
            page.shows("#title", ["lobby"])
            cluster.run("verify")
        bob.say("Anyone here?")
        alice.shows(".message :is(.name, .text)", ["bob", "Anyone here?"])


def refusals():
    with chatting() as (cluster, alice, bob):
        # The regions take turns, so alice's home acknowledges what the other one will refuse.
        cluster.run("send", "--from", "bob", "--to", "alice", "Goodbye")
        cluster.settle()
        cluster.run("region", "kill", "sh")
        cluster.run("contact", "block", "bob", "alice", "--via", "hk")
        cluster.run("group", "remove", "crew", "--by", "carol", "--user", "alice", "--via", "hk")
        cluster.run("region", "kill", "hk")
        cluster.run("region", "start", "sh")
        alice.shows("#status", ["Connected · home sh"])
        alice.click("nav .name", "Launch crew")
        alice.say(MARKUP)
        alice.shows(".pending .text", [MARKUP])
        cluster.run("send", "--from", "alice", "--to", "bob", "Wait")
        alice.shows(".conversation:first-child .name", ["bob"])
        cluster.run("region", "start", "hk")
        blocked = ["Message not delivered: the recipient blocks you"]
        no_member = ["Message not delivered: you were not a member"]
        alice.shows("#error", blocked)
        alice.shows(".undelivered", no_member)
        alice.shows(".own .text", [MARKUP])
        alice.shows("b, img, .pending", [])
        alice.check_layout("undelivered")
        alice.reload("bob")
        alice.shows(".undelivered", blocked)
        alice.click("nav .name", "Launch crew")
        alice.shows(".undelivered", no_member)


def check_second_tab(page, texts):
    url = page.run("return location.href")
    page.command("window", handle=page.command("window/new", type="tab")["handle"])
    page.open(url)
    page.click("nav .name", "alice")
    page.shows(DELIVERED, texts)


def faults():
    with chatting() as (cluster, alice, bob):
        said = []

        def both_see(text):
            said.append(text)
            for page in (alice, bob):
                page.shows(DELIVERED, said)

        def exchange(page, text):
            page.say(text)
            both_see(text)

        alice.say("Ready for the drill? I am in Shanghai.")
        bob.click("nav .name", "alice")
        both_see("Ready for the drill? I am in Shanghai.")
        exchange(bob, "Ready in Hong Kong. Pull the plug.")

        cluster.run("zone", "kill", "sh/a")
        exchange(alice, "Zone a is down. Can you still hear me?")
        exchange(bob, "Loud and clear. Now the whole region.")

        c.wait_for("hk has the order of alice's inbox", cluster.equal)
        cluster.run("region", "kill", "sh")
        alice.shows("#status", ["Reconnecting…"])
        queued = "I am writing this while my region is gone."
        alice.say(queued)
        alice.shows(".pending .text", [queued])
        alice.check_layout("offline-laptop")
        alice.command("refresh")  # The outbox is in IndexedDB.
        cluster.run("region", "failover", "apply", "sh", "--to", "hk", "--confirm=sh")
        alice.shows("#status", ["Connected · home hk"])
        alice.click("nav .name", "bob")
        both_see(queued)
        exchange(bob, "It arrived after the failover, exactly once.")
        exchange(alice, "And my home is now hk. Lunch?")

        alice.shows(".unread", ["1", "1"])
        check_typing(bob, alice)
        alice.check_layout("chat")
        bob.check_layout("chat-phone")
        check_second_tab(bob, said)


if __name__ == "__main__":
    require_chromium()
    build()
    run_stories(sys.argv[1:], [features, refusals, faults])
