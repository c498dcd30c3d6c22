"""Tests that a secured cluster follows its nodes to new addresses, and that `join` checks the advertised one.

Runs each node in a network namespace. Needs root.
"""
import json
import subprocess
import unittest

import cluster as harness
import lan

# The CLI finds its own agent through /etc/muster/muster.yaml.
AS_ROOT_THERE = ('exec 3</etc/ld.so.cache; mount -t tmpfs none /etc; cat <&3 >/etc/ld.so.cache; exec 3<&-; '
                 'mkdir /etc/muster; cp "$0" /etc/muster/muster.yaml; exec "$@"')


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class Moves(unittest.TestCase):
    def setUp(self):
        self.lan = self.enterContext(lan.Lan(masters=0, workers=0, label="moves"))
        self.agents = {}
        self.addCleanup(lambda: [self.stop(name) for name in list(self.agents)])
        self.lan.add_host("n1")
        self.on("n1", "init", "--cluster", "prod", *self.place("n1"))
        self.start("n1")

    def wait(self, condition, what):
        return harness.wait_for(condition, what, 60, 0.2, lambda: "\n".join(
            log.read_text()[-2000:] for log in self.lan.directory.glob("*.log")))

    def config(self, name):
        return self.lan.directory / f"{name}.yaml"

    def place(self, name, address=None):
        return ["--name", name, "--advertise", address or self.lan.hosts[name].address,
                "--data-dir", self.lan.directory / name, "-c", self.config(name)]

    def on(self, name, *words, status=0):
        local = ["unshare", "--mount", "sh", "-ec", AS_ROOT_THERE, self.config(name)]
        inside = [*self.lan.hosts[name].inside, *(local if self.config(name).exists() else [])]
        command = [*inside, self.lan.binary, *words]
        done = subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=60, check=False)
        if done.returncode != status:
            raise harness.Failure(f"{words}: {done.returncode} {done.stdout} {done.stderr}")
        return done.stderr if status else done.stdout

    def read(self, name, *words):
        return json.loads(self.on(name, *words, "-o", "json"))

    def start(self, name):
        with open(self.lan.directory / f"{name}.log", "ab") as log:
            command = [*self.lan.hosts[name].inside, self.lan.binary, "agent", "-c", self.config(name)]
            self.agents[name] = subprocess.Popen(command, stdout=log, stderr=log)

    def stop(self, name):
        agent = self.agents.pop(name)
        agent.kill()
        agent.wait()

    def token(self, role):
        return self.wait(lambda: self.read("n1", "token", "create", "--role", role), "a token")["token"]

    def add(self, name, role):
        self.lan.add_host(name)
        self.on(name, "join", "--token", self.token(role), *self.place(name), self.lan.hosts["n1"].address)
        self.start(name)

    def move(self, name, address, corrected):
        """Gives a stopped node a new address, and corrects that in the muster.yaml of the nodes `corrected`."""
        host = self.lan.hosts[name]
        host.ip(f"address delete {host.address}/24 dev eth0", f"address add {address}/24 dev eth0")
        for path in map(self.config, corrected):
            path.write_text(path.read_text().replace(f"{host.address}:", f"{address}:")
                            .replace(f"{host.address}\n", f"{address}\n"))
        host.address = address

    def await_cluster(self):
        def has_followed():
            addresses = {name: f"{host.address}:{harness.RPC}" for name, host in self.lan.hosts.items()}
            voters = {one["name"]: one["rpc"] for one in self.read("n1", "masters")["masters"]
                      if one["role"] != "joining" and one["lag"] == 0}
            nodes = {one["name"]: one["rpc"] for one in self.read("n1", "nodes")["nodes"] if one["state"] == "alive"}
            return nodes == addresses and voters == {name: addresses[name] for name in ("n1", "n2", "n3")}
        self.wait(has_followed, "all nodes to take part at their addresses")

    def test_the_cluster_follows_one_master_and_then_all_nodes(self):
        self.stop("n1")  # short-lived certificates may be renewed sooner
        self.config("n1").write_text(
            self.config("n1").read_text().replace("identity:\n", "identity:\n  certificate_life: 5m\n"))
        self.start("n1")
        for name, role in (("n2", "master"), ("n3", "master"), ("n4", "agent")):
            self.add(name, role)
        self.await_cluster()

        self.stop("n3")
        self.move("n3", f"{lan.NETWORK}33", ["n3"])
        self.start("n3")
        self.await_cluster()
        self.wait(lambda: self.on("n1", "--address", self.lan.hosts["n3"].address, "nodes"),
                  "a certificate for the new address")

        for name in self.lan.hosts:
            self.stop(name)
        for name in self.lan.hosts:
            self.move(name, f"10.81.0.{name[1:]}", self.lan.hosts)
        for name in self.lan.hosts:
            self.start(name)
        self.await_cluster()

    def test_the_only_master_moves_when_an_operator_confirms_it(self):
        self.add("n2", "agent")
        self.wait(lambda: len(self.read("n1", "nodes")["nodes"]) == 2, "the worker")
        for name in ("n1", "n2"):
            self.stop(name)
        self.move("n1", f"{lan.NETWORK}11", ["n1", "n2"])
        self.start("n1")
        self.wait(lambda: "`muster recover --from-surviving-master`" in (self.lan.directory / "n1.log").read_text(),
                  "the step to be named")
        self.stop("n1")
        self.on("n1", "recover", "--from-surviving-master", "--yes", "-c", self.config("n1"))
        for name in ("n1", "n2"):
            self.start(name)
        self.wait(lambda: self.read("n2", "status")["registered"], "the worker to follow")

    def test_the_first_master_forms_no_second_cluster_without_its_log(self):
        data = self.lan.directory / "n1"
        for name in ("n2", "n3"):
            self.add(name, "master")
        self.await_cluster()
        self.on("n1", "kv", "put", "kept", "yes")
        self.wait(lambda: self.on("n2", "masters", "remove", "n1"), "the removal")
        self.wait(lambda: list(data.glob("consensus.db.retired*")), "n1 to give up its log")
        self.stop("n1")
        self.wait(lambda: self.on("n2", "revoke", "n1"), "the revocation")
        token = self.read("n2", "token", "create", "--role", "master")["token"]
        said = self.on("n1", "join", "--token", token, "-c", self.config("n1"), self.lan.hosts["n2"].address)
        self.assertIn(f"remove {data}/consensus.db.retired*", said)
        for file in data.glob("consensus.db.retired*"):
            file.unlink()
        self.start("n1")
        self.await_cluster()
        self.assertEqual(self.on("n1", "kv", "get", "kept").strip(), "yes")

        self.stop("n1")
        for file in data.glob("consensus.db*"):
            file.unlink()
        self.start("n1")
        self.wait(lambda: self.read("n1", "status")["coordinator"] in ("n2", "n3"), "n1 to find the others")
        self.assertEqual(self.wait(lambda: self.on("n1", "kv", "get", "kept"), "the key").strip(), "yes")

    def test_join_refuses_an_address_that_the_masters_cannot_reach(self):
        host, token = self.lan.add_host("n2"), self.token("agent")
        host.ip("address add 172.17.0.1/32 dev lo")
        said = self.on("n2", "join", "--token", token, *self.place("n2", "172.17.0.1"), self.lan.hosts["n1"].address,
                       status=1)
        self.assertIn(f'cannot reach this machine at "172.17.0.1", and see it at {host.address}', said)
        self.assertFalse(self.config("n2").exists())
        self.on("n2", "join", "--token", token, *self.place("n2"), self.lan.hosts["n1"].address)
