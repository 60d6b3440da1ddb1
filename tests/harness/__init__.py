"""The cluster, the traffic and the clients of the Python tests. See README.md."""

# flake8: noqa: F401
from .checks import SKIPPED, becomes, check, fail_in_ci, same, skip, wait_for
from .client import NUMBERS, Account, Client, Stream, as_bytes, body, forgeries, texts
from .cluster import (BAD_REQUEST, NO_QUORUM, REFUSED, UNAUTHENTICATED, UNAVAILABLE, Cluster,
                      CommandFailed)
from .process import free_ports, paused, replace_file
from .stories import main, run_stories
from .traffic import Listener, Traffic
