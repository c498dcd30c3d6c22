"""A workload that records when it runs. Usage: stamps.py DIRECTORY.

Its file has two readings of CLOCK_BOOTTIME: the start, and the last moment at which the process ran. So the end
is known even if the process is killed. It ignores SIGTERM, as a badly behaved instance would.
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
