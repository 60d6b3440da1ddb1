"""`verify` compares a cluster that is at rest even if its time to wait is already used up, as it is
when the digests of a large cluster take long."""

import harness as c


def verify_without_waiting(cluster):
    cluster.client().user("ann")
    cluster.settle()
    # A region's periodic report may fall between two looks, so one try can fail.
    c.becomes(lambda: cluster.attempt("verify", "--wait", 0).returncode, 0, "the exit code", 30)


SHARED = (verify_without_waiting,)

if __name__ == "__main__":
    c.main(SHARED)
