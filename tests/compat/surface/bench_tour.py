"""Runs each benchmark with the smallest load that produces all its JSON keys."""

from surface.observed_cluster import ObservedCluster


def tour(cluster: ObservedCluster) -> None:
    """Needs a running cluster of the regions sh and hk."""
    cluster.observe("bench messages", "--seconds", 0.3, "--rate", 100, "--senders", 2,
                    "--receivers", 1, "--from", "sh", "--to", "sh")
    cluster.observe("bench sync", "--messages", 20)
    cluster.observe("bench names", "--users", 2)
    cluster.observe("bench ids", "--seconds", 0.1)
    cluster.observe("bench migrations", "--users", 4, "--watched", 1)
    cluster.observe("bench queue", "--seconds", 0.4, "--warmup", 0, "--inflight", 1,
                    "--readers", 1, "--kill", "writer", "--limits")
