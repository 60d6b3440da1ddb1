#!/bin/sh
# Installs the servers of the baselines from Debian. Debian starts a service for each, which the
# benchmarks do not use, so this script stops and disables the services that it has added. A service
# that was installed before is left alone.
set -eu

is_installed() {
  [ "$(dpkg-query -W -f='${db:Status-Status}' "$1" 2>/dev/null)" = installed ]
}

as_root() {
  if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi
}

packages=""
ls /usr/lib/postgresql/*/bin/postgres >/dev/null 2>&1 || packages="postgresql"
for package in redis-server nats-server; do
  is_installed "$package" || packages="$packages $package"
done

# shellcheck disable=SC2086  # a list of words
"$(dirname "$0")/../../scripts/install-deps.sh" $packages

# Each service has the name of its package.
for service in $packages; do
  if [ -d /run/systemd/system ]; then
    as_root systemctl disable --quiet --now "$service"
  elif [ -x "/etc/init.d/$service" ]; then
    as_root invoke-rc.d --quiet "$service" stop
    as_root update-rc.d "$service" disable
  fi
done
