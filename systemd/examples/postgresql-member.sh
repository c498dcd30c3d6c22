#!/bin/sh
# One member of a group of three PostgreSQL servers: the command and the hooks of postgresql-group.yaml.
#
#   postgresql-member.sh init NETWORK... <FILE   once, as postgres, on one node: creates the data. The user postgres
#                                                may connect from each NETWORK, with the password in FILE
#   postgresql-member.sh run | promote | demote | check | follows | stop
#
# The members connect to each other as postgres. The clients here, and the server's WAL receiver, take the password from
# the environment variable PGPASSWORD.
#
# A commit waits for one standby, so two of the three members have it. A member is promoted only when its log is at
# least as recent as that of one other member. docs/reference/failover.md has the complete argument.
#
# State that a base backup must not pass on is kept next to the data directory:
#   $PGDATA.first      no other member has the data yet, so this one may be promoted alone
#   $PGDATA.term       the term of the last promotion that this member took part in
#   $PGDATA.rebuild    how the next start repairs the data: rewind or clone
#   $PGDATA.rewinding  pg_rewind has made the data unusable; holds the state of the rewind's source
#   $PGDATA.rewound    pg_rewind has finished, but the data is unusable until it has replayed the source's log
#   $PGDATA.complete   a finished base backup that replaces the data
#   $PGDATA.config     an archive of this member's configuration files, while a repair overwrites them
#   $PGDATA.probe      overwritten by every check, to test the disk. $PGDATA.room is created and removed
set -eu
# A server that has ended needs no demotion, because every start is a standby. The disk may be hung, so this is first.
[ "${1:-}" != demote ] || [ -z "${MUSTER_PROCESS_ENDED:-}" ] || exit 0
PATH=${PGBIN:-/usr/lib/postgresql/15/bin}:$PATH
export PGDATA="${PGDATA:-/var/lib/postgresql/group}" PGCONNECT_TIMEOUT=2 PGDATABASE=postgres
ACTIVE=${MUSTER_FLOATING_ADDRESS:-}
HERE=${MUSTER_ADDRESS:-}
MEMBERS=${MUSTER_MEMBERS:-}
KEEPALIVE='keepalives_idle=2 keepalives_interval=1 keepalives_count=3 tcp_user_timeout=5000'
# Not the empty string: earlier versions of this script ignore a standby that has not tried to connect.
DETACHED='host=/no-verified-primary'
TIMEOUT=8 # seconds for a connection or a synced write. A primary is demoted after three failed checks in a row.

fail() { echo "$*" >&2 && exit 1; }
now() { cut -d . -f 1 /proc/uptime; }
lsn() { echo $((0x${1%/*} << 32 | 0x${1#*/})); }
control() { LC_ALL=C pg_controldata "${2:-$PGDATA}" | sed -n "s/^$1: *//p"; }
save() { cat >"$1.tmp" && sync "$1.tmp" && mv "$1.tmp" "$1" && sync "${1%/*}"; }
forget() { rm -f "$1" && sync "${1%/*}"; }

# ask HOST -c SQL...: a replication connection also works when clients have taken all ordinary ones.
ask() {
  ask_host=$1 && shift
  PGOPTIONS='-c idle_session_timeout=10s' timeout --foreground 5 \
    psql -XAtqw -F ' ' -v ON_ERROR_STOP=1 -d "host=$ask_host replication=database" "$@"
}
holds() { [ "$(ask "$1" -c "select $2" 2>/dev/null)" = t ]; }
run_on() { ask "$1" -c "copy (select where false) to program \$command\$$2\$command\$"; } # HOST COMMAND
checkpoint() { psql -Xqw -d "host=$1 $KEEPALIVE" -c 'set statement_timeout = 0' -c checkpoint; }

# Two tests of a disk, as commands that also run on other members. WRITE syncs a block in place, as a commit does, and
# allocates new blocks. A writer that hangs in the kernel survives SIGKILL and keeps the lock, so no second one starts.
# The lock is on the directory because opening a file for writing can hang too.
WRITE="exec 9<\"\$PGDATA\" && flock --wait $TIMEOUT 9 &&
  dd if=/dev/zero of=\"\$PGDATA.probe\" bs=4096 count=1 conv=notrunc,fdatasync status=none &&
  exec 8>\"\$PGDATA.room\" && rm \"\$PGDATA.room\" && head -c 256K /dev/zero >&8"
ROOM="[ \$(df --output=avail -m \"\$PGDATA\" | tail -n 1) -ge 64 ]" # a promotion needs new segments of 16 MB
need_room() { sh -c "$ROOM" || fail "the disk of $PGDATA has less than 64 MB free"; }

