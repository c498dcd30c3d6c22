"""Lan: a cluster whose nodes are network namespaces on one bridge, for tests of floating IPs and network faults.

The thread that creates a Lan enters a new namespace, which holds the bridge, and returns in close(). The
machine's own network is therefore not affected. Needs root.
"""
import collections
import contextlib
import ctypes
import json
import os
import signal
import socket
import struct
import subprocess
import time

import cluster as harness

NETWORK, NETWORK6, BRIDGE = "10.80.0.", "fd80::", "lan0"
OWN, OWN6 = f"{NETWORK}254", f"{NETWORK6}254"  # the bridge's addresses; tests connect from here
CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)


def present_namespace():
    return os.open("/proc/thread-self/ns/net", os.O_RDONLY)


def enter(namespace):
    if LIBC.setns(namespace, 0) != 0:  # 0 allows any type of namespace
        raise harness.Broken(f"setns: {os.strerror(ctypes.get_errno())}")


def new_namespace():
    """Creates a network namespace and returns its descriptor, or None if this process is not allowed to."""
    before = present_namespace()
    try:
        if LIBC.unshare(CLONE_NEWNET) != 0:
            return None
        made = present_namespace()
        enter(before)
        return made
    finally:
        os.close(before)


def serves(address):
    """Returns whether muster-hello is ready on port 8080 of this address."""
    try:
        return harness.request(address, "GET", "/readyz", port=8080, timeout=0.2).status == 200
    except OSError:
        return False


def possible():
    tried = new_namespace()
    if tried is not None:
        os.close(tried)
    return tried is not None


class Host:
    """A network namespace. A host with a number has its eth0 on the bridge. The host without one holds the bridge."""

    def __init__(self, number=None):
        self.namespace = new_namespace()
        if self.namespace is None:
            raise harness.Broken("no network namespace can be made: that takes root")
        self.path = f"/proc/{os.getpid()}/fd/{self.namespace}"
        self.inside = ["nsenter", f"--net={self.path}", "--"]
        self.ip("link set lo up")
        if number is not None:
            self.address, self.address6 = f"{NETWORK}{number}", f"{NETWORK6}{number}"
            self.mac, self.port = f"02:00:00:00:00:{number:02x}", f"port{number}"

    def ip(self, *commands):
        done = subprocess.run([*self.inside, "ip", "-json", "-batch", "-"], input="\n".join(commands) + "\n",
                              capture_output=True, text=True, check=False)
        if done.returncode:
            raise harness.Broken(f"ip {'; '.join(commands)}: {done.stderr.strip()}")
        return json.loads(done.stdout or "[]")

    def filter(self, rule=""):
        """Sets the host's only firewall rule for incoming packets. An empty rule removes it."""
        subprocess.run([*self.inside, "nft", "-f", "-"], text=True, check=True, input=(
            "table inet test\ndelete table inet test\n"
            f"table inet test {{\n chain input {{\n type filter hook input priority 0\n {rule}\n }}\n}}\n"))

    def addresses(self):
        return {one["local"]: one for link in self.ip("address show") for one in link["addr_info"]}

    def pids(self):
        """Returns the IDs of all processes in this namespace."""
        def inside(pid):
            try:
                return os.stat(f"/proc/{pid}/ns/net").st_ino == os.fstat(self.namespace).st_ino
            except OSError:
                return False
        return list(filter(inside, harness.pids()))


