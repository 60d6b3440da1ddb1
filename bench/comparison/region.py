"""A temporary Homeport cluster of one region, with each replica in its own process."""

import contextlib
import json
import re
import tomllib
from collections.abc import Iterator
from pathlib import Path

from baselines.processes import BenchError, output_of, scratch_directory
from baselines.workload import IN_FLIGHT, USERS

from .figures import Figure
from .rounds import Run
from .settings import Settings

NAME = "sh"
DEFAULT_MEMORY_BYTES = 2 << 30


class Region:
    def __init__(self, settings: Settings, root: Path, users: int) -> None:
        self.settings = settings
        self.users = users
        self.data = root / "data"
        self.config = self.data / "cluster.toml"
        self.crowd_file = root / "crowd"
        self.peak_rss_mib = 0.0  # Of the largest daemon, over all runs of the crowd.

    def command(self, *arguments: object) -> str:
        return output_of(self.settings.bin / "homeport", "--data", self.data, "--output", "json",
                         *arguments)

    def crowd(self, **options: object) -> Run:
        """Runs `bench crowd`, and adds the run's `peak_rss_mib` to its result.

        `hot_rate=5` becomes `--hot-rate=5`, and `verify=True` becomes `--verify`.
        """
        options = {"users": self.users, "crowd": self.crowd_file, "seconds": self.settings.seconds,
                   "warmup": min(1, self.settings.trial_seconds), **self.settings.crowd, **options}
        flags = [f"--{key.replace('_', '-')}" + ("" if value is True else f"={value}")
                 for key, value in options.items()]
        run: Run = json.loads(self.command("bench", "crowd", *flags))
        for kind in run.values():
            if isinstance(kind, dict) and kind.get("acknowledged") == 0:
                kind.update(p50_ms=None, p99_ms=None)
        return {**run, "peak_rss_mib": self._take_peak_rss_mib()}

    def pairs(self, **options: object) -> Run:
        """Runs the crowd with only one-to-one sends between uniformly random users."""
        uniform: dict[str, object] = {"skew": 0, "group_share": 0, "sync_share": 0}
        return self.crowd(**(uniform | options))

    def create_users(self) -> None:
        self.crowd(seconds=min(1, self.settings.seconds), warmup=0)

    def few_senders(self) -> Run:
        """Runs `bench messages`, whose 256 senders and 4 receivers fit every cache."""
        return dict(json.loads(self.command(
            "bench", "messages", "--senders", 256, "--inflight", IN_FLIGHT, "--from", NAME,
            "--to", NAME, "--seconds", self.settings.seconds))["runs"][0])

    def memory(self, label: str) -> Figure:
        """Returns the peak memory of the largest daemon, with `memory_bytes` as its target."""
        budget = tomllib.loads(self.config.read_text()).get("memory_bytes", DEFAULT_MEMORY_BYTES)
        return Figure(f"{label}: peak RSS, MiB", [self.peak_rss_mib], at_most=budget >> 20)

    def promotions(self) -> int:
        """Returns the number of promotions that the nodes have begun."""
        return sum(log.read_bytes().count(b"event=promoting ")
                   for log in self.data.glob("logs/node-*"))

    def _take_peak_rss_mib(self) -> float:
        """Returns the largest daemon's peak since the last call. Fails if a process has died."""
        peaks = []
        for process in json.loads((self.data / "up.json").read_text())["processes"]:
            if process["pid"] <= 0:
                raise BenchError(f"a {process['role']} process has died")
            if process["role"] in ("region", "node"):
                proc = Path(f"/proc/{process['pid']}")
                peaks.append(int((proc / "status").read_text().split("VmHWM:")[1].split()[0]))
                (proc / "clear_refs").write_text("5")  # Resets VmHWM, and nothing else.
        self.peak_rss_mib = max(self.peak_rss_mib, max(peaks) / 1024)
        return max(peaks) / 1024


def with_keys(config: str, keys: dict[str, str]) -> str:
    """Returns the text of a cluster.toml with these top-level keys added or replaced."""
    top, bracket, tables = config.partition("\n[")
    for key, value in keys.items():
        top = re.sub(rf"(?m)^{re.escape(key)} = .*$", "", top) + f"\n{key} = {value}\n"
    return top + bracket + tables


@contextlib.contextmanager
def running(settings: Settings, users: int = USERS, secure: bool = False,
            overload_control: bool = True) -> Iterator[Region]:
    """Starts a region without rate limits. If the block fails, the error shows the logs' ends."""
    with scratch_directory() as root:
        region = Region(settings, root, users)
        region.command("init", "--regions", NAME, *(["--secure"] if secure else []),
                       *([f"--nodes={settings.nodes}"] if settings.nodes else []))
        keys = {"api_rate": "0", **settings.config}
        if not overload_control:
            keys["overload_control"] = "false"
        config = with_keys(region.config.read_text(), keys)
        region.config.write_text(config.replace("[auth]\n", "[auth]\nuser_rate = 0\n"))
        try:
            region.command("up", "--detach", "--processes", "--no-restart")
            yield region
        except BenchError as error:
            lines = [line for log in sorted(region.data.glob("logs/*"))
                     for line in log.read_text(errors="replace").splitlines()[-5:]
                     if "level=info" not in line]
            raise BenchError("\n".join([str(error), *lines])) from error
        finally:
            with contextlib.suppress(BenchError):  # Nothing runs if `up` has failed.
                region.command("down")
