#!/bin/sh
# One member of a group of three PostgreSQL servers: the command and the hooks of postgresql-group.yaml.
#
#   postgresql-member.sh init NETWORK   once, as postgres, on one node: makes the data, and trusts NETWORK
#   postgresql-member.sh run | promote | demote | check | follows | stop
#
# A commit waits for one standby, so it is on two of the three. Who is promoted first sees one other member, and
# takes from it what it lacks: any two members have every commit.
set -eu
PATH=${PGBIN:-/usr/lib/postgresql/15/bin}:$PATH
export PGDATA="${PGDATA:-/var/lib/postgresql/group}" PGCONNECT_TIMEOUT=2 PGDATABASE=postgres
ACTIVE=${MUSTER_FLOATING_ADDRESS:-}
HERE=${MUSTER_ADDRESS:-}

ask() { psql -XAtq -h "$1" -c "$2"; }
is_primary() { [ "$(ask "$1" 'select pg_is_in_recovery()' 2>/dev/null)" = f ]; }
# Without the last setting a standby stays with a dead primary for seconds, and commits of the next one wait for it.
source_at() { echo "host=$1 application_name=member connect_timeout=2 tcp_user_timeout=1500"; }

# How far a server is, as a text that sorts so: its timeline and its place in the log. A standby knows that
# only when it has read all of the log on its own disk, and asks for more.
position() {
  [ "$(ask "$1" 'select not pg_is_in_recovery() or pg_last_wal_receive_lsn() is not null' 2>/dev/null)" = t ] || return 1
  psql -XAtq -F ' ' -d "host=$1 replication=1" -c IDENTIFY_SYSTEM 2>/dev/null | tr / ' ' | {
    read -r _ timeline high low _ && printf '%08x%08x%08x\n' "$timeline" "0x$high" "0x$low"
  }
}
is_behind() { [ "$1" != "$2" ] && [ "$(printf '%s\n' "$1" "$2" | LC_ALL=C sort | head -n 1)" = "$1" ]; }

init() {
  initdb --data-checksums --auth-local=peer --auth-host=trust >/dev/null
  printf 'host %s postgres %s trust\n' all "$1" replication "$1" >>"$PGDATA/pg_hba.conf"
  echo 'wal_keep_size = 1GB' >>"$PGDATA/postgresql.conf" # also while pg_rewind recovers a primary that crashed
  rm -f "$PGDATA.rewinding"
  touch "$PGDATA/first"
}

clone() {
  until is_primary "$ACTIVE"; do sleep 0.2; done
  rm -rf "$PGDATA.new"
  pg_basebackup --checkpoint=fast -h "$ACTIVE" -D "$PGDATA.new"
  [ ! -e "$PGDATA.rewinding" ] || rm -rf "$PGDATA"
  mv -T "$PGDATA.new" "$PGDATA"
  rm -f "$PGDATA.rewinding"
}

# Takes back what it wrote that the active member does not have. Not of a standby that crashed: that has to
# recover first, and `follows` then has it ended in order.
rewind() {
  is_primary "$ACTIVE" || return 0
  [ ! -e "$PGDATA/standby.signal" ] || LC_ALL=C pg_controldata | grep -q 'state: *shut down' || return 0
  ask "$ACTIVE" checkpoint # until then pg_rewind does not see the new timeline
  touch "$PGDATA.rewinding" # what a pg_rewind leaves that does not end well must not be started
  pg_rewind --target-pgdata="$PGDATA" --source-server="host=$ACTIVE"
  rm "$PGDATA.rewinding"
}

# Whatever it was, it begins as a standby.
run() {
  rm -f "$PGDATA/postmaster.pid" # muster has ended all of the one before
  if [ -e "$PGDATA/PG_VERSION" ] && [ ! -e "$PGDATA.rewinding" ]; then rewind; else clone; fi
  touch "$PGDATA/standby.signal"
  sed -i '/^primary_conninfo/d' "$PGDATA/postgresql.auto.conf"
  echo "primary_conninfo = '$(source_at "$ACTIVE")'" >>"$PGDATA/postgresql.auto.conf"
  exec postgres -c listen_addresses='*' -c unix_socket_directories='' -c synchronous_standby_names='ANY 1 (member)' \
    -c wal_retrieve_retry_interval=100ms -c wal_receiver_status_interval=1s
}

catch_up() {
  until position "$HERE" >/dev/null; do sleep 0.05; done
  while true; do
    for member in $MUSTER_MEMBERS; do
      theirs=$(position "$member") || continue
      is_behind "$(position "$HERE")" "$theirs" || return 0
      echo "$member is ahead"
      ask "$HERE" "alter system set primary_conninfo = '$(source_at "$member")'"
      pg_ctl reload
      while is_behind "$(position "$HERE")" "$theirs"; do sleep 0.05; done
      return 0
    done
    echo "no other member answers"
    sleep 0.2
  done
}

promote() {
  if is_primary "$HERE"; then return; fi
  [ -e "$PGDATA/first" ] || catch_up
  rm -f "$PGDATA/first"
  pg_ctl promote --wait
}

follows() {
  if is_primary "$HERE" || ! is_primary "$ACTIVE" || ! pg_isready --quiet -h "$HERE"; then return; fi
  [ "$(ask "$HERE" 'select status from pg_stat_wal_receiver')" = streaming ]
}

case ${1:-} in
  init) init "${2:?which network may connect? For example 10.0.0.0/24}" ;;
  run | promote | follows) "$1" ;;
  # A primary is made a standby by its next start. Not `fast`, which waits for standbys that its address left.
  demote) pg_ctl stop --mode=immediate ;;
  stop) pg_ctl stop --mode=fast ;;
  # pg_isready alone is content with a server whose data is gone. No query: that fails when all connections are taken.
  check) pg_isready -h "$HERE" && pg_controldata >/dev/null ;;
  *) echo "usage: $0 init NETWORK | run | promote | demote | check | follows | stop" >&2 && exit 2 ;;
esac
