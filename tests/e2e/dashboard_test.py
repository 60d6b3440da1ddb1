"""Every query of the Grafana dashboard has data in a Prometheus that scrapes a planned cluster.

Prometheus runs with the configuration that docs/operate/monitoring.md shows. Grafana itself
does not run.
"""

import contextlib
import json
import math
import pathlib
import re
import shutil
import socket
import subprocess
import urllib.error
import urllib.parse
import urllib.request

import harness as c
from harness.hosts import planned

try:
    import yaml
except ImportError:
    c.skip("no PyYAML here: apt-get install python3-yaml")

PROJECT = pathlib.Path(__file__).resolve().parents[2]
DASHBOARD = json.loads((PROJECT / "docker/grafana/homeport.json").read_text())
PANELS = {panel["title"]: panel for panel in DASHBOARD["panels"] if panel["type"] != "row"}
# It has data only while something is wrong.
PROBLEMS = "Problems by cause"
# The test's traffic must raise these above zero.
RATES = ("Messages and other writes", "Refused requests", "Security refusals")


def scrape_configuration(cluster, hosts):
    """Returns the manual's configuration, with this cluster's hosts and files."""
    manual = (PROJECT / "docs/operate/monitoring.md").read_text()
    text = re.search(r"(?s)```yaml\n(.*?)```", manual)[1]
    for old, new in (("10.0.", f"{hosts.network}."),
                     ("/etc/prometheus/homeport-ca.crt", f"{cluster.data}/certs/ca.crt"),
                     ("/usr/share/homeport/prometheus", f"{PROJECT}/docker/prometheus")):
        c.check(old in text, f"the configuration in docs/operate/monitoring.md has {old}")
        text = text.replace(old, new)
    config = yaml.safe_load(text)
    config["global"]["scrape_interval"] = "2s"
    for job in config["scrape_configs"]:
        job["static_configs"] = [group for group in job["static_configs"]
                                 if group["labels"]["region"] in hosts.names]
    return yaml.safe_dump(config)


class Prometheus:
    def __init__(self, cluster, hosts):
        config = pathlib.Path(cluster.root, "prometheus.yml")
        config.write_text(scrape_configuration(cluster, hosts))
        with socket.create_server((hosts.host("sh", "a"), 0)) as unused:
            self.address = "%s:%d" % unused.getsockname()
        with open(f"{cluster.root}/prometheus.log", "wb") as log:
            self.process = subprocess.Popen(
                ["prometheus", f"--config.file={config}", f"--web.listen-address={self.address}",
                 f"--storage.tsdb.path={cluster.root}/prometheus"], stdout=log, stderr=log)

    def close(self):
        self.process.kill()
        self.process.wait()

    def get(self, path, parameters=()):
        url = f"http://{self.address}/{path}?{urllib.parse.urlencode(parameters)}"
        with urllib.request.urlopen(url, timeout=60) as page:
            return page.read()

    def is_ready(self):
        c.check(self.process.poll() is None, "Prometheus runs; see prometheus.log")
        with contextlib.suppress(OSError):
            return self.get("-/ready")

    def regions(self):
        """Returns the values that Grafana offers for the variable $region."""
        variable, = (one for one in DASHBOARD["templating"]["list"] if one["name"] == "region")
        metric, label = re.fullmatch(r"label_values\((.+), (\w+)\)", variable["query"]).groups()
        return json.loads(self.get(f"api/v1/label/{label}/values", {"match[]": metric}))["data"]

    def values(self, target, regions="(hk|sh)"):
        """Returns the numbers that a panel's query shows, by their text in the legend."""
        query = target["expr"].replace("$region", regions).replace("$__rate_interval", "1m")
        try:
            found = json.loads(self.get("api/v1/query", {"query": query}))["data"]["result"]
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{query}: {error.read()}") from error
        shown = {re.sub(r"{{(\w+)}}", lambda name: one["metric"][name[1]], target["legendFormat"]):
                 float(one["value"][1]) for one in found}
        c.check(len(shown) == len(found), f"the legend of {query} tells its series apart")
        return {legend: value for legend, value in shown.items() if math.isfinite(value)}

    def shows(self, title, regions="(hk|sh)"):
        return self.values(PANELS[title]["targets"][0], regions)

    def await_values(self, title, expected):
        try:
            c.wait_for(title, lambda: self.shows(title) == expected, 120)
        except AssertionError as error:
            raise AssertionError(f"{title} shows {self.shows(title)}, not {expected}") from error


