# shellcheck shell=bash
# Builds, installs and packages muster.

# The installed versions of the compilers and the libraries, as a checksum. GCC and CMake need not be Debian's.
toolchain() {
  {
    "${CXX:-c++}" -v 2>&1 || true
    cmake --version || true
    dpkg-query -W -f '${db:Status-Status} ${Package} ${Version}\n' "${TO_BUILD[@]}" libc6-dev linux-libc-dev \
      clang-22 | grep '^installed ' || true
  } 2>/dev/null | cksum
}

# build PRESET [TARGET...]: compiler warnings are errors if MUSTER_WERROR is ON.
build() {
  local preset=$1 directory=build/$1 settings
  shift
  settings="MUSTER_WERROR=${MUSTER_WERROR:-} $(toolchain)"
  if [[ ! -f $directory/build.ninja || CMakePresets.json -nt $directory/configure.log ||
    $(cat "$directory/settings" 2>/dev/null) != "$settings" ]]; then
    mkdir -p "$directory"
    # Packages install headers with old time stamps, so ninja would keep a precompiled header that clang refuses.
    [[ $(cat "$directory/settings" 2>/dev/null) == "$settings" ]] || find "$directory" -name '*.pch' -delete
    rm -f "$directory/settings"
    cmake --preset "$preset" >"$directory/configure.log" 2>&1 || {
      cat "$directory/configure.log" >&2
      rm -f "$directory"/{configure.log,CMakeCache.txt} # the cache would keep a compiler that was refused
      die "cmake --preset $preset failed: see above"
    }
    echo "$settings" >"$directory/settings"
  fi
  # ninja's default is two more jobs than cores, which is no faster and can exhaust a small machine's memory.
  # Huge pages make the compilers faster.
  GLIBC_TUNABLES=glibc.malloc.hugetlb=1 NINJA_STATUS='[%f/%t] ' ninja -C "$directory" -j "$(nproc)" "$@" ||
    die "the $preset build failed: see above"
}

# duration SECONDS: rounded up, for an estimate.
duration() {
  if (($1 < 90)); then echo "$(($1 / 10 * 10 + 10)) s"; else echo "$((($1 + 59) / 60)) min"; fi
}

# show_progress WHAT: turns the lines "[DONE/TOTAL] ..." of its input into one line with the time left. Other lines,
# such as errors, pass through. A log gets a line of progress every ten seconds.
show_progress() {
  local line count total left clear='' end=$'\n' shown=$((SECONDS - 10)) began=$SECONDS
  [[ ! -t 1 ]] || clear=$'\033[K' end=$'\r'
  while IFS= read -r line || [[ -n $line ]]; do
    if [[ ! $line =~ ^\[([0-9]+)/([0-9]+)\] ]]; then
      [[ $line == ninja:\ Entering* || $line == 'ninja: no work to do.' ]] || printf '%s%s\n' "$clear" "$line"
      continue
    fi
    count=${BASH_REMATCH[1]} total=${BASH_REMATCH[2]} left=
    ((count > 0)) || continue
    [[ -t 1 ]] || ((SECONDS - shown >= 10)) || continue
    shown=$SECONDS
    ((count < 10)) || left=", about $(duration $(((SECONDS - began) * (total - count) / count))) left"
    printf '%s%s: %d of %d%s%s' "$clear" "$1" "$count" "$total" "$left" "$end"
  done
  printf '%s%s: ended after %d s\n' "$clear" "$1" $((SECONDS - began))
}

demo() {
  build_deps prometheus "${CLANG[@]}"
  build quick muster muster-hello | show_progress building
  exec /usr/bin/python3 -B tests/e2e/demo.py --binaries build/quick "$@"
}

# install_files [DIRECTORY]: what a package has, below DIRECTORY. Without one the machine is told, too.
install_files() {
  local root=${1:+$(readlink -m "$1")}
  [[ -e build/release/said/muster.1 ]] || die "build/release is not complete: ./run build comes first"
  as_root rm -f "$root/usr/share/doc/muster/"{,*/}*.md # an older version may have had other pages
  as_root env DESTDIR="$root" cmake --install build/release --prefix /usr >/dev/null
  as_root rm -f build/release/install_manifest.txt # who builds on may not be root
  [[ -z $root ]] || return 0
  as_root systemd-sysusers muster.conf
  as_root systemd-tmpfiles --create muster.conf
  [[ ! -d /run/systemd/system ]] || as_root systemctl daemon-reload
  echo "installed $(/usr/bin/muster --version). Next: muster init or muster join, docs/INSTALLING.md"
}

# Checks the cross compiler, and puts the libraries of the build for arm64 in build/sysroot-arm64.
arm64_deps() {
  local compiler=aarch64-linux-gnu-g++ version library package packages=(libc6-dev libstdc++6)
  version=$("$compiler" -dumpversion 2>/dev/null) || true
  if [[ ! $version =~ ^[0-9]+ ]] || ((BASH_REMATCH[0] < 16)); then
    die "a build for arm64 needs $compiler of GCC 16 on the PATH (found: ${version:-none}), which Debian 12 and 13" \
      "lack. Install one, or build on an arm64 machine"
  fi
  build_deps qemu-user
  for package in "${TO_BUILD[@]}"; do
    [[ $package != libraft-dev ]] || packages+=("libraft0=$(dpkg-query -W -f '${Version}' libraft-dev)")
    [[ $package != libraft-dev ]] || package+="=$(dpkg-query -W -f '${Version}' libraft-dev)"
    [[ $package != *-dev* ]] || packages+=("$package")
  done
  packaging/sysroot.sh build/sysroot-arm64 arm64 "${packages[@]}" || die "the libraries for arm64 cannot be fetched"
  for library in libstdc++.so.6 libgcc_s.so.1; do # for qemu: Debian's are too old
    find build/sysroot-arm64 -name "$library" \
      -exec cp --remove-destination "$("$compiler" "-print-file-name=$library")" {} \;
  done
}

# package [--arch ARCHITECTURE] [VERSION [FORMAT...]]: without a version, that of debian/changelog.
package() {
  local preset=release sysroot=/ architecture version
  architecture=$(dpkg --print-architecture)
  if [[ ${1:-} == --arch ]]; then
    if [[ ${2:-} != "$architecture" ]]; then
      [[ ${2:-} == arm64 ]] || die "package: --arch takes $architecture or arm64, not '${2:-}'"
      arm64_deps
      preset=arm64 sysroot=build/sysroot-arm64 architecture=arm64
    fi
    shift 2
  fi
  version=${1:-$(dpkg-parsechangelog --show-field Version)}
  [[ $version =~ ^[0-9][0-9A-Za-z.+~-]*$ ]] || die "package: '$version' is no version, such as 0.13.0+2"
  build "$preset" muster muster-hello muster-said # for all to see; what follows has a log
  packaging/make.sh "build/$preset" "$sysroot" "$architecture" "$version" "${@:2}" >build/package.log 2>&1 ||
    die "no package was made: $(tail -n 20 build/package.log)"
  awk '{ print "made build/" $2 }' build/SHA256SUMS
  echo "Next: sudo apt install ./build/muster_${version}_$architecture.deb; docs/INSTALLING.md has the others"
}
