"""Renders the Helm chart, installs it on a real API server, and runs its pods under traffic.

    chart_test.py [unittest arguments]

The programs come from $HOMEPORT_BIN or build/bin. Helm and Kubernetes are installed from
conda-forge into $HOMEPORT_KUBERNETES or build/kubernetes. The API server needs namespaces, and the
pods need root and a kernel that lets a kubelet run; a part that cannot run is skipped with the
reason. The tests of a class build on each other and run in the order of their names.
"""

import contextlib
import functools
import http.client
import json
import os
import re
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import tomllib
import unittest
from pathlib import Path

import harness
import kube_cluster as k
from kube_cluster import attempt, get, run, wait_until

ROOT = Path(__file__).resolve().parents[2]
CHART = ROOT / "packaging/helm/homeport"
HOOK = ROOT / "packaging/helm/hook.sh"
PROGRAMS = Path(os.environ.get("HOMEPORT_BIN", ROOT / "build/bin")).resolve()
TOOLS = Path(os.environ.get("HOMEPORT_KUBERNETES", ROOT / "build/kubernetes")).resolve()
DEBIAN_PACKAGES = ("etcd-server", "etcd-client", "containerd", "runc", "iproute2", "iptables",
                   "containernetworking-plugins", "openssl")
CONDA_PACKAGES = {"helm": "kubernetes-helm", "kubectl": "kubernetes-client=1.34",
                  "kube-apiserver": "kubernetes-server=1.34", "kubelet": "kubernetes-node=1.34",
                  "coredns": "coredns"}
# These two are set for the process that runs the tests.
WORK = "HOMEPORT_CHART_TEST_WORK"
WHY_NO_NAMESPACES = "HOMEPORT_CHART_TEST_WHY_NO_NAMESPACES"

ZONES = "--set=zones.a=east,zones.b=west,zones.c=north"
CLIENT_SERVICE = "sh.chat.svc.cluster.local"
API_PORT = 7103


@functools.cache
def cluster():
    if why := os.environ.get(WHY_NO_NAMESPACES):
        raise unittest.SkipTest(f"no namespaces can be created here: {why}")
    started = k.KubeCluster(Path(os.environ[WORK]))
    started.start_control_plane()
    return started


def create_namespace(name):
    """Its pods must meet the strictest Pod Security Standard."""
    k.create("Namespace", name, labels={"pod-security.kubernetes.io/enforce": "restricted"})


def topology_in(notes):
    return re.search(r"topology.toml:\n\n(.*?)(\n\n|\Z)", notes, re.DOTALL)[1] + "\n"


class Test1Rendering(unittest.TestCase):
    def test_passes_lint(self):
        run("helm", "lint", "--strict", CHART, ZONES)

    def test_has_the_version_of_the_programs(self):
        version = re.search(r'kVersion = "(.+?)"', (ROOT / "core/version.h").read_text())[1]
        self.assertIn(f"appVersion: {version}\n", run("helm", "show", "chart", CHART))

    def test_refuses_bad_values(self):
        for values, complaint in (("zones.c=null", "zones"),
                                  ("zones.c=east", "allowSharedZones"),
                                  ("zones.D=south", "'D'"),
                                  ("replaceZone=d", "not one of the zones"),
                                  ("basePort=80", "basePort"),
                                  ("persistence.size=large", "size"),
                                  ("replicas=5", "replicas")):
            with self.subTest(values):
                done = attempt("helm", "template", "sh", CHART, ZONES, "--set", values)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(complaint, done.stderr)

    def test_notes_print_a_topology_with_the_ports_of_the_pods(self):
        rendered = run("helm", "install", "one", CHART, "--dry-run=client", "--namespace=chat",
                       ZONES, "--set=region=hk,secure=false,basePort=8200,clusterDomain=hk.example")
        with tempfile.TemporaryDirectory(dir=os.environ[WORK]) as directory:
            Path(directory, "topology.toml").write_text(topology_in(rendered))
            run(PROGRAMS / "homeport", "cluster", "plan", f"{directory}/topology.toml",
                "--out", f"{directory}/plan")
            config = tomllib.loads(Path(directory, "plan/cluster.toml").read_text())
        region = config["region"][0]
        self.assertEqual(region["name"], "hk")
        self.assertEqual(config.get("tls", "off"), "off")
        self.assertEqual(region["api_url"], "http://one.chat.svc.hk.example:8203")
        self.assertNotIn("HTTPS", rendered)
        node = region["node"][1]
        self.assertEqual(node["http"], "one-b-0.one-pods.chat.svc.hk.example:8202")
        for name, address in (("gateway", node["gateway"]), ("metrics", node["http"]),
                              ("api", node["api"]),
                              ("replica-metrics", region["replica"][1]["http"])):
            self.assertIn(f"name: {name}, containerPort: {address.split(':')[-1]}}}", rendered)

    def test_hook_refuses_a_host_that_is_not_a_pod(self):
        done = attempt(HOOK, "restart", env={"HOMEPORT_HOST": "10.0.1.1"})
        self.assertEqual(done.returncode, 2)
        self.assertIn("not the full name of a pod", done.stderr)


