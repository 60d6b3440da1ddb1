"""Connects to the ports of a test's cluster with chosen certificates, and reads their refusals."""

import contextlib
import dataclasses
import http.client
import re
import socket
import ssl

import harness as c
from harness import zmtp


@dataclasses.dataclass(frozen=True)
class Port:
    process: str  # The process's name, which is also that of its certificate.
    kind: str  # "gateway", "replica" or "coordinator" for ZMTP; "api" or "monitoring" for HTTP.
    address: str
    monitoring: str  # The address of the process's /metrics.

    @property
    def is_http(self):
        return self.kind in ("api", "monitoring")


def ports_of_process(name, http, **addresses):
    return [Port(name, kind, address.removeprefix("tcp://"), http)
            for kind, address in {**addresses, "monitoring": http}.items()]


def connect(port, context=None):
    """Returns a socket, after the TLS handshake if there is a context."""
    sock = zmtp.connect(port.address)
    sock.settimeout(60)
    return context.wrap_socket(sock, server_hostname="127.0.0.1") if context else sock


def is_served(port, context=None):
    """Returns False if the server ends the connection before it speaks the port's protocol."""
    try:
        with connect(port, context) as sock:
            if not port.is_http:
                zmtp.greet(sock)
                return True
            sock.sendall(b"GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n")
            return zmtp.read_exactly(sock, 5) == b"HTTP/"
    except (ConnectionRefusedError, ssl.SSLCertVerificationError):
        raise  # Neither is a refusal by the server.
    except (ConnectionError, ssl.SSLError):
        return False


def has_ended(sock):
    """Returns whether the server has closed the connection. Discards input, and never waits."""
    timeout = sock.gettimeout()
    sock.setblocking(False)
    try:
        while sock.recv(65536):
            pass
        return True
    except (BlockingIOError, ssl.SSLWantReadError):
        return False
    except OSError:
        return True
    finally:
        sock.settimeout(timeout)


def is_listening(address):
    host, port = address.rsplit(":", 1)
    with socket.socket() as probe:
        return probe.connect_ex((host, int(port))) == 0


class Probes:
    """Looks at a cluster as its certificates and cluster.toml say."""

    def __init__(self, cluster):
        self.config, self.certs, self.ca = cluster.config, cluster.certs, cluster.certs / "ca.crt"

    def ports(self):
        """Returns every port in cluster.toml."""
        def of_store(name, store):
            if store.get("kind") != "embedded":
                return []
            return ports_of_process(name, store["http"], coordinator=store["endpoints"][0])

        config = self.config()
        ports = of_store("coordinator", config["coordination"])
        for region in config["region"]:
            name = region["name"]
            ports += of_store(f"{name}-coordinator", region.get("store", {}))
            for node in region.get("node", [region]):
                number = f"-{node['node']}" if "node" in node else ""
                ports += ports_of_process(f"{name}-node{number}", node["http"],
                                          gateway=node["gateway"], api=node["api"])
            for number, replica in enumerate(region["replica"], 1):
                ports += ports_of_process(f"{name}-replica-{number}", replica["http"],
                                          replica=replica["endpoint"])
        named = set(re.findall(r"127\.0\.0\.1:\d+", str(config["region"])))
        c.check(named <= {port.address for port in ports}, f"no port of {named} is left out")
        return ports

    def port(self, process, kind):
        return next(port for port in self.ports() if (port.process, port.kind) == (process, kind))

    def context(self, holder=None):
        """Returns a client's context. `holder` is a name in certs/, or a path without a suffix."""
        context = ssl.create_default_context(cafile=self.ca)
        if holder is not None:
            stem = self.certs / holder
            context.load_cert_chain(f"{stem}.crt", f"{stem}.key")
        return context

    def get(self, address, path, holder=None):
        """Returns the status and the text of an HTTPS request."""
        connection = http.client.HTTPSConnection(address, timeout=60, context=self.context(holder))
        with contextlib.closing(connection):
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, response.read().decode()

    def metric(self, port, series):
        """Returns the value of one series, such as 'name{label="value"}', in the port's process."""
        _, text = self.get(port.monitoring, "/metrics")
        found = re.search(rf"(?m)^{re.escape(series)} (\S+)$", text)
        c.check(found, f"{port.process} has the metric {series}")
        return float(found[1])

    def refusals(self, port, reason):
        return self.metric(port, f'homeport_refusals_total{{reason="{reason}"}}')

    @contextlib.contextmanager
    def counted(self, port, reason, count=1):
        """Checks that the block adds at least `count` refusals in the port's process."""
        before = self.refusals(port, reason)
        yield
        c.wait_for(f"{port} counts {count} refusals as {reason}",
                   lambda: self.refusals(port, reason) >= before + count)

    def check_refused(self, port, context, reason):
        with self.counted(port, reason):
            c.check(not is_served(port, context), f"{port} refuses a client for {reason}")

    def presents_file(self, port, name=None):
        """Returns whether the port shows the certificate that is now in its file."""
        text = (self.certs / f"{name or port.process}.crt").read_text()
        first = re.search(r"(?s)-----BEGIN.*?-----END CERTIFICATE-----", text)[0]
        return self.presented(port) == ssl.PEM_cert_to_DER_cert(first)

    def presented(self, port):
        with connect(port, self.context("admin")) as sock:
            return sock.getpeercert(binary_form=True)
