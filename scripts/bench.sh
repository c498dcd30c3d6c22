# shellcheck shell=bash
# Runs the benchmarks.

# What speaks etcd's own protocol: the build knows of it only once its library is there.
build_grpc_load() {
  cmake --preset release >build/release/configure.log || die "cmake failed: see above"
  build release muster-load-grpc
}

find_nomad() {
  [[ -n ${MUSTER_NOMAD:-} ]] || MUSTER_NOMAD=$(from_conda_forge nomad) || die "set MUSTER_NOMAD to a nomad binary"
  export MUSTER_NOMAD
}

# An optimized build of the last release, in build/last-release.
build_last_release() {
  local commit=$LAST_RELEASE tree=build/last-release/source
  if [[ ! -f build/last-release/$commit ]]; then
    git cat-file -e "$commit" || die "this clone has no history back to $commit"
    rm -rf build/last-release
    mkdir -p "$tree"
    git archive "$commit" | tar -x -C "$tree"
    # That release is written for Debian's own compiler and CMake.
    (cd "$tree" && PATH=/usr/bin:$PATH CXX=/usr/bin/g++ ./run build release muster muster-hello muster-load) ||
      die "$commit was not built: see above"
    cp "$tree"/build/release/muster{,-hello,-load} build/last-release
    touch "build/last-release/$commit"
  fi
}

# What one of the benchmarks needs besides the usual packages.
bench_packages() {
  case $1 in
    failover) echo keepalived corosync pacemaker pacemaker-cli-utils cluster-glue systemd-container mmdebstrap procps ;;
    availability) echo keepalived patroni etcd-server python3-etcd python3-psycopg2 e2fsprogs \
      systemd-container mmdebstrap procps ;;
    membership) echo serf stress-ng ;;
    health) echo monit stress-ng systemd-container mmdebstrap procps podman runc busybox-static ;;
    masters | config) echo etcd-server libgrpc++-dev ;;
    discovery) echo dnsperf wrk ;;
    rollouts) echo cron ;;
    page) echo "${BROWSER[@]}" netdata-core netdata-web ;;
  esac
}

bench() {
  # shellcheck disable=SC2046
  deps $(bench_packages "${1:-}")
  if [[ ${1:-} == limits ]]; then
    page_deps
    build release muster muster-hello made-up-systemd other-clock
    exec /usr/bin/python3 tests/e2e/run.py --binaries build/release --speed "${@:2}"
  fi
  if [[ ${1:-} == codec || ${1:-} == placement ]]; then
    build release "bench_$1"
    exec "build/release/bench_$1"
  fi
  build release muster muster-hello muster-load
  [[ ${1:-} != masters && ${1:-} != config ]] || build_grpc_load
  if [[ ${1:-} == last-release ]]; then
    build_last_release
    exec /usr/bin/python3 -B tests/bench/last_release.py build/last-release build/release "${@:2}"
  fi
  [[ ${1:-} != nomad ]] || find_nomad
  [[ ${1:-} != availability || " $* " == *" --no-peers "* ]] || find_nomad
  [[ ${1:-} != config ]] || build release bench_template
  [[ ${1:-} != metrics ]] || build release bench_history
  [[ ${1:-} != health ]] || build release bench_probes muster-said
  exec /usr/bin/python3 tests/bench/run.py --binaries build/release "$@"
}
