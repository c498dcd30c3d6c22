# shellcheck shell=bash
# `./run release-check`: everything that must pass before a release.

# Prints a line for each suite: its name, and the arguments of ./run.
release_suites() {
  local name
  echo "test test all"
  for name in systemd upgrade packages recipes slow-links incidents client-view stack arm64; do
    echo "$name test-$name"
  done
  echo "limits bench limits"
  echo "cpu bench last-release"
  echo "torture torture"
  echo "fleet fleet --nodes 200 --minutes 11"
  echo "churn fleet --only churn"
  echo "property property 1000000 1 --views 10"
  echo "sim sim"
  for name in consensus leases operations healing alerts services config rollouts everything; do
    echo "sim-$name sim --mode $name"
  done
  echo "sim-sanitized sim --sanitized --mode consensus"
  echo "mutants sim mutants"
  for name in services config rollouts traffic everything; do echo "mutants-$name sim mutants --mode $name"; done
  for name in tests/fuzz/*_fuzz.cpp; do
    name=$(basename "$name" _fuzz.cpp)
    echo "fuzz-$name fuzz $name 60"
  done
  for name in "${PRODUCT[@]}"; do echo "lint-$name check all $name"; done
  for name in asan tsan; do echo "$name sanitize $name"; done
}

# Identifies the content of the tree, including what is not committed.
tree_id() {
  { git ls-files -z --cached --others --exclude-standard | sort -z | xargs -0 sha256sum 2>&1 || true; } |
    sha256sum | cut -c 1-16
}

# say_unfinished RESULTS: fails unless every suite has passed.
say_unfinished() {
  local name arguments result left=0
  while read -r name arguments; do
    result=$(cat "$1/$name.result" 2>/dev/null || echo "not run")
    if [[ $result == passed ]]; then
      sed -n "s/^skipped: /$name: skipped: /p" "$1/$name.log" | cut -c 1-240
      continue
    fi
    echo "$name: $result (./run $arguments)"
    left=$((left + 1))
  done < <(release_suites)
  echo "release-check: $left of $(release_suites | wc -l) suites have not passed; the logs are in $1"
  ((left == 0))
}

# release_suite RESULTS NAME ARGUMENT...
release_suite() {
  local log=$1/$2.log result=$1/$2.result status=0
  echo "release-check: ./run ${*:3}"
  rm -f "$result"
  ./run "${@:3}" </dev/null >"$log" 2>&1 || status=$?
  case $status in
    0) echo passed ;;
    77) echo "not run: $(tail -n 1 "$log")" ;;
    *) echo "FAILED" ;;
  esac | tee "$result"
}

# release_check [--list | NAME...]
release_check() {
  local name suite suites words results
  git rev-parse --git-dir >/dev/null || die "release-check needs a clone"
  results=build/release-check/$(tree_id)
  mkdir -p "$results"
  if [[ $* != --list ]]; then
    mapfile -t suites < <(release_suites)
    for name in "$@"; do
      [[ " ${suites[*]%% *} " == *" $name "* ]] || die "release-check: no suite '$name'; --list names them"
    done
    # shellcheck disable=SC2064
    trap "say_unfinished $results; exit 130" INT TERM
    for suite in "${suites[@]}"; do
      read -ra words <<<"$suite"
      (($# == 0)) || [[ " $* " == *" ${words[0]} "* ]] || continue
      grep -qsx passed "$results/${words[0]}.result" || release_suite "$results" "${words[@]}"
    done
  fi
  say_unfinished "$results"
}
