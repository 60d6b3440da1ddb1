"""The core stories of several files, on one cluster. Each of those files also runs by itself."""

import conversations_test
import deletion_test
import edge_test
import false_success_test
import feed_test
import harness as c
import verify_test

# The files that read the whole feed come first, while it is short.
FILES = (verify_test, feed_test, edge_test, deletion_test, false_success_test, conversations_test)

if __name__ == "__main__":
    c.main([story for file in FILES for story in file.SHARED])
