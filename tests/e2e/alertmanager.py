"""Runs a real Alertmanager (Debian's package) on loopback, to compare muster with."""
import json
import pathlib
import subprocess

import cluster as harness
from prometheus import free_port


class Alertmanager:
    """A context manager that runs Alertmanager with its files in `directory`.

    Clustering is off unless `more` has arguments. They must then include --cluster.listen-address.
    """

    def __init__(self, directory: pathlib.Path, configuration: dict[str, object], *more: str):
        self.address, self.port = "127.0.0.1", free_port("127.0.0.1")
        self.url = f"http://{self.address}:{self.port}"
        own = directory / f"alertmanager-{self.port}"
        own.mkdir()
        (own / "alertmanager.yml").write_text(json.dumps(configuration))
        self.process = subprocess.Popen(
            ["prometheus-alertmanager", f"--config.file={own}/alertmanager.yml", f"--storage.path={own}",
             f"--web.listen-address={self.address}:{self.port}", *(more or ["--cluster.listen-address="])],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def get(self, path: str):
        return json.loads(harness.request(self.address, "GET", "/api/v2" + path, port=self.port).body)

    def __enter__(self):
        try:
            harness.wait_for(lambda: self.get("/status"), "Alertmanager to answer", 20, 0.05)
        except harness.Failure:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
