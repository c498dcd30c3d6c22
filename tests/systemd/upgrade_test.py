"""Tests that instances keep running while an earlier release is upgraded to this package. `./run test-upgrade`.

MUSTER_RELEASED names the first release's binary, with its muster.service beside it. MUSTER_PREVIOUS_PACKAGE names
the .deb of 0.9. released.sh builds both. n1 is the master of a secured cluster, and n2 is a worker.

Each node has ten workloads that are pinned to it. The first release's agent cannot announce a restart, so
unpinned instances might be replaced during the upgrade, depending on this machine's load.
"""
import json
import os
import pathlib
import re
import shutil

import bed
import package_test

NODES = ("n1", "n2")
PLACES = {f"w{i}": NODES[i % 2] for i in range(20)}
COUNTER = """name: {name}
command: [/bin/sh, -c, 'i=0; while echo "line $((i += 1))"; do sleep 1; done']
user: {user}
constraints: [node == {node}]
"""


class Upgrade(package_test.WithPackage):
    version = "0.1.0"

    @classmethod
    def boot_released(cls):
        released = pathlib.Path(os.environ["MUSTER_RELEASED"])
        for node in NODES:
            disk = cls.directory / node / "upper"
            for file, place in ((released, "usr/bin/muster"),
                                (released.with_name("muster.service"), "usr/lib/systemd/system/muster.service")):
                (disk / place).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(file, disk / place)
            cls.copy_libraries(released, disk)
        cls.bed("up", len(NODES))

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.boot_released()
        cls.shell("n1", "muster init --name n1 --cluster bed --advertise 10.77.0.1; systemctl enable --now muster")
        token = re.search(r"MUSTER-1-\S+", cls.answer("token create --role agent"))[0]
        cls.shell("n2", f"muster join --token {token} --name n2 --advertise 10.77.0.2 10.77.0.1:7948;"
                        "systemctl enable --now muster")

    @classmethod
    def answer(cls, command):
        return cls.shell("n1", f"timeout 30 sh -c 'until muster {command}; do sleep 0.1; done'")

    def ready(self):
        """Returns {workload: (instance, process id)} for the workloads whose only instance is ready."""
        workloads = json.loads(self.answer("workloads --output json"))["workloads"]
        return {one["name"]: (entry["instance"], entry["pid"]) for one in workloads for entry in one["instances"]
                if len(one["instances"]) == 1 and entry["phase"] == "ready"}

    def whole(self):
        return self.wait_for("all instances", lambda: len(found := self.ready()) == len(PLACES) and found, 60)

    def versions(self):
        return {one["name"]: one["version"] for one in json.loads(self.answer("members --output json"))["members"]}

    def lines(self, name):
        """Returns how many lines the workload has printed, and asserts that none is missing."""
        numbers = [int(one) for one in re.findall(r"line (\d+)\n", self.answer(f"logs --tail 10000 {name}"))]
        self.assertEqual(numbers, list(range(1, len(numbers) + 1)), name)
        return len(numbers)

    def assert_undisturbed(self, instances):
        self.assertEqual(self.whole(), instances)
        self.assertEqual([name for name, (_, pid) in instances.items() if not self.runs(PLACES[name], pid)], [])
        self.assertEqual(self.answer("kv get kept").strip(), "since the release")

    def assert_logs_go_on(self):
        for name, count in {name: self.lines(name) for name in PLACES}.items():
            self.wait_for(f"more lines of {name}", lambda name=name, count=count: self.lines(name) > count)

    def wait_ended(self, name, instances):
        self.wait_for(f"the end of {name}", lambda: not self.runs(PLACES[name], instances[name][1]))

    def wait_replaced(self, name, instances):
        self.wait_ended(name, instances)
        self.wait_for(f"another {name}", lambda: self.ready().get(name, instances[name]) != instances[name])

    def test_twenty_workloads_keep_running_and_are_controlled_by_the_new_agent(self):
        for i, (name, node) in enumerate(PLACES.items()):
            spec = COUNTER.format(name=name, node=node, user="root" if i % 3 else "nobody")
            self.shell("n1", "muster apply -f -", input=spec)
        self.muster("kv", "put", "kept", "since the release")
        instances = self.whole()
        self.assertEqual(self.versions(), dict.fromkeys(NODES, self.version))

        for node in NODES:
            self.shell(node, "apt-get install -y /muster.deb")
            self.wait_for(f"the new agent of {node}",
                          lambda node=node: self.versions().get(node, self.version) != self.version)
            self.assert_undisturbed(instances)
        self.assert_logs_go_on()
        for node in NODES:  # this time the agent adopts the instances from records that the new version wrote
            self.shell(node, "systemctl restart muster")
        self.assert_logs_go_on()
        self.assert_undisturbed(instances)

        for name in ("w0", "w1"):
            self.muster("delete", name)
            self.wait_ended(name, instances)
        # All at once, because each takes 10 s: the first release has no `update` key to shorten minReady.
        for name in ("w2", "w3"):
            self.muster("restart", name)
        for name in ("w4", "w5"):
            self.shell(PLACES[name], f"kill -KILL {instances[name][1]}")
        for name in ("w2", "w3", "w4", "w5"):
            self.wait_replaced(name, instances)
        for name in ("w2", "w3"):
            self.wait_for(f"a line of {name}", lambda name=name: "line 1\n" in self.answer(f"logs {name}"))
        last = self.ready()
        self.assertEqual({name for name in instances if last.get(name) != instances[name]}, {f"w{i}" for i in range(6)})
        for node in reversed(NODES):
            self.shell(node, "systemctl stop muster")
        for name in last:
            self.wait_ended(name, last)


class FromPackage(Upgrade):
    version = "0.9.0"

    @classmethod
    def boot_released(cls):
        for node in NODES:
            cls.stage_package(node, cls.directory, pathlib.Path(os.environ["MUSTER_PREVIOUS_PACKAGE"]).resolve(),
                              "old.deb")
        cls.bed("up", len(NODES))
        for node in NODES:
            cls.shell(node, "apt-get install -y /old.deb")

    def assert_undisturbed(self, instances):
        super().assert_undisturbed(instances)
        self.assertEqual("different versions" in self.shell("n1", "muster doctor || true"),
                         len(set(self.versions().values())) > 1)


if __name__ == "__main__":
    bed.main()
