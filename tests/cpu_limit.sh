#!/usr/bin/env bash
# cpu_limit.sh SECONDS COMMAND...
# Runs a test in virtual time, and fails it if it needs more CPU time, with its child processes. Unlike a timeout, that
# does not depend on what else the machine is doing.
limit=$1
shift
ulimit -S -t "$limit"
"$@"
status=$?
read -ra fields </proc/$$/stat
used=$(((fields[15] + fields[16]) / 100)) # cutime and cstime, in hundredths of a second
if ((used >= limit || status == 128 + 24)); then # SIGXCPU
  echo "CPU LIMIT: $1 has used its $limit s of CPU time" >&2
  exit 1
fi
((used < 10)) || echo "$used s of CPU time" >&2
exit "$status"
