"""Several Debian 12 machines on one bridge, which share no writable directory.

Each machine is an overlay of one root. They have sshd, and a user who may log in to all of them and
use sudo. The caller must have network and mount namespaces of its own.
"""

import contextlib
import os
import shlex
import shutil
import signal
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from machine import Machine, has_systemd, run, wait_until

USER = "ann"
BRIDGE = "fleet"
PREPARE = f"""
    useradd --create-home --shell /bin/bash --password '*' {USER}
    echo '{USER} ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/{USER}
    echo 'Defaults !fqdn, env_keep += DEBIAN_FRONTEND' >>/etc/sudoers.d/{USER}
    echo '127.0.0.1 localhost' >/etc/hosts
    install -d -m 0700 /home/{USER}/.ssh
    cd /home/{USER}/.ssh
    ssh-keygen -q -t ed25519 -N '' -f id_ed25519
    cp id_ed25519.pub authorized_keys
    echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >known_hosts
    chown -R {USER}: /home/{USER}
    # These only save time: ten machines install packages on one disk, and shake hands often.
    echo 'KexAlgorithms curve25519-sha256' >config
    echo force-unsafe-io >/etc/dpkg/dpkg.cfg.d/unsafe-io
    rm -f /var/lib/man-db/auto-update
"""


def prepare(base, package):
    """Turns a fresh root into that of every machine, with `package` in the user's home."""
    shutil.copy(package, base.path("/root"))
    base.download(f"/root/{package.name}", recommends=True)
    base.chroot("apt-get", "-qq", "install", "--no-install-recommends", "openssh-server", "sudo",
                "curl")
    base.chroot("bash", "-e", "-c", f"{PREPARE}\nmv /root/{package.name} /home/{USER}")


def own_cgroups():
    """Returns this process's directories in the hierarchies that systemd manages."""
    paths = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().split())
    top = Path("/sys/fs/cgroup")
    if (top / "cgroup.procs").exists():
        return [top / paths[""].lstrip("/")]
    return [top / mount / paths[name].lstrip("/")
            for mount, name in (("systemd", "name=systemd"), ("unified", ""))
            if (top / mount).exists()]


class Host(Machine):
    def __init__(self, directory, base, address):
        super().__init__(directory / "root")
        self.base = base
        self.address = address
        self.name = f"host-{directory.name}"
        self.link = f"link-{directory.name}"
        # Without systemd outside, nothing else gives each container a cgroup of its own.
        self.cgroups = [] if has_systemd() else [
            parent / f"homeport-test-{os.getpid()}-{self.name}" for parent in own_cgroups()]
        changes, scratch = directory / "changes", directory / "scratch"
        for path in (self.root, changes, scratch):
            path.mkdir(parents=True)
        run(["mount", "-t", "overlay", "overlay", self.root, "-o",
             f"lowerdir={base.root},upperdir={changes},workdir={scratch}"])
        self.path("/etc/hostname").write_text(f"{self.name}\n")
        self.path("/etc/hosts").write_text(f"127.0.0.1 localhost {self.name}\n")
        self.path("/etc/machine-id").write_text(f"{os.urandom(16).hex()}\n")

    def power_on(self):
        namespace = self.root.with_name("network")
        namespace.touch()
        run(["unshare", f"--net={namespace}", "true"])
        inside = ["nsenter", f"--net={namespace}", "ip"]
        run([*inside, "link", "add", "eth0", "type", "veth", "peer", self.link,
             "netns", str(os.getpid())])
        run(["ip", "link", "set", self.link, "master", BRIDGE, "up"])
        run([*inside, "address", "add", f"{self.address}/16", "dev", "eth0"])
        for link in ("lo", "eth0"):
            run([*inside, "link", "set", link, "up"])
        enter = ""
        for cgroup in self.cgroups:
            cgroup.mkdir()
            enter += f"echo $$ >{shlex.quote(str(cgroup))}/cgroup.procs && "
        self.boot(f"--network-namespace-path={namespace}", f"--machine={self.name}",
                  "--resolv-conf=off", wrapper=["sh", "-c", f'{enter}exec "$@"', "sh"])
        self.wait_until_booted()

    def power_off(self):
        """Kills all processes at once, as a power failure does."""
        if self.process is not None:
            if self.process.poll() is None:
                os.kill(self.init_pid or self.process.pid, signal.SIGKILL)
            self.process.wait()
        self.process = self.init_pid = None
        for command in (["ip", "link", "delete", self.link],
                        ["umount", self.root.with_name("network")]):
            with contextlib.suppress(AssertionError):  # The machine may be off already.
                run(command)
        for cgroup in self.cgroups:
            wait_until(lambda: remove_cgroup(cgroup), f"{cgroup} is empty")

    def user_sh(self, script, timeout=900):
        """Runs a Bash script as the user. Exported variables last, as in one long session."""
        script = ("cd\ntouch .exported\nsource .exported\n"
                  f"trap 'export -p >~/.exported' EXIT\n{script}")
        return self.sh(f"runuser -u {USER} -- bash -e -o pipefail -c {shlex.quote(script)}",
                       timeout)


def remove_cgroup(cgroup):
    with contextlib.suppress(OSError):
        for directory, _, _ in os.walk(cgroup, topdown=False):
            os.rmdir(directory)
    return not cgroup.exists()


def on_all(hosts, action):
    with ThreadPoolExecutor(len(hosts)) as pool:
        return list(pool.map(action, hosts))


class Fleet:
    def __init__(self, directory, base):
        self.directory = directory
        self.base = base
        self.hosts = []
        run(["ip", "link", "add", BRIDGE, "up", "type", "bridge"])

    def add(self, address):
        """Returns a machine with an empty disk, which is still powered off."""
        self.hosts.append(Host(self.directory / str(len(self.hosts)), self.base, address))
        return self.hosts[-1]

    def at(self, address):
        """Returns the newest machine with this address."""
        return next(host for host in reversed(self.hosts) if host.address == address)

    def close(self):
        for host in self.hosts:
            host.power_off()
            run(["umount", host.root])
