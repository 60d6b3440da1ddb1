"""A page in headless Chromium talks to gateways: is sent home from the wrong region, gets messages live, sends, and goes on when
its region's daemon is killed. Driven over WebDriver. Skips where there is no Chromium."""

import functools
import http.server
import json
import os
import threading
import urllib.parse

import harness as c
from browser import Browser, require_chromium
from harness import api


class Pages(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *args):
        pass


def serve_pages():
    folder = os.path.join(os.path.dirname(os.path.abspath(__file__)), "data")
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Pages, directory=folder))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}"


def live_in_a_page(cluster, urls, browser, pages):
    alice, bob = api.create(cluster.api(urls["sh"]), "user", "alice"), api.create(cluster.api(urls["hk"]), "user", "bob")
    device = api.register(cluster.api(urls["hk"]), bob, 1)
    sh = cluster.api(urls["sh"])
    number = iter(range(1, 1000))

    def send(text):
        return sh.must("POST", "/v1/send", {"from": alice, "client_message_id": str(next(number)), "to": bob, "text": text})

    def seen():
        return browser.run("return seen")
    send("kept")
    query = urllib.parse.urlencode({"api": urls["ca"], "user": bob, "device": device, "token": cluster.token(bob)})
    browser.open(f"{pages}/chat.html?{query}")
    c.wait_for("the page has what was kept", lambda: seen()["texts"] == ["kept"])
    c.check(seen()["moved"] == ["hk"] and seen()["api"] == urls["hk"], f"sent home from ca: {seen()}")

    texts = ["kept"]
    for i in range(5):  # each after the one before was seen
        texts.append(f"live {i} é <b>")
        send(texts[-1])
        c.wait_for(f"the page has {texts[-1]}", lambda: seen()["texts"] == texts)
    for i in range(20):  # many at once: several pages of two
        texts.append(f"many {i}")
        last = send(texts[-1])["id"]
    c.wait_for("the page has many", lambda: seen()["texts"] == texts)
    c.wait_for("alice hears that the last has come", lambda: last in [
        o["peer_delivered"] for o in sh.must("POST", "/v1/sync", {"user": alice})["conversations"]])
    shown = browser.run("return document.getElementById('messages').innerText").splitlines()
    c.check(shown == [f"alice: {text}" for text in texts], shown)

    browser.run(f"say({json.dumps(urls['sh'])}, {json.dumps(alice)}, '1', 'from a page')")
    c.wait_for("the page has sent", lambda: seen()["sent"])
    c.check(seen()["sent"][0]["status"] == 200 and seen()["sent"][0]["home"] == "hk", seen()["sent"])
    c.wait_for("alice has it", lambda: ["from a page"] == [
        m["text"] for m in sh.must("POST", "/v1/sync", {"user": alice})["messages"]])
    texts.append("from a page")  # all devices of a user have what it sent

    opened = seen()["opened"]
    cluster.crash("hk")
    c.wait_for("the page is connected again", lambda: seen()["opened"] > opened)
    texts.append("after the kill")
    send(texts[-1])
    c.wait_for("the page goes on", lambda: seen()["texts"] == texts)
    c.check(seen()["errors"] == [], seen()["errors"])


def main():
    require_chromium()
    pages = serve_pages()
    with c.Cluster("sh,hk,ca", shards=1, api_origins=pages) as cluster, Browser() as browser:
        urls = {region: cluster.urls(region)[0] for region in ("sh", "hk", "ca")}
        live_in_a_page(cluster, urls, browser, pages)


main()
