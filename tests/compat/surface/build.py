"""Observes all interfaces of the build in $HOMEPORT_BIN."""

from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from harness import Cluster
from releases import RELEASES, SECOND, Release
from surface import (api_tour, bench_tour, chat_tour, command_line, config_keys, messaging_tour,
                     package, production_tour, queue_tour, region_tour, sdk_types)
from surface.observer import Facts, Observer

Tour = Callable[[Observer], None]


def on_two_regions(*tours: Tour) -> Tour:
    """Returns a tour that starts a cluster of the regions sh and hk, and then runs `tours`."""
    def start_and_run(observer: Observer) -> None:
        cluster = observer.cluster
        cluster.run("init", "--regions", "sh,hk", "--shards", 2)
        cluster.set_keys(api_rate=0, delivered_seconds=0)
        cluster.up()
        for tour in tours:
            tour(observer)
        observer.scrape_all()
    return start_and_run


def run_tour(tour: Tour) -> Facts:
    # A tour creates its cluster. Most use the first release's shape, whose facts they also check.
    with Cluster(create=False, secure=False, processes=False) as cluster:
        cluster.env["TMPDIR"] = cluster.root  # Benchmarks put their temporary files there.
        observer = Observer(cluster)
        tour(observer)
    return observer.facts


def tours_of(release: Release) -> list[Tour]:
    tours = [partial(region_tour.tour, release=release), queue_tour.tour]
    if release < SECOND:
        return [*tours, on_two_regions(messaging_tour.tour),
                on_two_regions(partial(api_tour.tour, routes=api_tour.Tour), bench_tour.tour)]
    return [*tours, production_tour.tour, production_tour.tour_plan,
            on_two_regions(messaging_tour.tour, chat_tour.tour_commands, bench_tour.tour_crowd),
            on_two_regions(partial(api_tour.tour, routes=chat_tour.ChatTour), bench_tour.tour)]


def observe(release: Release, prefix: Path, sdk: Path) -> Facts:
    """Returns the facts of each kind, for the features of `release` and of all earlier ones.

    `prefix` is where the build is installed. The tours mostly wait, so they run side by side.
    """
    tours = tours_of(release)
    facts: Facts = defaultdict(set)
    with ThreadPoolExecutor(len(tours)) as pool:
        results = pool.map(run_tour, tours)
        facts["command_line"] = command_line.observe()
        for earlier in RELEASES.values():
            if earlier <= release:
                facts["config_keys"] |= config_keys.observe(earlier.directory / "config")
        facts["package"] = package.observe(prefix)
        if release >= SECOND:
            facts["sdk_types"] = sdk_types.observe(sdk)
        for result in results:
            for kind, observed in result.items():
                facts[kind] |= observed
    return facts
