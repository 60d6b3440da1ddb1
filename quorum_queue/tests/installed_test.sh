#!/bin/sh
# Installs what was built, and builds and runs the example against that, in a directory of its own, as another project
# would. Every installed header must stand with what is installed.
#
#   installed_test.sh BUILD COMPILER
set -eu
example=$(cd "$(dirname "$0")/../example" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

cmake --install "$1" --prefix "$work/installed" >/dev/null
version=$(sed -n 's/.*kVersion = "\(.*\)".*/\1/p' "$example/../../core/version.h")
for program in homeport homeportd; do
  "$work/installed/bin/$program" --version | grep -Fx "$program $version"
done
grep -F "set(PACKAGE_VERSION \"$version\")" "$work"/installed/lib*/cmake/Homeport/*ConfigVersion.cmake

cp -r "$example" "$work/example"
cmake -S "$work/example" -B "$work/build" -DCMAKE_PREFIX_PATH="$work/installed" -DCMAKE_CXX_COMPILER="$2"
cmake --build "$work/build"
"$work/build/append_and_read" "$work/queue" | tee "$work/said"
grep -q "^read 6: five$" "$work/said"

cd "$work/installed/include/homeport"
find . -name '*.h' | sed 's|.*|#include "&"|' | "$2" -std=c++20 -Wall -Werror -fsyntax-only -I . -x c++ -
