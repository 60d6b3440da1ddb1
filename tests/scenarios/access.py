"""How the runner reaches a cluster's HTTP ports: in clear text, or with TLS and tokens."""

import http.client
import ssl

from harness import api


class Access:
    """Opens connections. Without `ca_file`, they are in clear text."""

    def __init__(self, ca_file: str | None = None, service_token: str = "") -> None:
        self.tls = ssl.create_default_context(cafile=ca_file) if ca_file else None
        self.service_token = service_token

    def connect(self, address: str, timeout: float) -> http.client.HTTPConnection:
        if self.tls is None:
            return http.client.HTTPConnection(address, timeout=timeout)
        return http.client.HTTPSConnection(address, timeout=timeout, context=self.tls)

    def page(self, address: str, path: str) -> str | None:
        """Returns a page of a monitoring port, or None unless it arrives whole with status 200."""
        connection = self.connect(address, timeout=2)
        try:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.read().decode() if response.status == 200 else None
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()

    def gateway(self, address: str, token: str = "", timeout: float = 60,
                forward: bool = True) -> api.Api:
        """Returns a client of the API that sends `token`, or else the service's token."""
        address = address.rpartition("://")[2]
        client = api.Api(address, forward=forward)
        client.connection = self.connect(address, timeout)
        if token := token or self.service_token:
            client.always["Authorization"] = f"Bearer {token}"
        return client

    def create(self, address: str, kind: str, name: str) -> str:
        """Creates an account at the gateway of its home, and returns its uin."""
        home = self.gateway(address)
        uin = home.must("POST", "/v1/uins")["uin"]
        account = {"kind": kind, "name": name, "uin": uin}
        status, claimed = home.post("/v1/names", account)
        if status == 421:
            claimed = self.gateway(claimed["home"]["api"]).must("POST", "/v1/names", account)
        if claimed.get("uin") != uin:
            raise AssertionError(f"the name {name} was not claimed: {claimed}")
        if home.must("POST", "/v1/accounts", account) != {"changed": True}:
            raise AssertionError(f"{name} was not created")
        return uin
