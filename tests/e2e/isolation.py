"""Runs each file of tests in its own process, with its own clusters and, for root, its own network and mounts."""
import collections
import multiprocessing
import multiprocessing.connection
import os
import pathlib
import pickle
import signal
import subprocess
import tempfile
import time

import cluster as harness
import lan

CLONE_NEWNS = 0x20000
FORK = multiprocessing.get_context("fork")
FILE_SECONDS_MAX = 1800 * harness.SCALE
Running = collections.namedtuple("Running", "process item report deadline")
has_own_network = False
shared_mounts = None  # the descriptor of the mount namespace that this file has left


def enter_own_network():
    global has_own_network
    namespace = lan.new_namespace()
    has_own_network = namespace is not None
    if has_own_network:
        lan.enter(namespace)
        os.close(namespace)
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def enter_own_mounts():
    """Hides the file systems that this file mounts, such as a full disk, from the agents of other files."""
    global shared_mounts
    before = os.open("/proc/self/ns/mnt", os.O_RDONLY)
    if lan.LIBC.unshare(CLONE_NEWNS) != 0:  # without root, nothing is mounted either
        return os.close(before)
    shared_mounts = before
    subprocess.run(["mount", "--make-rslave", "/"], check=True)


def enter_shared_mounts():
    """For a file whose mounts must appear in the metrics, which list those of process 1. Call before any thread."""
    if shared_mounts is not None:
        directory = os.getcwd()
        lan.enter(shared_mounts)
        os.chdir(directory)


def add_interface():
    """Gives this file's network namespace an interface besides loopback, as every real machine has."""
    if has_own_network:
        subprocess.run(["ip", "link", "add", "eth0", "type", "veth", "peer", "name", "veth0"], check=True)


def work(function, item, report):
    signal.signal(signal.SIGINT, lambda *_: None)  # the parent sends SIGTERM, which must not interrupt the cleanup
    enter_own_network()
    enter_own_mounts()
    report.write_bytes(pickle.dumps(function(item)))


def end(process):
    process.terminate()  # lets it stop its clusters
    process.join(30)
    process.kill()
    process.join()


def run_each(function, items, jobs):
    """Calls function(item) for `jobs` items at a time. Yields (item, result), with None if its process ended early."""
    waiting, running = collections.deque(enumerate(items)), []
    with tempfile.TemporaryDirectory(prefix="muster-outcomes-") as directory:
        try:
            while waiting or running:
                while waiting and len(running) < jobs:
                    number, item = waiting.popleft()
                    report = pathlib.Path(directory, str(number))
                    process = FORK.Process(target=work, args=(function, item, report))
                    process.start()
                    running.append(Running(process, item, report, time.monotonic() + FILE_SECONDS_MAX))
                multiprocessing.connection.wait([one.process.sentinel for one in running], timeout=1)
                for one in [one for one in running if not one.process.is_alive() or time.monotonic() > one.deadline]:
                    end(one.process)
                    running.remove(one)
                    yield one.item, pickle.loads(one.report.read_bytes()) if one.report.exists() else None
        finally:
            for one in running:
                end(one.process)
