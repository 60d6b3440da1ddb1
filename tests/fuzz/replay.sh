#!/bin/sh
# Replays the corpus through the fuzz targets, with the programs in $HOMEPORT_BIN.
set -eu
corpus=$(mktemp -d)
trap 'rm -rf "$corpus"' EXIT
tar -xf "$(dirname "$0")/corpus.tar.xz" -C "$corpus"
"$HOMEPORT_BIN/homeport-fuzz-replay" "$corpus"
