# shellcheck shell=bash
# `./run test` and `./run test all`. No end-to-end test runs beside a compiler. They mostly wait, so the tests in
# virtual time use the CPU meanwhile.

# count_ctest LOG: names the skipped and the failed tests, and prints the counts. A run without a summary has failed.
count_ctest() {
  local line failed all skipped
  local summary='^[0-9]+% tests passed(, ([0-9]+) tests? failed)? out of ([0-9]+)' # failures only if there are any
  line=$(grep -sE "$summary" "$1" | tail -n 1) || true
  if [[ ! $line =~ $summary ]]; then
    tail -n 20 "$1" 2>/dev/null || true
    echo "$1 has no summary: these tests were not built, or did not finish"
    return 1
  fi
  failed=${BASH_REMATCH[2]:-0} all=${BASH_REMATCH[3]}
  sed -nE 's/^\s+[0-9]+ - (.*) \((Skipped|Disabled)\)$/skipped: \1/p' "$1"
  if ((failed)); then
    echo "Failures:"
    awk '/ Start +[0-9]+: / { shown = 0 } /\*\*\*/ && !/\*\*\*Skipped/ { shown = 25 }
         shown-- > 0 { print substr($0, 1, 400) }' "$1"
  fi
  # ctest's total includes skipped tests, but not disabled ones.
  all=$((all - $(grep -cE '^\s+[0-9]+ - .* \(Skipped\)$' "$1" || true)))
  skipped=$(grep -cE '^\s+[0-9]+ - .* \((Skipped|Disabled)\)$' "$1" || true)
  echo "$((all - failed)) passed, $failed failed, $skipped skipped"
  ((failed == 0))
}

# ctest_of PRESET LABELS LOG [OPTION...]
ctest_of() {
  ctest --test-dir "build/$1" --label-regex "^($2)$" --output-on-failure --no-tests=error --timeout 7200 \
    -j "$(nproc)" "${@:4}" 2>&1 | tee "$3" | sed -unE 's|^ *([0-9]+/[0-9]+) Test +#.*|[\1]|p' || true
  count_ctest "$3"
}

# end_to_end PRESET [OPTION...]
end_to_end() { /usr/bin/python3 -B tests/e2e/run.py --binaries "build/$1" "${@:2}"; }

# build_tests PRESET TARGET...: also lists the tests, because two runs of ctest would write that list at once.
build_tests() {
  build "$@"
  ctest --test-dir "build/$1" --show-only >/dev/null
}

test_deps() {
  deps "${CLANG[@]}"
  page_deps
}

quick_steps() {
  step packages test_deps
  has_failed packages || step build build_tests quick other-tests muster-sim
  if has_failed packages || has_failed build; then return; fi
  start_in_background ctest_of quick 'unit|fuzz|check|short' "$LOGS/unit.ctest"
  step driver ctest_of quick driver "$LOGS/driver.ctest"
  step end-to-end end_to_end quick --quick
  finish_in_background unit
}

# The real Consul is the reference for the Consul API. Without it, those tests are skipped.
all_end_to_end() {
  [[ ! -x build/consul/bin/consul ]] || export MUSTER_CONSUL=${MUSTER_CONSUL:-$PWD/build/consul/bin/consul}
  end_to_end release
}

# Debian's Prometheus is built without consul_sd; conda-forge's has it.
consul_sd() {
  MUSTER_PROMETHEUS=$(from_conda_forge prometheus)
  export MUSTER_PROMETHEUS
  end_to_end release consul_sd
}

# All tests of leases and failover, and a share of those of the package, the service and units.
systemd_share() {
  systemd_files leases failover addresses "units -k test_a_command_runs_as_a_service" \
    "package -k .Manual. -k .Files.test_the -k test_lintian -k test_a_node_is_upgraded_and_removed" \
    "service -k test_systemctl_restart_keeps -k test_a_machine_that_is_shut_down -k test_a_unit_that_is_not_enabled"
}

release_build() {
  systemd_deps lintian
  build release muster muster-hello muster-said made-up-systemd other-clock sim-tests
}

