#!/bin/bash
# Asks the process of this container for /healthz at HOMEPORT_HTTP (host:port); none has nothing to be asked.
set -eu
[ -n "${HOMEPORT_HTTP:-}" ] || exit 0
scheme=http
if grep -qsE '^ *tls *= *.(prefer|require)' "$HOMEPORT_CONFIG"; then scheme=https; fi
# The request carries no secret and goes to this container, so the certificate need not be checked.
exec curl --silent --show-error --fail --insecure --noproxy '*' "$scheme://$HOMEPORT_HTTP/healthz"
