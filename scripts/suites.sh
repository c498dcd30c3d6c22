# shellcheck shell=bash
# The suites that have their own commands.

LAST_RELEASE=f5c5e846 # 0.12

# test_heavy [OPTION...] WORD...: the end-to-end tests that take minutes each.
test_heavy() {
  deps
  build release muster muster-hello
  as_root env MUSTER_SPEED_LIMITS=1 /usr/bin/python3 tests/e2e/run.py --binaries build/release --heavy "$@"
}

packages_id() { echo "$(files_id) $(cat build/release/muster build/SHA256SUMS 2>/dev/null | cksum)"; }

# Makes the packages of this tree, unless build/ has them already or MUSTER_PACKAGES names others.
current_packages() {
  [[ -z ${MUSTER_PACKAGES:-} ]] || return 0
  build release muster muster-hello muster-said
  if git rev-parse --git-dir >/dev/null 2>&1 && [[ $(cat build/packages.id 2>/dev/null) == "$(packages_id)" ]] &&
    (cd build && sha256sum --check --status SHA256SUMS); then
    return
  fi
  package
  packages_id >build/packages.id
}

# The packages of this tree, and one with a higher version for the tests of upgrades.
package_for_systemd() {
  package 99 deb
  mkdir -p build/newer
  mv build/muster_99_*.deb build/newer/muster.deb
  package
  packages_id >build/packages.id
}

# systemd_file NAME [OPTION...]: runs tests/systemd/NAME_test.py on its own nodes, and prints its output at the end.
systemd_file() {
  local bed=$PWD/build/bed-$1 status=0
  mkdir -p "$bed"
  ln -sf ../bed/rootfs ../bed/rootfs.key "$bed"
  as_root env MUSTER_BED="$bed" ${MUSTER_RECIPES:+"MUSTER_RECIPES=$MUSTER_RECIPES"} \
    ${MUSTER_PACKAGES:+"MUSTER_PACKAGES=$MUSTER_PACKAGES"} \
    ${MUSTER_RELEASED_PACKAGE:+"MUSTER_RELEASED_PACKAGE=$MUSTER_RELEASED_PACKAGE"} \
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

test_upgrade() {
  if [[ -z ${MUSTER_RELEASED_PACKAGE:-} ]]; then
    tests/systemd/released.sh "build/released-$LAST_RELEASE" "$LAST_RELEASE"
    export MUSTER_RELEASED_PACKAGE=$PWD/build/released-$LAST_RELEASE/muster.deb
  fi
  current_packages
  systemd_files upgrade
}

test_arm64() {
  build arm64 muster muster-hello muster-said
  /usr/bin/python3 tests/e2e/emulated.py build/arm64/muster-emulated
}