def check_structure():
    ids = [panel["id"] for panel in DASHBOARD["panels"]]
    c.check(len(ids) == len(set(ids)), "every panel has its own id")
    for title, panel in PANELS.items():
        c.check(panel["datasource"]["uid"] == "${datasource}", f"{title} uses the chosen source")
        c.check(panel["description"] and panel["targets"], f"{title} has a description and a query")
        for target in panel["targets"]:
            c.check('region=~"$region"' in target["expr"], f"{title} shows the chosen regions")


def check_under_traffic(cluster, prometheus):
    uins = {name: str(cluster.create(name, home))
            for name, home in (("alice", "sh"), ("bob", "hk"), ("carol", "hk"))}
    token = cluster.token("alice")
    without_data = [(title, target) for title, panel in PANELS.items() if title != PROBLEMS
                    for target in panel["targets"]]

    def has_data(title, target):
        values = prometheus.values(target)
        return any(values.values()) if title in RATES else bool(values)

    def has_data_after_more_traffic():
        cluster.run("send", "--from", "alice", "--to", "bob", "ping")
        cluster.run("send", "--from", "bob", "--to", "alice", "pong")
        alice = cluster.api("hk", token)
        c.check(alice.post("/v1/sync", {"user": uins["bob"]})[0] != 200, "the request is refused")
        without_data[:] = [one for one in without_data if not has_data(*one)]
        return not without_data
    try:
        c.wait_for("every query has data", has_data_after_more_traffic, 120)
    except AssertionError as error:
        raise AssertionError(f"these have no data: {without_data}") from error

    c.check(prometheus.regions() == ["hk", "sh"], prometheus.regions())
    prometheus.await_values("Registered users", {"sh": 1, "hk": 2})
    prometheus.await_values("Nodes that serve", {"sh": 3, "hk": 3})
    prometheus.await_values("Processes down", {"sh": 0, "hk": 0})
    prometheus.await_values(PROBLEMS, {})
    c.check(set(prometheus.shows("Lag in seconds")) == {"sh to hk", "hk to sh"}, "both directions")
    c.check(set(prometheus.shows("Lag in seconds", "hk")) == {"sh to hk"}, "only the chosen region")

    with cluster.start("sync", "carol", "--follow"):
        prometheus.await_values("Online devices", {"sh": 0, "hk": 1})


def check_outage(hosts, prometheus):
    hosts.power_off(*hosts.of("hk")[:2])
    c.wait_for("the problem is named", lambda: any(
        legend.startswith("hk: ") for legend in prometheus.shows(PROBLEMS)), 120)
    c.wait_for("it is counted", lambda: prometheus.shows("Problems")["hk"] > 0)
    # A region that exports nothing any more must turn red, not disappear.
    hosts.power_off(hosts.host("hk", "c"))
    prometheus.await_values("Processes down", {"sh": 0, "hk": 6})
    prometheus.await_values("Nodes that serve", {"sh": 3, "hk": 0})


def main():
    check_structure()
    if shutil.which("prometheus") is None:
        c.skip("no Prometheus here: apt-get install prometheus")
    with planned("sh,hk", 'store = "embedded"') as (cluster, hosts), \
            contextlib.closing(Prometheus(cluster, hosts)) as prometheus:
        c.wait_for("Prometheus is ready", prometheus.is_ready)
        check_under_traffic(cluster, prometheus)
        check_outage(hosts, prometheus)
    print("ok", flush=True)


main()