# --- The state of a member -----------------------------------------------------------------------------------------
# One line: HOST ROLE SYSTEM TERM TIMELINE END REPLAYED FINGERPRINT HISTORY
#   ROLE         standby, primary, or unconfirmed: a primary from which no standby has streamed yet
#   TERM         of the promotion that began TIMELINE, or - if it recorded none
#   END          the end of the log, which may be in the middle of a record
#   FINGERPRINT  of the timeline's first record, or -. It distinguishes timelines that have no term
#   HISTORY      ,PARENT:FORK:TERM,... for the latest promotions; short enough for one atomic write to a pipe
#
# A standby knows its position only after it has replayed all of the log on its disk.
STATE="
select case when pg_is_in_recovery() then 'standby'
            when (pg_stat_file('muster.unconfirmed', true)).size is null then 'primary' else 'unconfirmed' end,
       coalesce(pg_last_wal_replay_lsn(), '0/0'),
       case when pg_is_in_recovery() then coalesce(pg_last_wal_receive_lsn(), '0/0') else '0/0' end,
       coalesce(md5(pg_read_binary_file('pg_wal/' || left(file, 8) || upper(lpad(to_hex(fork >> 32), 8, '0') ||
         lpad(to_hex(fork >> 24 & 255), 8, '0')), fork % 16777216, 42, true)), '-'),
       E'\n' || coalesce(history, '')
from (select max(name) from pg_ls_dir('pg_wal') name where name like '%.history') newest(file),
     pg_read_file('pg_wal/' || file) history,
     cast(substring(history from '.*\t(\S+)\t')::pg_lsn - '0/0' as bigint) fork
where not pg_is_in_recovery() or exists (select from pg_stat_activity where backend_type = 'startup'
                                         and wait_event in ('RecoveryRetrieveRetryInterval', 'RecoveryWalStream'))"

# Reads a timeline history file, and prints HISTORY.
history_of() {
  awk -F '\t' 'BEGIN { entry[0] = "0:0/0:-"; term = "-" }
    /^# term / { split($0, word, " "); term = word[3] }
    /^[0-9]+\t/ { entry[++count] = $1 ":" $2 ":" term; term = "-" }
    END { for (i = count > 60 ? count - 60 : 0; i <= count; i++) printf ",%s", entry[i]; print "," }'
}
last_entry() { set -- "${1%,}" && echo "${1##*,}"; }
fork_from() { set -- "${2#*,"$1":}" && lsn "${1%%:*}"; } # TIMELINE HISTORY
has() { case $1 in *"$2"*) ;; *) return 1 ;; esac; }

state() (
  answer=$(ask "$1" -c "$STATE" -c IDENTIFY_SYSTEM 2>/dev/null) || exit 1
  read -r role replayed received fingerprint _ <<END
$answer
END
  read -r system timeline end _ <<END
$(echo "$answer" | tail -n 1)
END
  case $role in standby) ;; primary | unconfirmed) replayed=$end ;; *) exit 2 ;; esac
  [ "$(lsn "$received")" -le "$(lsn "$end")" ] || exit 2
  history=$(echo "$answer" | history_of)
  # A standby receives the history of a new timeline before the log that leads to it.
  reached=${history%%,"$timeline":*}
  [ "$reached" = "$history" ] || fingerprint=-
  reached=$(last_entry "$reached")
  echo "$1 $role $system ${reached##*:} $timeline $(lsn "$end") $(lsn "$replayed") $fingerprint $history"
)

# Asks again while the server answers but is replaying. Runs the SQL in $2, if any, in between.
settled_state() {
  for _ in 1 2 3 4 5; do
    state "$1" && return 0 || [ $? = 2 ] || return 1
    [ -z "${2:-}" ] || ask "$1" -c "$2" >/dev/null 2>&1 || return 1
    sleep 0.05
  done
  return 1
}

# For a standby that has lost its primary: resumes a paused replay, and ends all transactions if one holds it up.
forced_state() {
  settled_state "$1" "select pg_wal_replay_resume();
    select pg_terminate_backend(client.pid) from pg_stat_activity client, pg_stat_activity replay
    where client.backend_type = 'client backend' and client.state <> 'idle' and replay.backend_type = 'startup'
      and (replay.wait_event like 'RecoveryConflict%' or replay.wait_event_type in ('Lock', 'BufferPin'))"
}

newest_history() { find "$PGDATA/pg_wal/" -maxdepth 1 -name '*.history' | LC_ALL=C sort | tail -n 1; }

# The state of this member while its server is not running, without positions.
stored_state() (
  file=$(newest_history)
  history=$(history_of <"${file:-/dev/null}")
  entry=$(last_entry "$history")
  system=$(control 'Database system identifier')
  echo "$HERE stopped ${system:--} ${entry##*:} $((0x$(basename "${file:-1}" .history))) 0 0 - $history"
)

# The states of these hosts, in the order in which they answer.
survey() { for surveyed in "$@"; do settled_state "$surveyed" & done; }

