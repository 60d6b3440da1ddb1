"""An application's side of authentication: keys that sign any JWT, and a JWKS URL on loopback.

The `openssl` program makes the keys and the signatures.
"""

import base64
import hmac
import http.server
import json
import pathlib
import subprocess
import threading

COORDINATE_BYTES = 32  # Of a point on P-256, and of each half of an ES256 signature.


def openssl(*args, stdin=b""):
    return subprocess.run(["openssl", *map(str, args)], input=stdin, capture_output=True,
                          check=True).stdout


def encode(data):
    """Returns bytes, or a value as JSON, in base64url."""
    data = data if isinstance(data, bytes) else json.dumps(data).encode()
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def decode(token):
    """Returns the header and the claims of a token."""
    return [json.loads(base64.urlsafe_b64decode(part + "==")) for part in token.split(".")[:2]]


def assemble(header, claims, sign):
    text = f"{encode(header)}.{encode(claims)}"
    return f"{text}.{encode(sign(text.encode()))}"


def hs256(secret, claims, **header):
    return assemble({"alg": "HS256", **header}, claims,
                    lambda text: hmac.digest(secret, text, "sha256"))


class Key:
    """A private key in a PEM file, which is created if it does not exist."""

    def __init__(self, path, algorithm="ES256"):
        self.path = pathlib.Path(path)
        self.algorithm = algorithm
        if not self.path.exists():
            kind, option = {"ES256": ("EC", "ec_paramgen_curve:P-256"),
                            "RS256": ("RSA", "rsa_keygen_bits:2048")}[algorithm]
            openssl("genpkey", "-algorithm", kind, "-pkeyopt", option, "-out", self.path)

    def public(self, form="PEM"):
        return openssl("pkey", "-in", self.path, "-pubout", "-outform", form)

    def jwk(self, **more):
        """Returns the public key, which must be one for ES256."""
        point = self.public("DER")[-2 * COORDINATE_BYTES:]
        return {"kty": "EC", "crv": "P-256", "x": encode(point[:COORDINATE_BYTES]),
                "y": encode(point[COORDINATE_BYTES:]), **more}

    def sign(self, claims, **header):
        return assemble({"alg": self.algorithm, **header}, claims, self.signature)

    def signature(self, text):
        signature = openssl("dgst", "-sha256", "-sign", self.path, stdin=text)
        if self.algorithm != "ES256":
            return signature
        # OpenSSL writes a DER sequence of two integers, and JWS wants them side by side.
        first_end = 4 + signature[3]
        halves = signature[4:first_end], signature[first_end + 2:]
        return b"".join(half.lstrip(b"\0").rjust(COORDINATE_BYTES, b"\0") for half in halves)


class KeyServer(http.server.ThreadingHTTPServer):
    """Inside a `with` block, it serves `jwks` at `url` and counts the connections to it."""

    def __init__(self, jwks=None):
        super().__init__(("127.0.0.1", 0), JwksHandler)
        self.jwks = jwks
        self.connections = 0
        self.url = f"http://127.0.0.1:{self.server_port}/jwks"

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.stop()

    def stop(self):
        self.shutdown()
        self.server_close()

    def verify_request(self, *_):
        self.connections += 1
        return True


class JwksHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = json.dumps(self.server.jwks).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass
