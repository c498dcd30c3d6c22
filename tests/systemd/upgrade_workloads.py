"""The workloads and the alerting configuration of upgrade_test.py.

The programs keep a journal in /srv/journal on their node, so the test need not take muster's word for what has run.
"""
MASTERS, WORKERS = ("n1", "n2", "n3"), ("n4", "n5")
NODES = MASTERS + WORKERS
FLOATING = {"only": ("10.77.0.50", 8081), "db": ("10.77.0.51", 8082), "web": ("10.77.0.52", 8083)}
STOP_SECONDS = 12  # longer than the stopGracePeriod that the last release has stored by default

# Answers HTTP, and writes time stamps while it is active. A member of `db` is active while its promotion lasts.
SERVER = r"""use IO::Socket::INET;
use IO::Select;
$SIG{PIPE} = "IGNORE";
($name, $port) = @ARGV;
$listener = IO::Socket::INET->new(LocalPort => $port, Listen => 99, ReuseAddr => 1) or die;
$sockets = IO::Select->new($listener);
open $stamps, ">>", "/srv/$name.stamps" or die;
sub active { $name ne "db" or -e "/srv/active-$$" }
while (1) {
    if (active) {
        open my $uptime, "<", "/proc/uptime";
        my ($now) = split " ", <$uptime>;
        syswrite $stamps, "$now $$\n" if active;
    }
    for $socket ($sockets->can_read(0.05)) {
        if ($socket == $listener) { $sockets->add(scalar $listener->accept); next; }
        syswrite $socket, "HTTP/1.0 " . (active() ? "200 OK" : "503 Standby") . "\r\nContent-Length: 0\r\n\r\n"
            if sysread $socket, $request, 9999;
        $sockets->remove($socket);
        close $socket;
    }
}
"""
# All commands and hooks: `program ROLE [ARGUMENT]`.
PROGRAM = f"""#!/bin/sh
note() {{ read -r now _ </proc/uptime; echo "$now $MUSTER_WORKLOAD $1 $$" >>/srv/journal; }}
case $1 in
serve)   note start; echo $$ >"/srv/$MUSTER_WORKLOAD.pid"; exec perl /srv/server.pl "$MUSTER_WORKLOAD" "$2" ;;
check)   kill -0 "$(cat /srv/db.pid)" ;;
promote) note promote; touch "/srv/active-$(cat /srv/db.pid)" ;;
demote)  if [ -e /srv/busy ]; then note refuse; exit 1; fi; rm -f /srv/active-*; note demote ;;
release) note release ;;
count)   note start; i=0; while echo "line $((i += 1))"; do sleep 1; done ;;
linger)  note start; trap 'sleep {STOP_SECONDS}; note end; exit' TERM; while :; do sleep 1; done ;;
work)    note start; until [ -e /srv/finish ]; do sleep 0.5; done; note end ;;
fail)    note start; exit 1 ;;
esac
"""


def program(*words):
    return ["/srv/program", *map(str, words)]


def server(name, **keys):
    ip, port = FLOATING[name]
    return {"name": name, "command": program("serve", port), "port": port, "constraints": ["role == worker"],
            "floatingAddress": {"ip": f"{ip}/24", "interface": "eth0"}, **keys}


def pinned(name, node, role, **keys):
    return {"name": name, "command": program(role), "constraints": [f"node == {node}"], **keys}


COUNTERS = [pinned("count1", "n1", "count"), pinned("count2", "n2", "count", user="nobody"),
            pinned("count3", "n3", "count", driver="systemd"), pinned("count4", "n4", "count", user="nobody"),
            pinned("count5", "n5", "count")]
# `only` and `long` set the values that the last release has stored like absent keys.
SPECS = [
    server("only", exclusive=True, stopGracePeriod="10s", onRelease=program("release"), awaitRelease=False),
    server("db", group={"standbys": 1, **{hook: program(hook) for hook in ("check", "promote", "demote")}}),
    server("web", replicas=2, service={"routes": [{"path": "/"}]}),
    pinned("long", "n4", "work", job={"retries": 6}),
    pinned("failing", "n2", "fail", job={"schedule": "0 3 29 2 *"}),
    pinned("slow", "n1", "linger"),
    *COUNTERS]


def alerting(url):
    """A node with a low `left_ratio` has two alerts, and the critical one inhibits the warning."""
    return {
        "builtin_rules": False,
        "route": {"receiver": "hook", "group_by": ["alertname", "node"], "group_wait": "1s", "group_interval": "1s"},
        "receivers": [{"name": "hook", "webhook_configs": [{"url": url}]}],
        "rules": [{"alert": "Low", "metric": "left_ratio", "below": below, "labels": {"severity": severity}}
                  for below, severity in (("20%", "warning"), ("5%", "critical"))],
        "inhibit_rules": [{"source_match": {"severity": "critical"}, "target_match": {"severity": "warning"},
                           "equal": ["alertname", "node"]}]}
