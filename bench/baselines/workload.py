"""The workload of every system: small messages between random pairs of users."""

USERS = 100_000
BODY = "hello you " * 10
IN_FLIGHT = 4096