# What `./run test all` adds to `./run test`.
remaining_steps() {
  step check check
  step release release_build
  if has_failed release; then return; fi
  start_in_background ctest_of release sim "$LOGS/simulator.ctest"
  step consul from_conda_forge consul
  step all-end-to-end all_end_to_end
  step consul-sd consul_sd
  step package package_for_systemd
  step systemd systemd_share
  step old-glibc test_old_glibc
  step fleet ./run fleet --nodes 20 --minutes 3 --seed 1
  step demo ./run demo
  finish_in_background simulator
}

run_tests() {
  [[ $* =~ ^(all)?$ ]] || die "usage: ./run test [all]"
  begin_steps build/test-logs
  quick_steps
  (($# == 0)) || remaining_steps
  summary
}

# Prints the end-to-end test files that name a page of the manual, or import a module that does.
tests_of_pages() {
  local page='\.md"' modules
  modules=$(grep -lE "$page" tests/e2e/*.py | xargs basename -s .py | paste -sd '|')
  grep -lE "$page|^(from|import) ($modules)\b" tests/e2e/*/test_*.py | sed -E 's|tests/e2e/(.*)/(.*)py$|\1.\2|'
}

installed_manual() {
  current_packages
  /usr/bin/python3 -B tests/systemd/package_test.py Manual
}

docs_build() {
  test_deps
  systemd_deps
  build_tests quick other-tests
  build release muster muster-hello muster-said made-up-systemd other-clock
}

# The tests of `./run test all` that read the manual.
test_docs() {
  local files
  begin_steps build/docs-logs
  step build docs_build
  if ! has_failed build; then
    mapfile -t files < <(tests_of_pages)
    step pages ctest_of quick driver "$LOGS/pages.ctest" --tests-regex '^(commands$|driver\.api\.)'
    step limits /usr/bin/python3 -B tests/fleet/judges_test.py --quiet
    step end-to-end end_to_end release "${files[@]}"
    step package installed_manual
  fi
  summary
}

# The unit tests, the driver tests and the fuzzers' stored inputs. Tests of scripts gain nothing from a sanitizer.
quick_sanitized_tests() {
  begin_steps build/quick-asan/test-logs
  step build build_tests quick-asan other-tests
  if ! has_failed build; then
    start_in_background ctest_of quick-asan 'unit|fuzz' "$LOGS/unit.ctest"
    step driver ctest_of quick-asan driver "$LOGS/driver.ctest" --tests-regex '^driver\.'
    finish_in_background unit
  fi
  summary
}

# sanitized_tests PRESET
sanitized_tests() {
  begin_steps "build/$1/test-logs"
  step build build_tests "$1" other-tests sim-tests
  if ! has_failed build; then
    start_in_background ctest_of "$1" 'unit|fuzz|check|sim' "$LOGS/unit.ctest"
    step driver ctest_of "$1" driver "$LOGS/driver.ctest"
    step end-to-end end_to_end "$1" --jobs 2
    finish_in_background unit
  fi
  summary
}

sanitize() {
  [[ ${1:-} =~ ^(quick|asan|tsan)$ ]] || die "sanitize: quick, asan or tsan, not '${1:-}'"
  deps libclang-rt-22-dev
  test_deps
  if [[ $1 != tsan ]]; then
    # Some tests preload a library, which then comes before the sanitizer's own.
    export ASAN_OPTIONS=detect_leaks=1:detect_stack_use_after_return=1:strict_string_checks=1:verify_asan_link_order=0
    export UBSAN_OPTIONS=print_stacktrace=1 MUSTER_TIME_SCALE=${MUSTER_TIME_SCALE:-3}
  else
    export TSAN_OPTIONS=halt_on_error=0:exitcode=66:second_deadlock_stack=1 MUSTER_TIME_SCALE=${MUSTER_TIME_SCALE:-5}
    # Debian 12's ThreadSanitizer cannot map its shadow memory where newer kernels randomize addresses with 32 bits.
    if setarch "$(uname -m)" -R true 2>/dev/null; then
      exec setarch "$(uname -m)" -R bash -c 'source ./run; sanitized_tests tsan'
    fi
  fi
  if [[ $1 == quick ]]; then quick_sanitized_tests; else sanitized_tests "$1"; fi
}