class Test2Scheduling(unittest.TestCase):
    """The nodes of these tests have no kubelet, so the pods are placed but do not run."""

    @classmethod
    def setUpClass(cls):
        for zone in ("east", "west", "north"):
            cluster().add_node_without_kubelet(f"node-{zone}", zone)
            cluster().add_volume(zone)
        create_namespace("placed")
        # YAML reads the name of this release as a boolean unless it is quoted.
        run("helm", "install", "no", CHART, "--namespace=placed", ZONES,
            "--set=persistence.storageClass=local,podLabels.team=chat,podAnnotations.note=text")

    @classmethod
    def tearDownClass(cls):
        run("helm", "uninstall", "no", "--namespace=placed")
        run("kubectl", "delete", "pods", "--all", "--namespace=placed", "--force")
        run("kubectl", "delete", "nodes", "--all")

    def pods(self):
        pods = get("pods", "--namespace=placed") or {"items": []}
        return {pod["metadata"]["name"]: pod for pod in pods["items"]}

    def test_1_each_pod_is_placed_in_its_zone(self):
        def places():
            return {name: pod["spec"].get("nodeName") for name, pod in self.pods().items()}
        wait_until(lambda: len(set(places().values()) - {None}) == 3, "all pods are placed", 90)
        self.assertEqual(places(),
                         {"no-a-0": "node-east", "no-b-0": "node-west", "no-c-0": "node-north"})

    def test_2_a_new_image_replaces_no_pod(self):
        def uids():
            return {pod["metadata"]["uid"] for pod in self.pods().values()
                    if "deletionTimestamp" not in pod["metadata"]}
        before = uids()
        run("helm", "upgrade", "no", CHART, "--namespace=placed", "--reuse-values",
            "--set=image.tag=next")
        wait_until(lambda: all(one["status"]["observedGeneration"] == 2
                               for one in get("statefulsets", "--namespace=placed")["items"]),
                   "the controller has seen the change")
        self.assertEqual(uids(), before)


