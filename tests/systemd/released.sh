#!/usr/bin/env bash
# released.sh DIRECTORY COMMIT
# Builds the release COMMIT from this clone's history, and writes its package to DIRECTORY/muster.deb. Does nothing if
# that file exists. The build is unoptimised and batched, which is much faster.
set -euo pipefail
export PATH=/usr/bin:$PATH CXX=/usr/bin/g++  # 0.12 is written for Debian's own compiler and CMake
(($# == 2)) || { echo "usage: released.sh DIRECTORY COMMIT" >&2; exit 2; }
directory=$(readlink -m "$1") release=$2
[[ ! -f $directory/muster.deb ]] || exit 0
cd "$(dirname "$(readlink -f "$0")")/../.."
git cat-file -e "$release" || { echo "this clone has no history back to $release" >&2; exit 1; }

tree=$directory/source
mkdir -p "$tree"
git archive "$release" | tar -x -C "$tree"
cmake -S "$tree" -B "$tree/build/release" -G Ninja -DMUSTER_TESTS=OFF -DMUSTER_BATCHES=ON -DMUSTER_PAGE=OFF \
  -DCMAKE_CXX_FLAGS='-O0 -g0 -w -DNDEBUG' >/dev/null
cmake --build "$tree/build/release" --parallel "$(nproc)" --target muster muster-said
# The release's own debian/rules packages this build.
sed -i 's|\./run build|true|' "$tree/debian/rules"
(cd "$tree" && DEB_RULES_REQUIRES_ROOT=no DEB_BUILD_OPTIONS=noautodbgsym debian/rules binary >/dev/null)
mv "$tree"/build/muster_*.deb "$directory/muster.deb"
rm -rf "$tree"
