"""Forwards Ethernet frames between the zones with a delay. This is a program because not every kernel has netem.

It creates a tap device for each zone, and prints an empty line when they exist. It then forwards each frame by
the zone in its destination MAC address. The virtio header is forwarded too, so that checksums and segmentation
stay offloaded.
"""
import collections
import fcntl
import os
import select
import struct
import time

ZONES = "abc"
TICK = 0.002  # seconds; waking for each frame would take too much CPU time from the agents
DELAY = {("a", "b"): 1, ("a", "c"): 2, ("b", "c"): 3}  # ticks in each direction, after the tick of a frame's arrival
TUNSETIFF, TUNSETOFFLOAD = 0x400454CA, 0x400454D0
TAP_WITH_HEADER = 0x0002 | 0x1000 | 0x4000  # IFF_TAP, IFF_NO_PI, IFF_VNET_HDR
CHECKSUMS_AND_SEGMENTS = 0x01 | 0x02
HEADER = 10
TO_ZONE, FROM_ZONE = HEADER + 3, HEADER + 9  # the fourth byte of a MAC: 1 to 3, and 0 for the operator

Frames = list[tuple[int, bytes]]  # (target tap, frame)


def open_tap(name: str) -> int:
    tap = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", name.encode(), TAP_WITH_HEADER))
    fcntl.ioctl(tap, TUNSETOFFLOAD, CHECKSUMS_AND_SEGMENTS)
    return tap


def read_frames(tap: int, routes: list[tuple[int, int, int]], due: collections.deque[Frames]) -> None:
    """Reads all waiting frames and queues them in `due`. Drops the frames of the operator (the test program), which
    is attached to every zone directly.
    """
    try:
        while frame := os.read(tap, 66000):
            for zone, target, ticks in routes:
                if frame[FROM_ZONE] and (frame[TO_ZONE] == zone or frame[HEADER] & 1):
                    due[ticks].append((target, frame))
    except BlockingIOError:
        return


def main() -> None:
    taps = {zone: open_tap(f"line-{zone}") for zone in ZONES}
    routes: dict[int, list[tuple[int, int, int]]] = {tap: [] for tap in taps.values()}
    for pair, ticks in DELAY.items():
        for source, target in (pair, pair[::-1]):
            routes[taps[source]].append((ZONES.index(target) + 1, taps[target], ticks))
    due: collections.deque[Frames] = collections.deque([] for _ in range(max(DELAY.values()) + 1))
    print(flush=True)
    input()  # waits until the parent has brought the taps up
    while True:
        began = time.monotonic()
        for tap in select.select(routes, [], [], 0)[0]:
            read_frames(tap, routes[tap], due)
        for tap, frame in due.popleft():
            os.write(tap, frame)
        due.append([])
        time.sleep(max(0.0, began + TICK - time.monotonic()))


if __name__ == "__main__":
    main()
