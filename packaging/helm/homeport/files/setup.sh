# Installs the bundle and formats the volume before the processes start.
set -eu
cp -f /run/homeport/bundle /tmp/installed.bundle
if ! grep -qF "\"$POD_HOST\"" /tmp/installed.bundle; then
  echo "the bundle is not for $POD_HOST; the topology file must use the pods' full names" >&2
  exit 1
fi
set -- /tmp/installed.bundle --dir /etc/homeport --no-start
if [ "$REPLACE_ZONE" = "$ZONE" ]; then set -- "$@" --replace; fi
homeport host setup "$@"
# Any other directory would be lost with the pod.
if ! grep -qE "^ *data *= *[\"']/var/lib/homeport[/\"']" /etc/homeport/cluster.toml; then
  echo "data must be /var/lib/homeport, where the volume is mounted" >&2
  exit 1
fi
