#!/bin/bash
# Manages the keys in the `config` volume. It runs in a container, as root.
#
#   certs.sh create   issues every certificate that the cluster and its etcds lack, and then shares
#   certs.sh share    lets each container read its own key and no other
set -eu

config=$(dirname "$HOMEPORT_CONFIG")

# etcd has its own CA, because it gives full access to any certificate of a CA that it trusts. The
# members of one etcd share a certificate, which is named after their subnet.
create_for_etcd() {
  local settings hosts host name options
  settings=$(mktemp)
  { echo "certs = \"$config/etcd\""; cat "$HOMEPORT_CONFIG"; } >"$settings"
  if [ ! -e "$config/etcd/ca.crt" ]; then
    homeport cert add-ca --config "$settings" 2>/dev/null
    homeport cert issue client --role service --days 3650 --config "$settings"
  fi
  grep '^endpoints = \["https' "$HOMEPORT_CONFIG" | sed 's/:2379//g; s/[^0-9. ]//g' |
    while read -r hosts; do
      options=()
      for host in $hosts; do options+=(--host "$host"); done
      name=${host%.*}
      [ -e "$config/etcd/$name.crt" ] ||
        homeport cert issue "$name" --role coordinator "${options[@]}" --days 3650 \
          --config "$settings"
    done
  rm "$settings"
}

# give KEY GROUP
give() {
  chgrp "$2" "$1"
  chmod 640 "$1"
}

# The image has a group for each process, and the compose files add that group to its container.
# Every other key stays readable by root alone.
share() {
  local key group
  [ -d "$config/certs" ] || return 0
  for key in "$config"/certs/*-{node,replica,gateway}*.key; do
    # A later incarnation, such as sh-4, runs in the containers of sh.
    group=$(basename "$key" .key | sed -E 's/^([a-z]+)-[0-9]+-/\1-/')
    if getent group "$group" >/dev/null; then give "$key" "$group"; fi
  done
  give "$config/etcd/client.key" etcd-client
  for key in "$config"/etcd/[0-9]*.key; do give "$key" etcd-member; done
}

case ${1:-} in
  create)
    homeport cert create
    create_for_etcd
    share
    ;;
  share)
    share
    ;;
  *)
    sed -n '2,5s/^# \{0,1\}//p' "$0" >&2
    exit 2
    ;;
esac
