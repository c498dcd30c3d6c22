"""A Lan whose hosts can have slow links (slow_line.py), with a round trip of 50 ms between two hosts."""
import fcntl
import os
import pathlib
import struct
import subprocess
import sys

import lan

TUNSETIFF, PLAIN_TAP = 0x400454CA, 0x0002 | 0x1000  # IFF_TAP, IFF_NO_PI


def possible():
    return lan.possible() and os.access("/dev/net/tun", os.W_OK)


def open_tap(name):
    tap = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", name.encode(), PLAIN_TAP))
    return tap


class SlowLan(lan.Lan):
    def __init__(self, **options):
        self.lines = {}
        super().__init__(**options)

    def add_host(self, name, number=None):
        host = self.hosts[name] = lan.Host(number or len(self.hosts) + 1)
        taps = open_tap(host.port), open_tap("eth0")
        self.switch.ip(f"link set eth0 address {host.mac} netns {host.path}",
                       f"link set {host.port} master {lan.BRIDGE} up")
        host.ip("link set eth0 up", f"address add {host.address}/24 dev eth0")
        self.lines[name] = subprocess.Popen(
            [sys.executable, pathlib.Path(__file__).with_name("slow_line.py"), *map(str, taps)],
            stdin=subprocess.PIPE, bufsize=0, pass_fds=taps)
        for tap in taps:
            os.close(tap)
        return host

    def set_rate(self, bits_per_second, *names):
        """Sets the bandwidth of these hosts, or of all hosts if none is given. 0 means no limit and no delay."""
        for name in names or self.lines:
            self.lines[name].stdin.write(b"%d\n" % bits_per_second)

    def received(self, name):
        """Returns the number of bytes that the host has received since its start."""
        lines = subprocess.run([*self.hosts[name].inside, "cat", "/proc/net/dev"], capture_output=True, text=True,
                               check=True).stdout.splitlines()
        return next(int(line.split()[1]) for line in lines if "eth0:" in line)

    def close(self):
        try:
            super().close()
        finally:
            for line in self.lines.values():
                line.stdin.close()
                line.wait()
