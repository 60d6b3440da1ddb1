"""Assertions, waits with a deadline, and skipping."""

import os
import sys
import time

SKIPPED = 77  # ctest's SKIP_RETURN_CODE


def fail_in_ci(why):
    """CI installs every package, so a test that lacks one there must not pass as skipped."""
    if os.environ.get("CI") == "true":
        sys.exit(f"With CI=true this test may not skip: {why}")


def skip(why, optional=False):
    """`optional`: what is missing is not a package, but a privilege or outside data."""
    if not optional:
        fail_in_ci(why)
    print(f"SKIPPED: {why}")
    sys.exit(SKIPPED)


def check(condition, what):
    if not condition:
        raise AssertionError(what)


def wait_for(what, condition, seconds=60):
    """Waits for a condition with a deadline; the poll interval is not part of any result."""
    deadline = time.monotonic() + seconds
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {seconds} s: {what}")
        time.sleep(0.1)


def same(got, expected, what=""):
    check(got == expected, f"{what}: expected {expected!r:.2000}, but got {got!r:.2000}")


def becomes(read, expected, what="", seconds=60):
    """Waits until `read` returns the expected value. A failure shows the last value."""
    deadline = time.monotonic() + seconds
    while (got := read()) != expected and time.monotonic() < deadline:
        time.sleep(0.05)
    same(got, expected, what)
