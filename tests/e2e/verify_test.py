"""`verify` compares a cluster that is at rest even if its time to wait is already used up, as it is
when the digests of a large cluster take long."""

import cluster as c


def passes_without_waiting(cluster):
    # A region's periodic report may fall between two looks, so one try can fail.
    try:
        cluster.run("verify", "--wait", 0)
    except c.CommandFailed:
        return False
    return True


with c.Cluster(processes=False, regions="sh,hk") as running:
    running.run("user", "create", "alice", "--home", "sh")
    c.wait_for("the regions are equal", running.equal, 60)
    c.wait_for("verify --wait 0 passes", lambda: passes_without_waiting(running), 30)
