"""When does a copy run? It writes that down itself: stamps.py DIRECTORY.

Its file has two readings of CLOCK_BOOTTIME: its start, and the last moment at which it ran. So there is an end
also of one that is killed. It ignores SIGTERM, as the worst of copies would.
"""
import os
import signal
import sys
import time

if __name__ == "__main__":
    began = time.clock_gettime(time.CLOCK_BOOTTIME)
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    file = os.open(f"{sys.argv[1]}/{os.environ['MUSTER_NODE']}-{began}", os.O_WRONLY | os.O_CREAT)
    while True:
        os.pwrite(file, b"%20.6f %20.6f" % (began, time.clock_gettime(time.CLOCK_BOOTTIME)), 0)
        time.sleep(0.002)
