"""Homeport beside PostgreSQL, Redis, NATS JetStream and the bare data path."""

import contextlib
import dataclasses
from collections.abc import Callable

from baselines import jetstream, postgres, redis_streams
from baselines.workload import BODY, IN_FLIGHT

from . import region
from .figures import Figure, ratios
from .queue import bare_path
from .rounds import Rounds, Run
from .settings import Settings

HTTP_CONNECTIONS = 512


def take_runs(settings: Settings, rounds: Rounds) -> None:
    seconds = settings.seconds
    with contextlib.ExitStack() as servers:
        pg = servers.enter_context(postgres.running())
        clients = pg.best_client_count(settings.trial_seconds)
        redis = servers.enter_context(redis_streams.running())
        nats = servers.enter_context(jetstream.running())
        crowd = servers.enter_context(region.running(settings))
        crowd.create_users()
        # Runs that form a ratio are neighbours.
        measures: dict[str, Callable[[], Run]] = {}
        if settings.before:
            earlier = dataclasses.replace(settings, bin=settings.before, config={})
            measures["before"] = servers.enter_context(region.running(earlier)).few_senders
        rounds.in_turn(measures | {
            # In the crowd's store the few senders would be slower, which would flatter the ratio.
            "few senders": servers.enter_context(region.running(settings)).few_senders,
            "pairs": lambda: crowd.pairs(inflight=IN_FLIGHT),
            "postgres": lambda: {"messages_per_s": pg.messages_per_s(clients, seconds),
                                 "clients": clients, "version": postgres.version()},
            "http": lambda: crowd.pairs(over="http", connections=HTTP_CONNECTIONS),
            "postgres latency": lambda: {"p50_ms": pg.median_latency_ms(seconds / 2)},
            "http latency": lambda: crowd.pairs(over="http", connections=1, inflight=1,
                                                seconds=seconds / 2),
            "mixed": crowd.crowd,
            "redis": lambda: {"messages_per_s": redis.messages_per_s(seconds),
                              "version": redis_streams.version()},
            "nats": lambda: {**nats.measure(seconds), "version": jetstream.version()},
            "bare": lambda: bare_path(settings, len(BODY), IN_FLIGHT),
        })


def measure(settings: Settings, rounds: Rounds) -> list[Figure]:
    take_runs(settings, rounds)
    series = rounds.series
    few, pairs, http, pg = map(series, ("few senders", "pairs", "http", "postgres"))
    http_ms, pg_ms = series("http latency", "send.p50_ms"), series("postgres latency", "p50_ms")
    figures = [
        Figure("256 senders, messages/s", few),
        Figure("random pairs, messages/s", pairs),
        Figure("random pairs over HTTP, messages/s", http),
        Figure("mixed crowd, messages/s", series("mixed")),
        Figure("mixed crowd, syncs/s", series("mixed", "sync.per_s")),
        Figure(f"PostgreSQL with {series('postgres', 'clients')[0]} clients, messages/s", pg),
        Figure("Redis, messages/s", series("redis")),
        Figure("NATS, messages/s", series("nats")),
        Figure("NATS load generator, cores", series("nats", "generator_cores"), at_most=0.5),
        Figure("bare path, entries/s", series("bare", "entries_per_s")),
        Figure("one at a time: HTTP, median ms", http_ms),
        Figure("one at a time: PostgreSQL, median ms", pg_ms),
        Figure("random pairs / Redis", ratios(pairs, series("redis"))),
        Figure("random pairs / NATS", ratios(pairs, series("nats"))),
        Figure("random pairs / 256 senders", ratios(pairs, few), at_least=0.75),
        Figure("random pairs / PostgreSQL", ratios(pairs, pg), at_least=8),
        Figure("random pairs over HTTP / PostgreSQL", ratios(http, pg), at_least=4),
        Figure("one at a time: HTTP / PostgreSQL", ratios(http_ms, pg_ms), at_most=1),
    ]
    if settings.before:
        figures.append(Figure("256 senders: this build / earlier build",
                              ratios(few, series("before")), at_least=1))
    return figures
