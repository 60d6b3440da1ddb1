"""The bundles of a release's plan set up hosts that serve, and the plan can be applied again.

    plan_test.py RELEASE
"""

import shutil
import sys
from pathlib import Path

import fixture
import harness as c
from releases import RELEASES, Release


def main(release: Release) -> None:
    if not shutil.which("etcd"):
        c.skip("the Debian package etcd-server is not installed")
    with c.Cluster(create=False) as cluster:
        recording = fixture.unpack(release.directory / fixture.PLAN, cluster)
        for host, processes in recording["processes"].items():
            bundle, home = Path(cluster.data, "hosts", f"{host}.bundle"), Path(cluster.root, host)
            result = cluster.json("host", "setup", bundle, "--dir", home, "--no-start")
            c.same(result["processes"], processes, f"the processes of {host}")
            cluster.spawn([cluster.bin, "host", "run", "--config", home / "cluster.toml"])
        cluster.await_healthy()
        client = cluster.client()
        ann, ben = client.user("ann"), client.user("ben")
        client.send(ann, "hello", to=ben)

        cluster.run("cluster", "plan", release.directory / "topology.toml")
        cluster.run("cluster", "apply", "--hook", f'"{cluster.bin}" host setup - --no-start '
                    f'--dir "{cluster.root}/$HOMEPORT_HOST"')
        c.check(cluster.json("config", "check")["compared"], "the hosts agree with the plan")
        c.becomes(lambda: cluster.texts(ben.name), ["hello"])
    print(f"ok: {len(recording['processes'])} hosts")


if __name__ == "__main__":
    main(RELEASES[sys.argv[1]])
