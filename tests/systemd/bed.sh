#!/usr/bin/env bash
# bed.sh WORKDIR COMMAND ...  -- a cluster of real systemd nodes on one machine.
#   up N              create the switch, boot n1..nN and wait until they run
#   start|stop NODE   boot / orderly shutdown
#   start NODE NETNS [OPTION...]   boot in that network namespace (a path, or empty), with more options for nspawn
#   kill NODE         power cut: take the link down first (so no FIN or RST is sent), then kill every process
#   sh NODE CMD...    run CMD in the node
#   switch            print the path of the switch's network namespace, where a node's port has the node's name
#   wipe              kill and remove everything except WORKDIR/rootfs (rootfs.sh)
# The nodes are 10.77.0.1..N on a bridge in a separate network namespace, so no packet leaves the test bed.
# A node with a file WORKDIR/NODE/address has that address instead. The bridge is its router, at .254 of its /24.
# A node's disk is WORKDIR/NODE/upper, an overlay on WORKDIR/rootfs. It survives stop and kill.
# The machine needs root, systemd-container, iproute2 and procps, but no running systemd.
# shellcheck disable=SC2016 # what is in single quotes is for other shells
set -euo pipefail
[ $# -ge 2 ] || { sed -n '2,14s/^# \{0,1\}//p' "$0"; exit 2; }
W=$(readlink -f "$1"); cmd=$2; shift 2
ID=b$(cksum <<<"$W" | cut -c1-5)  # unique for each WORKDIR, so that the names of two beds never clash
SW=$ID-sw

# The script of PID 1. nspawn mounts cgroup v1 controllers read-only, so systemd would accept MemoryMax=, CPUQuota= and
# TasksMax= but apply none of them. Each node has its own cgroup namespace, so the script makes the controllers writable
# before systemd starts. It does the same for the node's network sysctls (arp_notify, ip_nonlocal_bind...).
INIT='for c in /sys/fs/cgroup/*/; do mount -o remount,bind,rw "$c" 2>/dev/null; done
mount --bind /proc/sys/net /proc/sys/net && mount -o remount,bind,rw /proc/sys/net
exec /lib/systemd/systemd'

# Every cgroup hierarchy mounted here, v1 and v2, as "MOUNT/OUR-OWN-GROUP/ID".
cgroups() {
  awk -v id="$ID" '
    NR==FNR { split($0,a,":"); p=$0; sub(/^[^:]*:[^:]*:/,"",p); own[a[2]]=p; next }
    $3=="cgroup2" { print $2 own[""] "/" id }
    $3=="cgroup"  { n=split($4,o,","); for(i=1;i<=n;i++) if (o[i] in own) { print $2 own[o[i]] "/" id; break } }
  ' /proc/self/cgroup /proc/mounts | sed 's|//*|/|g'
}
pid()  { local s; s=$(cat "$W/$1/nspawn.pid" 2>/dev/null) && pgrep -P "$s" -x systemd | head -1 | grep . ; }
alive() { grep -q 'populated 1' "$(v2 "$1")/cgroup.events" 2>/dev/null; }   # any process left?
inn()  { local p; p=$(pid "$1") || { echo "$1 is not running" >&2; return 1; }
         shift; nsenter -t "$p" -m -u -i -n -p -C -- "$@"; }
v2()   { cat "$W/$1/cg2" 2>/dev/null || echo /nonexistent; }

cable() {  # creates a new network namespace and veth pair for NODE
  local n=$1 i=${1#n} ns=$ID-$1 address
  unplug "$n"
  ip netns add "$ns"
  ip -n "$ns" link add eth0 address "02:77:00:00:00:$(printf %02x "$i")" type veth peer name "$n" netns "$SW"
  ip -n "$SW" link set "$n" master br0 up
  ip -n "$ns" link set lo up
  ip -n "$ns" link set eth0 up
  address=$(cat "$W/$n/address" 2>/dev/null) || { ip -n "$ns" addr add "10.77.0.$i/24" dev eth0; return; }
  ip -n "$ns" addr add "$address/24" dev eth0
  ip -n "$ns" route add default via "${address%.*}.254"
  ip -n "$SW" addr replace "${address%.*}.254/24" dev br0
  ip netns exec "$SW" sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
}
start() {
  local n=$1 d=$W/$1 network=${2:-/run/netns/$ID-$1} lower=$W/rootfs c
  [ ! -e "$d/rootfs" ] || lower=$(readlink -f "$d/rootfs")   # a link to another Debian release
  alive "$n" && return
  mkdir -p "$d/upper/etc" "$d/work" "$d/root"
  [ -s "$d/upper/etc/machine-id" ] || tr -d - </proc/sys/kernel/random/uuid > "$d/upper/etc/machine-id"
  [ -s "$d/upper/etc/hostname" ] || echo "$n" > "$d/upper/etc/hostname"
  [ -n "${2:-}" ] || cable "$n"
  # The node gets its own cgroup in every hierarchy. That cgroup is the root of the namespace that nspawn creates.
  for c in $(cgroups); do
    mkdir -p "$c/$n"
    if [ -e "$c/$n/cpuset.cpus" ]; then  # a new v1 cpuset has no CPUs and no memory nodes
      for f in cpuset.cpus cpuset.mems; do
        cat "${c%/*}/$f" > "$c/$f"; cat "$c/$f" > "$c/$n/$f"; done; fi
    [ ! -e "$c/$n/cgroup.freeze" ] || echo "$c/$n" > "$d/cg2"
  done
  ( for c in $(cgroups); do echo "$BASHPID" > "$c/$n/cgroup.procs"; done
    exec unshare -m --propagation slave -- sh -c '
      mount -t overlay overlay -o "lowerdir=$1,upperdir=$2/upper,workdir=$2/work" "$2/root" || exit
      echo $$ > "$2/nspawn.pid"; d=$2; shift 2
      exec systemd-nspawn -q -D "$d/root" "$@"' sh "$lower" "$d" \
      --machine="$ID-$n" --register=no --keep-unit --kill-signal=SIGRTMIN+4 \
      --network-namespace-path="$network" --capability=CAP_NET_ADMIN,CAP_NET_RAW \
      --system-call-filter="@keyring clock_adjtime" --resolv-conf=off --timezone=off --link-journal=no \
      "${@:3}" /bin/sh -c "$INIT" \
      </dev/null >>"$d/console.log" 2>&1 ) &
}
wait_up() {  # waits until systemd reports running or degraded
  local n=$1 t=$((SECONDS+60)) s
  while [ $SECONDS -lt $t ]; do
    s=$(inn "$n" systemctl is-system-running 2>/dev/null) || true
    case $s in running|degraded) return;; esac
    sleep 0.1
  done
  echo "$n did not boot; see $W/$n/console.log" >&2; return 1
}
gone() { local t=$((SECONDS+${2:-15})); while alive "$1"; do [ $SECONDS -lt $t ] || return 1; sleep 0.05; done; }
unplug() { ip -n "$SW" link del "$1" 2>/dev/null || true; ip netns del "$ID-$1" 2>/dev/null || true; }
halt() {
  local n=$1
  alive "$n" || return 0
  ip -n "$SW" link set "$n" down 2>/dev/null || true  # first, so that no more packets leave
  echo 1 > "$(v2 "$n")/cgroup.kill"  # then kill all processes at once, including nspawn
  gone "$n"; unplug "$n"
}

case $cmd in
up)
  [ -e "$W/rootfs.key" ] || { echo "run rootfs.sh $W first" >&2; exit 1; }
  if ! ip netns list | grep -q "^$SW\b"; then
    ip netns add "$SW"; ip -n "$SW" link set lo up
    ip -n "$SW" link add br0 address 02:77:00:00:00:fe type bridge stp_state 0 forward_delay 0
    ip -n "$SW" link set br0 up
  fi
  for i in $(seq 1 "$1"); do start "n$i"; done
  for i in $(seq 1 "$1"); do wait_up "n$i"; done ;;
start)  start "$@"; wait_up "$1" ;;
stop)   if alive "$1"; then kill -RTMIN+4 "$(pid "$1")"; gone "$1" 30 || halt "$1"; unplug "$1"; fi ;;
kill)   halt "$1" ;;
sh)     inn "$@" ;;
switch) echo "/run/netns/$SW" ;;
wipe)
  for d in "$W"/n[0-9]*/; do [ -d "$d" ] || continue; n=$(basename "$d")
    halt "$n"; unplug "$n"
    rm -rf "/run/systemd/nspawn/propagate/$ID-$n" "/run/systemd/nspawn/.#"*"$ID-$n"* 2>/dev/null || true
    rm -rf "$d"; done
  ip netns del "$SW" 2>/dev/null || true
  for c in $(cgroups); do                         # a group stays busy until its last process is reaped
    for _ in $(seq 50); do
      find "$c" -depth -type d -exec rmdir {} + 2>/dev/null || true
      [ -d "$c" ] || break; sleep 0.1; done; done ;;
*) echo "unknown command: $cmd" >&2; exit 2 ;;
esac
