"""A fresh Debian 12 in a directory, which runs in namespaces of its own with only loopback."""

import os
import shutil
import signal
import subprocess
import time
from pathlib import Path

ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "LANG": "C.UTF-8",
               "DEBIAN_FRONTEND": "noninteractive"}
# What an ordinary server has, and the test needs. Everything else must come from our dependencies.
BASE_PACKAGES = "systemd,systemd-sysv,dbus,man-db,bash-completion"


def run(command, timeout=1800, env=None):
    """Returns the command's output, or raises AssertionError with it if the command fails."""
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=timeout, env=env)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, command))}\nexited with {done.returncode}:\n"
                             f"{done.stdout[-4000:]}{done.stderr[-4000:]}")
    return done.stdout.strip()


def wait_until(condition, what, seconds=120):
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {seconds} s until {what}")
        time.sleep(0.2)
    return result


def has_systemd():
    return Path("/run/systemd/system").exists()


def debian_mirror():
    """Returns $HOMEPORT_DEBIAN_MIRROR, or else the plain HTTP mirror that apt uses here."""
    used = run(["apt-get", "indextargets", "--format", "$(REPO_URI)", "Created-By: Packages",
                "Codename: bookworm", "Origin: Debian"]).split()
    return os.environ.get("HOMEPORT_DEBIAN_MIRROR") or next(
        (uri for uri in used if uri.startswith("http://")), None)


class Machine:
    def __init__(self, root):
        self.root = root
        self.process = None
        self.init_pid = None
        self.why_no_systemd = None

    def create(self):
        mirror = debian_mirror()
        run(["debootstrap", "--variant=minbase", f"--include={BASE_PACKAGES}", "bookworm",
             self.root, *([mirror] if mirror else [])])

    def path(self, name):
        return self.root / name.lstrip("/")

    def chroot(self, *command):
        """Runs a command in the stopped machine's files, with this machine's network."""
        return run([shutil.which("chroot"), self.root, *command], env=ENVIRONMENT)

    def download(self, *packages, recommends=False):
        """Fills apt's cache, because the running machine cannot reach a mirror."""
        self.chroot("apt-get", "-qq", "update")
        self.chroot("apt-get", "-qq", "install", "--download-only",
                    "--install-recommends" if recommends else "--no-install-recommends", *packages)

    def boot(self, *options, wrapper=()):
        """Boots systemd, and passes `options` to systemd-nspawn, which `wrapper` executes."""
        self._start([*wrapper, "systemd-nspawn", "--quiet", "--boot", *options, "--register=no",
                     "--link-journal=no", "--console=read-only",
                     *([] if has_systemd() else ["--keep-unit"]),
                     "--directory", self.root], "systemd")

    def wait_until_booted(self):
        wait_until(lambda: self.sh("systemctl is-system-running || true")
                   in ("running", "degraded"), "systemd has booted")

    def start(self):
        """Boots systemd. If that fails, sets `why_no_systemd` and starts without an init system."""
        try:
            self.boot("--private-network")
            self.wait_until_booted()
        except (AssertionError, OSError) as error:
            self.stop()
            self.why_no_systemd = f"{error}\n{self.log.read_text()[-1000:]}"
            # The ioctl is SIOCSIFFLAGS, which brings up the loopback interface.
            loopback = ('socket(S, 2, 2, 0); $request = pack("a16 s x22", "lo", 1); '
                        'ioctl(S, 0x8914, $request) or die; exec "sleep", "infinity"')
            self._start(["unshare", "--net", "--pid", "--kill-child", "--root", self.root,
                         "--mount", "sh", "-c", 'mount -t proc proc /proc && exec "$@"', "sh",
                         "perl", "-e", loopback], "sleep")

    def _start(self, command, init_name):
        self.log = self.root.with_name("console.log")
        with self.log.open("w") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log)

        def find_init():
            if self.process.poll() is not None:
                raise AssertionError(f"{command[0]} exited with {self.process.returncode}")
            for status in Path("/proc").glob("[0-9]*/status"):
                try:
                    text = status.read_text()
                except OSError:
                    continue
                if f"Name:\t{init_name}\n" in text and f"PPid:\t{self.process.pid}\n" in text:
                    return int(status.parent.name)
            return None

        self.init_pid = wait_until(find_init, "the machine has started")

    def stop(self):
        """Powers the machine off. All its processes and mounts end with its first process."""
        if self.process is None:
            return
        if self.why_no_systemd is None:
            self.process.terminate()  # systemd-nspawn turns this into an orderly shutdown.
        try:
            self.process.wait(0 if self.why_no_systemd else 120)
        except subprocess.TimeoutExpired:
            os.kill(self.init_pid or self.process.pid, signal.SIGKILL)
            self.process.wait()
        self.process = self.init_pid = None

    def sh(self, script, timeout=900):
        """Runs a Bash script as root inside the machine, and returns its output."""
        return run([shutil.which("nsenter"), "--target", str(self.init_pid), "--all", "--root",
                    "--wd", "bash", "-e", "-o", "pipefail", "-c", f"cd /root\n{script}"],
                   timeout, ENVIRONMENT)
