"""Headless Chromium, driven over WebDriver."""

import json
import os
import shutil
import socket
import subprocess
import tempfile
import urllib.request

import harness as c

FLAGS = ["--headless", "--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run",
         "--disable-background-networking", "--disable-component-update", "--disable-sync",
         "--disable-dev-shm-usage",
         # The driver and the browser meet by a pipe: a bare machine may not even know `localhost`.
         "--remote-debugging-pipe"]


def require_chromium():
    if not shutil.which("chromium") or not shutil.which("chromedriver"):
        c.skip("no chromium and chromedriver here (Debian: chromium, chromium-driver)")


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as free:
        return free.getsockname()[1]


class Browser:
    """`with Browser() as browser:` starts one. It records the logs that `logs` names."""

    def __init__(self, logs=()):
        self.port = free_port()
        self.profile = tempfile.mkdtemp(prefix="homeport-browser-",
                                        dir=os.environ.get("HOMEPORT_TMP"))
        self.output = open(os.path.join(self.profile, "driver.log"), "wb")
        self.driver = subprocess.Popen(["chromedriver", f"--port={self.port}"],
                                       stdout=self.output, stderr=self.output)
        self.session = None
        try:
            c.wait_for("the driver listens", self.is_ready)
            options = {"binary": shutil.which("chromium"),
                       "args": FLAGS + [f"--user-data-dir={self.profile}/data"]}
            wanted = {"goog:chromeOptions": options, "acceptInsecureCerts": True,
                      "goog:loggingPrefs": dict.fromkeys(logs, "ALL")}
            self.session = self.call("POST", "/session",
                                     {"capabilities": {"alwaysMatch": wanted}})["sessionId"]
        except BaseException:
            self.close()
            raise

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def is_ready(self):
        try:
            return self.call("GET", "/status")["ready"]
        except OSError:
            return False

    def call(self, method, path, body=None):
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}{path}", data,
                                         {"Content-Type": "application/json"}, method=method)
        try:
            with urllib.request.urlopen(request, timeout=120) as response:
                return json.loads(response.read())["value"]
        except urllib.error.HTTPError as failed:
            raise AssertionError(f"{method} {path}: {failed.read()[:2000]}") from failed

    def command(self, path, **body):
        return self.call("POST", f"/session/{self.session}/{path}", body)

    def open(self, url):
        self.command("url", url=url)

    def run(self, script, *arguments):
        return self.command("execute/sync", script=script, args=arguments)

    def devtools(self, method, **parameters):
        return self.command("goog/cdp/execute", cmd=method, params=parameters)

    def log(self, name):
        """Returns the entries of a log since the last call."""
        return self.command("se/log", type=name)

    def close(self):
        try:
            if self.session:
                self.call("DELETE", f"/session/{self.session}")
        finally:
            self.driver.terminate()
            self.driver.wait(timeout=30)
            self.output.close()
            shutil.rmtree(self.profile, ignore_errors=True)
