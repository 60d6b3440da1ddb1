# Installs the bundle again whenever its Secret changes. If that fails, the processes keep their
# files, and the next round tries again.
trap 'exit 0' TERM
while :; do
  if ! cmp -s /run/homeport/bundle /tmp/installed.bundle; then
    cp -f /run/homeport/bundle /tmp/next.bundle &&
      homeport host setup /tmp/next.bundle --dir /etc/homeport --no-start &&
      mv /tmp/next.bundle /tmp/installed.bundle
  fi
  sleep 5 &
  wait $!
done
