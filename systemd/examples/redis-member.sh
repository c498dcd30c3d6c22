#!/bin/sh
# One member of a group of three Redis servers: the command and the hooks of shop/redis.yaml.
#
#   redis-member.sh run | promote | demote | check
#
# Standbys replicate from the floating IP. Redis forgets its replication offset at a restart, so the primary also writes
# "TERM OFFSET" into the key muster:position every second. The term grows with each promotion. Because of that key, a
# member without any key does not have the group's data.
#
# Files in the data directory:
#   term     the term of this member's last promotion
#   members  the other members at each start since this member last had a primary
#   force    created by an operator: promote this member, although others may have newer data. It is used once.
set -eu
# A server that has ended needs no demotion, because every start is a standby. A new one may be running already.
[ "${1:-}" != demote ] || [ -z "${MUSTER_PROCESS_ENDED:-}" ] || exit 0
DATA=${REDIS_DATA:-/var/lib/redis/group}
HERE=${MUSTER_ADDRESS:?} PORT=${MUSTER_PORT:?} ACTIVE=${MUSTER_FLOATING_ADDRESS:?}
MEMBERS=${MUSTER_MEMBERS:-}
POSITION=muster:position
TIMEOUT=2 # seconds for one answer

fail() { echo "$*" >&2 && exit 1; }
now() { cut -d . -f 1 /proc/uptime; }
# ask HOST COMMAND...: redis-cli takes the password from REDISCLI_AUTH.
ask() { timeout --foreground "$TIMEOUT" redis-cli -e -p "$PORT" -h "$@"; }
info() { ask "$1" info replication 2>/dev/null | tr -d '\r' | sed -n "s/^$2://p"; } # HOST FIELD
follow() { ask "$1" replicaof "$2" "$PORT" >/dev/null; }                             # HOST SOURCE
mark() { term=$(cat "$DATA/term") && ask "$HERE" set $POSITION "$term $1" >/dev/null; } # OFFSET
# Keeps `maintain` from changing the role during a promotion. The lock lasts until the calling shell exits.
lock() { exec 9<"$DATA" && flock 9; }

# --- The state of a member -----------------------------------------------------------------------------------------
# Prints one line, with the fields that `load` reads. Fails if the server does not answer, or is still loading its data.
state() {
  { ask "$1" get $POSITION && ask "$1" info; } 2>/dev/null | awk -F : -v host="$1" '
    BEGIN { position = "0 0"; data = "empty"; field["master_link_status"] = field["master_host"] = "-" }
    { sub(/\r$/, ""); field[$1] = substr($0, length($1) + 2) }
    NR == 1 && /^[0-9]+ [0-9]+$/ { position = $0 }
    /^db[0-9]+:keys=/ { data = "data" }
    END {
      if (field["loading"] != "0" || field["master_repl_offset"] == "") exit 1
      print host, field["role"], data, field["master_link_status"], field["master_host"], field["connected_slaves"],
        field["master_replid"], position, field["master_repl_offset"]
    }'
}
load() {
  read -r host role data link source followers history term marked offset <<END
$1
END
}
load_own() { mine=$(state "$HERE") && load "$mine"; }

# The states of those of the hosts that answer.
survey() { for surveyed in "$@"; do state "$surveyed" & done; }

# When the host had last written its data before its server started, in milliseconds; 0 if that is not known.
written_at() { ask "$1" config get syslog-ident 2>/dev/null | sed -n 's/^redis-written-//p' | grep . || echo 0; }

# is_behind STATE STATE: offsets can be compared only within one replication ID. Both are 0 after a restart of both
# servers. If the position is the same too, the time of the last write decides.
is_behind() (
  load "$1" && set -- "$2" "$history" "$term" "$marked" "$offset" "$host" && load "$1"
  if [ "$2" = "$history" ]; then [ "$5" -lt "$offset" ]
  elif [ "$3" != "$term" ]; then [ "$3" -lt "$term" ]
  elif [ "$4" != "$marked" ]; then [ "$4" -lt "$marked" ]
  elif [ "$5" != "$offset" ]; then [ "$5" -lt "$offset" ]
  else [ "$(written_at "$6")" -lt "$(written_at "$host")" ]; fi
)

