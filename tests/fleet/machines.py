"""The simulated machine on which an agent runs: its own namespaces, a control group, and a disk in memory.

All machines are on one Ethernet segment. Each zone has a bridge, and lines.py connects the bridges. The operator,
which is this program, has the same address on each bridge. So it reaches every zone without delay, even a zone
that is cut off. Neighbour entries are static, because the kernel's limit on learned entries covers all namespaces
together.
"""
import contextlib
import errno
import os
import pathlib
import subprocess
import sys
import uuid
from typing import Iterable, Iterator, Optional

from confinement import GROUPS, joining, remove_group
from lines import ZONES
from reused import HERE, enter, set_session_nice

OPERATOR, OPERATOR_MAC = "10.80.0.1", "02:00:00:00:00:01"
DISK = "/run/disk"  # where a machine sees its own disk
DISK_SIZE = "320m"
NO_IPV6 = "[ ! -d /proc/sys/net/ipv6 ] || echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6"
# The first process of a new machine. It hides the other machines' disks, and mounts the machine's own /run, /sys and
# boot ID. Then it stays, to reap orphans.
BOOT = f"""set -e
{NO_IPV6}
mount --bind "$1" "$2/disk"
umount -l /run /sys
mount -t tmpfs tmpfs /run
mkdir {DISK}
mount --move "$2/disk" {DISK}
mount -t sysfs sysfs /sys
mount -t cgroup2 none {GROUPS}
mount --bind "$2/boot_id" /proc/sys/kernel/random/boot_id
echo
exec env --ignore-signal=CHLD sleep infinity
"""
RULES = """table bridge fleet {
  set severed { type ifname; }
  chain from_port { type filter hook prerouting priority 0; iifname @severed drop; }
  chain to_port { type filter hook postrouting priority 0; oifname @severed drop; }
}
"""


def run(command: list[str], text: str = "") -> None:
    done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=120)
    if done.returncode:
        raise RuntimeError(f"{' '.join(command)}: {done.stderr.strip()}")


def ip(commands: Iterable[str], inside: Iterable[str] = ()) -> None:
    run([*inside, "ip", "-batch", "-"], "".join(f"{command}\n" for command in commands))


def sever(ports: Iterable[str]) -> None:
    """Makes exactly these bridge ports drop all frames silently. The change is atomic."""
    run(["nft", "-f", "-"], "flush set bridge fleet severed\n" +
        "".join(f'add element bridge fleet severed {{ "{port}" }}\n' for port in ports))


