"""Simulates a link with limited bandwidth and a delay between two tap devices, because not every kernel has netem.

Usage: slow_line.py TAP TAP, with two file descriptors. Each line on stdin sets the bits per second; 0 means no
limit. The queue is long, as in many routers. Frames from and to the bridge itself, which the tests use, pass
without delay.
"""
import collections
import contextlib
import os
import select
import sys
import time

DELAY = 0.0125  # seconds in each direction; a round trip between two hosts has four such delays
QUEUED_MAX = 1000  # frames
BRIDGE_MAC = bytes.fromhex("0200000000fe")


class Direction:
    def __init__(self, source, target):
        self.source, self.target = source, target
        self.queue, self.free_at = collections.deque(), 0.0

    def deliver(self, frame):
        with contextlib.suppress(OSError):  # the target's link is down
            os.write(self.target, frame)

    def take(self, rate):
        with contextlib.suppress(OSError):  # no more frames are waiting, or the host is gone
            for _ in range(64):
                frame = os.read(self.source, 2048)
                if not rate or BRIDGE_MAC in (frame[:6], frame[6:12]):
                    self.deliver(frame)
                elif len(self.queue) < QUEUED_MAX:
                    self.free_at = max(self.free_at, time.monotonic()) + 8 * len(frame) / rate
                    self.queue.append((self.free_at + DELAY, frame))

    def pass_on(self):
        """Delivers the frames that are due. Returns the time at which the next frame is due."""
        while self.queue and self.queue[0][0] <= time.monotonic():
            self.deliver(self.queue.popleft()[1])
        return self.queue[0][0] if self.queue else time.monotonic() + 60


def main():
    first, second = map(int, sys.argv[1:])
    directions, rate = {first: Direction(first, second), second: Direction(second, first)}, 0
    with contextlib.suppress(PermissionError):
        os.nice(-15)  # a real link does not wait for a CPU
    while True:
        due = min(one.pass_on() for one in directions.values())
        for ready in select.select([0, *directions], [], [], max(0.0, due - time.monotonic()))[0]:
            if ready:
                directions[ready].take(rate)
            elif words := os.read(0, 100).split():
                rate = int(words[-1])
            else:
                return


if __name__ == "__main__":
    main()
