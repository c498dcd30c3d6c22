"""Threads that watch a cluster while a test acts on it."""
import threading
import time

from system import request


class Background:
    """Runs `loop` in a thread during a with block. `loop` must return when self.ended is set.

    If `loop` raises, so does the block: a test must not pass because its observer has died.
    """

    def __init__(self, loop):
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self._run, args=[loop], daemon=True)
        self._error = None

    def _run(self, loop):
        try:
            loop()
        except Exception as error:
            self._error = error

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        self.thread.join()
        if self._error:
            raise self._error


class Sampler(Background):
    """Samples, from outside the cluster, how many instances of a workload run and how many answer that they are
    ready.
    """

    def __init__(self, cluster, workload, port=8080):
        self.cluster, self.workload, self.port = cluster, workload, port
        # (monotonic time, nodes with a process, those of them that answer /readyz with 200 or None if unknown)
        self.samples = []
        self.at_start = len(cluster.processes(workload))  # the first sample may overlap the change
        super().__init__(self.watch)

    def watch(self):
        most = self.at_start
        while not self.ended.is_set():
            processes = self.cluster.processes(self.workload)
            running = [process.node for process in processes]
            ready = []
            for node in running:
                try:
                    answer = request(self.cluster.nodes[node].address, "GET", "/readyz",
                                     port=self.port, timeout=1)
                    if answer.status == 200:
                        ready.append(node)
                except OSError:
                    pass
            # A process that exited during this sample could not answer, and a new process was not asked. Listing the
            # processes also takes time, so the list can miss both an old process and its replacement.
            most = max(most, len(running))
            if len(ready) < most and set(self.cluster.processes(self.workload)) != set(processes):
                ready = None
            self.samples.append((time.monotonic(), running, ready))
            self.ended.wait(0.01)

    def most_running(self):
        return max(len(running) for _, running, _ in self.samples)

    def fewest_ready(self):
        return min(len(ready) for _, _, ready in self.samples if ready is not None)