class Machine:
    def __init__(self, number: int, directory: pathlib.Path) -> None:
        self.name, self.zone = f"n{number}", ZONES[(number - 1) % 3]
        zone, host = (number - 1) % 3 + 1, (number - 1) // 3 + 1
        self.address, self.mac = f"10.80.{zone}.{host}", f"02:00:00:{zone:02x}:00:{host:02x}"
        self.directory = directory / self.name
        self.disk = pathlib.Path("/run/disks", self.name)  # where the operator sees the disk
        self.group = GROUPS / self.name
        self.boots, self.namespace, self.mounts, self.processes = 0, -1, -1, -1
        self.first: Optional[subprocess.Popen[bytes]] = None
        (self.directory / "disk").mkdir(parents=True)
        self.disk.mkdir(parents=True)
        run(["mount", "-t", "tmpfs", "-o", f"size={DISK_SIZE},mode=755", "disk", str(self.disk)])

    @property
    def port(self) -> str:
        """The name of the machine's bridge port. It changes with each boot, because the kernel removes the old port,
        together with the old namespace, only some time later.
        """
        return f"{self.name}-{self.boots}"

    def inside(self) -> list[str]:
        """Returns a command prefix that runs a command in this machine. A command that reads /proc/self must also be
        started inside starting().
        """
        held = f"/proc/{os.getpid()}/fd"
        return [*joining(self.group), "nsenter", f"--net={held}/{self.namespace}", f"--mount={held}/{self.mounts}"]

    @contextlib.contextmanager
    def starting(self) -> Iterator[None]:
        """Processes that this thread starts inside this context join the machine's PID namespace."""
        own = os.open("/proc/self/ns/pid", os.O_RDONLY)
        try:
            enter(self.processes)
            yield
        finally:
            enter(own)
            os.close(own)

    def boot(self, neighbours: Iterable["Machine"]) -> None:
        """Boots or reboots the machine. Only the disk survives a reboot."""
        if self.first:
            ip([f"link set {self.port} nomaster"])
            remove_group(self.group)
            self.first.kill()
            self.first.wait()
            for held in (self.namespace, self.mounts, self.processes):
                os.close(held)
        self.boots += 1
        self.group.mkdir()
        (self.directory / "boot_id").write_text(f"{uuid.uuid4()}\n")
        first = self.first = subprocess.Popen(
            ["unshare", "--net", "--pid", "--kill-child", "--mount-proc", "sh", "-c", BOOT, "boot", self.disk,
             self.directory], stdout=subprocess.PIPE, start_new_session=True)
        assert first.stdout
        with first.stdout:
            if not first.stdout.readline():
                raise RuntimeError(f"{self.name} does not boot: see above")
        self.namespace, self.mounts, self.processes = (os.open(f"/proc/{first.pid}/ns/{kind}", os.O_RDONLY)
                                                       for kind in ("net", "mnt", "pid_for_children"))
        ip([f"link add {self.port} type veth peer name eth0 address {self.mac} netns {first.pid}",
            f"link set {self.port} master zone-{self.zone} up",
            f"link set {self.port} type bridge_slave flood off"])
        run(["bridge", "fdb", "replace", self.mac, "dev", self.port, "master", "static"])
        known = [(OPERATOR, OPERATOR_MAC), *((one.address, one.mac) for one in neighbours if one is not self)]
        ip(["link set lo up", "link set eth0 up", f"address add {self.address}/16 dev eth0",
            *(f"neighbour replace {address} lladdr {mac} dev eth0" for address, mac in known)], self.inside())

    def pids(self) -> list[int]:
        """Returns the machine's process IDs. Raises FileNotFoundError if a control group is removed meanwhile."""
        return [int(pid) for directory, _, _ in os.walk(self.group)
                for pid in pathlib.Path(directory, "cgroup.procs").read_text().split()]

    def freeze(self, frozen: bool) -> None:
        (self.group / "cgroup.freeze").write_text(str(int(frozen)))

    def disk_used(self) -> int:
        room = os.statvfs(self.disk)
        return (room.f_blocks - room.f_bfree) * room.f_frsize

    def fill_disk(self) -> None:
        with open(self.disk / "filler", "ab", buffering=0) as filler:
            try:
                while True:
                    filler.write(bytes(1 << 20))
            except OSError as problem:
                if problem.errno != errno.ENOSPC:
                    raise

    def free_disk(self) -> None:
        (self.disk / "filler").unlink(missing_ok=True)


def wire(machines: Iterable[Machine]) -> "subprocess.Popen[bytes]":
    """Creates the bridges and the lines between them. Returns the lines.py process."""
    run(["sh", "-c", NO_IPV6])
    if (filtered := pathlib.Path("/proc/sys/net/bridge/bridge-nf-call-iptables")).exists():
        filtered.write_text("0")  # only in this namespace; filtering would cost more per frame than bridging
    run(["nft", "-f", "-"], RULES)
    lines = subprocess.Popen([sys.executable, "-B", HERE / "lines.py"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                             start_new_session=True)
    if not lines.stdout or not lines.stdin or not lines.stdout.readline():
        raise RuntimeError("the lines between the zones cannot be made: see above")
    # The lines get the highest priority, because a real cable never waits for a CPU.
    os.setpriority(os.PRIO_PROCESS, lines.pid, -20)
    set_session_nice(lines.pid, -20)
    commands = ["link set lo up", f"address add {OPERATOR}/32 dev lo"]
    for number, zone in enumerate(ZONES, 1):
        commands += [f"link add zone-{zone} address {OPERATOR_MAC} up type bridge forward_delay 0 mcast_snooping 0",
                     f"link set line-{zone} txqueuelen 20000 master zone-{zone} up",
                     f"route add 10.80.{number}.0/24 dev zone-{zone} src {OPERATOR}"]
    ip(commands + [f"neighbour add {one.address} lladdr {one.mac} dev zone-{one.zone}" for one in machines])
    lines.stdin.write(b"\n")
    lines.stdin.close()
    return lines
