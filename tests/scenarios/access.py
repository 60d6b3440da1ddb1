"""How the runner reaches a cluster's HTTP ports: in clear text, or with TLS and tokens."""

import http.client
import ssl

from harness import api


class Access:
    """Opens connections. Without `ca_file`, they are in clear text."""

    def __init__(self, ca_file: str | None = None, service_token: str = "") -> None:
        self.tls = ssl.create_default_context(cafile=ca_file) if ca_file else None
        self.service_token = service_token

    def page(self, address: str, path: str) -> str | None:
        """Returns a page of a monitoring port, or None unless it arrives whole with status 200."""
        connection = self.gateway(address, timeout=2).connection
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
        return api.Api(address, timeout, forward, self.tls, token or self.service_token or None)

    def create(self, address: str, kind: str, name: str) -> str:
        """Creates an account at the gateway of its home, and returns its uin."""
        return api.create(self.gateway(address), kind, name)
