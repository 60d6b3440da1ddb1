"""Observes all interfaces of the build in $HOMEPORT_BIN."""

from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import scratch_directory
from surface import (api_tour, bench_tour, command_line, config_keys, messaging_tour, package,
                     queue_tour, region_tour)
from surface.observed_cluster import Facts, ObservedCluster

Tour = Callable[[ObservedCluster], None]


def on_two_regions(*tours: Tour) -> Tour:
    """Returns a tour that starts a cluster of the regions sh and hk, and then runs `tours`."""
    def start_and_run(cluster: ObservedCluster) -> None:
        cluster.run("init", "--regions", "sh,hk", "--shards", 2)
        cluster.set_keys(api_rate=0, delivered_seconds=0)
        cluster.up()
        for tour in tours:
            tour(cluster)
        cluster.observe_metrics()
    return start_and_run


def run_tour(tour: Tour) -> Facts:
    with scratch_directory() as root, ObservedCluster(root / "data") as cluster:
        tour(cluster)
    return cluster.facts


def observe(build: Path) -> Facts:
    """Returns the facts of each kind. The tours mostly wait, so they run side by side."""
    tours = [region_tour.tour, queue_tour.tour, on_two_regions(messaging_tour.tour),
             on_two_regions(api_tour.tour, bench_tour.tour)]
    facts: Facts = defaultdict(set)
    with ThreadPoolExecutor(len(tours)) as pool:
        results = pool.map(run_tour, tours)
        facts["command_line"] = command_line.observe()
        facts["config_keys"] = config_keys.observe()
        facts["package"] = package.observe(build)
        for result in results:
            for kind, observed in result.items():
                facts[kind] |= observed
    return facts
