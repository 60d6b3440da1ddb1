#!/bin/sh
# The hook for homeport commands whose hosts are pods of the chart. See docs/operate/kubernetes.md.
#
#   hook.sh deliver   stores the bundle on the standard input in the pod's Secret
#   hook.sh restart   deletes the pod, and waits until the node of the new pod responds
#
# $HOMEPORT_HOST is POD.SERVICE.NAMESPACE.svc.DOMAIN. If DOMAIN is cluster.local, kubectl uses its
# current context. Otherwise it uses the context whose name is DOMAIN.
set -eu

case ${HOMEPORT_HOST:-} in
  *.*.*.svc.*) ;;
  *)
    echo "hook.sh: HOMEPORT_HOST is '${HOMEPORT_HOST:-}', which is not the full name of a pod" >&2
    exit 2
    ;;
esac
pod=${HOMEPORT_HOST%%.*}
rest=${HOMEPORT_HOST#*.*.}
namespace=${rest%%.*}
context=${rest#*.svc.}
[ "$context" != cluster.local ] || context=

kube() {
  kubectl --context="$context" --namespace="$namespace" "$@"
}

case ${1:-} in
  deliver)
    secret=$(kube create secret generic "$pod" --from-file=bundle=/dev/stdin \
      --dry-run=client --output=yaml)
    # A client-side apply would copy the keys into an annotation.
    printf '%s\n' "$secret" | kube apply --server-side --force-conflicts --filename=- >&2
    ;;
  restart)
    kube delete pod "$pod" --ignore-not-found >&2
    # The node of a blocked zone never becomes ready, so this waits only for the startup probe. The
    # caller limits the time, and checks the rest.
    started='jsonpath={.status.containerStatuses[?(@.name=="homeport")].started}'
    kube get statefulset "${pod%-0}" >/dev/null
    until [ "$(kube get pod "$pod" --ignore-not-found --output="$started")" = true ]; do
      sleep 1
    done
    ;;
  *)
    echo "usage: hook.sh deliver|restart" >&2
    exit 2
    ;;
esac
