#!/bin/bash
# Makes the cluster of compose.yaml in its volumes, once: as root, with every volume below /data. Its directories are those
# of `homeport init`, its addresses those of the networks. HOMEPORT_SETTINGS: more keys of cluster.toml, a line each.
# With --nodes each region has three nodes; without it the cluster is that of compose.daemons.yaml.
# The cluster requires TLS and tokens, unless HOMEPORT_SECURE is "no".
set -eu

here=$(dirname "$0")
config=/etc/homeport
options=()
addresses=addresses.awk
nodes=0
gateway_host=1.12  # This follows the region's number in the address of its gateway.
if [ "${1:-}" = --nodes ]; then
  options=(--nodes 3)
  addresses=node-addresses.awk
  nodes=9
  gateway_host=.14
fi
secure=${HOMEPORT_SECURE:-yes}
case $secure in
  yes) options+=(--secure) ;;
  no) ;;
  *)
    echo "init.sh: HOMEPORT_SECURE is \"$secure\", and must be yes or no" >&2
    exit 1
    ;;
esac
if [ -e "$config/cluster.toml" ]; then
  if [ "$(grep -c '^\[\[region\.node\]\]' "$config/cluster.toml")" != "$nodes" ]; then
    echo "init.sh: the volumes hold the cluster of the other compose file;" \
      "make docker-down removes that cluster and its data" >&2
    exit 1
  fi
  made_secure=no
  if [ -d "$config/certs" ]; then made_secure=yes; fi
  if [ "$made_secure" != "$secure" ]; then
    echo "init.sh: the volumes hold a cluster of HOMEPORT_SECURE=$made_secure; set that to keep" \
      "it, or run make docker-down, which removes the cluster and its data" >&2
    exit 1
  fi
  echo "init.sh: there is a cluster already" >&2
  exit 0
fi
work=$(mktemp -d)
homeport init --data "$work/made" --wan --base-port 7100 --shards "${HOMEPORT_SHARDS:-8}" \
  "${options[@]}" >/dev/null
rm -rf "$work"/made/*/coordination  # etcd replaces the embedded regional stores
rm -rf "$config/certs" "$config/etcd"  # An interrupted run may have left them.
if [ "$secure" = yes ]; then mv "$work/made/certs" "$work/certs"; fi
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
if [ "$secure" = yes ]; then
  export HOMEPORT_CONFIG=$config/cluster.toml.new
  sed -i '/^endpoints = /{
    s/http:/https:/g
    a ca_file = "etcd/ca.crt"
    a cert_file = "etcd/client.crt"
    a key_file = "etcd/client.key"
  }' "$HOMEPORT_CONFIG"
  # The processes' certificates of `homeport init` name loopback addresses, so they are issued anew.
  mkdir "$config/certs"
  cp -a "$work"/certs/{ca,admin,token}.* "$config/certs/"
  number=0
  for region in sh hk ca; do  # cluster.toml does not have the standalone gateways' addresses.
    number=$((number + 1))
    homeport cert issue "$region-gateway" --role gateway --region "$region" \
      --host "$HOMEPORT_NET.$number$gateway_host" >/dev/null
  done
  "$here/certs.sh" create >/dev/null
fi
mv "$config/cluster.toml.new" "$config/cluster.toml"
rm -rf "$work"
