"""Runs `homeport console`, and uses its routes and its page as an operator would.

HOMEPORT_CONSOLE_ASSETS names a directory to serve in place of the embedded page.
HOMEPORT_CONSOLE_SCREENSHOTS names a directory that gets a picture of each layout that is checked.
"""

import base64
import contextlib
import http.client
import json
import os
import pathlib
import subprocess
import urllib.parse

import harness as c
from browser import Browser

LAPTOP, PHONE = (1366, 850), (375, 760)
ENTER = "\ue007"  # WebDriver's code of the key.


class Console:
    """`with Console(cluster, *options) as console:` serves the console on a free port."""

    def __init__(self, cluster, *options, port=0):
        assets = os.environ.get("HOMEPORT_CONSOLE_ASSETS")
        arguments = ["console", "--listen", f"127.0.0.1:{port}", *options,
                     *(("--assets", assets) if assets else ())]
        self.process = subprocess.Popen(cluster.command(arguments), stdout=subprocess.PIPE)
        self.link = self.process.stdout.readline().decode().strip()
        c.check(self.link, "the console prints its link")
        self.url, _, self.key = self.link.partition("#key=")
        self.port = urllib.parse.urlsplit(self.url).port

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()

    def stop(self):
        self.process.kill()
        self.process.wait()
        self.process.stdout.close()

    def request(self, method, path, body=None, headers=None):
        """Returns the status, the headers and the body. It sends no header of its own accord."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=90)
        with contextlib.closing(connection):
            connection.request(method, path, body, headers or {})
            response = connection.getresponse()
            return response.status, response.headers, response.read()

    def call(self, method, path, body, status):
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {self.key}"}
        got, _, text = self.request(method, path, body, headers)
        c.check(got == status, f"{method} {path} {body}: {got} instead of {status}: {text}")
        return json.loads(text)

    def get(self, route, status=200, **parameters):
        return self.call("GET", f"/api/{route}?{urllib.parse.urlencode(parameters)}", None, status)

    def post(self, route, status=200, **body):
        return self.call("POST", f"/api/{route}", json.dumps(body), status)


class Page(Browser):
    """The console in a browser. At the end of its `with` block, it checks that the page has
    broken no security policy, thrown no exception and asked no other origin."""

    def __init__(self):
        super().__init__(logs=("browser", "performance"))
        self.origins = []
        self.resize(*LAPTOP)

    def __exit__(self, kind, *_):
        with contextlib.closing(self):
            if kind is None:
                self.check_logs()
            else:
                print(f"The page shows:\n{self.text('body')}\n{self.log('browser')}", flush=True)

    def check_logs(self):
        # The browser also logs each failed request, which some stories cause on purpose.
        errors = [entry for entry in self.log("browser")
                  if entry["level"] == "SEVERE" and entry["source"] != "network"]
        c.check(not errors, errors)
        events = [json.loads(entry["message"])["message"] for entry in self.log("performance")]
        origins = tuple(self.origins)
        urls = {event["params"]["request"]["url"] for event in events
                if event["method"] == "Network.requestWillBeSent"
                and event["params"]["documentURL"].startswith(origins)}
        c.check(urls and all(url.startswith(origins) for url in urls), urls)

    def enter(self, console, with_key=True):
        self.origins.append(console.url)
        self.open(console.link if with_key else console.url)

    def go(self, view, **parameters):
        """Shows a view without loading the page again."""
        self.run("location.hash = arguments[0]; return new Promise((done) => setTimeout(done))",
                 f"#/{view}?{urllib.parse.urlencode(parameters)}")

    def text(self, selector):
        """Returns the visible text of all elements that match."""
        return self.run("return [...document.querySelectorAll(arguments[0])]"
                        ".map((one) => one.innerText).join('\\n')", selector)

    def count(self, selector):
        return self.run("return document.querySelectorAll(arguments[0]).length", selector)

    def shows(self, selector, *words):
        c.wait_for(f"{selector} shows {words}",
                   lambda: (text := self.text(selector)) and all(word in text for word in words))

    def element(self, selector):
        c.wait_for(f"the page has {selector}", lambda: self.count(selector))
        found = self.command("element", using="css selector", value=selector)
        return f"element/{next(iter(found.values()))}"

    def click(self, selector):
        self.command(f"{self.element(selector)}/click")

    def type(self, selector, keys):
        element = self.element(selector)
        self.command(f"{element}/clear")
        self.command(f"{element}/value", text=keys)

    def resize(self, width, height):
        self.devtools("Emulation.setDeviceMetricsOverride", width=width, height=height,
                      deviceScaleFactor=1, mobile=False)

    def screenshot(self, path, scheme):
        self.devtools("Emulation.setEmulatedMedia",
                      features=[{"name": "prefers-color-scheme", "value": scheme}])
        self.run("return new Promise((done) => requestAnimationFrame(() => setTimeout(done)))")
        picture = self.devtools("Page.captureScreenshot")["data"]
        pathlib.Path(path).write_bytes(base64.b64decode(picture))

    def check_layout(self, name):
        """The present view must fit the width of a phone and of a laptop."""
        folder = os.environ.get("HOMEPORT_CONSOLE_SCREENSHOTS")
        for device, size, scheme in (("phone", PHONE, "dark"), ("laptop", LAPTOP, "light")):
            self.resize(*size)
            c.wait_for(f"{name} fits a {device}", lambda: self.run(
                "const page = document.documentElement;"
                "return page.scrollWidth <= page.clientWidth"), 10)
            if folder:
                self.screenshot(f"{folder}/{name}-{device}.png", scheme)
