"""Runs Patroni and etcd with default settings on six extra hosts of a Lan, for comparison with muster."""
import json
import os
import shutil
import subprocess

import cluster as harness
import postgresql

MEMBERS, STORE = ("p1", "p2", "p3"), ("e1", "e2", "e3")


class Patroni:
    """Three Patroni members and three etcd members. Their processes are killed when the Lan closes.

    `directory_of(name)` returns the directory in which an etcd member stores its data.
    """

    def __init__(self, cluster, directory, directory_of):
        if not shutil.which("patroni") or not shutil.which("etcd"):
            raise harness.Broken("patroni or etcd is not there: ./run bench availability installs them")
        self.cluster, self.directory, self.directory_of, self.processes = cluster, directory, directory_of, {}
        self.at = {name: cluster.add_host(name).address for name in (*STORE, *MEMBERS)}
        for name in MEMBERS:
            (directory / f"{name}.yaml").write_text(json.dumps(self.configuration(name)))
        self.start(*STORE, *MEMBERS)

    def configuration(self, name):
        here = self.at[name]
        users = {"superuser": {"username": "postgres"}, "replication": {"username": "replicator", "password": "bench"}}
        return {"scope": "bench", "name": name, "etcd3": {"hosts": [f"{self.at[one]}:2379" for one in STORE]},
                "restapi": {"listen": f"{here}:8008", "connect_address": f"{here}:8008"},
                "bootstrap": {"dcs": {"postgresql": {"use_pg_rewind": True}}, "initdb": ["data-checksums"]},
                "postgresql": {"listen": f"{here}:5432", "connect_address": f"{here}:5432", "authentication": users,
                               "data_dir": str(self.directory / name), "bin_dir": str(postgresql.PROGRAMS),
                               "pgpass": str(self.directory / f"{name}.pgpass"),
                               "parameters": {"unix_socket_directories": ""},
                               "pg_hba": ["host all all 10.0.0.0/8 trust", "host replication all 10.0.0.0/8 trust"]}}

    def command(self, name):
        if name in MEMBERS:
            return ["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "patroni",
                    self.directory / f"{name}.yaml"]
        clients, peers = (f"http://{self.at[name]}:{port}" for port in (2379, 2380))
        return ["etcd", "--name", name, "--data-dir", self.directory_of(name) / "etcd",
                "--listen-client-urls", clients, "--advertise-client-urls", clients,
                "--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers,
                "--initial-cluster", ",".join(f"{one}=http://{self.at[one]}:2380" for one in STORE)]

    def start(self, *names):
        """Starts those of the named members that are not running."""
        for name in names:
            if name in self.processes and self.processes[name].poll() is None:
                continue
            with open(self.cluster.directory / f"{name}.log", "ab") as log:
                self.processes[name] = subprocess.Popen(
                    [*self.cluster.hosts[name].inside, *self.command(name)], stdin=subprocess.DEVNULL, stdout=log,
                    stderr=log, cwd=self.directory, env={"PATH": os.environ["PATH"], "HOME": str(self.directory)})

    def answers(self, name, path):
        try:
            return harness.request(self.at[name], "GET", path, port=8008, timeout=1).status == 200
        except OSError:
            return False

    def primary(self):
        return next((name for name in MEMBERS if self.answers(name, "/primary")), None)

    def whole(self):
        return self.primary() and sum(self.answers(name, "/replica") for name in MEMBERS) == 2

    def store_leader(self):
        for name in STORE:
            try:
                status = json.loads(harness.request(self.at[name], "POST", "/v3/maintenance/status", "{}", port=2379,
                                                    timeout=0.2).body)
            except OSError:
                continue
            if status.get("leader") == status["header"]["member_id"]:
                return name
        return None