# The predicates below compare two states, A and B.
load() {
  read -r _ _ a_system a_term a_timeline a_end a_replayed a_fingerprint a_history <<END
$1
END
  read -r _ _ b_system b_term b_timeline b_end _ b_fingerprint b_history <<END
$2
END
}
host_of() { echo "${1%% *}"; }
is_a() { set -- "$1" "${2#* }" && [ "${2%% *}" = "$1" ]; } # ROLE STATE
same_system() { load "$1" "$2" && [ "$a_system" = "$b_system" ]; }
same_fingerprint() { [ "$a_fingerprint" = "$b_fingerprint" ] || has "$a_fingerprint$b_fingerprint" -; }
is_ancestor() { load "$1" "$2" && has "$b_history" ",$(last_entry "$a_history"),"; }

has_later_term() { load "$1" "$2" && ! has "$a_term$b_term" - && [ "$a_term" -gt "$b_term" ]; }

# A has every acknowledged commit that B has. Timelines without a term are comparable only along one line of descent.
covers() {
  same_system "$1" "$2" || return 1
  if has "$a_term$b_term" -; then
    is_ancestor "$1" "$2" || is_ancestor "$2" "$1" || return 1
    load "$1" "$2"
  elif [ "$a_term" != "$b_term" ]; then
    has_later_term "$1" "$2"
    return
  fi
  [ "$a_timeline" -gt "$b_timeline" ] ||
    { [ "$a_timeline" = "$b_timeline" ] && same_fingerprint && [ "$a_end" -ge "$b_end" ]; }
}

# The log of A is a prefix of the log of B. Read A first: B's log may grow.
can_follow() {
  same_system "$1" "$2" && is_ancestor "$1" "$2" || return 1
  if has "$b_history" ",$a_timeline:"; then
    [ "$a_replayed" -le "$(fork_from "$a_timeline" "$b_history")" ]
  else
    [ "$a_timeline" = "$b_timeline" ] && same_fingerprint && [ "$a_replayed" -le "$b_end" ]
  fi
}

# The state of the primary, unless this member (state $1, may be empty) knows a later term.
find_primary() {
  # shellcheck disable=SC2086 # a list of addresses
  survey $ACTIVE $MEMBERS | {
    while read -r found; do
      if ! is_a standby "$found" && ! { same_system "$1" "$found" && has_later_term "$1" "$found"; }; then
        echo "$found" && exit 0
      fi
    done
    exit 1
  }
}

# --- Replication ---------------------------------------------------------------------------------------------------
# Only verified standbys may connect: PostgreSQL would count the position of a diverged one as an acknowledgement.
# Without tcp_user_timeout a standby stays connected to a dead primary for many seconds.
source_at() {
  echo "host=$1 application_name=member target_session_attrs=${2:-primary} connect_timeout=2 tcp_user_timeout=1500"
}
set_source() { ask "$1" -c "alter system set primary_conninfo = '$2'" -c 'select pg_reload_conf()' >/dev/null; }

# A WAL receiver that the primary rejects also shows as streaming, but only for a moment.
is_streaming() {
  holds "$HERE" "exists (select from pg_stat_wal_receiver join pg_stat_activity using (pid)
                         where status = 'streaming' and abs(extract(epoch from now() - backend_start)) > 0.5)"
}

# Succeeds once a standby has stored the beginning of this primary's timeline.
confirm() {
  [ -e "$PGDATA/muster.unconfirmed" ] || return 0
  [ -s "$PGDATA/muster.unconfirmed" ] || return 1
  holds "$HERE" "exists (select from pg_stat_replication where application_name = 'member' and state = 'streaming'
                         and flush_lsn >= '$(cat "$PGDATA/muster.unconfirmed")')" || return 1
  forget "$PGDATA.first" && rm -f "$PGDATA/muster.unconfirmed"
}

# --- Settings that standbys depend on ------------------------------------------------------------------------------
# A standby needs max_connections and four other settings at least as high as on the last primary whose log it replayed.
# Prints those values as NAME=VALUE.
required() { LC_ALL=C pg_controldata | sed -n 's/_xact/_transaction/; s/^\(max_.*\) setting: */\1=/p'; }

# Prints options that hold the settings at the required values, where the configuration is lower.
held_settings() {
  for setting in $(required); do
    configured=$(postgres -C "${setting%=*}") || return 1
    [ "$configured" -ge "${setting#*=}" ] || echo "--$setting"
  done
}

# Runs the server. While it holds settings it is a child process, so that it can restart without ending the instance.
serve() {
  required >"$PGDATA/muster.required"
  held=$(held_settings)
  if [ -z "$held" ] || [ ! -e "$PGDATA/standby.signal" ]; then exec postgres "$@"; fi
  echo "until the primary lowers them, these settings stay above the configuration: $held" | tee "$PGDATA/muster.held"
  # shellcheck disable=SC2086 # a list of options
  postgres "$@" $held
  [ -e "$PGDATA/muster.restart" ] || exit 0
  rm "$PGDATA/muster.restart" "$PGDATA/muster.held"
  serve "$@"
}
restart_server() { : >"$PGDATA/muster.restart" && pg_ctl stop --mode=fast --no-wait; }

