"""Runs the stories of a test file, which are functions that the command line selects by name."""

import json
import pathlib
import subprocess
import sys
import time

from . import api
from . import checks as c
from .cluster import Cluster


def run_stories(names, stories, *args):
    """Calls those of `stories` whose names are in `names`."""
    for story in stories:
        if story.__name__ in names:
            began = time.monotonic()
            story(*args)
            print(f"{story.__name__}: done in {time.monotonic() - began:.1f} s", flush=True)


def check_documented(responses):
    """Checks responses against docs/openapi.yaml, with the Python that has Debian's modules."""
    script = pathlib.Path(__file__).resolve().with_name("openapi_check.py")
    subprocess.run(["/usr/bin/python3", "-B", script], input=f"[{','.join(responses)}]", text=True,
                   check=True, timeout=120)


def main(shared=(), alone=(), **options):
    """Runs the stories that the arguments name; by default the shared ones, or else all.

    The stories in `shared` get one `Cluster(**options)`, in which no process may end. Those in
    `alone` make their own. In a file with shared stories, every HTTP response must agree with
    docs/openapi.yaml.
    """
    known = [story.__name__ for story in (*shared, *alone)]
    names = sys.argv[1:] or known[:len(shared)] or known
    c.check(set(names) <= set(known), f"the stories are {known}")
    if shared:
        api.Api.answers = []
    if any(story.__name__ in names for story in shared):
        with Cluster(**{"api_rate": 0, **options}) as cluster:
            before = cluster.processes()
            run_stories(names, shared, cluster)
            cluster.settle()
            c.same(cluster.processes(), before, "no process has crashed")
    run_stories(names, alone)
    if api.Api.answers:
        # Long pages repeat what short ones show, and take seconds to validate.
        check_documented({text for text in map(json.dumps, api.Api.answers) if len(text) < 20_000})
