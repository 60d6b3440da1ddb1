"""Tokens of a real OpenID provider: logins, both algorithms, key rotation, and its outage.

The provider is `oidc-provider`. `npm ci` installs it into the test's own directory.
"""

import contextlib
import hashlib
import http.cookiejar
import json
import os
import pathlib
import re
import shutil
import subprocess
import urllib.parse
import urllib.request

import harness as c
import issuer

ALGORITHMS = ("ES256", "RS256")
REGIONS = ("sh", "hk")


class StopAtApplication(urllib.request.HTTPErrorProcessor):
    """Returns the redirect to the application as a response, instead of following it."""

    def http_response(self, request, response):
        if "/done?" in response.headers.get("Location", ""):
            return response
        return super().http_response(request, response)


class Provider:
    def __init__(self, folder):
        self.folder = shutil.copytree(pathlib.Path(__file__).with_name("oidc"), folder)
        self.process = None
        self.port = 0
        done = subprocess.run(["npm", "ci", "--ignore-scripts", "--prefer-offline", "--no-audit",
                               "--no-fund"], cwd=folder, capture_output=True, text=True)
        if done.returncode != 0:
            c.skip(f"npm cannot install oidc-provider: {done.stderr[-1000:]}")

    def start(self, *keys):
        """Starts it anew at the same address. It publishes `keys`, and signs with the first."""
        self.stop()
        log = self.folder / "provider.log"
        with open(log, "w") as output:
            self.process = subprocess.Popen(["node", "provider.js", str(self.port), *keys],
                                            cwd=self.folder, stdout=output, stderr=output)

        def started():
            c.check(self.process.poll() is None, f"the provider has ended: {log.read_text()}")
            return re.search(r"issuer (http://127\.0\.0\.1:(\d+))\n", log.read_text())

        url, self.port = c.wait_for("the provider listens", started).groups()
        self.metadata = json.load(self.browser()(f"{url}/.well-known/openid-configuration"))

    def stop(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    @staticmethod
    def browser():
        """Returns a function that gets a URL or posts a form, with cookies of its own."""
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), StopAtApplication,
            urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar()))
        return lambda url, **form: opener.open(
            url, urllib.parse.urlencode(form).encode() or None, timeout=60)

    def log_in(self, name, algorithm, audience="homeport"):
        """Goes through the authorization code flow with PKCE, and returns the token response."""
        visit, verifier = self.browser(), issuer.encode(os.urandom(32))
        client = {"client_id": "app", "redirect_uri": self.metadata["issuer"] + "/done",
                  "resource": f"urn:{audience}:{algorithm}"}
        page = visit(self.metadata["authorization_endpoint"] + "?" + urllib.parse.urlencode({
            **client, "response_type": "code", "scope": "openid chat homeport:service",
            "code_challenge": issuer.encode(hashlib.sha256(verifier.encode()).digest()),
            "code_challenge_method": "S256"}))
        page = visit(page.url, prompt="login", login=name, password="any")
        page = visit(page.url, prompt="consent")
        query = urllib.parse.parse_qs(urllib.parse.urlsplit(page.headers["Location"]).query)
        return json.load(visit(self.metadata["token_endpoint"], **client, code=query["code"][0],
                               grant_type="authorization_code", code_verifier=verifier))

    def tokens(self, name):
        """Returns an access token for each algorithm."""
        tokens = [self.log_in(name, algorithm)["access_token"] for algorithm in ALGORITHMS]
        c.check(tuple(issuer.decode(one)[0]["alg"] for one in tokens) == ALGORITHMS, tokens)
        return tokens

    def service_token(self):
        return json.load(self.browser()(
            self.metadata["token_endpoint"], grant_type="client_credentials", client_id="backend",
            client_secret="secret of the backend", scope="homeport:service",
            resource="urn:homeport:RS256"))["access_token"]


