#!/bin/sh
# witness.sh ROLE DIRECTORY: an instance that detects a second active instance, and reports it in DIRECTORY/said. All
# nodes share the directory and the kernel, so a lock is held exactly as long as its process lives. A process in a
# frozen control group lives, but is not active. split_brain.py detects an overlap after a thaw. The roles are:
#   exclusive                         the instance of an exclusive workload
#   member, check, promote, demote    a member of a group, and its hooks
set -eu
cd "$2"
self=${MUSTER_INSTANCE_ID:-$(cat "on.$MUSTER_NODE")}  # hooks do not get MUSTER_INSTANCE_ID
say() { echo "$1 $MUSTER_FENCING_TOKEN $MUSTER_NODE $(date -u +%T.%3NZ) ${2:-}" >>said; }
lives() { ! flock --shared --nonblock "member.$1" true; }
acts() { ! grep -qsx 1 "freezer.$1" && lives "$1"; }

live() {
  rm -f "active.$self"
  ln -sf "$(findmnt -nft cgroup2 -o TARGET)$(sed -n 's/^0:://p' /proc/self/cgroup)/cgroup.freeze" "freezer.$self"
  exec 9>>"member.$self"
  flock --timeout 1 9 || { say twice "beside itself" && flock 9; }
}

begin() {
  : >"active.$self"
  for mark in active.*; do
    other=${mark#active.}
    if [ "$other" != "$self" ] && acts "$other" && [ -e "$mark" ]; then say twice "beside instance $other"; fi
  done
  say began
}

case $1 in
  exclusive) live && begin && exec sleep infinity ;;
  member) live && echo "$self" >"on.$MUSTER_NODE" && exec sleep infinity ;;
  check) lives "$self" ;;
  promote) begin ;;
  demote) rm -f "active.$self" ;;
  *) exit 2 ;;
esac
