# shellcheck shell=bash
# Runs the simulator, its mutants and the fuzzers.

# The source of the installed consensus library, as Debian has it, in build/raft-source. apt checks it
# against the archive's signature; what it knows of packages is left as it is.
raft_source() {
  local directory=$PWD/build/raft-source codename stanza version
  [[ ! -f $directory/raft-$RAFT_AT_LEAST/Makefile.am ]] || return 0
  codename=$(debian_codename)
  stanza=$(backports_stanza "$codename") ||
    die "no apt source for $codename found under $APT_DIRECTORY: libraft's source cannot be fetched"
  version=$(dpkg-query -W -f '${source:Version}' libraft-dev)
  [[ $version == "$RAFT_AT_LEAST"-* ]] ||
    die "libraft-dev $version is installed: its rules of memory ownership are not known"
  mkdir -p "$directory"/{lists,cache/archives}/partial
  sed -e 's/^Types: .*/Types: deb-src/' -e "s/^Suites: .*/Suites: $codename $codename-backports/" \
    <<<"$stanza" >"$directory/raft.sources"
  local options=(-o "Dir::Etc::sourcelist=$directory/raft.sources" -o Dir::Etc::sourceparts=/dev/null
    -o "Dir::State::lists=$directory/lists" -o "Dir::Cache=$directory/cache"
    -o "APT::Sandbox::User=$(id -un)")
  echo "run: apt-get source raft=$version"
  (cd "$directory" && apt-get "${options[@]}" update -qq &&
    apt-get "${options[@]}" source -qq --tar-only "raft=$version" &&
    tar xf "raft_$RAFT_AT_LEAST.orig.tar.gz") || die "libraft's source cannot be fetched: see above"
}

# Which rules of failover/consensus/raft_rules.h show only to the sanitizers: what they prevent is memory that
# is misread or lost.
MEMORY_RULES=(3 5)
# And which to a cluster that begins with one master.
LONE_RULES=(10)

# Each rule of the consensus engine left out in turn: a unit test and the simulator must notice.
mutants() {
  local seeds=$1 rule rules preset found missed=0 options
  raft_source
  mapfile -t rules < <(grep -oE 'MUSTER_WITHOUT_RAFT_RULE != [0-9]+' failover/consensus/raft_rules.h | grep -oE '[0-9]+$')
  for rule in "${rules[@]}"; do
    preset=release
    [[ " ${MEMORY_RULES[*]} " != *" $rule "* ]] || preset=assertions-asan
    options=(--mode consensus --until-violation)
    [[ " ${LONE_RULES[*]} " != *" $rule "* ]] || options+=(--masters 1)
    build "$preset" "muster-sim-without-$rule" "unit_raft-without-$rule" >/dev/null
    # Made-up histories would notice too; a rule has tests of its own.
    found=$("build/$preset/unit_raft-without-$rule" --gtest_filter=-Seeds/* 2>&1 |
      grep -oE '^\[  FAILED  \] [A-Z].*\(|runtime error.*|[A-Z][a-z]*Sanitizer:.*|Assertion.*' |
      head -n 1) || true
    echo "without rule $rule ($preset), unit tests: ${found:-NOT NOTICED}"
    [[ -n $found ]] || missed=1
    found=$("build/$preset/muster-sim-without-$rule" "${options[@]}" \
      --seeds "1..$seeds" --jobs "$(nproc)" 2>&1 | grep -E '^(VIOLATION|seed [0-9]+ CRASHED)|runtime error|LeakSanitizer|Assertion' | sort -u | tail -n 2) || true
    if [[ -n $found ]]; then
      echo "without rule $rule ($preset): $found"
    else
      echo "without rule $rule ($preset): NOT NOTICED in $seeds seeds"
      missed=1
    fi
  done
  ((missed == 0)) || die "not everything notices that a rule is missing: see above"
}

# The random modes, each with the number of seeds and the options of `./run sim all`.
SIM_MODES=("agents 160" "consensus 400" "leases 120 --seconds 60" "operations 960" "healing 372" "alerts 200 --seconds 45"
  "services 200 --seconds 45" "config 100" "rollouts 100" "everything 100" "units 120 --seconds 60")

# all_modes FIRST [OPTION...]
all_modes() {
  local row words failed=()
  build release muster-sim
  for row in "${SIM_MODES[@]}"; do
    read -ra words <<<"$row"
    echo "mode ${words[0]}, from seed $1"
    build/release/muster-sim --mode "${words[0]}" --seeds "$1..$(($1 + words[1] - 1))" --jobs "$(nproc)" \
      "${words[@]:2}" "${@:2}" || failed+=("${words[0]}")
  done
  ((${#failed[@]} == 0)) || die "these modes have failed: ${failed[*]}"
}

sim() {
  local seeds='' first=1 preset=release
  local -a others=()
  while (($#)); do
    case $1 in
      mutants | all) preset=$1 ;;
      --assertions) preset=assertions ;;
      --sanitized) preset=assertions-asan ;;
      --seeds) seeds=${2:-} && shift ;;
      --first) first=${2:-} && shift ;;
      *) others+=("$1") ;;
    esac
    shift
  done
  [[ -z $seeds || $preset != all ]] || die "sim all: each mode has its own number of seeds"
  [[ -n $seeds || $preset == mutants ]] || seeds=1000
  [[ -n $seeds ]] || seeds=10000
  [[ $seeds =~ ^[1-9][0-9]*$ && $first =~ ^[0-9]+$ ]] ||
    die "usage: ./run sim [all | mutants | --assertions | --sanitized] [--seeds N] [--first S] [OPTION...]"
  if [[ $preset == all ]]; then
    all_modes "$first" "${others[@]}"
    return
  elif [[ $preset == mutants ]]; then
    ((${#others[@]} == 0)) || die "usage: ./run sim mutants [--seeds N]"
    mutants "$seeds"
    return
  fi
  [[ $preset == release ]] || raft_source
  build "$preset" muster-sim
  "build/$preset/muster-sim" --seeds "$first..$((first + seeds - 1))" --jobs "$(nproc)" \
    ${others[@]+"${others[@]}"}
}

fuzz() {
  local name=${1:-} seconds=${2:-}
  [[ -n $name && $seconds =~ ^[0-9]+$ ]] || die "usage: ./run fuzz NAME SECONDS"
  [[ -f tests/fuzz/${name}_fuzz.cpp ]] ||
    die "fuzz: no tests/fuzz/${name}_fuzz.cpp; there are: $(cd tests/fuzz && echo *_fuzz.cpp)"
  deps clang-22 libclang-rt-22-dev
  build fuzz "${name}_fuzz"
  # What it learns is kept for the next run; the seeds and what was found stay as they are. To weigh
  # inputs by how rare their features are takes several times as long as a script takes to play.
  mkdir -p "build/fuzz/corpus/$name" "tests/fuzz/corpus/$name"
  ASAN_OPTIONS=detect_leaks=1:quarantine_size_mb=16 UBSAN_OPTIONS=print_stacktrace=1:halt_on_error=1 \
    "build/fuzz/tests/${name}_fuzz" -max_total_time="$seconds" -print_final_stats=1 -timeout=10 \
    -entropic=0 -rss_limit_mb=1024 -artifact_prefix="build/fuzz/$name-" "build/fuzz/corpus/$name" \
    "tests/fuzz/corpus/$name" ||
    die "fuzz: the input that did it is the newest build/fuzz/$name-*; once fixed, keep it in" \
      "tests/fuzz/corpus/$name"
}
