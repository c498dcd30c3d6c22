#!/bin/sh
# The command and the hooks of shared-disk.yaml: runs a program only on the node that has mounted a shared disk.
# DEVICE, DIRECTORY and MOUNT_OPTIONS come from the workload's `env`.
set -eu
state=${STATE_DIRECTORY:-/run/shared-disk}/$MUSTER_WORKLOAD-$MUSTER_NODE
action=$1
shift
case $action in
  run)  # The instance always starts as a standby, and waits for `promote`.
    mkdir -p "$state"
    rm -f "$state/active"
    echo $$ >"$state/pid"
    until [ -e "$state/active" ]; do sleep 0.1; done
    echo $$ >"$state/user"
    exec "$@"
    ;;
  check)
    kill -0 "$(cat "$state/pid")"
    ;;
  promote)
    mountpoint -q "$DIRECTORY" || mount -o "${MOUNT_OPTIONS:-defaults}" "$DEVICE" "$DIRECTORY"
    touch "$state/active"
    ;;
  release)  # The program may still write while muster stops it.
    while [ -e "$state/user" ] && kill -0 "$(cat "$state/user")" 2>/dev/null; do sleep 0.1; done
    rm -f "$state/user"
    # A process that stays in the directory fails the hook, and muster then calls the move off.
    for _ in $(seq 20); do
      if ! findmnt -M "$DIRECTORY" >/dev/null || umount "$DIRECTORY" 2>/dev/null; then break; fi
      sleep 0.1
    done
    ! findmnt -M "$DIRECTORY" >/dev/null || umount "$DIRECTORY"
    if other=$(findmnt -fn -o TARGET -S "$DEVICE"); then  # such as a bind mount
      echo "$DEVICE is still mounted at $other" >&2
      exit 1
    fi
    ;;
  *)
    echo "usage: $0 run PROGRAM [ARGUMENT...] | check | promote | release" >&2
    exit 2
    ;;
esac
