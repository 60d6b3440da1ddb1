#!/bin/sh
# minimize.sh [DIR]: rewrites tests/fuzz/corpus.tar.xz with the fewest and smallest inputs that
# reach all the code that it and build-fuzz/corpus reach together. The inputs in DIR/<target>/ are
# added as regression inputs, which no later minimisation removes.
set -eu
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/old"
tar -xf tests/fuzz/corpus.tar.xz -C "$work/old"
build-fuzz/bin/homeport-fuzz-replay --write-seeds "$work/old"  # A new target starts from its seeds.
for target in $(ls "$work/old"); do
  new=$work/new/$target
  mkdir -p "build-fuzz/corpus/$target" "$new"
  find "$work/old/$target" -name 'regression-*' -exec cp {} "$new" \;
  for input in ${1:+"$1/$target"/*}; do
    if [ -f "$input" ]; then cp "$input" "$new/regression-$(basename "$input")"; fi
  done
  build-fuzz/bin/homeport-fuzz "$target" -merge=1 -use_counters=0 -max_len=4096 "$new" \
    "$work/old/$target" "build-fuzz/corpus/$target" 2>"build-fuzz/merge-$target.log"
  echo "$target: $(ls "$new" | wc -l) inputs, $(cat "$new"/* | wc -c) bytes"
done
tar --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner -C "$work/new" \
  -cJf tests/fuzz/corpus.tar.xz .
