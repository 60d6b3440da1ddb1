#!/bin/sh
# Runs Prometheus with SCRAPE_CONFIG, adapted to the cluster's networks and to whether it has TLS.
set -eu

without_tls='/^ *scheme:/d; /^ *tls_config:/d'
if [ -e /etc/homeport/certs/ca.crt ]; then without_tls=; fi
sed -e "s/10\.77\./$HOMEPORT_NET./" -e "$without_tls" "/etc/prometheus/$SCRAPE_CONFIG" \
  >/tmp/prometheus.yml
exec prometheus --config.file=/tmp/prometheus.yml \
  --storage.tsdb.path=/var/lib/prometheus/metrics2 --storage.tsdb.retention.time=2d
