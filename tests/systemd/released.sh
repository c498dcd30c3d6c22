#!/usr/bin/env bash
# released.sh DIRECTORY [COMMIT]
# Builds COMMIT (default: the first release) from this clone's history. Writes DIRECTORY/muster,
# DIRECTORY/muster.service and, if that release has a package, DIRECTORY/muster.deb. Does nothing if they exist.
# The build is unoptimised and batched, which is much faster.
set -euo pipefail
export PATH=/usr/bin:$PATH CXX=/usr/bin/g++  # those releases are written for Debian's own compiler and CMake
FIRST=2e9f99a
BATCHES=0634be2  # a commit whose cmake/batches.py is known to work for the first release
directory=$(readlink -m "${1:?usage: released.sh DIRECTORY [COMMIT]}")
release=${2:-$FIRST}
[[ ! -x $directory/muster ]] || exit 0
cd "$(dirname "$(readlink -f "$0")")/../.."
git cat-file -e "$release" || { echo "this clone has no history back to $release" >&2; exit 1; }

tree=$directory/source
mkdir -p "$tree"
git archive "$release" | tar -x -C "$tree"
if [[ $release == "$FIRST" ]]; then  # the first release has no batching of its own
  git archive "$BATCHES" cmake/batches.py | tar -x -C "$tree"
  {
    echo 'find_package(Python3 REQUIRED COMPONENTS Interpreter)'
    git show "$BATCHES:CMakeLists.txt" | sed -n '/^function(muster_batches /,/^endfunction/p'
    printf 'muster_batches(%s)\n' {base,collector,health,identity,failover,alerting,agent}{,_core}
    # These files define names that clash with other files of their batch.
    printf 'set_property(SOURCE agent/%s.cpp PROPERTY SKIP_UNITY_BUILD_INCLUSION ON)\n' \
      asio_rpc asio_front_client cli_agent
  } >>"$tree/CMakeLists.txt"
fi
build=$tree/build/release
cmake -S "$tree" -B "$build" -G Ninja -DMUSTER_TESTS=OFF -DMUSTER_BATCHES=ON --no-warn-unused-cli \
  -DMUSTER_PAGE=OFF -DCMAKE_CXX_FLAGS='-O0 -g0 -w -DNDEBUG' >/dev/null
cmake --build "$build" --target muster
if [[ -d $tree/debian ]]; then  # packages this build with the release's own debian/rules
  cmake --build "$build" --target muster-said
  sed -i 's|\./run build|true|' "$tree/debian/rules"
  (cd "$tree" && DEB_RULES_REQUIRES_ROOT=no DEB_BUILD_OPTIONS=noautodbgsym debian/rules binary >/dev/null)
  cp "$tree"/build/muster_*.deb "$directory/muster.deb"
fi
cp "$tree/systemd/muster.service" "$build/muster" "$directory"
