"""The applications written against the releases' client libraries run with the current build."""

from harness import Cluster, same
from programs import program, run


def check_parts(name: str, args: list[object], parts: list[str]) -> None:
    output = run([program(name), *args])
    same(output.splitlines(), [f"ok: {part}" for part in parts], name)
    print(output, end="")


def check_first_release(nodes: int) -> None:
    with Cluster(nodes=nodes, secure=False, processes=False) as cluster:  # It knows no TLS.
        check_parts("compat-client-program",
                    [cluster.daemons("sh")[-1]["gateway"], cluster.config()["secret"]],
                    ["accounts", "messages", "contacts", "groups", "records", "handles", "ids",
                     "sessions", "operator"])
        cluster.settle()
        same(cluster.json("user", "show", "carol")["home"], "hk", "the program's migration")


def check_second_release() -> None:
    with Cluster("sh") as cluster:
        check_parts("compat-client-program-7e245da",
                    [cluster.daemons()[-1]["gateway"], cluster.certs / "ca.crt", cluster.service],
                    ["tokens", "edits", "views", "signals", "deletion"])


if __name__ == "__main__":
    check_first_release(nodes=0)
    check_first_release(nodes=3)
    check_second_release()
