"""A cluster directory written by release 9b9a805 is converted to nodes, one region at a time."""

import re
import signal
import time
from pathlib import Path

import fixture
import stored_data_test as stored
from harness import Cluster, check, free_ports
from releases import FIRST


def add_nodes(cluster: Cluster, name: str) -> None:
    """Gives a region three nodes and a regional store, as docs/operate/zones.md describes it."""
    region = cluster.region(name)
    ports = iter(free_ports(6))
    tables = (f'[region.store]\nkind = "embedded"\nendpoints = ["tcp://127.0.0.1:{next(ports)}"]\n'
              f'http = "127.0.0.1:{next(ports)}"\n\n[[region.node]]\nzone = "a"\n'
              f'gateway = "{region["gateway"]}"\nhttp = "{region["http"]}"\n\n')
    for zone in "bc":
        tables += (f'[[region.node]]\nzone = "{zone}"\ngateway = "tcp://127.0.0.1:{next(ports)}"\n'
                   f'http = "127.0.0.1:{next(ports)}"\n\n')
    cluster.config_file.write_text(re.sub(
        rf'(?s)(\nname = "{name}"\n.*?)(?=\[\[region\.replica)', lambda found: found[1] + tables,
        cluster.config_file.read_text(), count=1))


def convert_with_crashes(cluster: Cluster, name: str) -> None:
    """Kills node 1 later and later, until it has got through the conversion."""
    store = cluster.start_daemon("--region", name, "--role", "coordinator", "--new")
    coordinator = cluster.start_daemon("--role", "coordinator")
    directory = Path(cluster.data, cluster.region(name).get("directory", name), "node-1")
    try:
        for attempt in range(100):
            node = cluster.start_daemon("--region", name, "--role", "node", "--node", "1")
            time.sleep(0.02 * 1.1**attempt)  # The moment of the crash, which no result depends on.
            node.kill()
            check(node.wait() == -signal.SIGKILL, "the node starts after every crash")
            if (directory / "RECORD").exists() and not (directory / "CONVERTING").exists():
                return
        raise AssertionError("the conversion does not end")
    finally:
        for process in (store, coordinator):
            process.terminate()
            process.wait()


def main() -> None:
    env = fixture.clock_at(fixture.READ_AT)
    with Cluster(create=False, processes=False, env=env) as cluster:
        recording = fixture.unpack(FIRST.directory / fixture.CLUSTER, cluster)
        unconverted = cluster.config_file.read_text()
        for name in ("hk", "sh"):
            add_nodes(cluster, name)
            convert_with_crashes(cluster, name)
            cluster.up()
            cluster.settle()
            stored.check_reads_are_unchanged(cluster, recording["reads"])
            cluster.run("down")

        converted = cluster.config_file.read_text()
        cluster.config_file.write_text(unconverted)
        check(cluster.start_daemon("--region", "hk").wait(60) != 0,
              "no daemon starts on a converted directory")
        cluster.config_file.write_text(converted)

        # The nodes that copied their rows now serve what the release has written.
        cluster.up("--nodes", "3")  # This converts ca.
        for name in ("hk", "sh", "ca"):
            cluster.run("zone", "kill", f"{name}/a")
        stored.check_retries_deliver_nothing(cluster, recording)
        stored.check_old_tokens_return_only_new_messages(cluster, recording)
        stored.check_ids_are_not_reused(cluster, recording)
        stored.check_old_rules_still_apply(cluster)
        stored.check_old_rows_can_change(cluster)
    print("ok")


if __name__ == "__main__":
    main()