class Lan(harness.Cluster):
    """`settings` holds extra lines for every muster.yaml."""

    def __init__(self, masters=3, workers=2, settings="", label="lan"):
        self.switch, self.outside, self.hosts = Host(), present_namespace(), {}
        enter(self.switch.namespace)
        super().__init__(masters=masters, workers=workers, label=label)
        self.switch.ip(f"link add {BRIDGE} address 02:00:00:00:00:fe type bridge forward_delay 0 mcast_snooping 0",
                       f"link set {BRIDGE} up", f"address add {OWN}/24 dev {BRIDGE}",
                       f"address add {OWN6}/64 dev {BRIDGE} nodad")
        for node in self.nodes.values():
            node.address = self.add_host(node.name).address
        for node in self.nodes.values():
            node.config.write_text("insecure: true\n" + self.config_text(node) + settings)

    def add_host(self, name, number=None):
        host = self.hosts[name] = Host(number or len(self.hosts) + 1)
        self.switch.ip(f"link add {host.port} type veth peer name eth0 address {host.mac} netns {host.path}",
                       f"link set {host.port} master {BRIDGE} up")
        host.ip("link set eth0 up", f"address add {host.address}/24 dev eth0",
                f"address add {host.address6}/64 dev eth0 nodad")
        return host

    def replace_host(self, name):
        """Replaces the host with a new namespace that has the same addresses and no other state."""
        old = self.hosts[name]
        self.switch.ip(f"link delete {old.port}")
        self.add_host(name, list(self.hosts).index(name) + 1)
        os.close(old.namespace)

    def command(self, node):
        return [*self.hosts[node.name].inside, *super().command(node)]

    def name_of(self, mac):
        return next(name for name, host in self.hosts.items() if host.mac == mac)

    def cut(self, name):
        """Takes the host's link down, like a pulled cable. Returns the time just before, as kill_node() does."""
        port = struct.pack("16sH22x", self.hosts[name].port.encode(), 0)
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as any_socket:
            at = time.monotonic(), time.time()
            if LIBC.ioctl(any_socket.fileno(), 0x8914, port) != 0:  # SIOCSIFFLAGS; running `ip` is too slow
                raise harness.Broken(f"cannot cut {name}: {os.strerror(ctypes.get_errno())}")
        return at

    def silence(self, *names):
        """Stops forwarding packets for these hosts, or for all hosts if none is given. Their links stay up."""
        self.switch.ip(*(f"link set {self.hosts[name].port} nomaster" for name in names or self.hosts))

    def end_silence(self, *names):
        self.switch.ip(*(f"link set {self.hosts[name].port} master {BRIDGE}" for name in names or self.hosts))

    def part(self, name, others, parted=True):
        """Blocks all packets between one host and `others`, like a firewall. `parted=False` unblocks them."""
        verb, host = "add" if parted else "delete", self.hosts[name]
        host.ip(*(f"route {verb} {self.hosts[other].address} dev lo" for other in others))
        for other in others:
            self.hosts[other].ip(f"route {verb} {host.address} dev lo")

    def plug(self, name):
        self.switch.ip(f"link set {self.hosts[name].port} up")
        flush = "neighbour flush dev eth0"  # otherwise a failed lookup is not repeated for a second
        for _ in range(3):
            with contextlib.suppress(harness.Broken):  # `ip` fails if the host adds entries as fast as they are flushed
                self.hosts[name].ip(flush)
                return
        self.hosts[name].ip(flush)

    def kill_node(self, *names):
        """Kills all processes of these hosts, including the lease keepers. The network namespaces remain."""
        victims = [pid for name in names for pid in self.hosts[name].pids()]
        nodes = [self.nodes[name] for name in names if name in self.nodes]
        for node in nodes:
            node.wanted = False
        at = time.monotonic(), time.time()
        for number in (signal.SIGSTOP, signal.SIGKILL):  # stop all first, so that none reacts to another's death
            for pid in victims:
                harness.send(pid, number)
        for node in nodes:
            if node.agent:
                node.agent.wait()
        for pid in [pid for name in names for pid in self.hosts[name].pids()]:
            harness.send(pid, signal.SIGKILL)
        return at

    def close(self):
        if self not in harness.Cluster.opened:
            return
        try:
            for node in self.nodes.values():
                if node.alive():
                    node.agent.send_signal(signal.SIGCONT)
            super().close()
            self.kill_node(*self.hosts)
        finally:
            enter(self.outside)
            for namespace in (self.outside, self.switch.namespace, *(host.namespace for host in self.hosts.values())):
                os.close(namespace)


Round = collections.namedtuple("Round", "at macs")


class Asker(harness.Background):
    """Asks every 10 ms, by ARP or neighbour solicitation, which hosts of a Lan have an IP address."""

    def __init__(self, ip):
        self.ip, self.six = ip, ":" in ip
        self.rounds = []
        super().__init__(self.ask)
        own = bytes.fromhex("0200000000fe")
        if self.six:
            self.packed = socket.inet_pton(socket.AF_INET6, ip)
            self.socket = socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6)
            self.socket.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
            self.socket.bind((OWN6, 0))
            group = socket.inet_pton(socket.AF_INET6, "ff02::1:ff00:0")[:13] + self.packed[13:]
            self.to = (socket.inet_ntop(socket.AF_INET6, group), 0, 0, socket.if_nametoindex(BRIDGE))
            self.question = b"\x87" + bytes(7) + self.packed + b"\1\1" + own
        else:
            self.packed = socket.inet_aton(ip)
            self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, 0)
            self.socket.bind((BRIDGE, 0x0806))
            self.to = (BRIDGE, 0x0806, 0, 0, b"\xff" * 6)
            self.question = bytes.fromhex("0001080006040001") + own + socket.inet_aton(OWN) + bytes(6) + self.packed
        self.socket.setblocking(False)

    def answers(self):
        """Yields the MAC addresses of the hosts that have answered. Ignores unsolicited announcements."""
        while True:
            try:
                packet = self.socket.recv(200)
            except BlockingIOError:
                return
            if self.six and packet[0] == 136 and packet[4] & 0x40 and packet[8:26] == self.packed + b"\2\1":
                yield packet[26:32].hex(":")
            if not self.six and packet[7] == 2 and packet[14:18] == self.packed != packet[24:28]:
                yield packet[8:14].hex(":")

    def ask(self):
        while not self.ended.is_set():
            at = time.monotonic()
            self.socket.sendto(self.question, self.to)
            harness.pause(0.01)
            self.rounds.append(Round(at, frozenset(self.answers())))

    def __exit__(self, *_):
        super().__exit__()
        self.socket.close()

    def holder(self):
        """Returns the MAC address of the host that answered in the last round, or None unless exactly one did."""
        macs = self.rounds[-1].macs if self.rounds else ()
        return min(macs) if len(macs) == 1 else None

    def holders(self):
        """Returns the MAC addresses of the successive holders. Simultaneous holders form one entry, joined by +."""
        found = []
        for one in list(self.rounds):
            if one.macs and found[-1:] != [one.macs]:
                found.append(one.macs)
        return ["+".join(sorted(macs)) for macs in found]

    def doubled(self):
        return sum(len(one.macs) > 1 for one in list(self.rounds))

    def unanswered(self):
        """Returns the longest time between two answers that have an unanswered query between them."""
        rounds = list(self.rounds)
        answered = [number for number, one in enumerate(rounds) if one.macs]
        return max((rounds[after].at - rounds[before].at for before, after in zip(answered, answered[1:])
                    if after > before + 1), default=0.0)

    def unanswered_at_end(self) -> float:
        """Returns the time from the last answer to the last query."""
        rounds = list(self.rounds)
        return rounds[-1].at - max((one.at for one in rounds if one.macs), default=rounds[0].at)
