#!/bin/sh
# Runs member number MEMBER of the etcd whose three members have the last numbers HOSTS in SUBNET.
# If docker/certs.sh has made a certificate for it, clients and peers need TLS and a certificate.
set -eu

scheme=http
stem=/etc/homeport/etcd/$SUBNET
if [ -e "$stem.crt" ]; then
  scheme=https
  ca=/etc/homeport/etcd/ca.crt
  set -- --cert-file "$stem.crt" --key-file "$stem.key" --trusted-ca-file "$ca" --client-cert-auth \
    --peer-cert-file "$stem.crt" --peer-key-file "$stem.key" --peer-trusted-ca-file "$ca" \
    --peer-client-cert-auth "$@"
fi
number=0
peers=
for host in $HOSTS; do
  number=$((number + 1))
  peers=$peers${peers:+,}$number=$scheme://$SUBNET.$host:2380
  if [ "$number" = "$MEMBER" ]; then url=$scheme://$SUBNET.$host; fi
done
exec etcd --name "$MEMBER" --initial-cluster-token "$SUBNET" --initial-cluster "$peers" \
  --listen-peer-urls "$url:2380" --initial-advertise-peer-urls "$url:2380" \
  --listen-client-urls "$url:2379" --advertise-client-urls "$url:2379" \
  --auto-compaction-retention 1h "$@"
