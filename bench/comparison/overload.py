"""Goodput when multiples of the capacity C are offered, with overload control and without."""

from functools import partial

from baselines.processes import BenchError

from . import region
from .figures import Figure, Series, percentages, ratios
from .region import Region
from .rounds import Rounds, Run
from .settings import Settings

WINDOWS = (256, 1024, 4096)  # C is measured with the best of these numbers in flight.
# For each multiple of C: the least goodput as a share of C, and the highest p99 in ms.
TARGETS = {2: (0.9, 100), 5: (0.85, 100), 10: (0.8, 150)}
NORMAL_LOAD = 0.7
SYNC_LOAD = 0.25
# Refusals must end within 5 s. One of them is allowed for restarting the load generator.
RECOVERY_SECONDS = 4
UNCHANGED = 1.25  # The highest ratio that counts as an unchanged latency or as flat memory.
GOODPUT = "send.goodput_per_s"
P99 = "send.p99_ms"


def capacity_of(run: Run) -> float:
    if not run["send"]["goodput_per_s"]:
        raise BenchError("the closed loop had no goodput, so there is no capacity to multiply")
    return float(run["send"]["goodput_per_s"])


def offer(target: Region, capacity: float, load: float, **options: object) -> Run:
    """Offers `load` times the capacity in an open loop."""
    if load > 1 or "hot_rate" in options:  # The admission level needs time to converge.
        options.setdefault("warmup", min(2, target.settings.trial_seconds))
    run = target.pairs(rate=max(1, round(load * capacity)), **options)
    return {**run, "capacity": capacity, "requests_at_capacity": capacity * run["seconds"]}


def take_round(rounds: Rounds, on: Region, off: Region, window: int) -> float:
    """Measures C, takes the runs that are relative to it, and returns it."""
    capacity = capacity_of(rounds.take("peak", partial(on.pairs, inflight=window)))
    controlled = partial(offer, on, capacity)
    rounds.take("normal off", partial(offer, off, capacity, NORMAL_LOAD))
    rounds.take("normal", partial(controlled, NORMAL_LOAD))
    rounds.take("hot user", partial(controlled, NORMAL_LOAD, hot_rate=round(10 * capacity)))
    rounds.take("syncs", partial(controlled, 2 + SYNC_LOAD, sync_share=SYNC_LOAD / (2 + SYNC_LOAD)))
    for load in TARGETS:
        rounds.take(f"{load} C", partial(controlled, load))
    rounds.take("recovery", partial(controlled, NORMAL_LOAD, warmup=RECOVERY_SECONDS,
                                    seconds=on.settings.trial_seconds), at_once=True)
    return capacity


def goodput(rounds: Rounds, name: str) -> Series:
    return ratios(rounds.series(name, GOODPUT), rounds.series(name, "capacity"))


def figures_with_control(rounds: Rounds) -> list[Figure]:
    series = rounds.series

    def percent(name: str, kind: str, outcome: str) -> Series:
        return percentages(series(name, f"{kind}.{outcome}"), series(name, f"{kind}.offered"))

    def offered(name: str, kind: str) -> Series:
        return ratios(series(name, f"{kind}.offered"), series(name, "requests_at_capacity"))

    def against(name: str, other: str, path: str) -> Series:
        return ratios(series(name, path), series(other, path))

    figures = [
        Figure("C, messages/s", series("peak", GOODPUT)),
        Figure("0.7 C: goodput / C", goodput(rounds, "normal"), at_least=0.99 * NORMAL_LOAD),
        Figure("0.7 C: refused, %", percent("normal", "send", "refused"), at_most=0.1),
        Figure("0.7 C: p99, ms", series("normal", P99)),
        Figure("0.7 C: p99, control on / off", against("normal", "normal off", P99),
               at_most=UNCHANGED)]
    for load, (share, p99_ms) in TARGETS.items():
        name = f"{load} C"
        figures += [Figure(f"{name}: offered / C", offered(name, "send"), at_least=0.95 * load),
                    Figure(f"{name}: goodput / C", goodput(rounds, name), at_least=share),
                    Figure(f"{name}: p99, ms", series(name, P99), at_most=p99_ms)]
    return figures + [
        Figure("syncs beside 2 C: offered / C", offered("syncs", "sync"), at_most=0.3),
        Figure("syncs beside 2 C: succeeded, %", percent("syncs", "sync", "acknowledged"),
               at_least=99.9),
        Figure("hot user: offered / C", offered("hot user", "hot_send"), at_least=9.5),
        Figure("hot user: the others' goodput, with / without",
               against("hot user", "normal", GOODPUT), at_least=0.95),
        Figure("0.7 C, 5 s after 10 C: refused, %", percent("recovery", "send", "refused"),
               at_most=0.1),
        Figure("peak RSS at 10 C / at C", against("10 C", "peak", "peak_rss_mib"),
               at_most=UNCHANGED)]


def measure_without_control(rounds: Rounds, off: Region, capacity: float) -> list[Figure]:
    """Overloads the region once at each load. This comes last, because it leaves a backlog."""
    figures, misses = [], 0
    for load, (share, p99_ms) in TARGETS.items():
        name = f"{load} C, control off"
        try:
            send = rounds.take(name, partial(offer, off, capacity, load))["send"]
        except BenchError as error:  # A collapsed region may not even accept the connections.
            rounds.runs[name] = [{"error": str(error)}]
            figures.append(Figure(f"{name}: the run failed (see the results file)", [None]))
            continue
        misses += send["goodput_per_s"] < share * capacity or send["p99_ms"] > p99_ms
        figures += [Figure(f"{name}: goodput / C", goodput(rounds, name)),
                    Figure(f"{name}: p99, ms", rounds.series(name, P99))]
    return [*figures, Figure("control off: peak RSS, MiB", [off.peak_rss_mib]),
            Figure("control off: loads that miss a target", [misses], at_least=len(TARGETS))]


def measure(settings: Settings, rounds: Rounds) -> list[Figure]:
    with region.running(settings) as on, region.running(settings, overload_control=False) as off:
        on.create_users()
        off.create_users()
        promotions_at_start = on.promotions()
        trials = {window: on.pairs(inflight=window, seconds=settings.trial_seconds)
                  for window in WINDOWS}
        window = max(trials, key=lambda each: float(trials[each]["send"]["goodput_per_s"]))
        capacity = capacity_of(trials[window])
        # Verification reads every inbox, so it runs while they are short.
        rounds.take("verified", partial(offer, on, capacity, 5, verify=True,
                                        seconds=settings.trial_seconds))
        for _ in range(rounds.count):
            capacity = take_round(rounds, on, off, window)
        figures = [Figure("requests in flight for C", [window]), *figures_with_control(rounds),
                   Figure("5 C: sends verified", rounds.series("verified", "send.offered")),
                   on.memory("control on")]
        if settings.nodes:
            figures.append(Figure("promotions", [on.promotions() - promotions_at_start], at_most=0))
        return figures + measure_without_control(rounds, off, capacity)
