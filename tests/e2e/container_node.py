"""A test case for a cluster whose first node has a real podman, and for the name lookups of its workloads."""
import json
import pathlib
import signal
import time
import unittest

import cluster as harness
import lan
from configured import Configuring
from real_podman import IMAGE, RealPodman
from services import external, running

DATABASE = "10.80.0.50"
# Looks up an outside name with the C library, and connects to it. A lost query is not repeated, so it cannot go
# unnoticed.
CLIENT = """export RES_OPTIONS='timeout:30 attempts:1'
/bin/busybox httpd -f -p $1 -h /bin &
while :; do
  /bin/busybox wget -q --spider http://outside.example:8000/busybox 2>&1 && echo ok || echo failed
  echo this line goes to the log >&2
  /bin/busybox sleep 0.1
done >>$0
"""


@unittest.skipUnless(lan.possible(), "network namespaces take root")
class ContainerNode(Configuring, unittest.TestCase):
    def begin(self, workers=0, resolver=lan.OWN, settings=""):
        """Starts the cluster. The node's resolver runs outside the node, unless it has a loopback address."""
        self.prepare()
        self.cluster = self.enterContext(lan.Lan(1, workers, settings))
        self.host = self.cluster.hosts["n1"]
        self.podman = RealPodman(self.host.inside)
        self.addCleanup(self.podman.close)
        if trouble := self.podman.trouble():
            self.skipTest(trouble)
        self.podman.start(self.cluster.nodes["n1"].directory / "podman.sock")
        self.serve_outside_names(resolver)
        self.cluster.start().wait_whole()
        self.cluster.apply(external("db", [f"{DATABASE}:5432"]))

    def serve_outside_names(self, resolver):
        settings = self.cluster.directory / "resolv.conf"
        settings.write_text(f"nameserver {resolver}\n")
        settings.chmod(0o644)
        inside = self.host.inside if resolver.startswith("127.") else ()
        self.enterContext(running(*inside, "dnsmasq", "-k", "-C", "/dev/null", "--no-resolv", "--pid-file=",
                                  "--bind-interfaces", "-a", resolver, "--local=/#/",
                                  f"--host-record=outside.example,{lan.OWN}"))
        usual = self.cluster.command
        self.cluster.command = lambda node: ["unshare", "--mount", "sh", "-ec",
                                             'mount --bind "$0" /etc/resolv.conf; exec "$@"', settings, *usual(node)]

    def run_container(self, name="web", command=("/bin/sleep", "1d"), **keys):
        self.cluster.apply(json.dumps({"name": name, "driver": "podman", "image": IMAGE, "command": command,
                                       "stopGracePeriod": "1s", **keys}))
        self.wait(lambda: self.cluster.settled(name), f"{name} to run", 60)

    def in_container(self, *words):
        """Runs busybox in the container of the workload web, without the agent. Returns the output."""
        listed = self.podman.run("ps", "--all", "--quiet", "--filter", "label=muster.workload=web", text=True)
        self.assertEqual(len(listed.stdout.split()), 1, listed)
        done = self.podman.run("exec", listed.stdout.strip(), "/bin/busybox", *words, text=True)
        return done.stdout + done.stderr

    def look_up(self, name):
        return self.in_container("nslookup", "-type=a", name)

    def wait_for_service_names(self):
        self.wait(lambda: DATABASE in self.look_up("db.service.muster"), "the service's name", 60)

    def serves(self, port=8080):
        return harness.request(self.host.address, "HEAD", "/busybox", port=port, timeout=10).status == 200

    def relays(self, name="muster-dns"):
        """Returns the IDs of the node's DNS relays, or of their helpers."""
        def is_relay(pid):
            try:
                return (pathlib.Path(f"/proc/{pid}/cmdline").read_text().split("\0")[1:2] == ["relay-dns"]
                        and pathlib.Path(f"/proc/{pid}/comm").read_text() == f"{name}\n")
            except OSError:
                return False
        return list(filter(is_relay, self.host.pids()))


class AgentOutage(ContainerNode):
    """A process and two containers serve and look up an outside name, while the only agent is away."""

    def setUp(self):
        self.begin()
        self.enterContext(running("busybox", "httpd", "-f", "-p", f"{lan.OWN}:8000", "-h", "/bin"))
        self.ports = {"process": 8081, "web": 8082, "user": 8083}
        for name, port in self.ports.items():
            self.write(name, "").chmod(0o666)
            keys = {"command": ["/bin/sh", "-c", CLIENT, str(self.here / name), str(port)], "port": port,
                    "readiness": {"tcpSocket": {}, "periodSeconds": 1}}
            if name == "process":
                self.cluster.apply(json.dumps({"name": name, **keys}))
            else:
                self.run_container(name, volumes=[f"{self.here}:{self.here}"], uses=["db"] * (name == "user"), **keys)
        self.wait(lambda: self.cluster.settled("process"), "the process to run", 60)
        self.wait_for_service_names()

    def results(self, name):
        return (self.here / name).read_text().split("\n")[:-1]

    def assert_all_work(self, seconds=0):
        """Asserts that every workload goes on serving and resolving for that long, and that no lookup has failed."""
        until = time.monotonic() + seconds
        while True:
            wanted = {name: len(self.results(name)) + 3 for name in self.ports}
            for name, port in self.ports.items():
                self.wait(lambda name=name: len(self.results(name)) >= wanted[name], f"more lookups of {name}", 20)
                self.assertEqual(set(self.results(name)), {"ok"}, name)
                self.assertTrue(self.serves(port), name)
            if time.monotonic() >= until:
                return

    def running_instances(self):
        return sorted((one.workload, one.group) for one in self.cluster.processes())

    def play_outages(self, seconds):
        before, relays = self.running_instances(), self.relays()
        self.assertEqual(len(relays), 1)
        agent = self.cluster.nodes["n1"].agent
        agent.send_signal(signal.SIGSTOP)
        self.assertIn("SERVFAIL", self.in_container("nslookup", "-type=a", "-timeout=30", "-retry=1",
                                                    "db.service.muster"))
        self.assert_all_work(seconds)
        agent.send_signal(signal.SIGCONT)
        self.wait_for_service_names()

        self.cluster.kill_agent("n1")
        self.assert_all_work(seconds)
        self.assertIn("SERVFAIL", self.look_up("db.service.muster"))
        self.cluster.start().wait_whole()
        self.wait_for_service_names()
        self.assert_all_work()
        self.assertEqual((self.running_instances(), self.relays()), (before, relays))
