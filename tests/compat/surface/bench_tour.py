"""Runs each benchmark with the smallest load that produces all its JSON keys."""

from surface.observer import Observer


def tour(observer: Observer) -> None:
    """Needs a running cluster of the regions sh and hk."""
    observer.run("bench messages", "--seconds", 0.3, "--rate", 100, "--senders", 2,
                 "--receivers", 1, "--from", "sh", "--to", "sh")
    observer.run("bench sync", "--messages", 20)
    observer.run("bench names", "--users", 2)
    observer.run("bench ids", "--seconds", 0.1)
    observer.run("bench migrations", "--users", 4, "--watched", 1)
    observer.run("bench queue", "--seconds", 0.4, "--warmup", 0, "--inflight", 1,
                 "--readers", 1, "--kill", "writer", "--limits")


def tour_crowd(observer: Observer) -> None:
    observer.run("bench crowd", "--users", 20, "--rate", 50, "--warmup", 0, "--seconds", 0.5,
                 "--timeout-ms", 15000)
