# shellcheck shell=bash
# `./run release-check` runs what must pass before a release, and `./run long-tests` the other long suites.

# A line for each suite: its name, and the arguments of ./run. Together they may take 150 minutes on 2 cores.
release_suites() {
  cat <<END
test test all
docs test-docs
asan sanitize quick
upgrade test-upgrade
recipes test-recipes
packages test-packages
incidents test-incidents
harm torture --only harm
registers torture --only registers --minutes 3
postgresql torture --only postgresql --minutes 3
seeds sim all --first $((16#$(code_id | cut -c 1-7) + 100000))
END
}

long_suites() {
  local name
  for name in systemd client-view slow-links arm64; do echo "$name test-$name"; done
  for name in writer redis shared-disk sick; do echo "$name torture --only $name"; done
  echo "limits bench limits"
  echo "cpu bench last-release"
  echo "fleet fleet --nodes 200 --minutes 11"
  echo "churn fleet --only churn"
  echo "property property 1000000 1 --views 10"
  echo "mutants sim mutants"
  echo "sim-sanitized sim --sanitized --mode consensus"
  for name in asan tsan; do echo "$name sanitize $name"; done
  for name in tests/fuzz/*_fuzz.cpp; do
    name=$(basename "$name" _fuzz.cpp)
    echo "fuzz-$name fuzz $name 60"
  done
}

# files_id [PATHSPEC...]: identifies the content of these files, including what is not committed.
files_id() {
  git ls-files -z --cached --others --exclude-standard -- "$@" | LC_ALL=C sort -z |
    { xargs -0 -r sha256sum 2>/dev/null || true; } | sha256sum | cut -c 1-16
}

# All files except the manual's pages and images. docs/openapi.yaml is code, because the binary embeds it.
code_id() { files_id . ':(exclude,glob)*.md' ':(exclude,glob)docs/**/*.'{md,png,svg}; }

# suite_id NAME CODE_ID: identifies the files on which the suite's result depends. The tests of `test` that read the
# manual are repeated by `docs`.
suite_id() {
  case $1 in
    docs) files_id ;;
    recipes) echo "$2-$(files_id docs/recipes docs/INSTALLING.md)" ;;
    *) echo "$2" ;;
  esac
}

# has_passed RESULTS NAME ID. RESULTS/NAME.result has the suite's ID, seconds and verdict, from its last run.
has_passed() { grep -qsE "^$3 [0-9]+ passed" "$1/$2.result"; }

minutes() { printf '%3d.%d min' $((($1 + 3) / 60)) $((($1 + 3) % 60 / 6)); }

# say_results COMMAND SUITE...: fails unless every suite has passed.
say_results() {
  local results=build/$1 code suite name arguments id seconds verdict total=0 left=0
  code=$(code_id)
  for suite in "${@:2}"; do
    read -r name arguments <<<"$suite"
    id='' seconds=0 verdict="not run"
    [[ ! -f $results/$name.result ]] || read -r id seconds verdict <"$results/$name.result"
    total=$((total + seconds))
    [[ -z $id || $id == "$(suite_id "$name" "$code")" ]] || verdict="outdated: $verdict"
    if [[ $verdict != passed* ]]; then
      verdict+=" (./run $arguments)"
      left=$((left + 1))
    fi
    echo "$(minutes "$seconds")  $name: $verdict"
    [[ $verdict != passed ]] || sed -n 's/^skipped: /             &/p' "$results/$name.log" | cut -c 1-240 | sort -u
  done
  echo "$(minutes "$total")  in all"
  echo "$1: $left of $(($# - 1)) suites have not passed; the logs are in $results"
  ((left == 0))
}

# run_suite COMMAND NAME ARGUMENT...: unless it has passed with these files.
run_suite() {
  local results=build/$1 name=$2 id docs began=$SECONDS status=0 verdict
  id=$(suite_id "$name" "$(code_id)") docs=$(suite_id docs)
  ! has_passed "$results" "$name" "$id" || return 0
  echo "$1: ./run ${*:3}"
  rm -f "$results/$name.result"
  ./run "${@:3}" </dev/null >"$results/$name.log" 2>&1 || status=$?
  case $status in
    0) verdict=passed ;;
    77) verdict="not run: $(tail -n 1 "$results/$name.log")" ;;
    *) verdict=FAILED ;;
  esac
  echo "$id $((SECONDS - began)) $verdict" >"$results/$name.result"
  echo "$(minutes $((SECONDS - began)))  $name: $verdict"
  [[ $name != test || $verdict != passed ]] || echo "$docs 0 passed as a part of test" >"$results/docs.result"
}

# run_suites COMMAND LISTER [--list | NAME...]: LISTER is the function that prints the suites.
run_suites() {
  local command=$1 lister=$2 name suite suites words
  shift 2
  git rev-parse --git-dir >/dev/null || die "$command needs a clone"
  mkdir -p "build/$command"
  mapfile -t suites < <("$lister")
  # Another value than that of the existing build, such as CI's, would compile everything again.
  export MUSTER_WERROR=${MUSTER_WERROR-$(sed -nE 's/^MUSTER_WERROR=(\S*) .*/\1/p' build/release/settings 2>/dev/null)}
  if [[ $* != --list ]]; then
    for name in "$@"; do
      [[ " ${suites[*]%% *} " == *" $name "* ]] || die "$command: no suite '$name'; --list names them"
    done
    trap 'say_results "$command" "${suites[@]}"; exit 130' INT TERM
    for suite in "${suites[@]}"; do
      read -ra words <<<"$suite"
      (($# == 0)) || [[ " $* " == *" ${words[0]} "* ]] || continue
      run_suite "$command" "${words[@]}"
    done
  fi
  say_results "$command" "${suites[@]}"
}

# The suite whose last run is the longest ago comes first, so runs that are cut short still reach every suite in turn.
long_suites_in_rotation() {
  local name arguments
  long_suites | while read -r name arguments; do
    echo "$(stat -c %Y "build/long-tests/$name.log" 2>/dev/null || echo 0) $name $arguments"
  done | sort -sn -k 1,1 | cut -d ' ' -f 2-
}

release_check() { run_suites release-check release_suites "$@"; }

long_tests() { run_suites long-tests long_suites_in_rotation "$@"; }
