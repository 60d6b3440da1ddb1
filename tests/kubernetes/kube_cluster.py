"""A Kubernetes cluster on one machine, which needs no image registry.

It must run in network, mount, pid, uts and ipc namespaces of its own, because it mounts over system
directories. Its network has no route to the outside, and its processes end with the pid namespace.
"""

import hashlib
import json
import os
import platform
import re
import secrets
import shutil
import socket
import subprocess
import tarfile
import time
from pathlib import Path

NODE = "machine"
NODE_ADDRESS = "10.99.0.1"
POD_NETWORK = "10.99.1.0/24"
SERVICE_NETWORK = "10.99.2.0/24"
ZONE_LABEL = "topology.kubernetes.io/zone"
IMAGE_REPOSITORY = "localhost/homeport"
IMAGE_TAG = "test"
IMAGE = f"{IMAGE_REPOSITORY}:{IMAGE_TAG}"
# What the chart's pods call, besides homeport and homeportd.
IMAGE_PROGRAMS = ("etcd", "etcdctl", "sh", "cmp", "cp", "grep", "mv", "sleep")
# The kubelet insists on these values, but they belong to the whole machine, so it sees copies.
KUBELET_SYSCTLS = {"vm/overcommit_memory": 1, "kernel/panic": 10, "kernel/panic_on_oops": 1}


def attempt(*command, stdin="", timeout=600, env=None):
    return subprocess.run([str(word) for word in command], input=stdin, capture_output=True,
                          text=True, timeout=timeout, env=env)


def run(*command, **options):
    """Returns the command's output, or raises AssertionError with it if the command fails."""
    done = attempt(*command, **options)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(done.args)}\nexited with {done.returncode}:\n"
                             f"{done.stdout[-4000:]}{done.stderr[-4000:]}")
    return done.stdout


def wait_until(condition, what, seconds=240):
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {seconds} s until {what}")
        time.sleep(0.5)
    return result


def create(kind, name, api="v1", labels=None, **fields):
    run("kubectl", "create", "--filename=-", stdin=json.dumps(
        {"apiVersion": api, "kind": kind, "metadata": {"name": name, "labels": labels}, **fields}))


def get(*what):
    """Returns an object or a list of them, or None if the named object does not exist."""
    text = run("kubectl", "get", *what, "--ignore-not-found", "--output=json")
    return json.loads(text) if text else None


def write_image(programs, work):
    """Packs the programs and this machine's libraries in the format of `docker save`."""
    root = work / "image"
    (root / "usr/bin").mkdir(parents=True)
    (root / "bin").symlink_to("usr/bin")
    for name in ("homeport", "homeportd"):
        run("strip", "-o", root / "usr/bin" / name, programs / name)
    for name in IMAGE_PROGRAMS:
        shutil.copy(shutil.which(name), root / "usr/bin")
    for program in list((root / "usr/bin").iterdir()):
        for library in re.findall(r"(/\S+) \(0x", attempt("ldd", program).stdout):
            copy = root / library.lstrip("/")
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(library, copy)
    layer = work / "layer.tar"
    run("tar", "--create", "--mode=a+rX", "--file", layer, "--directory", root, ".")
    with layer.open("rb") as file:
        digest = hashlib.file_digest(file, "sha256").hexdigest()
    (work / "config.json").write_text(json.dumps({
        "architecture": {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()], "os": "linux",
        # The default command lets the image also hold each pod's namespaces, as `pause` does.
        "config": {"Cmd": ["sleep", "infinity"], "Env": ["PATH=/usr/bin"], "User": "990"},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]}}))
    (work / "manifest.json").write_text(json.dumps(
        [{"Config": "config.json", "RepoTags": [IMAGE], "Layers": [layer.name]}]))
    with tarfile.open(work / "image.tar", "w") as archive:
        for name in ("manifest.json", "config.json", layer.name):
            archive.add(work / name, name)
    shutil.rmtree(root)
    layer.unlink()
    return work / "image.tar"