# Whether a standby must restart because the primary has changed these settings. After a raise its replay is paused.
# To release held settings, it waits until the other standby can acknowledge commits.
has_outdated_settings() {
  [ "$(required)" != "$(cat "$PGDATA/muster.required" 2>/dev/null)" ] || return 1
  holds "$HERE" "$(required | sed "s/\(.*\)=\(.*\)/current_setting('\1')::int < \2 or/") false" && return 0
  [ -e "$PGDATA/muster.held" ] && primary=$(find_primary '') && holds "$(host_of "$primary")" \
    "count(*) > 1 from pg_stat_replication where application_name = 'member' and state = 'streaming'"
}

# --- This member's configuration -----------------------------------------------------------------------------------
# config_files DIRECTORY ACTION...: applies the actions of `find` to the settings, certificates and keys.
config_files() (
  cd "$1" && shift
  find . -type d \( -path ./base -o -path ./global -o -path './pg_*' -o -name lost+found \) -prune -o \
    \( -name '*.conf' -o -name '*.d' -o -name '*.crt' -o -name '*.crl' -o -name '*.key' -o -name '*.pem' \) "$@"
)
remove_config() { config_files "$1" ! -type d -exec rm -f {} +; }

save_config() {
  files=$(config_files "$PGDATA" -print)
  (umask 077 && printf '%s\n' "$files" | tar -cf "$PGDATA.config.tmp" -C "$PGDATA" --no-recursion -T -)
  sync "$PGDATA.config.tmp"
  mv "$PGDATA.config.tmp" "$PGDATA.config"
  sync "${PGDATA%/*}"
}

# Replaces the configuration in directory $1 with the saved one.
restore_config() {
  remove_config "$1"
  tar -xpf "$PGDATA.config" -C "$1"
  config_files "$1" ! -type l -exec sync "$1" {} +
  forget "$PGDATA.config"
}

# --- Start and repair ----------------------------------------------------------------------------------------------
init() {
  password=
  [ -t 0 ] || IFS= read -r password || true
  printf '%s\n' "$password" | LC_ALL=C grep -qx '[ -~]\{32,\}' ||
    fail "standard input must have the password of postgres: 32 or more random ASCII characters," \
      "as from \`openssl rand -hex 24\`"
  printf '%s\n' "$password" |
    initdb --data-checksums --auth-local=peer --auth-host=scram-sha-256 --pwfile=/dev/stdin >/dev/null
  for network in "$@"; do
    printf 'host %s postgres %s scram-sha-256\n' all "$network" replication "$network" >>"$PGDATA/pg_hba.conf"
  done
  echo 'wal_keep_size = 1GB' >>"$PGDATA/postgresql.conf" # also while pg_rewind recovers a primary that crashed
  rm -rf "$PGDATA.rewinding" "$PGDATA.rewound" "$PGDATA.complete" "$PGDATA.rebuild" "$PGDATA.config"
  touch "$PGDATA/first"
}

# The server processes that work in the data directory. postmaster.pid can be missing, or name a reused process ID.
server_pids() {
  grep -lsxE 'postgres|postmaster' /proc/[0-9]*/comm | cut -d / -f 3 | sort -n | while read -r process; do
    [ -z "$(find -L "/proc/$process/cwd" -maxdepth 0 -samefile "$PGDATA" 2>/dev/null)" ] || printf ' %s' "$process"
  done
}

# muster has killed all processes of the previous start, so any server here was started by someone else.
stop_other_server() {
  deadline=0
  if pid=$(head -n 1 "$PGDATA/postmaster.pid" 2>/dev/null) && has "$(server_pids) " " $pid "; then
    echo "stopping the server with pid $pid, which muster did not start"
    kill -INT "$pid" # a fast shutdown
    deadline=$(($(now) + 60))
  fi
  while pids=$(server_pids) && [ -n "$pids" ]; do
    [ "$(now)" -lt "$deadline" ] || fail "$PGDATA is in use by a server that muster did not start. Stop it: pid$pids"
    sleep 0.1
  done
  rm -f "$PGDATA/postmaster.pid"
}

configure_standby() {
  stop_other_server
  rm -f "$PGDATA"/muster.*
  save "$PGDATA/standby.signal" </dev/null
  settings=$(sed '/^primary_conninfo/d' "$PGDATA/postgresql.auto.conf")
  printf "%s\nprimary_conninfo = '%s'\n" "$settings" "$1" | save "$PGDATA/postgresql.auto.conf"
}

# A standby would wait forever for a timeline of which it has only the history file.
drop_unreached_timelines() {
  while file=$(newest_history) && [ -n "$file" ]; do
    [ -z "$(find "$PGDATA/pg_wal/" -maxdepth 1 -name "$(basename "$file" .history)????????????????")" ] || break
    rm "$file"
  done
}

install_clone() {
  stop_other_server
  if [ -e "$PGDATA/postgresql.conf" ]; then
    save_config
    restore_config "$PGDATA.complete"
  fi
  rm -rf "$PGDATA.old"
  if [ -e "$PGDATA/PG_VERSION" ] || [ -e "$PGDATA/global" ]; then mv -T "$PGDATA" "$PGDATA.old"; fi
  rm -f "$PGDATA.rewinding" "$PGDATA.rewound" "$PGDATA.first" "$PGDATA.rebuild"
  mv -T "$PGDATA.complete" "$PGDATA"
  sync "${PGDATA%/*}"
}