# Succeeds if this member may be promoted. Otherwise prints why not, and returns 2 if more answers could change that.
#
# The primary accepts writes only while a standby follows it, so two of the three members have recent data. This member
# must not be behind any member that answers, and one of those must have data. A member without data proves nothing: it
# may be new, or may have lost the recent data. So if no other member has data, as in a new group, all must answer.
#
# While the group moves to other nodes, it has more members, and two silent ones may have the recent data. A member
# that has had no primary since its start therefore tolerates only one silent member.
may_be_promoted() (
  # shellcheck disable=SC2046,SC2086 # lists of addresses
  expected=$(printf '%s\n' $MEMBERS $(cat "$DATA/members" 2>/dev/null) | sort -u | grep -vxF "$HERE" | xargs)
  # shellcheck disable=SC2086
  others=$(survey $expected)
  load_own || fail "the server does not answer, or is loading its data"
  own_data=$data answers=0 witness='' ahead='' silent=" $expected "
  while read -r theirs; do
    [ -n "$theirs" ] || continue
    load "$theirs"
    [ "$role" = slave ] || fail "$host is the primary, and this member does not follow it yet"
    answers=$((answers + 1)) silent="${silent%% "$host" *} ${silent#* "$host" }"
    [ "$data" = data ] || continue
    witness=$host
    if [ "$own_data" = empty ] || is_behind "$mine" "$theirs"; then ahead=$host; fi
  done <<END
$others
END
  [ ! -e "$DATA/force" ] || exit 0
  [ -z "$ahead" ] || [ "$own_data" = data ] || fail "has no data, and waits for a primary at $ACTIVE; $ahead has data"
  [ -z "$ahead" ] || fail "this member is behind $ahead, and follows no primary at $ACTIVE"
  silent=$(echo "$silent" | xargs)
  if [ -n "$witness" ] && { [ ! -e "$DATA/members" ] || [ "$(echo "$silent" | wc -w)" -lt 2 ]; }; then exit 0; fi
  [ -n "$silent" ] || [ "$answers" -lt 2 ] || exit 0
  if [ "$own_data" = data ]; then cause="may be behind"; else cause="has no data"; fi
  if [ -n "$silent" ]; then
    cause="$cause, and gets no answer on port $PORT from $silent. Start them or open the port"
  else
    cause="$cause, and the group has fewer than three members. Add the missing ones"
  fi
  echo "$cause. To give up their data: touch $DATA/force" >&2
  exit 2
)

# --- The server ----------------------------------------------------------------------------------------------------
# Runs every second beside the server.
maintain() (
  load_own || exit 0
  if [ "$role" = master ] || [ "$link" = up ]; then
    for file in "$DATA/members" "$DATA/force"; do [ ! -e "$file" ] || rm -f "$file"; done
  fi
  if [ "$role" = master ]; then
    mark "$offset"
  elif [ "$source" != "$ACTIVE" ] && [ "$(info "$ACTIVE" role)" = master ]; then # a demotion was interrupted
    lock && load_own && [ "$role" = slave ] && follow "$HERE" "$ACTIVE"
  fi
)

# The server always starts as a standby. The password goes through standard input, so that no command line shows it.
# syslog-ident has no other use here, and carries the value for `written_at`.
run() {
  mkdir -p "$DATA"
  grep -qsxF "$MEMBERS" "$DATA/members" || echo "$MEMBERS" >>"$DATA/members"
  written=$(stat -c %.3Y "$DATA"/appendonlydir/*.aof 2>/dev/null | tr -cd '0-9\n' | sort -n | tail -n 1)
  password=$(printf %s "${REDISCLI_AUTH:?}" | od -An -v -tx1 | tr -d '\n' | sed 's/ /\\x/g')
  while kill -0 $$; do maintain || true; sleep 1 || true; done >/dev/null 2>&1 &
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
syslog-ident redis-written-${written:-0}
END
}

# --- Hooks ---------------------------------------------------------------------------------------------------------
promote() {
  lock
  deadline=$(($(now) + 20))
  until obstacle=$(may_be_promoted 2>&1); do
    { [ $? = 2 ] && [ "$(now)" -lt "$deadline" ]; } || fail "$obstacle"
    sleep 0.2
  done
  load_own || fail "the server does not answer"
  echo $((${MUSTER_FENCING_TOKEN:?} > term ? MUSTER_FENCING_TOKEN : term + 1)) >"$DATA/term"
  # Clients cannot connect yet: the floating IP is assigned after this hook.
  ask "$HERE" config set min-replicas-to-write 0 >/dev/null
  ask "$HERE" replicaof no one >/dev/null
  mark "$offset"
  ask "$HERE" config set min-replicas-to-write 1 >/dev/null
  rm -f "$DATA/members" "$DATA/force"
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

# A primary without standbys refuses writes. That counts against it only if two standbys could go on without it, and
# have had the time to connect since its promotion.
check_primary() {
  answer=$(ask "$HERE" ping 2>&1) || fail "${answer:-the server does not answer}" # fails if the disk cannot be written
  [ "$followers" = 0 ] && [ -z "$(find "$DATA/term" -newermt '20 seconds ago')" ] || return 0
  # shellcheck disable=SC2086 # a list of addresses
  [ "$(survey $MEMBERS | grep -c ' slave data down ')" -lt 2 ] ||
    fail "refuses writes, because no standby can connect to $ACTIVE on port $PORT"
}

# Changes nothing. A standby is ready while it follows the primary, or while it may be promoted.
check() {
  load_own || fail "the server does not answer, or is loading its data"
  TIMEOUT=1
  if [ "$role" = master ]; then
    check_primary
  elif [ "${MUSTER_ROLE:-}" = active ]; then
    fail "is the active member, but the server is a replica of $source"
  elif [ "$link" != up ]; then
    may_be_promoted || exit 1
  fi
}

case ${1:-} in
  run | promote | demote | check) "$1" ;;
  *) echo "usage: $0 run | promote | demote | check" >&2 && exit 2 ;;
esac
