#!/bin/sh
# The scenarios that CTest runs in containers. Skips where there can be no containers, and where
# build/bin cannot run in an image of Debian 12. Where there can be, an engine that does not start is a failure.
set -eu
cd "$(dirname "$0")/../.."

skip() {
  echo "SKIPPED: $1"
  exit 77
}

[ "$(id -u)" -eq 0 ] || skip "an engine needs root"
for program in dockerd docker docker-compose debootstrap iptables strip; do
  command -v "$program" >/dev/null && continue
  [ "${CI:-}" != true ] || { echo "With CI=true this test may not skip: no $program"; exit 1; }
  skip "no $program: make docker-deps"
done
[ "$(sed -n 's/^VERSION_ID="\(.*\)"/\1/p' /etc/os-release)" = 12 ] || skip "this is not Debian 12"
# What every container begins with. A chroot refuses it, and so does a container without privileges.
unshare --mount --net --pid --fork true && iptables -w -t nat -S >/dev/null || skip "this root may not make containers: in a chroot, or in a container itself"
docker/engine.sh run true
docker/engine.sh run docker/base-image.sh || skip "no image of Debian 12 can be had here"

exec docker/engine.sh run sh -c 'docker/image.sh --prebuilt && exec python3 tests/scenarios/run.py --backend docker "$@"' run "$@"
