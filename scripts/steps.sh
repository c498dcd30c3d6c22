# shellcheck shell=bash
# Runs a series of steps, each with its own log, and sums them up.

# begin_steps DIRECTORY: of the logs.
begin_steps() {
  LOGS=$1 steps=() failed_steps=() background=
  rm -rf "$LOGS"
  mkdir -p "$LOGS"
}

# step NAME COMMAND...: a command that cannot run on this machine says why in its last line, and exits with 77. One that
# runs tests prints their counts last. A failure does not end the series: see has_failed.
step() {
  local name=$1 log=$LOGS/$1.log statuses
  shift
  steps+=("$name")
  set +e # not `||`, which would also turn off errexit within the command
  (
    set -e
    "$@"
  ) 2>&1 | tee "$log" | show_progress "$name"
  statuses=("${PIPESTATUS[@]}")
  set -e
  if ((statuses[0] == 77)); then
    local reason
    reason=$(tail -n 1 "$log")
    echo "skipped: ${reason#skipped: }" >"$log"
  elif ((statuses[0] != 0)); then
    failed_steps+=("$name")
  fi
}

has_failed() { [[ " ${failed_steps[*]} " == *" $1 "* ]]; }

# start_in_background FUNCTION [ARGUMENT...]: gives it the CPU time that others leave. The kernel weighs sessions by
# their autogroup, and applies nice only within one.
start_in_background() {
  setsid nice -n 19 bash -c '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; source ./run; "$@"' run "$@" \
    >"$LOGS/background.output" 2>&1 &
  background=$!
  trap 'kill -- "-$background" 2>/dev/null' EXIT
}

# finish_in_background NAME: waits for that function, and makes it a step.
finish_in_background() {
  local status=0
  echo "$1: waiting for the remaining tests"
  wait "$background" || status=$?
  trap - EXIT
  step "$1" replay "$LOGS/background.output" "$status"
}

replay() {
  grep -v '^\[[0-9/]*\]$' "$1" || true
  return "$2"
}

# say_failure LOG: the lines that say what went wrong.
say_failure() {
  if grep -qx Failures: "$1"; then
    tac "$1" | sed '/^Failures:$/,$d' | tac | sed -e '$d' | sed -n 1,80p
  elif grep -qE '^(FAIL|ERROR): ' "$1"; then
    awk '/^(FAIL|ERROR): / { shown = 1 } /^Ran [0-9]+ test/ { shown = 0 } shown' "$1" |
      grep -vE '^[-= ^~]*$' | cut -c 1-240 | sed -n 1,40p
  elif grep -qE 'VIOLAT|: (fatal )?error: ' "$1"; then
    grep -E 'VIOLAT|: (fatal )?error: ' "$1" | cut -c 1-400 | sed -n 1,24p
  else
    grep -vE '^(\[[0-9/]+\] |ok|PASS)| ok$' "$1" | tail -n 25 | cut -c 1-400 || true
  fi
}

# Only the end of a long log may be seen, so every skip and every failure is repeated. Fails if a step has.
summary() {
  local name passed=0 failed=0 skipped=0 counts
  for name in "${steps[@]}"; do
    sed -n "s/^skipped: /skipped in $name: /p" "$LOGS/$name.log" | cut -c 1-240
    read -ra counts < <(sed -nE 's/^([0-9]+) passed, ([0-9]+) failed(, ([0-9]+) skipped)?$/\1 \2 \4/p' \
      "$LOGS/$name.log" | tail -n 1 | grep . || echo 0 0 "$(grep -c '^skipped: ' "$LOGS/$name.log")")
    if has_failed "$name" && ((counts[1] == 0)); then counts[1]=1; fi
    passed=$((passed + counts[0])) failed=$((failed + counts[1])) skipped=$((skipped + ${counts[2]:-0}))
  done
  ((${#failed_steps[@]} == 0)) || echo "Failures:"
  for name in "${failed_steps[@]}"; do
    echo "FAILED: $name ($LOGS/$name.log)"
    say_failure "$LOGS/$name.log"
  done
  echo "$passed passed, $failed failed, $skipped skipped"
  ((${#failed_steps[@]} == 0))
}
