#!/bin/sh
# One member of a group of three Redis servers: the command and the hooks of shop/redis.yaml.
#
#   redis-member.sh run | promote | demote | check
#
# Standbys replicate from the floating IP. Redis forgets its replication offset at a restart, so the primary also writes
# "TERM OFFSET" into the key muster:position every second. The term grows with each promotion.
set -eu
DATA=${REDIS_DATA:-/var/lib/redis/group}
HERE=${MUSTER_ADDRESS:?} PORT=${MUSTER_PORT:?} ACTIVE=${MUSTER_FLOATING_ADDRESS:?}
MEMBERS=${MUSTER_MEMBERS:-}
POSITION=muster:position

fail() { echo "$*" >&2 && exit 1; }
now() { cut -d . -f 1 /proc/uptime; }
# ask HOST COMMAND...: redis-cli takes the password from REDISCLI_AUTH.
ask() { timeout --foreground 2 redis-cli -e -p "$PORT" -h "$@"; }
info() { ask "$1" info replication 2>/dev/null | tr -d '\r' | sed -n "s/^$2://p"; } # HOST FIELD
follow() { ask "$1" replicaof "$2" "$PORT" >/dev/null; }                             # HOST SOURCE
mark() { ask "$HERE" set $POSITION "$(cat "$DATA/term") $(info "$HERE" master_repl_offset)" 2>&1; }

# Prints "ROLE TERM MARKED_OFFSET OFFSET REPLICATION_ID". Fails if the server does not answer, or is still loading its data.
state() {
  marked=$(ask "$1" get $POSITION 2>/dev/null) && offset=$(info "$1" master_repl_offset) && [ -n "$offset" ] &&
    echo "$(info "$1" role) ${marked:-0 0} $offset $(info "$1" master_replid)"
}

# is_behind STATE STATE: offsets can be compared only within one replication ID.
is_behind() {
  # shellcheck disable=SC2086 # five words each
  set -- $1 $2
  if [ "$5" = "${10}" ]; then [ "$4" -lt "$9" ]
  elif [ "$2" != "$7" ]; then [ "$2" -lt "$7" ]
  elif [ "$3" != "$8" ]; then [ "$3" -lt "$8" ]
  else [ "$4" -lt "$9" ]; fi
}

# The server always starts as a standby. The password goes through standard input, so that no command line shows it.
run() {
  mkdir -p "$DATA"
  password=$(printf %s "${REDISCLI_AUTH:?}" | od -An -v -tx1 | tr -d '\n' | sed 's/ /\\x/g')
  exec redis-server - <<END
dir "$DATA"
port $PORT
requirepass "$password"
masterauth "$password"
replicaof $ACTIVE $PORT
appendonly yes
min-replicas-to-write 1
min-replicas-max-lag 5
repl-timeout 15
repl-diskless-sync-delay 0
repl-backlog-size 64mb
END
}

# The primary accepts writes only while a standby follows it, so two of the three members have recent data. This member
# must therefore reach at least one other member, and must not be behind any member that it reaches.
promote() {
  deadline=$(($(now) + 20)) answered=''
  while [ -z "$answered" ]; do
    [ "$(now)" -lt "$deadline" ] || fail "no other member answers, so this one may be behind"
    for member in $MEMBERS; do
      theirs=$(state "$member") || continue
      mine=$(state "$HERE") || fail "the server does not answer"
      [ "${theirs%% *}" = slave ] || fail "$member is still a primary"
      if is_behind "$mine" "$theirs"; then fail "this member is behind $member"; fi
      answered=yes
    done
    [ -n "$answered" ] || sleep 0.2
  done
  known=${mine#* } && known=${known%% *}
  echo $((${MUSTER_FENCING_TOKEN:?} > known ? MUSTER_FENCING_TOKEN : known + 1)) >"$DATA/term"
  # Clients cannot connect yet: the floating IP is assigned after this hook.
  ask "$HERE" config set min-replicas-to-write 0 >/dev/null
  ask "$HERE" replicaof no one >/dev/null
  mark >/dev/null
  ask "$HERE" config set min-replicas-to-write 1 >/dev/null
}

# The floating IP is gone already, so the standbys fetch the last writes from this node's own address.
demote() {
  ask "$HERE" client pause 30000 write >/dev/null
  reached=''
  for member in $MEMBERS; do
    if follow "$member" "$HERE" 2>/dev/null; then reached="$reached $member"; fi
  done
  deadline=$(($(now) + 5))
  for member in $reached; do
    until [ "$(info "$member" master_link_status)" = up ] &&
      [ "$(info "$member" master_repl_offset)" = "$(info "$HERE" master_repl_offset)" ]; do
      [ "$(now)" -lt "$deadline" ] || break  # this member's promotion will be refused
      sleep 0.02
    done
  done
  follow "$HERE" "$ACTIVE"
  ask "$HERE" client unpause >/dev/null
  for member in $reached; do follow "$member" "$ACTIVE" || echo "$member does not answer any more" >&2; done
}

# A standby is ready while it follows the primary, or while there is no primary.
check() {
  mine=$(state "$HERE") || fail "the server does not answer, or is loading its data"
  if [ "${mine%% *}" = master ]; then
    answer=$(mark) || case $answer in NOREPLICAS* | OOM*) echo "$answer" ;; *) fail "$answer" ;; esac
    return 0
  fi
  [ "$(info "$HERE" master_link_status)" != up ] || return 0
  # Without a primary the floating IP does not answer, and this probe must finish within its period.
  timeout --foreground 0.5 redis-cli -e -p "$PORT" -h "$ACTIVE" ping >/dev/null 2>&1 || return 0
  follow "$HERE" "$ACTIVE" # in case a demotion was interrupted
  fail "does not follow the primary yet"
}

case ${1:-} in
  run | promote | demote | check) "$1" ;;
  *) echo "usage: $0 run | promote | demote | check" >&2 && exit 2 ;;
esac
