#!/bin/bash
# Makes the cluster of compose.yaml in its volumes, once: as root, with every volume below /data. Its directories are those
# of `homeport init`, its addresses those of the networks. HOMEPORT_SETTINGS: more keys of cluster.toml, a line each.
# With --nodes each region has three nodes; without it the cluster is that of compose.daemons.yaml.
set -eu

here=$(dirname "$0")
config=/etc/homeport
options=()
addresses=addresses.awk
nodes=0
if [ "${1:-}" = --nodes ]; then
  options=(--nodes 3)
  addresses=node-addresses.awk
  nodes=9
fi
if [ -e "$config/cluster.toml" ]; then
  if [ "$(grep -c '^\[\[region\.node\]\]' "$config/cluster.toml")" != "$nodes" ]; then
    echo "init.sh: the volumes hold the cluster of the other compose file;" \
      "make docker-down removes that cluster and its data" >&2
    exit 1
  fi
  echo "init.sh: there is a cluster already" >&2
  exit 0
fi
work=$(mktemp -d)
homeport init --data "$work/made" --wan --base-port 7100 --shards "${HOMEPORT_SHARDS:-8}" \
  "${options[@]}" >/dev/null
rm -rf "$work"/made/*/coordination  # etcd replaces the embedded regional stores
for directory in "$work"/made/*/; do
  cp -a "$directory." "/data/$(basename "$directory")/"
done
chown -R homeport: /data "$config"
sed 's/127\.0\.0\.1/0.0.0.0/' "$work/made/wan.toml" >"$config/wan.toml"
# Last: with it the cluster is made.
{
  printf "%s" "${HOMEPORT_SETTINGS:-}"
  awk -v net="$HOMEPORT_NET" -f "$here/$addresses" "$work/made/cluster.toml" "$work/made/cluster.toml"
} >"$config/cluster.toml.new"
chown homeport: "$config"/*
chmod 600 "$config/cluster.toml.new"
mv "$config/cluster.toml.new" "$config/cluster.toml"
rm -rf "$work"