class Test3Pods(unittest.TestCase):
    """The pods run on one kubelet, with TLS, cluster DNS and Services."""

    @classmethod
    def setUpClass(cls):
        work = cluster().work
        if Path("/proc/self/uid_map").read_text().split()[2] == "1":
            raise unittest.SkipTest("no kubelet can run here: it needs root")
        image = k.write_image(PROGRAMS, work)
        try:
            cluster().start_node(image, "here")
        except AssertionError as error:
            events = attempt("kubectl", "get", "events", "--field-selector=type=Warning").stdout
            raise unittest.SkipTest(f"no kubelet can run here: {error}\n{events}") from error
        cls.addClassCleanup(cluster().save_state)
        cls.plan = work / "plan"
        cls.topology = work / "topology.toml"
        cls.topology.write_text("shards = 2\n[settings]\nsegment_bytes = 16777216\n")
        cls.users = 0

    def homeport(self, *arguments):
        return run(PROGRAMS / "homeport", "--data", self.plan, *arguments, timeout=1200)

    def follow(self, *arguments):
        """Runs a long command, and repeats it if it asks for that, as it may on a busy machine."""
        for _ in range(3):
            done = attempt(PROGRAMS / "homeport", "--data", self.plan, *arguments, timeout=1200)
            if done.returncode == 0 or "run the same command again" not in done.stderr:
                break
        self.assertEqual(done.returncode, 0, done.stderr)

    def install(self, region, namespace):
        create_namespace(namespace)
        for _ in "abc":
            cluster().add_volume("here")
        notes = run("helm", "install", region, CHART, "--namespace", namespace,
                    "--set=zones.a=here,zones.b=here,zones.c=here,allowSharedZones=true",
                    f"--set=image.repository={k.IMAGE_REPOSITORY},image.tag={k.IMAGE_TAG}",
                    "--set=image.pullPolicy=Never,persistence.storageClass=local",
                    "--set=resources.requests.cpu=50m,resources.requests.memory=128Mi")
        with self.topology.open("a") as file:
            file.write(topology_in(notes))

    def kubectl(self, *arguments):
        return run("kubectl", "--namespace=chat", *arguments)

    def pod(self, zone):
        return get("pod", f"sh-{zone}-0", "--namespace=chat")

    def uids(self):
        return {self.pod(zone)["metadata"]["uid"] for zone in "abc"}

    def is_ready(self, zone):
        pod = self.pod(zone)
        return pod and "deletionTimestamp" not in pod["metadata"] and any(
            one["type"] == "Ready" and one["status"] == "True"
            for one in pod["status"].get("conditions", []))

    def await_healthy(self):
        """Waits until the pods are ready, and the region could lose any zone."""
        wait_until(lambda: all(self.is_ready(zone) for zone in "abc"), "all pods are ready")
        for check in (("status", "--check"), *(("zone", "check", f"sh/{zone}") for zone in "abc")):
            command = (PROGRAMS / "homeport", "--data", self.plan, *check)
            try:
                wait_until(lambda: attempt(*command).returncode == 0, "the region is healthy")
            except AssertionError:
                run(*command)

    def create_user(self, home="sh"):
        type(self).users += 1
        return json.loads(self.homeport("user", "create", f"user{self.users}", "--home", home,
                                        "--output=json"))["uin"]

    @contextlib.contextmanager
    def traffic(self):
        """Afterwards the inbox must hold every acknowledged message once, and in order."""
        def send(*message):
            client = planned.api(f"{CLIENT_SERVICE}:{API_PORT}", timeout=5)
            with (contextlib.closing(client.connection),
                  contextlib.suppress(OSError, http.client.HTTPException)):
                return client.post("/v1/send", traffic.message(*message))[0] == 200

        with harness.Cluster(create=False, programs=PROGRAMS) as planned:
            planned.data, number = self.plan, next(harness.NUMBERS)
            traffic = harness.Traffic(planned, {f"sender{number}": "sh"},
                                      {f"receiver{number}": "sh"}, send=send)
            with traffic:
                yield traffic
                self.await_healthy()
                traffic.flows("at the end", 20)

    def test_1_the_region_serves_through_its_service(self):
        self.install("sh", "chat")
        self.homeport("cluster", "plan", self.topology)
        self.homeport("cert", "issue", "api", "--role=gateway", "--region=sh",
                      "--host", CLIENT_SERVICE, "--host=hk.chat-hk.svc.cluster.local")
        self.homeport("cluster", "apply", "--hook", f"'{HOOK}' deliver", "--wait=0")
        self.await_healthy()
        with self.traffic():
            pass

    def test_2_a_deleted_or_killed_pod_loses_nothing(self):
        def container():
            statuses = self.pod("b")["status"]["containerStatuses"]
            return next(one for one in statuses if one["name"] == "homeport")
        with self.traffic():
            self.kubectl("delete", "pod", "sh-a-0")
            self.await_healthy()
            cluster().kill_container(container())
            wait_until(lambda: container()["restartCount"] > 0, "the container is restarted")

    def test_3_the_budget_lets_only_one_pod_be_evicted(self):
        def evict(pod):
            return attempt("kubectl", "create", "--filename=-",
                           f"--raw=/api/v1/namespaces/chat/pods/{pod}/eviction",
                           stdin=json.dumps({"apiVersion": "policy/v1", "kind": "Eviction",
                                             "metadata": {"name": pod}}))
        with self.traffic():
            wait_until(lambda: evict("sh-c-0").returncode == 0, "the first pod is evicted", 30)
            self.assertIn("disruption budget", evict("sh-a-0").stderr)

    def test_4_renewed_certificates_reach_running_pods(self):
        def is_renewed(node, zone):
            host = f"sh-{zone}-0.sh-pods.chat.svc.cluster.local"
            context = ssl.create_default_context(cafile=self.plan / "certs/ca.crt")
            with socket.create_connection((host, 7102), 5) as plain, \
                    context.wrap_socket(plain, server_hostname=host) as secure:
                shown = ssl.DER_cert_to_PEM_cert(secure.getpeercert(True))
            return shown in (self.plan / f"certs/sh-node-{node}.crt").read_text()

        def starts():
            return [one["state"] for zone in "abc"
                    for one in self.pod(zone)["status"]["containerStatuses"]]
        before = starts()
        with self.traffic():
            self.homeport("cert", "renew")
            self.assertFalse(is_renewed(1, "a"))
            self.homeport("cluster", "apply", "--hook", f"'{HOOK}' deliver")
            wait_until(lambda: all(is_renewed(*one) for one in enumerate("abc", 1)),
                       "every node shows its new certificate")
        self.assertEqual(starts(), before)

    def test_5_an_upgrade_restarts_each_pod_once(self):
        run("helm", "upgrade", "sh", CHART, "--namespace=chat", "--reuse-values",
            "--set=podLabels.revision=second")
        with self.traffic():
            done = json.loads(self.homeport("upgrade", "apply", "--all", "--output=json",
                                            "--hook", f"'{HOOK}' restart"))
        self.assertEqual(len(done["restarted"]), 3, done)
        for zone in "abc":
            self.assertEqual(self.pod(zone)["metadata"]["labels"]["revision"], "second")

    def test_6_a_lost_volume_is_rebuilt_only_on_request(self):
        def is_refused():
            statuses = (self.pod("a") or {}).get("status", {}).get("initContainerStatuses")
            return "--replace" in json.dumps(statuses)

        def set_replace_zone(zone):
            run("helm", "upgrade", "sh", CHART, "--namespace=chat", "--reuse-values",
                f"--set=replaceZone={zone}")
        with self.traffic() as traffic:
            cluster().add_volume("here")
            self.kubectl("delete", "pvc", "data-sh-a-0", "--wait=false")
            self.kubectl("delete", "pod", "sh-a-0")
            wait_until(is_refused, "the pod refuses its empty volume")
            traffic.flows("without zone a", 20)
            set_replace_zone("a")
            self.await_healthy()
            set_replace_zone("")
            # From here on, every quorum needs the rebuilt zone.
            self.kubectl("delete", "pod", "sh-b-0")
            traffic.flows("without zone a", 20)

    def test_7_a_second_release_joins_as_a_region(self):
        with self.traffic():
            self.install("hk", "chat-hk")
            self.follow("region", "add", "hk", "--topology", self.topology, "--wait=300",
                        "--hook", f"'{HOOK}' deliver")
            self.homeport("cluster", "apply", "--hook", f"'{HOOK}' deliver")
        self.create_user("hk")
        self.homeport("verify")

    def test_8_a_failed_region_rejoins_in_its_pods(self):
        def scale(replicas):
            run("kubectl", "--namespace=chat-hk", "scale", "statefulsets", "--all",
                f"--replicas={replicas}")
        with self.traffic():
            scale(0)
            wait_until(lambda: not (get("pods", "--namespace=chat-hk") or {}).get("items"),
                       "the pods of hk are gone")
            self.homeport("region", "failover", "apply", "hk", "--to=sh", "--confirm=hk")
            scale(1)
            self.follow("region", "rejoin", "hk", "--wait=300", "--hook", f"'{HOOK}' deliver")
            run("kubectl", "--namespace=chat-hk", "wait", "pods", "--all", "--for=condition=Ready",
                "--timeout=240s")
        self.create_user("hk")
        self.homeport("verify")


