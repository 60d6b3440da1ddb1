"""An application written against the release's client library runs with the current build."""

from harness import Cluster, check, program, run, scratch_directory

PARTS = ["accounts", "messages", "contacts", "groups", "records", "handles", "ids", "sessions",
         "operator"]


def check_program(*options: str) -> None:
    with scratch_directory() as root, Cluster(root / "data") as cluster:
        cluster.up("--regions", "sh,hk", "--shards", "2", *options)
        region = cluster.region("sh")
        output = run([program("compat-client-program"), region.get("node", [region])[-1]["gateway"],
                      cluster.config()["secret"]])
        check(output.splitlines() == [f"ok: {part}" for part in PARTS], output)
        cluster.settle()
        carol = cluster.json("user", "show", "carol")
        check(carol["home"] == "hk", f"the command line sees the program's migration: {carol}")
    print(output, end="")


if __name__ == "__main__":
    check_program()
    check_program("--nodes", "3")
