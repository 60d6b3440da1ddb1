#!/bin/sh
# Makes the images homeport:latest, homeport-prometheus:latest and homeport-etcd:latest with the engine of DOCKER_HOST.
#
#   docker/image.sh             compiles inside
#   docker/image.sh --prebuilt  takes build/bin or $HOMEPORT_BIN, as a Debian 12 machine has built it
#
# And what only scenarios use, once there are those:
#
#   docker/image.sh --test      homeport-test:latest, the same programs and libfaketime
#   docker/image.sh --old DIR   homeport-old:latest, the programs in DIR, of an earlier build
set -eu
cd "$(dirname "$0")/.."

# Old engines have no BuildKit, and new clients no other builder without it.
docker buildx version >/dev/null 2>&1 || export DOCKER_BUILDKIT=0

# The builder's network is this machine's, and so are its proxies.
build() {
  docker build -q --network host --build-arg http_proxy --build-arg https_proxy --build-arg no_proxy "$@"
}

# strip_programs FROM TO
strip_programs() {
  mkdir -p "$2"
  for program in homeport homeportd homeport-wan; do
    strip -o "$2/$program" "$1/$program"
  done
}

case ${1:-} in
  --test)
    build -t homeport-test:latest -f docker/test/Dockerfile docker/test
    exit
    ;;
  --old)
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    strip_programs "$2" "$work"
    build -t homeport-old:latest -f docker/prebuilt/Dockerfile "$work"
    exit
    ;;
esac

docker/base-image.sh
version=$(sed -n 's/.*kVersion = "\([0-9.]*\)".*/\1/p' core/version.h)
revision=$(git rev-parse --short HEAD 2>/dev/null || echo unknown)
labels="--label org.opencontainers.image.title=homeport --label org.opencontainers.image.version=$version
  --label org.opencontainers.image.revision=$revision"
build --build-arg PACKAGES --target base -t homeport-base -f docker/Dockerfile .
# shellcheck disable=SC2086  # a list of words
if [ "${1:-}" = --prebuilt ]; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  strip_programs "${HOMEPORT_BIN:-build/bin}" "$work"
  build $labels -t homeport:latest -t "homeport:$version" -f docker/prebuilt/Dockerfile "$work"
else
  echo "image.sh: compiling inside, which takes several minutes on two processors" >&2
  build --build-arg PACKAGES --build-arg npm_config_registry $labels --target runtime \
    -t homeport:latest -t "homeport:$version" -f docker/Dockerfile .
fi
# Who asks for more packages asks for their size, too.
megabytes_limit=150
bytes=$(docker image inspect -f '{{.Size}}' homeport:latest)
if [ -z "${PACKAGES:-}" ] && [ "$bytes" -ge $((megabytes_limit * 1000000)) ]; then
  echo "image.sh: homeport:latest has $((bytes / 1000000)) MB and must stay under" \
    "$megabytes_limit; docker history homeport:latest shows what takes them" >&2
  exit 1
fi
build -t homeport-prometheus:latest -f docker/prometheus/Dockerfile docker/prometheus
build -t homeport-etcd:latest -f docker/etcd/Dockerfile docker/etcd