# Replaces the data with that of the member in state $1. The old data stays until the new data is complete.
clone() {
  source=$1 from=$(host_of "$1")
  echo "cloning the data from $from"
  [ -e "$PGDATA/postgresql.conf" ] || echo "this member has no configuration yet, and takes that of $from"
  rm -rf "$PGDATA.new"
  ! is_a standby "$1" || checkpoint "$from"
  pg_basebackup --no-password --checkpoint=fast -d "host=$from $KEEPALIVE" -D "$PGDATA.new"
  load "$1" "$1"
  [ "$(control "Latest checkpoint's TimeLineID" "$PGDATA.new")" -ge "$a_timeline" ] ||
    [ "$(control "Min recovery ending loc's timeline" "$PGDATA.new")" -ge "$a_timeline" ] ||
    fail "the base backup ends before timeline $a_timeline"
  # From here on the source is not the only member with data.
  run_on "$from" "rm -f \"\$PGDATA.first\" && sync \"\${PGDATA%/*}\""
  mv -T "$PGDATA.new" "$PGDATA.complete"
  sync "${PGDATA%/*}"
  install_clone
}

# Whether pg_rewind is safe and reliable from state $1 to state $2. It overwrites the data in place, so two other
# members must have the commits. It compares timelines only by number, and takes the number from the last checkpoint.
can_rewind() {
  is_a primary "$2" && is_ancestor "$1" "$2" && has "$b_history" ",$a_timeline:" || return 1
  case $(control 'Database cluster state') in
    'in production') [ ! -e "$PGDATA/standby.signal" ] ;;
    'shut down' | 'shut down in recovery') [ "$(control "Latest checkpoint's TimeLineID")" = "$a_timeline" ] ;;
    *) return 1 ;;
  esac
}

# Removes the changes that the primary in state $1 does not have.
rewind() {
  from=$(host_of "$1")
  need_room
  checkpoint "$from" # until then pg_rewind does not see the new timeline
  stop_other_server
  if [ "$(control 'Database cluster state')" = 'in production' ]; then
    held=$(held_settings)
    # shellcheck disable=SC2086 # a list of options
    postgres --single $held template1 </dev/null >/dev/null # crash recovery
  fi
  save_config
  remove_config "$PGDATA" # pg_rewind cannot overwrite a read-only file
  rm -f "$PGDATA.rewound"
  echo "$1" | save "$PGDATA.rewinding"
  status=0
  output=$(LC_ALL=C pg_rewind --progress --target-pgdata="$PGDATA" --source-server="host=$from $KEEPALIVE" 2>&1) ||
    status=$?
  echo "$output" | sed '/ kB (.*) copied/d'
  restore_config "$PGDATA"
  if [ "$status" = 0 ] && [ -e "$PGDATA/backup_label" ]; then
    save "$PGDATA.rewound" </dev/null
    replay_rewound "$1"
    return
  fi
  ! has "$output" 'need to copy' || exit 1 # pg_rewind prints this before it writes. The next start clones.
  forget "$PGDATA.rewinding"
  # The data is as it was. It is replaced only if it has diverged and cannot be rewound.
  case $output in
    *'Permission denied'*) exit 1 ;;
    *'no rewind required'*) [ -z "$method" ] || clone "$1" ;;
    *'WAL record'* | *'valid end point'* | *'common ancestor'* | *wal_log_hints*) clone "$1" ;;
    *) exit 1 ;;
  esac
}

# Whether the member at the host of state $1 is still the primary of that timeline. Sets `source` to its state.
is_still_primary() { source=$(state "$(host_of "$1")") && is_a primary "$source" && is_ancestor "$source" "$1"; }

has_recovered() { grep -qs '^ready' "$PGDATA/postmaster.pid"; }

# Makes the data usable after a rewind from the primary in state $1. After a failure, the next start tries again.
replay_rewound() {
  source=$1 from=$(host_of "$1")
  # The replay must reach the source's present position, which this commit flushes.
  ask "$from" -c 'set synchronous_commit = local' -c 'select pg_current_xact_id()' >/dev/null
  configure_standby "$(source_at "$from") application_name=rewind"
  held=$(held_settings)
  # shellcheck disable=SC2086 # a list of options
  postgres -c listen_addresses='' -c unix_socket_directories="$PGDATA" -c hot_standby=on \
    -c primary_slot_name='' -c wal_retrieve_retry_interval=100ms $held &
  until has_recovered; do
    kill -0 $! 2>/dev/null || exit 1 # the server has printed the reason
    is_still_primary "$1" || fail "$from was demoted"
    sleep 0.1
  done
  kill -INT $! && wait $!
  forget "$PGDATA.rewinding"
  rm "$PGDATA.rewound"
}