class KubeCluster:
    def __init__(self, work):
        self.work = work
        self.kubeconfig = work / "kubeconfig"
        self.processes = []
        self.volumes = 0

    def start(self, *command):
        with open(self.work / f"{command[0]}.log", "ab") as log:
            self.processes.append(subprocess.Popen(
                [str(word) for word in command], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                cwd=self.work))

    def write(self, name, content):
        file = self.work / name
        file.parent.mkdir(exist_ok=True)
        file.write_text(content if isinstance(content, str) else json.dumps(content))
        return file

    def start_control_plane(self):
        """Starts etcd, the API server, the controllers and the scheduler."""
        for line in ("link set lo up", "link add uplink type veth peer name unplugged",
                     f"address add {NODE_ADDRESS}/24 dev uplink", "link set uplink up",
                     "link set unplugged up", f"route add {SERVICE_NETWORK} dev uplink"):
            run("ip", *line.split())
        token = secrets.token_hex(16)
        key = self.write("accounts.key", run("openssl", "genrsa", "2048"))
        certificate = self.work / "api/apiserver.crt"
        server = "https://127.0.0.1:6443"
        self.write(self.kubeconfig.name, {
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {
                "server": server, "certificate-authority": str(certificate)}}],
            "users": [{"name": "test", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]})
        os.environ["KUBECONFIG"] = str(self.kubeconfig)
        self.start("etcd", "--data-dir=etcd", "--listen-client-urls=http://127.0.0.1:2379",
                   "--advertise-client-urls=http://127.0.0.1:2379",
                   "--listen-peer-urls=http://127.0.0.1:2380")
        # Without the two parts that watch nodes' health, pods can be scheduled on a node that has
        # no kubelet.
        self.start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir=api",
                   "--bind-address=127.0.0.1", f"--advertise-address={NODE_ADDRESS}",
                   f"--service-cluster-ip-range={SERVICE_NETWORK}",
                   f"--service-account-key-file={key}", f"--service-account-issuer={server}",
                   f"--service-account-signing-key-file={key}", "--authorization-mode=RBAC",
                   "--token-auth-file", self.write("tokens", f"{token},admin,1,system:masters\n"),
                   "--disable-admission-plugins=TaintNodesByCondition")
        wait_until(lambda: certificate.exists()
                   and attempt("kubectl", "get", "--raw=/readyz").returncode == 0,
                   "the API server is ready")
        common = (f"--kubeconfig={self.kubeconfig}", "--leader-elect=false", "--secure-port=0")
        self.start("kube-controller-manager", *common, f"--root-ca-file={certificate}",
                   f"--service-account-private-key-file={key}",
                   f"--flex-volume-plugin-dir={self.work}/plugins",
                   "--controllers=*,-node-lifecycle-controller")
        self.start("kube-scheduler", *common)
        create("StorageClass", "local", "storage.k8s.io/v1",
               provisioner="kubernetes.io/no-provisioner", volumeBindingMode="WaitForFirstConsumer")
        wait_until(lambda: get("serviceaccount", "default"), "the controllers run")

    def add_volume(self, zone):
        """Offers an empty directory to one claim of the storage class `local`."""
        self.volumes += 1
        path = self.work / f"volume-{self.volumes}"
        path.mkdir()
        in_zone = {"key": ZONE_LABEL, "operator": "In", "values": [zone]}
        create("PersistentVolume", path.name, spec={
            "capacity": {"storage": "100Gi"}, "accessModes": ["ReadWriteOnce"],
            "storageClassName": "local", "local": {"path": str(path)},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [in_zone]}]}}})

    def add_node_without_kubelet(self, name, zone):
        room = {"cpu": "8", "memory": "32Gi", "pods": "10"}
        create("Node", name, labels={ZONE_LABEL: zone},
               status={"capacity": room, "allocatable": room})

    def protect_machine(self):
        """Keeps the kubelet and the runtime from changing anything outside of the namespaces."""
        for directory in ("/run", "/var/lib", "/var/log"):
            run("mount", "-t", "tmpfs", "tmpfs", directory)
        for directory in ("/proc/sys/vm", "/proc/sys/kernel"):
            run("mount", "--bind", directory, directory)
            run("mount", "-o", "remount,bind,ro", directory)
        for mount in Path("/proc/self/mounts").read_text().splitlines():
            if (directory := mount.split()[1]).startswith("/sys/fs/cgroup"):
                run("mount", "-o", "remount,bind,ro", directory)
        for name, value in KUBELET_SYSCTLS.items():
            run("mount", "--bind", self.write(f"sysctl/{Path(name).name}", f"{value}\n"),
                f"/proc/sys/{name}")
        run("mount", "--bind", "/dev/null", "/dev/kmsg")
        resolver = Path("/etc/resolv.conf").resolve()
        if resolver.is_relative_to("/run"):
            resolver.parent.mkdir(parents=True, exist_ok=True)
            resolver.touch()
        run("mount", "--bind", self.write("resolv.conf", f"nameserver {NODE_ADDRESS}\n"), resolver)
        run("mount", "--make-rshared", "/")
        socket.sethostname(NODE)

    def start_runtime(self):
        # With --rootless, runc does without the control groups, which are read-only here.
        runc = self.write("runc", f'#!/bin/sh\nexec {shutil.which("runc")} --rootless=true "$@"\n')
        runc.chmod(0o755)
        network = self.write("cni/pods.conflist", {
            "cniVersion": "0.4.0", "name": "pods", "plugins": [{
                "type": "bridge", "bridge": "pods", "isDefaultGateway": True,
                "ipam": {"type": "host-local", "subnet": POD_NETWORK}}]})
        self.start("containerd", "--config", self.write("containerd.toml", f"""
            version = 2
            root = "{self.work}/containerd"
            disabled_plugins = ["io.containerd.internal.v1.opt",
              "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.zfs"]
            [plugins."io.containerd.grpc.v1.cri"]
            sandbox_image = "{IMAGE}"
            disable_cgroup = true
            disable_apparmor = true
            restrict_oom_score_adj = true
            cni = {{ bin_dir = "/usr/lib/cni", conf_dir = "{network.parent}" }}
            [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
            runtime_type = "io.containerd.runc.v2"
            options = {{ BinaryName = "{runc}" }}
            """))
        wait_until(lambda: attempt("ctr", "version").returncode == 0, "containerd responds", 60)

    def start_node(self, image, zone):
        """Starts a node with DNS and Services. Raises AssertionError if it cannot run a pod."""
        self.protect_machine()
        self.start_runtime()
        run("ctr", "--namespace=k8s.io", "images", "import", image)
        self.start("kubelet", f"--kubeconfig={self.kubeconfig}", f"--node-ip={NODE_ADDRESS}",
                   f"--node-labels={ZONE_LABEL}={zone}", "--config", self.write("kubelet.json", {
                       "apiVersion": "kubelet.config.k8s.io/v1beta1",
                       "kind": "KubeletConfiguration",
                       "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock",
                       "address": "127.0.0.1", "clusterDNS": [NODE_ADDRESS],
                       "clusterDomain": "cluster.local", "resolvConf": "",
                       "syncFrequency": "5s",  # A changed Secret reaches its pod this fast.
                       "cgroupsPerQOS": False, "enforceNodeAllocatable": [], "failSwapOn": False,
                       "oomScoreAdj": 0, "makeIPTablesUtilChains": False,
                       "volumePluginDir": f"{self.work}/plugins",
                       "imageGCHighThresholdPercent": 100,
                       "evictionHard": {"memory.available": "1Mi"},
                       "featureGates": {"KubeletInUserNamespace": True}}))
        # The size of the table of connections belongs to the whole machine, so it stays as it is.
        self.start("kube-proxy", f"--kubeconfig={self.kubeconfig}", "--conntrack-max-per-core=0",
                   "--oom-score-adj=0", f"--cluster-cidr={POD_NETWORK}")
        self.start("coredns", "-conf", self.write("Corefile", f""". {{
            bind {NODE_ADDRESS}
            kubernetes cluster.local {{
                kubeconfig {self.kubeconfig} test
            }}
        }}
        """))
        create("Pod", "trial", spec={
            "terminationGracePeriodSeconds": 0,
            "containers": [{"name": "trial", "image": IMAGE, "imagePullPolicy": "Never"}]})
        wait_until(lambda: get("pod", "trial")["status"]["phase"] == "Running",
                   "the kubelet runs a pod", 120)
        run("kubectl", "delete", "pod", "trial")

    def kill_container(self, status):
        """Ends all processes of a container at once, as a crash of its machine would."""
        run("ctr", "--namespace=k8s.io", "tasks", "kill", "--signal=SIGKILL",
            status["containerID"].removeprefix("containerd://"))

    def save_state(self):
        """Copies what explains a failure into the work directory."""
        self.write("pods.txt", attempt("kubectl", "describe", "pods", "--all-namespaces").stdout)
        attempt("cp", "--recursive", "/var/log/pods", self.work)
