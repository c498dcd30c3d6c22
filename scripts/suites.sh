# shellcheck shell=bash
# The suites that have their own commands.

# test_heavy [OPTION...] WORD...: the end-to-end tests that take minutes each.
test_heavy() {
  deps
  build release muster muster-hello
  as_root env MUSTER_SPEED_LIMITS=1 /usr/bin/python3 tests/e2e/run.py --binaries build/release --heavy "$@"
}

# The packages of this tree, and one with a higher version for the tests of upgrades.
package_for_systemd() {
  package 99 deb
  mkdir -p build/newer
  mv build/muster_99_*.deb build/newer/muster.deb
  package
}

# systemd_file NAME [OPTION...]: runs tests/systemd/NAME_test.py on its own nodes, and prints its output at the end.
systemd_file() {
  local bed=$PWD/build/bed-$1 status=0
  mkdir -p "$bed"
  ln -sf ../bed/rootfs ../bed/rootfs.key "$bed"
  as_root env MUSTER_BED="$bed" ${MUSTER_RECIPES:+"MUSTER_RECIPES=$MUSTER_RECIPES"} \
    /usr/bin/python3 "tests/systemd/$1_test.py" "${@:2}" >"$bed/output" 2>&1 || status=1
  cat "$bed/output"
  return "$status"
}

# systemd_files "NAME [OPTION...]"...: runs two files at a time. 77: this machine boots no nodes.
systemd_files() {
  local bed=tests/systemd/bed.sh directory=build/bed
  if ((EUID != 0)) && ! command -v sudo >/dev/null; then
    echo "the tests under systemd need root"
    return 77
  fi
  as_root "$bed" "$directory" wipe # after a run that was killed
  as_root tests/systemd/rootfs.sh "$directory"
  if ! as_root "$bed" "$directory" up 1; then
    tail -n 5 "$directory/n1/console.log" >&2 || true
    as_root "$bed" "$directory" wipe
    echo "skipped: the tests under systemd: this machine cannot boot their nodes"
    return 77
  fi
  as_root "$bed" "$directory" wipe
  printf '%s\n' "$@" | xargs -P 2 -L 1 bash -c 'source ./run; systemd_file "$@"' run |
    awk '{ print; fflush() } /^[0-9]+ passed, [0-9]+ failed$/ { passed += $1; failed += $3 }
         END { printf "%d passed, %d failed\n", passed, failed }' || return 1
}

# test_systemd [OPTION...]: options are unittest's, for every file.
test_systemd() {
  local file name files=()
  systemd_deps lintian
  package_for_systemd
  for file in tests/systemd/*_test.py; do
    name=$(basename "$file" _test.py)
    # These have their own commands.
    [[ $name == upgrade || $name == distributions || $name == recipes ]] || files+=("$name${1:+ ${*@Q}}")
  done
  systemd_files "${files[@]}"
}

test_old_glibc() {
  local prefix=$PWD/build/glibc-2.34 glibc=${MUSTER_OLD_GLIBC:-} tarballs
  tarballs=(build/muster-*-linux-"$(dpkg --print-architecture)".tar.gz)
  [[ -f ${tarballs[0]} ]] || die "build/ has no tarball: ./run package comes first"
  if [[ -z $glibc ]]; then
    glibc=$prefix/x86_64-conda-linux-gnu/sysroot/lib64
    if [[ $(uname -m) != x86_64 ]] || { [[ ! -d $glibc ]] && ! command -v micromamba >/dev/null; }; then
      echo "glibc 2.34 needs micromamba on x86-64, or a directory in MUSTER_OLD_GLIBC"
      return 77
    fi
    [[ -d $glibc ]] || micromamba create -q -y -p "$prefix" -c conda-forge sysroot_linux-64=2.34 ||
      die "glibc 2.34 cannot be fetched: see above"
  fi
  build_deps
  /usr/bin/python3 -B tests/e2e/old_glibc.py "${tarballs[0]}" "$glibc"
}

# test_upgrade [BINARY]
test_upgrade() {
  local released=${1:-build/released/muster} previous=${MUSTER_PREVIOUS:-build/previous/muster} failed=0
  (($#)) || tests/systemd/released.sh build/released
  [[ -x $released && -f $(dirname "$released")/muster.service ]] ||
    die "test-upgrade: $released is no binary with a muster.service beside it"
  if [[ -z ${MUSTER_PREVIOUS:-} ]]; then
    deps libsimdjson-dev libnetfilter-conntrack-dev   # only old releases need these
    tests/systemd/released.sh build/previous af877dba # 0.9
  fi
  [[ -f $previous && -x $previous ]] || die "test-upgrade: $previous is no binary"
  package
  [[ -f ${previous%/*}/muster.deb ]] || die "test-upgrade: $previous has no muster.deb beside it"
  as_root env MUSTER_RELEASED="$released" MUSTER_PREVIOUS_PACKAGE="${previous%/*}/muster.deb" \
    /usr/bin/python3 tests/systemd/upgrade_test.py || failed=1
  if [[ -z ${MUSTER_LAST:-} ]]; then
    deps libnetfilter-conntrack-dev               # only old releases need it
    tests/systemd/released.sh build/last 90484a98 # 0.10
  fi
  as_root env MUSTER_PREVIOUS="$previous" MUSTER_LAST="${MUSTER_LAST:-build/last/muster}" \
    /usr/bin/python3 tests/upgrade/rolling_test.py || failed=1
  as_root env MUSTER_PREVIOUS="$previous" /usr/bin/python3 tests/upgrade/alerts_test.py || failed=1
  ((failed == 0))
}

test_arm64() {
  local targets target
  build arm64 muster muster-hello muster-said
  mapfile -t targets < <(ninja -C build/arm64 -t targets all | sed -nE 's/^(unit_[a-z_]+): .*/\1/p' | sort -u)
  build arm64 "${targets[@]}"
  for target in "${targets[@]}"; do
    qemu-aarch64 -L build/sysroot-arm64 "build/arm64/$target" --gtest_brief=1 || die "$target fails on arm64"
  done
  /usr/bin/python3 tests/e2e/emulated.py build/arm64/muster-emulated
}
