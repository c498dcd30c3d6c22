"""Detects split brain. Leased instances report overlaps themselves (witness.sh), and ARP requests find the holders
of floating IPs.
"""
import collections
import contextlib
import fcntl
import pathlib
import socket
import threading
import time
from typing import Iterable

from lines import ZONES
from machines import OPERATOR, OPERATOR_MAC
from verdicts import clock

ARP = 0x0806
EVERY = 0.1


class Witnesses:
    def __init__(self, directory: pathlib.Path, workloads: Iterable[str]) -> None:
        self.directory = directory
        self.read = {name: 0 for name in workloads}  # lines already read, per workload
        self.token = {name: 0 for name in self.read}
        self.beginnings = 0
        for name in self.read:
            (directory / name).mkdir(parents=True)
            (directory / name / "said").touch()

    def acts(self, name: str, instance: str) -> bool:
        """Returns whether the instance is active, alive and not frozen."""
        folder = self.directory / name
        with contextlib.suppress(OSError):  # there may be no freezer file
            if (folder / f"freezer.{instance}").read_text() == "1\n":
                return False
        with open(folder / f"member.{instance}") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except BlockingIOError:
                return (folder / f"active.{instance}").exists()
        return False

    def check(self) -> list[str]:
        """Returns the violations that the witnesses have reported since the last call. Also reports instances that
        are active at the same time now, as can happen after a thaw.
        """
        wrong = []
        for name in self.read:
            for line in (self.directory / name / "said").read_text().splitlines()[self.read[name]:]:
                self.read[name] += 1
                what, token, node, *when = line.split()
                if what == "twice":
                    wrong.append(f"{name} began on {node} while another was there, at {' '.join(when)}")
                    continue
                if int(token) < self.token[name]:
                    wrong.append(f"{name} began on {node} with the token {token} after {self.token[name]}")
                self.token[name] = int(token)
                self.beginnings += 1
            acting = sorted(mark.suffix[1:] for mark in (self.directory / name).glob("active.*"))
            for _ in range(2):  # twice, because one instance may succeed another during a single pass
                acting = [instance for instance in acting if self.acts(name, instance)]
            if len(acting) > 1:
                wrong.append(f"the instances {' and '.join(acting)} of {name} act at once")
        return wrong


class Holders:
    """Tracks the MAC addresses that answer for one IP address. A round of requests takes time, so two holders count
    as simultaneous only if both answer in two consecutive rounds.
    """

    def __init__(self, address: str) -> None:
        self.address = address
        self.last: frozenset[str] = frozenset()
        self.doubled = False

    def note(self, macs: frozenset[str]) -> list[str]:
        both, before, self.last = macs & self.last, self.doubled, macs
        self.doubled = len(both) > 1
        if self.doubled and not before:
            return [f"{' and '.join(sorted(both))} both have {self.address} at {clock(time.time())}"]
        return []


class Addresses(threading.Thread):
    """Sends ARP requests on the bridge of each zone, so that it also reaches a zone that is cut off."""

    def __init__(self, addresses: Iterable[str]) -> None:
        super().__init__(name="addresses", daemon=True)
        self.holders = {address: Holders(address) for address in addresses}
        self.wrong: collections.deque[str] = collections.deque()
        self.rounds = 0
        self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK, socket.htons(ARP))

    def run(self) -> None:
        asker = bytes.fromhex("0001080006040001" + OPERATOR_MAC.replace(":", "")) + socket.inet_aton(OPERATOR)
        while True:
            for address in self.holders:
                for zone in ZONES:
                    self.socket.sendto(asker + bytes(6) + socket.inet_aton(address),
                                       (f"zone-{zone}", ARP, 0, 0, b"\xff" * 6))
            time.sleep(EVERY)
            answers = self.answers()
            for address, holders in self.holders.items():
                self.wrong += holders.note(frozenset(mac for one, mac in answers if one == address))
            self.rounds += 1

    def answers(self) -> list[tuple[str, str]]:
        """Returns (IP address, MAC address) for each reply received. Gratuitous ARP announcements are ignored."""
        found: list[tuple[str, str]] = []
        while True:
            try:
                packet = self.socket.recv(200)
            except BlockingIOError:
                return found
            if packet[7] == 2 and packet[24:28] == socket.inet_aton(OPERATOR):
                found.append((socket.inet_ntoa(packet[14:18]), packet[8:14].hex(":")))

    def check(self) -> list[str]:
        return [self.wrong.popleft() for _ in range(len(self.wrong))]