def install_tools():
    run(ROOT / "scripts/install-deps.sh", *DEBIAN_PACKAGES)
    if all((TOOLS / "bin" / program).exists() for program in CONDA_PACKAGES):
        return
    if not shutil.which("micromamba"):
        sys.exit(f"chart_test.py: install micromamba, which fetches Kubernetes into {TOOLS}")
    run("micromamba", "install" if (TOOLS / "conda-meta").exists() else "create", "--yes",
        "--prefix", TOOLS, "--override-channels", "--channel=conda-forge",
        *CONDA_PACKAGES.values(), timeout=1800)


def run_in_namespaces():
    """Runs this file again. When that ends, so do all processes and mounts of its namespaces."""
    install_tools()
    work = tempfile.mkdtemp(prefix="homeport-chart-")
    # The environment is new, so that no proxy and no kubeconfig of the user applies.
    environment = {"PATH": f"{TOOLS}/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": work, WORK: work,
                   "HOMEPORT_BIN": str(PROGRAMS)}
    unshare = ["unshare", "--net", "--mount", "--pid", "--uts", "--ipc", "--kill-child",
               "--mount-proc", *([] if os.geteuid() == 0 else ["--map-root-user"])]
    if (trial := attempt(*unshare, "true")).returncode != 0:
        environment[WHY_NO_NAMESPACES] = trial.stderr.strip() or "unshare failed"
        unshare = []
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("told to end"))
    code = None
    try:
        # As pid 1, the shell collects the orphans that the container runtime leaves.
        code = subprocess.call([*unshare, "sh", "-c", '"$@"; exit', "sh", sys.executable, "-B",
                                __file__, *sys.argv[1:]], env=environment)
    finally:
        if code:
            shutil.rmtree(f"{work}/containerd", ignore_errors=True)
            Path(work, "image.tar").unlink(missing_ok=True)
            print(f"The logs and volumes are kept in {work}", file=sys.stderr)
        else:
            shutil.rmtree(work, ignore_errors=True)
    return code


if __name__ == "__main__":
    if WORK in os.environ:
        unittest.main(verbosity=2, failfast=True)
    sys.exit(run_in_namespaces())