class Story:
    def __init__(self, cluster, provider):
        self.cluster = cluster
        self.provider = provider
        self.uins = {}

    def statuses(self, tokens, user="alice"):
        """Returns the set of statuses of a sync with each token at each node."""
        return {self.cluster.api(url, token).post("/v1/sync", {"user": self.uins[user]})[0]
                for url in self.cluster.urls() for token in tokens}

    def expect(self, status, tokens, what, user="alice"):
        found = self.statuses(tokens, user)
        c.check(found == {status}, f"{what}: {found} instead of {status}")

    def await_status(self, status, tokens, what):
        c.wait_for(what, lambda: self.statuses(tokens) == {status})

    def await_stale(self, value):
        for region in REGIONS:
            address = self.cluster.region(region)["http"]
            c.wait_for(f"homeport_token_keys_stale of {region} is {value}",
                       lambda: self.cluster.metrics(address)["homeport_token_keys_stale"] == value)

    def first_start_without_provider(self):
        """Without any keys a token cannot be judged, so its holder is told to try again."""
        self.provider.start("first")
        auth = (f'[auth]\nissuer = "{self.provider.metadata["issuer"]}"\naudience = "homeport"\n'
                f'jwks_url = "{self.provider.metadata["jwks_uri"]}"\nsubject = "name"\n')
        self.cluster.edit(lambda text: re.sub(r"(?m)^\[auth\]\n(\w.*\n)+", auth, text))
        tokens = self.provider.tokens("alice")
        self.provider.stop()
        self.cluster.up()
        self.uins["alice"] = self.cluster.create("alice", "sh")
        self.expect(503, tokens, "no keys yet")
        self.await_stale(1)
        self.provider.start("first")
        self.await_status(200, tokens, "the keys arrive")
        self.await_stale(0)

    def logins(self):
        cluster, provider = self.cluster, self.provider
        account = {"kind": "user", "name": "bob", "home": "hk"}
        alice = provider.tokens("alice")
        c.check(cluster.api("sh", alice[0]).post("/v1/accounts", account)[0] == 403,
                "a user does not get the service scope")
        self.uins["bob"] = cluster.api("sh", provider.service_token()).must(
            "POST", "/v1/accounts", account)["account"]["uin"]
        cluster.run("verify")
        bob = provider.tokens("bob")
        self.expect(200, bob, "bob's own tokens", "bob")
        self.expect(403, alice, "the tokens of another user", "bob")
        for number, (sender, receiver) in enumerate(zip(alice, bob), 1):
            cluster.api("hk", sender).must("POST", "/v1/send", {
                "from": self.uins["alice"], "to": self.uins["bob"], "text": "hello",
                "client_message_id": str(number)})
            with contextlib.closing(cluster.websocket("hk", receiver)) as stream:
                c.wait_for("bob has the message", lambda: number == len(
                    stream.ask("sync", {"user": self.uins["bob"]})["sync"]["messages"]))

        self.expect(401, [provider.log_in("alice", "RS256")["id_token"]], "an ID token")
        self.expect(401, [provider.log_in("alice", "ES256", "shop")["access_token"]],
                    "a token for another application")
        self.expect(401, [cluster.token("alice")], "a key that is not the provider's")

    def rotation(self):
        first = self.provider.tokens("alice")
        self.provider.start("second", "first")
        second = self.provider.tokens("alice")
        self.await_status(200, second, "a new key is fetched")
        self.expect(200, first, "the old key is still published")
        self.provider.start("third", "second")
        self.await_status(200, self.provider.tokens("alice"), "another new key is fetched")
        self.expect(200, second, "the old key is still published")
        self.expect(401, first, "a withdrawn key")
        self.withdrawn = first

    def restart_without_provider(self):
        unseen, unseen_at_restart = self.provider.tokens("alice"), self.provider.tokens("alice")
        self.provider.stop()
        self.expect(200, unseen, "the provider is down")
        self.cluster.down()
        self.cluster.up()
        self.await_stale(1)
        self.expect(200, unseen_at_restart, "the keys were kept on disk")
        self.expect(401, self.withdrawn, "a withdrawn key, after a restart")


def main():
    for program in ("node", "npm"):
        if shutil.which(program) is None:
            c.skip(f"no {program} here: apt-get install nodejs npm")
    with c.Cluster(",".join(REGIONS), up=False) as cluster:
        provider = Provider(pathlib.Path(cluster.root, "provider"))
        story = Story(cluster, provider)
        try:
            for part in (story.first_start_without_provider, story.logins, story.rotation,
                         story.restart_without_provider):
                part()
                print(f"ok: {part.__name__}", flush=True)
        finally:
            provider.stop()


if __name__ == "__main__":
    main()