# A member without usable data may have acknowledged any commit, so it needs the primary. After an interrupted rewind
# a standby is enough if it has reached the timeline of the rewind's source.
find_source() {
  floor=
  [ ! -s "$PGDATA.rewinding" ] || floor=$(awk '{ $6 = 0; print }' "$PGDATA.rewinding")
  find_primary "$floor" && return 0
  [ -n "$floor" ] || return 1
  for member in $MEMBERS; do
    found=$(settled_state "$member") && covers "$found" "$floor" && echo "$found" && return 0
  done
  return 1
}

refuse_other_system() {
  load "$1" "$2"
  [ "$a_system" = - ] || [ "$a_system" = "$b_system" ] ||
    fail "$(host_of "$2") has a different database. Remove the data directory of the member that is wrong."
}

# Whether the control file is broken, or the log of the last checkpoint is gone. No server can start from such data.
# A start that fails is no evidence: the cause may be the configuration or the machine.
is_damaged() {
  LC_ALL=C pg_controldata 2>&1 | grep -qE 'No such file|: read [0-9]+ of|CRC checksum' && return 0
  segment=$(control "Latest checkpoint's REDO WAL file" | cut -c 9-)
  [ -n "$segment" ] && files=$(find "$PGDATA/pg_wal/" -maxdepth 1 -name "????????$segment") && [ -z "$files" ]
}

# Repairs the data if necessary, and then sets `source` to the state of the member that provided the data.
repair() {
  method=
  [ ! -e "$PGDATA.rebuild" ] || method=$(cat "$PGDATA.rebuild")
  if [ -e "$PGDATA/PG_VERSION" ] && [ -e "$PGDATA.rewinding" ] && [ -e "$PGDATA.rewound" ] &&
    [ "$method" != clone ] && is_still_primary "$(cat "$PGDATA.rewinding")"; then
    replay_rewound "$source"
    return
  fi
  source=
  if [ ! -e "$PGDATA/PG_VERSION" ] || [ -e "$PGDATA.rewinding" ]; then
    echo "waiting for a member to clone"
    deadline=$(($(now) + 60)) # the next start gets the current list of members
    until source=$(find_source); do
      [ "$(now)" -lt "$deadline" ] || fail "there is no primary to clone"
      sleep 0.3
    done
    [ ! -e "$PGDATA/PG_VERSION" ] || refuse_other_system "$(stored_state)" "$source"
    clone "$source"
    return
  fi
  drop_unreached_timelines
  if is_damaged; then
    echo "the control file or the log of the last checkpoint is lost"
    method=clone
  fi
  [ -n "$method" ] || [ ! -e "$PGDATA/standby.signal" ] || return 0
  mine=$(stored_state)
  primary=$(find_primary "$mine") || return 0
  refuse_other_system "$mine" "$primary"
  if [ "$method" != clone ] && can_rewind "$mine" "$primary"; then
    rewind "$primary"
  elif [ -n "$method" ]; then
    clone "$primary"
  fi
}

# PostgreSQL would start with only its IPv6 socket, where no member reaches it.
need_port() {
  ! grep -q ":$(printf %04X "${PGPORT:-5432}") 00000000:0000 0A" /proc/net/tcp ||
    fail "another program listens on port ${PGPORT:-5432}"
}

# The server always starts as a standby.
run() {
  [ ! -e "$PGDATA" ] || ls "$PGDATA" >/dev/null # a directory that cannot be read is not empty
  stop_other_server
  [ -e "$PGDATA/PG_VERSION" ] || rm -f "$PGDATA.config"
  [ ! -e "$PGDATA.config" ] || restore_config "$PGDATA"
  [ ! -e "$PGDATA.complete" ] || install_clone
  [ ! -e "$PGDATA/first" ] || mv "$PGDATA/first" "$PGDATA.first"
  [ ! -e "$PGDATA/postgresql.conf" ] || postgres -C port >/dev/null # no repair begins with invalid settings
  need_port
  repair
  rm -rf "$PGDATA.old" "$PGDATA.new" "$PGDATA.rebuild"
  conninfo=$DETACHED
  [ -z "$source" ] || is_a standby "$source" || conninfo=$(source_at "$(host_of "$source")")
  configure_standby "$conninfo"
  serve -c listen_addresses='*' -c unix_socket_directories='' -c synchronous_standby_names='ANY 1 (member)' \
    -c hot_standby=on -c wal_retrieve_retry_interval=100ms -c wal_receiver_status_interval=1s
}

# --- Promotion -----------------------------------------------------------------------------------------------------
# Streams from standby $1 until this member covers it. Fails if that makes no progress for 5 s.
catch_up() {
  echo "$1 is ahead"
  set_source "$HERE" "$(source_at "$1" any)"
  progress=
  while theirs=$(forced_state "$1"); do
    mine=$(forced_state "$HERE") || continue
    if covers "$mine" "$theirs" || ! can_follow "$mine" "$theirs"; then break; fi
    [ "$mine" = "$progress" ] || progress=$mine deadline=$(($(now) + 5))
    [ "$(now)" -le "$deadline" ] || fail "cannot get the missing log from $1"
    sleep 0.05
  done
  set_source "$HERE" "$DETACHED"
}

