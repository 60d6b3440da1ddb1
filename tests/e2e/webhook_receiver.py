"""A webhook target on loopback, which verifies requests as Standard Webhooks specifies."""

import base64
import collections
import hmac
import http.server
import json
import os
import threading
import time

import harness as c

Request = collections.namedtuple("Request", "at headers body")


def new_secret(size=32):
    return "whsec_" + base64.b64encode(os.urandom(size)).decode()


def is_signed(request, secret):
    headers = request.headers
    content = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + request.body
    mac = hmac.digest(base64.b64decode(secret.removeprefix("whsec_")), content, "sha256")
    return "v1," + base64.b64encode(mac).decode() in headers["webhook-signature"].split(" ")


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        receiver, size = self.server, int(self.headers["content-length"])
        body = self.rfile.read(size)
        if len(body) < size:
            return  # The sender was killed.
        status, headers = receiver.script.pop(0) if receiver.script else (receiver.status, {})
        receiver.requests.append(Request(time.monotonic(), self.headers, body))
        if status is None:
            self.rfile.read()
            return
        self.send_response(status)
        for name, value in {**headers, "content-length": "0"}.items():
            self.send_header(name, value)
        self.end_headers()

    def log_message(self, *_):
        pass


class Receiver(http.server.ThreadingHTTPServer):
    """Responds with each (status, headers) of `script`, and then with `status`.

    The status None never responds. Until `listen` is called, the port refuses connections.
    `keys` are further keys of the target's table in the webhook file.
    """

    def __init__(self, name, script=(), status=204, **keys):
        super().__init__(("127.0.0.1", 0), Handler, bind_and_activate=False)
        self.socket.bind(self.server_address)
        self.script, self.status, self.requests = list(script), status, []
        self.keys = {"name": name, "url": f"http://127.0.0.1:{self.socket.getsockname()[1]}/hook",
                     "secret": new_secret(), **keys}

    def listen(self, tls=None):
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
            self.keys["url"] = self.keys["url"].replace("http:", "https:")
        self.server_activate()
        threading.Thread(target=self.serve_forever, daemon=True).start()
        return self

    def table(self, **changes):
        return "[[webhook]]\n" + "".join(f"{key} = {json.dumps(value)}\n"
                                         for key, value in (self.keys | changes).items())

    def events(self):
        """Verifies every request so far, and returns their events."""
        events = []
        for request in list(self.requests):
            events.append(json.loads(request.body))
            headers = request.headers
            c.check(is_signed(request, self.keys["secret"]), f"a wrong signature: {request}")
            c.check(headers["webhook-id"] == events[-1]["id"]
                    and headers["content-type"] == "application/json"
                    and abs(int(headers["webhook-timestamp"]) - time.time()) < 600, headers)
        return events