# Returns when this member (state `mine`) covers one other member (state `theirs`). Both are then detached.
elect() {
  set_source "$HERE" "$DETACHED"
  while true; do
    obstacle='' answered=''
    for member in $MEMBERS; do
      set_source "$member" "$DETACHED" 2>/dev/null || continue
      answered=yes
      { theirs=$(forced_state "$member") && mine=$(forced_state "$HERE"); } || continue
      is_a standby "$theirs" || fail "$member is still a primary"
      if covers "$mine" "$theirs"; then return 0; fi
      can_follow "$mine" "$theirs" || { obstacle="cannot follow the newer or unrelated log of $member" && continue; }
      catch_up "$member"
      continue 2
    done
    [ -z "$obstacle" ] || fail "$obstacle"
    if [ -z "$answered" ] && [ -e "$PGDATA.first" ] && mine=$(settled_state "$HERE"); then theirs= && return 0; fi
    sleep 0.2
  done
}

# The term is the fencing token. Two members store it first, so terms also grow when a new muster cluster reuses tokens.
# PostgreSQL includes the parent's history file, with its comments, in the history file of the new timeline. So the term
# is stored atomically with the timeline, and reaches every member that follows it.
record_term() {
  load "$mine" "$mine"
  entry=$(last_entry "$a_history")
  [ "$a_replayed" -ge "$(fork_from "${entry%%:*}" "$a_history")" ] || fail "has not reached its newest timeline"
  term=${MUSTER_FENCING_TOKEN:?} known=${a_term#-} voters="$HERE $(host_of "$theirs")"
  for voter in $voters; do
    known="$known $(ask "$voter" -c "select pg_read_file(current_setting('data_directory') || '.term', 0, 32, true)")"
  done
  for earlier in $known; do [ "$term" -gt "$earlier" ] || term=$((earlier + 1)); done
  for voter in $voters; do
    ask "$voter" -c "copy (select $term) to program
      'f=\$PGDATA.term; cat >\"\$f.tmp\" && sync \"\$f.tmp\" && mv \"\$f.tmp\" \"\$f\" && sync \"\${f%/*}\"'"
  done
  file=$(newest_history)
  text=$(cat "${file:-/dev/null}")
  printf '%s\n# term %s\n' "$text" "$term" | save "${file:-$PGDATA/pg_wal/00000001.history}"
}

# Points member $1 at this primary as soon as it can follow. The floating IP is assigned only after the promotion.
attach() {
  until theirs=$(forced_state "$1") && mine=$(state "$HERE") && can_follow "$theirs" "$mine" &&
    set_source "$1" "$(source_at "$HERE")"; do
    sleep 0.5
  done
}

promote() {
  wait_until=$(($(now) + 15))
  [ -e "$PGDATA/standby.signal" ] || { confirm && return; } || fail "an earlier promotion is not confirmed"
  elect
  record_term
  : >"$PGDATA/muster.unconfirmed"
  pg_ctl promote --wait
  # Only a primary can start with lower settings, and only if they leave room for its prepared transactions.
  if [ -e "$PGDATA/muster.held" ] &&
    holds "$HERE" "count(*) <= $(postgres -C max_prepared_transactions) from pg_prepared_xacts"; then
    restart_server
    until [ ! -e "$PGDATA/muster.held" ] && pg_isready -qh "$HERE"; do sleep 0.05; done
  fi
  ask "$HERE" -c 'select pg_current_wal_flush_lsn()' >"$PGDATA/muster.unconfirmed"
  [ -n "$theirs" ] || return 0 # the first promotion: no other member has data
  mine=$(state "$HERE")
  for member in $MEMBERS; do attach "$member" >/dev/null 2>&1 & done  # muster kills these when the hook exits
  until confirm; do
    # A repair can take longer than group.timeout, which would kill its source. Commits wait for the repair in any case.
    if [ "$(now)" -ge "$wait_until" ] && { [ -e "$PGDATA/muster.repairing" ] || ! can_follow "$theirs" "$mine" ||
      holds "$HERE" "exists (select from pg_stat_replication where state in ('backup', 'catchup'))"; }; then
      return 0
    fi
    sleep 0.05
  done
}

# --- Probes --------------------------------------------------------------------------------------------------------
# Waits for the writer's output, never for the writer, which has none of this script's output streams.
can_write() {
  outcome=$( (sh -c "$WRITE && echo written" 2>&1 &) | timeout --foreground "$TIMEOUT" head -n 1) || outcome=
  [ "$outcome" = written ]
}

# A commit needs two members, so a failover from a bad disk helps only if both other members can write.
others_can_write() {
  [ "$(for member in $MEMBERS; do run_on "$member" "$ROOM && $WRITE" 2>/dev/null && echo & done | wc -l)" -ge 2 ]
}

# A standby is ready while it streams. Without a primary it is ready if it could be promoted.
# This only looks, and notes what it saw. Changes to the server belong in `follows`.
check() {
  pg_isready -h "$HERE" --timeout="$TIMEOUT"
  if ! can_write; then
    [ "${MUSTER_ROLE:-}" != active ] || others_can_write || return 0 # it still answers queries
    fail "cannot write to the disk of $PGDATA: ${outcome:-no answer within $TIMEOUT s}"
  fi
  pg_controldata >/dev/null # pg_isready also passes when the data is gone
  [ -e "$PGDATA/standby.signal" ] || return 0
  if is_streaming; then
    [ -e "$PGDATA/muster.verified" ] || : >>"$PGDATA/muster.verified"
    need_room
    return
  fi
  if ! mine=$(settled_state "$HERE"); then
    ask "$HERE" -c select >/dev/null # fails with the reason if the password is wrong
    fail "is replaying its log"
  fi
  is_a standby "$mine" || return 0
  # shellcheck disable=SC2086 # a list of addresses
  others=$(survey $MEMBERS)
  if [ -z "$others" ]; then
    [ -e "$PGDATA/muster.verified" ] || [ -e "$PGDATA.first" ] || fail "no other member answers"
    return 0
  fi
  verdict="no other member has a related log"
  while read -r theirs; do
    if ! is_a standby "$theirs" && same_system "$mine" "$theirs"; then
      verdict="does not stream from the primary at $(host_of "$theirs")" && break
    elif covers "$mine" "$theirs" || can_follow "$mine" "$theirs"; then
      verdict=
    elif covers "$theirs" "$mine"; then
      verdict="has diverged from $(host_of "$theirs")" && break
    fi
  done <<END
$others
END
  [ -z "$verdict" ] || { rm -f "$PGDATA/muster.verified" && fail "$verdict"; }
}

restart_to() {
  run_on "$(host_of "$primary")" 'touch muster.repairing' # read by promote
  echo "$1" >"$PGDATA.rebuild" && pg_ctl stop --mode=fast --no-wait && fail "$2"
}

# The title of the process that replays the log. It names the current segment.
replay_title() {
  pid=$(head -n 1 "$PGDATA/postmaster.pid")
  grep -ls "^PPid:.$pid\$" /proc/[0-9]*/status | sed 's/status$/cmdline/' | xargs -r grep -ahos 'startup [[:print:]]*'
}

# Whether the primary in state $2 has removed the log that the standby in state $1 needs next.
lacks_log() {
  load "$1" "$2"
  segment=$(printf %08X%08X $((a_replayed >> 32)) $((a_replayed >> 24 & 255)))
  holds "$(host_of "$2")" "not exists (select from pg_ls_waldir() where substr(name, 9) = '$segment')"
}

# Attaches a standby to the primary, or stops it so that its next start repairs it.
follows() {
  [ -e "$PGDATA/standby.signal" ] || { confirm || echo "no standby streams yet" && return 0; }
  if is_streaming; then
    [ ! -e "$PGDATA/muster.stalled" ] || rm -f "$PGDATA/muster.stalled" # on a hung disk, rm hangs even without a file
    if has_outdated_settings && [ -e "$PGDATA/standby.signal" ]; then restart_server; fi
    return 0
  fi
  mine=$(forced_state "$HERE") || mine=
  primary=$(find_primary "$mine") && [ -e "$PGDATA/standby.signal" ] || return 0
  if [ -n "$mine" ]; then
    refuse_other_system "$mine" "$primary"
    can_follow "$mine" "$primary" || restart_to rewind "has diverged from the primary"
    set_source "$HERE" "$(source_at "$(host_of "$primary")")"
    lacks_log "$mine" "$primary" || return 0
    progress=$mine probes=6
  else
    if has_recovered && ! holds "$HERE" true; then return 0; fi # only the connection fails
    probes=15
    progress=$(replay_title 2>/dev/null | grep '[0-9A-F]\{24\}') || return 0
  fi
  # After this many probes without progress, WAL that this member needs is missing here or on the primary.
  grep -qsxF "$progress" "$PGDATA/muster.stalled" || : >"$PGDATA/muster.stalled"
  echo "$progress" >>"$PGDATA/muster.stalled"
  [ "$(wc -l <"$PGDATA/muster.stalled")" -lt "$probes" ] || restart_to clone "cannot stream from the primary"
}

case ${1:-} in
  init) : "${2:?which network may connect? For example 10.0.0.0/24}" && shift && init "$@" ;;
  run | promote | check | follows) "$1" ;;
  # The next start makes the server a standby. Mode `fast` would wait for standbys that can no longer reach the floating
  # IP. A server on a hung disk never stops; muster kills it when this hook fails.
  demote) pg_ctl stop --mode=immediate --timeout=5 ;;
  stop) pg_ctl stop --mode=fast ;;
  *) echo "usage: $0 init NETWORK... | run | promote | demote | check | follows | stop" >&2 && exit 2 ;;
esac
